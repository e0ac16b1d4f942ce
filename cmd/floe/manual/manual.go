// Package manual holds the pages of Floe's manual, so that the command can show them anywhere.
package manual

import (
	"embed"
	"slices"
	"strings"
)

//go:embed *.md
var files embed.FS

// order lists the topics in the order in which a newcomer reads them.
var order = []string{
	"getting-started", "storing-files", "buckets", "sync-folders", "policies", "s3", "websites", "pages", "building-apps", "running-a-node", "audits", "breaking-a-network",
	"how-it-works", "security", "figures", "developing",
	"walrus-encoding", "walrus-ledger", "walrus-service", // which comments in the code cite
}

// Page is one page of the manual.
type Page struct {
	Topic string // the name of its file, without .md
	Title string
	Text  string // Markdown, with its title
}

// Pages returns all pages, in reading order.
func Pages() []Page {
	pages := make([]Page, 0, len(order))
	for _, topic := range order {
		page, _ := Find(topic)
		pages = append(pages, page)
	}
	return pages
}

// Find returns the page of a topic. It returns false if there is none.
func Find(topic string) (Page, bool) {
	if !slices.Contains(order, topic) {
		return Page{}, false
	}
	text, err := files.ReadFile(topic + ".md")
	if err != nil {
		return Page{}, false
	}
	title, _, _ := strings.Cut(strings.TrimPrefix(string(text), "# "), "\n")
	return Page{Topic: topic, Title: title, Text: string(text)}, true
}
