package main

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/floe-storage/floe/cmd/floe/cli"
)

// Commands for buckets have at least two examples, with flags that exist.
func TestBucketExamples(t *testing.T) {
	t.Parallel()
	root := newRootCommand((&cli.App{}))
	var commands []*cobra.Command
	for _, name := range []string{"bucket", "ls", "cp", "cat", "mv", "rm", "versions", "sync", "folder"} {
		cmd, _, err := root.Find([]string{name})
		if err != nil {
			t.Fatal(err)
		}
		if cmd.HasSubCommands() {
			commands = append(commands, cmd.Commands()...)
		} else {
			commands = append(commands, cmd)
		}
	}
	for _, cmd := range commands {
		_, examples, _ := strings.Cut(cmd.Long, "Examples:\n")
		shown := 0
		for line := range strings.Lines(examples) {
			line, _, _ = strings.Cut(line, " #")
			words := strings.Fields(line)
			if len(words) == 0 || words[0] != "floe" {
				break
			}
			shown++
			called, _, err := root.Find(words[1:])
			if err != nil || !called.HasParent() {
				t.Errorf("%s: %q calls no command: %v", cmd.CommandPath(), line, err)
				continue
			}
			for _, word := range words {
				if name, ok := strings.CutPrefix(word, "--"); ok && called.Flag(name) == nil {
					t.Errorf("%s: %q: %s has no --%s", cmd.CommandPath(), line, called.CommandPath(), name)
				}
			}
		}
		if shown < 2 {
			t.Errorf("%s has %d examples", cmd.CommandPath(), shown)
		}
	}
}
