package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/floe-storage/floe/cmd/floe/cli"
)

// Messages advise users to run commands. These commands must exist, with the flags that the messages name.
func TestAdvice(t *testing.T) {
	t.Parallel()
	texts := []string{deployed(t, "alerts.yaml")}
	for _, pattern := range []string{"*.go", "*/*.go", "../../node/admin/*.go"} {
		files, err := filepath.Glob(pattern)
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range files {
			if strings.HasSuffix(name, "_test.go") {
				continue
			}
			f, err := parser.ParseFile(token.NewFileSet(), name, nil, 0)
			if err != nil {
				t.Fatal(err)
			}
			ast.Inspect(f, func(n ast.Node) bool {
				if lit, ok := n.(*ast.BasicLit); ok && lit.Kind == token.STRING {
					text, err := strconv.Unquote(lit.Value)
					if err != nil {
						t.Fatal(err)
					}
					texts = append(texts, text)
				}
				return true
			})
		}
	}
	found, root := 0, newRootCommand((&cli.App{}))
	for _, text := range texts {
		for _, advice := range strings.Split(text, "floe ")[1:] {
			if end := strings.IndexAny(advice, ";:,.()"); end >= 0 {
				advice = advice[:end]
			}
			found += followed(t, root, strings.Fields(advice))
		}
	}
	if found < 100 {
		t.Errorf("only %d commands are named", found)
	}
}

// followed checks that the command at the beginning of words exists and has the flags among them. It returns 1 if
// words name a command, and 0 otherwise.
func followed(t *testing.T, root *cobra.Command, words []string) int {
	t.Helper()
	cmd, rest, err := root.Find(words)
	if err != nil || !cmd.HasParent() {
		return 0 // the text is about floe itself
	}
	takesWords := cmd.Name() == "devnet" || cmd.Name() == "simulate" // in prose, or as the name of a scenario
	if cmd.HasSubCommands() && !takesWords && len(rest) > 0 && rest[0][0] != '-' && strings.Trim(rest[0], "abcdefghijklmnopqrstuvwxyz-") == "" {
		t.Errorf("floe %s: there is no such command", strings.Join(words, " "))
	}
	cmd.InitDefaultHelpFlag()
	for _, word := range rest {
		if name, ok := strings.CutPrefix(word, "--"); ok && name != "" && cmd.Flag(name) == nil {
			t.Errorf("floe %s: %s has no flag --%s", strings.Join(words, " "), cmd.CommandPath(), name)
		}
	}
	return 1
}
