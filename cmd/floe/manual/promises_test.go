package manual

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const (
	promisesFile = "testdata/promises.txt"
	moduleRoot   = "../../.."
	noPromise    = "no promise"
)

var (
	// promising matches the words with which a sentence rules something out.
	promising = regexp.MustCompile(`(?i)\b(never|nobody|nothing|nowhere|no|none|neither|cannot|only|unless|at most|refuses?|loses?|limited|always|erased?)\b`)
	codeBlock = regexp.MustCompile("(?s)```.*?```")
	sentence  = regexp.MustCompile(`\.(\*\*)? +|\n+`)
)

// promise is a part of a sentence of the manual, and the tests that show it.
type promise struct {
	page, quote string
	tests       []string
}

// readPromises reads the file, which describes its own form.
func readPromises(t *testing.T) (all []promise) {
	t.Helper()
	text, err := os.ReadFile(promisesFile)
	if err != nil {
		t.Fatal(err)
	}
	page := ""
	for _, line := range strings.Split(string(text), "\n") {
		switch {
		case line == "" || line[0] == '#':
		case line[0] == '[':
			page = strings.Trim(line, "[]")
		case line[0] == '\t' && len(all) > 0:
			all[len(all)-1].tests = append(all[len(all)-1].tests, line[1:])
		default:
			all = append(all, promise{page: page, quote: line})
		}
	}
	return all
}

// sentencesOf returns the sentences of a page, without headings and code. A row of a table ends a sentence.
func sentencesOf(t *testing.T, topic string) []string {
	t.Helper()
	page, ok := Find(topic)
	if !ok {
		t.Fatalf("%s names the page %q, which does not exist", promisesFile, topic)
	}
	var joined strings.Builder
	for _, line := range strings.Split(codeBlock.ReplaceAllString(page.Text, ""), "\n") {
		line = strings.TrimSpace(line)
		switch {
		case line == "" || line[0] == '#':
			joined.WriteString("\n")
		case line[0] == '|' || strings.HasPrefix(line, "- "):
			joined.WriteString("\n" + line)
		default:
			joined.WriteString(" " + line)
		}
	}
	return sentence.Split(joined.String(), -1)
}

// testExists reports whether the tree has a test, given as "FOLDER TestName", or a script, given by its path.
func testExists(test string) bool {
	path, name, isFunction := strings.Cut(test, " ")
	if !isFunction {
		info, err := os.Stat(filepath.Join(moduleRoot, path))
		return err == nil && !info.IsDir()
	}
	sources, _ := filepath.Glob(filepath.Join(moduleRoot, path, "*_test.go")) // the pattern is valid
	return slices.ContainsFunc(sources, func(source string) bool {
		text, err := os.ReadFile(source)
		return err == nil && strings.Contains(string(text), "\nfunc "+name+"(")
	})
}

func TestEachPromiseHasATest(t *testing.T) {
	t.Parallel()
	all := readPromises(t)
	for _, topic := range []string{"security", "policies"} {
		for _, s := range sentencesOf(t, topic) {
			isListed := slices.ContainsFunc(all, func(p promise) bool { return p.page == topic && strings.Contains(s, p.quote) })
			if promising.MatchString(s) && !isListed {
				t.Errorf("%s.md: name a test in %s for: %s", topic, promisesFile, s)
			}
		}
	}
}

func TestListedPromisesAndTheirTestsExist(t *testing.T) {
	t.Parallel()
	for _, p := range readPromises(t) {
		if !slices.ContainsFunc(sentencesOf(t, p.page), func(s string) bool { return strings.Contains(s, p.quote) }) {
			t.Errorf("%s.md no longer says %q: see whether its tests show the new sentence, and change %s", p.page, p.quote, promisesFile)
		}
		if len(p.tests) == 0 {
			t.Errorf("%q has no test", p.quote)
		}
		for _, test := range p.tests {
			if test != noPromise && !testExists(test) {
				t.Errorf("%q: there is no test %s", p.quote, test)
			}
		}
	}
}
