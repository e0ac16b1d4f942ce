package p2p

import (
	"errors"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/libp2p/go-libp2p/core/protocol"
)

// pages is a log that several goroutines may write.
type pages struct {
	mu   sync.Mutex // mu guards the field below.
	text strings.Builder
}

func (p *pages) Write(b []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.text.Write(b)
}

func (p *pages) String() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.text.String()
}

// The log and the error of a call both name a peer of another version in one line.
func TestOtherVersions(t *testing.T) {
	t.Parallel()
	var log pages
	old := startHost(t, func(cfg *Config) { cfg.Agent = "floe/v0.9\n\x1b[31m" })
	old.Handle("blob/1", echo)
	old.Handle("same/1", echo)
	h := startHost(t, func(cfg *Config) { cfg.Logger, cfg.Agent = slog.New(slog.NewTextHandler(&log, nil)), "floe/v1.0" })
	h.Handle("blob/2", echo)
	h.Handle("same/1", echo)
	h.Handle("more/1", echo)
	connect(t, h, old)

	_, err := call(t, h, old.ID(), "blob/2", "x")
	wrong, ok := errors.AsType[*VersionError](err)
	if !ok || !errors.Is(err, ErrNoProtocol) || wrong.Want != "blob/2" || !slices.Equal(wrong.Have, []string{"blob/1"}) || wrong.Agent != "floe/v0.9??[31m" {
		t.Fatalf("got %v, want a version error", err)
	}
	if text := err.Error(); strings.Contains(text, "\n") || !strings.Contains(text, "(floe/v0.9??[31m) speaks blob/1, not blob/2: the older of the two has to be upgraded") {
		t.Errorf("got %q", text)
	}
	if _, err := call(t, h, old.ID(), "more/1", "x"); !errors.Is(err, ErrNoProtocol) || errors.As(err, &wrong) {
		t.Errorf("what the other does not know at all: got %v", err)
	}
	if got, err := call(t, h, old.ID(), "same/1", "x"); err != nil || got != "x" {
		t.Errorf("what both speak: got %q, %v", got, err)
	}
	others := h.OtherVersions(old.ID())
	if len(others) != 1 || others[0].Want != "blob/2" {
		t.Errorf("got %v, want blob alone", others)
	}
	until(t, "the log to name it", func() bool {
		return strings.Contains(log.String(), "peer speaks other versions of the protocols") && strings.Contains(log.String(), old.ID().String())
	})
	if got := h.Protocols(); !slices.Equal(got, []string{"blob/2", "more/1", "peer/1", "same/1"}) || h.Agent() != "floe/v1.0" {
		t.Errorf("got %q, %s", got, h.Agent())
	}
	until(t, "the other to know the release", func() bool { return old.AgentOf(h.ID()) == "floe/v1.0" })
	if got := h.AgentOf(PeerID{1}); got != "" {
		t.Errorf("an unknown peer: got %q", got)
	}
}

func TestFormerVersionIsNotMissedBesideALaterOne(t *testing.T) {
	t.Parallel()
	h := startHost(t, func(*Config) {})
	h.Handle("audit/1", echo)
	h.Handle("audit/2", echo)
	for have, missed := range map[string]int{"audit/1": 1, "audit/2": 0, "audit/3": 2} {
		if got := h.compareVersions(PeerID{1}, "", []protocol.ID{protocol.ID(h.traffic.prefix + have)}); len(got) != missed {
			t.Errorf("a peer with %s: got %v, want %d", have, got, missed)
		}
	}
}

func TestDefaultAgent(t *testing.T) {
	t.Parallel()
	h := startHost(t, nil)
	if got := h.Agent(); got != "floe" && !strings.HasPrefix(got, "floe/") {
		t.Errorf("got %q", got)
	}
	if got := protocolNames([]protocol.ID{"/floe/test/b/1", "/floe/test/a/1", "/floe/other/c/1", "/ipfs/id/1.0.0"}, "/floe/test/"); !slices.Equal(got, []string{"a/1", "b/1"}) {
		t.Errorf("got %q", got)
	}
}
