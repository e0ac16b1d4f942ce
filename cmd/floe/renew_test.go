package main

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/cmd/floe/config"
	"github.com/floe-storage/floe/node/devnet"
)

// Buckets and sites are renewed if a person or a flag says so. The others end, and are called so.
func TestRenewalAndEnd(t *testing.T) {
	t.Parallel()
	net, err := devnet.Open(t.Context(), devnet.Config{Dir: filepath.Join(t.TempDir(), "net"), Nodes: 1, Shards: 4, HTTP: "127.0.0.1:0"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = net.Close() })
	site, home := t.TempDir(), t.TempDir()
	if err := os.WriteFile(filepath.Join(site, "index.html"), []byte("hello"), 0o600); err != nil {
		t.Fatal(err)
	}
	// expect runs a command, on a terminal if there is an answer, and looks for a pattern in all that it prints.
	expect := func(answer, command string, code int, pattern string) {
		t.Helper()
		ctx, stop := context.WithTimeout(t.Context(), time.Minute)
		defer stop()
		out := watchedOutput{stop: stop}
		env := cli.Environment{
			In: strings.NewReader(answer), Out: &out, Err: &out, IsTerminal: func() bool { return answer != "" },
			Getenv: func(name string) string {
				return map[string]string{"XDG_CONFIG_HOME": home, "XDG_CACHE_HOME": home, config.EnvDevnetDir: net.Dir()}[name]
			},
		}
		got := run(ctx, env, strings.Fields(strings.ReplaceAll(command, "SITE", site)))
		if got != code || !regexp.MustCompile(pattern).MatchString(out.String()) {
			t.Errorf("%s: got status %d and %q, want %d and %q", command, got, out.String(), code, pattern)
		}
	}
	expect("y\n", "bucket create asked", cli.ExitOK, `\[y/N\] the network renews bucket asked`)
	expect("n\n", "bucket create declined", cli.ExitOK, `\[y/N\] bucket declined and its files end on`)
	expect("", "bucket create brief --epochs 1", cli.ExitOK, `end on .*\(epoch 2\); floe bucket renew brief`)
	expect("", "bucket create flagged --renew --json", cli.ExitOK, `"monthly":[1-9]`)
	expect("", "bucket create wrong --monthly 0WAL", cli.ExitUsage, `more than 0`)
	expect("", "bucket renew flagged --monthly 1FROST", cli.ExitOK, `fails: a month costs more`)
	expect("", "ls flagged:", cli.ExitOK, `floe bucket renew flagged --monthly AMOUNT`)
	expect("", "bucket renew flagged --off", cli.ExitOK, `\nflagged .* off\s`)
	expect("y\n", "site publish SITE --name blog", cli.ExitOK, `\[y/N\] the network renews bucket blog`)
	expect("", "site publish SITE --name shop --epochs 1", cli.ExitOK, `end on .*\(epoch 2\)`)
	expect("", "site publish SITE --name shop --renew --json", cli.ExitOK, `"endEpoch":54`)
	expect("", "bucket create watched --epochs 1", cli.ExitOK, `end on`)
	expect("", "sync SITE watched: --watch", cli.ExitOK, `^extended bucket watched until .*\(epoch 4\)`)
	expectAnswer(t, net.URL()+"/?bucket=brief", "floe bucket renew brief")
	if _, err := net.EndEpoch(t.Context()); err != nil {
		t.Fatal(err)
	}
	home = t.TempDir() // another machine
	expect("", "ls shop:", cli.ExitOK, `index.html`)
	expect("", "ls brief:", cli.ExitNotFound, `bucket brief ended on .*\(epoch 2\)`)
	expect("", "bucket list", cli.ExitOK, `bucket brief ended on`)
	expectAnswer(t, net.URL()+"/v1/buckets/brief", "bucket brief ended on")
}

// watchedOutput is the output of a command. It stops the command when that has extended a bucket.
type watchedOutput struct {
	strings.Builder
	stop func()
}

func (w *watchedOutput) Write(p []byte) (int, error) {
	if bytes.HasPrefix(p, []byte("extended bucket")) {
		w.stop()
	}
	return w.Builder.Write(p)
}

func expectAnswer(t *testing.T, url, want string) {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil)
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("Accept", "text/html")
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	if got, err := io.ReadAll(answer.Body); err != nil || !strings.Contains(string(got), want) {
		t.Errorf("%s: got %q, %v, want %q", url, got, err, want)
	}
}
