package operator

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"log"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"
)

const (
	pollInterval = 100 * time.Millisecond
	// StopLimit is the longest that a node may take to stop.
	StopLimit = 40 * time.Second
)

// Machine is what one operator has.
type Machine struct {
	Name string
	Home string // directory with the user's configuration
	Node string // directory of the node
	Addr string // multiaddr
	ID   string // the node's ID on the ledger, once it is registered

	// Via is a command that runs all other commands, such as ip netns exec NAME. Empty: they run directly.
	Via []string
	// Init has further arguments of floe node init, besides the name and the address.
	Init []string

	binary  string
	process *exec.Cmd // the node; nil while it does not run
	ended   chan error
	output  output
}

// output is what a process has written so far.
type output struct {
	mu sync.Mutex // mu guards the field below.
	b  bytes.Buffer
}

// Write implements [io.Writer].
func (o *output) Write(b []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.b.Write(b)
}

func (o *output) String() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.b.String()
}

// New returns a machine at an address, with a home in dir.
func New(binary, dir, name, addr string) (*Machine, error) {
	home := filepath.Join(dir, name)
	m := &Machine{binary: binary, Name: name, Home: home, Node: filepath.Join(home, "node"), Addr: addr}
	return m, os.MkdirAll(home, 0o700)
}

// NewLocal returns a machine at a free port of an address of the loopback network.
func NewLocal(binary, dir, name, host string) (*Machine, error) {
	conn, err := net.ListenPacket("udp4", net.JoinHostPort(host, "0"))
	if err != nil {
		return nil, err
	}
	port := conn.LocalAddr().(*net.UDPAddr).Port
	if err := conn.Close(); err != nil {
		return nil, err
	}
	return New(binary, dir, name, fmt.Sprintf("/ip4/%s/udp/%d/quic-v1", host, port))
}

// Install replaces the program. A running node continues with the old one.
func (m *Machine) Install(binary string) { m.binary = binary }

// command returns a floe command on this machine. It inherits only PATH from the environment of this process.
func (m *Machine) command(ctx context.Context, args ...string) *exec.Cmd {
	line := append(slices.Clone(m.Via), m.binary)
	line = append(line, args...)
	c := exec.CommandContext(ctx, line[0], line[1:]...) //nolint:gosec // the program under test
	c.Dir = m.Home
	c.Env = []string{"HOME=" + m.Home, "XDG_CONFIG_HOME=" + m.Home, "PATH=" + os.Getenv("PATH")}
	return c
}

// Floe runs floe to its end and returns its output.
func (m *Machine) Floe(ctx context.Context, args ...string) (string, error) {
	c := m.command(ctx, args...)
	var out, errs bytes.Buffer
	c.Stdout, c.Stderr = &out, &errs
	if err := c.Run(); err != nil {
		return cmp.Or(errs.String(), out.String()), fmt.Errorf("%s: floe %s: %w\n%s", m.Name, strings.Join(args, " "), err, &errs)
	}
	return strings.TrimSpace(out.String()), nil
}

// Configure replaces a line of the node's configuration.
func (m *Machine) Configure(from, to string) error {
	path := filepath.Join(m.Node, "node.yaml")
	b, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	changed := strings.Replace(string(b), from, to, 1)
	if changed == string(b) {
		return fmt.Errorf("%s has no line %q", path, from)
	}
	return os.WriteFile(path, []byte(changed), 0o600)
}

// Refused runs a command that must fail with the given exit status and text.
func (m *Machine) Refused(ctx context.Context, status int, text string, args ...string) error {
	said, err := m.Floe(ctx, args...)
	var exit *exec.ExitError
	if !errors.As(err, &exit) || exit.ExitCode() != status || !strings.Contains(said, text) {
		return fmt.Errorf("%s: floe %s: got %w, want exit status %d and %q", m.Name, strings.Join(args, " "), err, status, text)
	}
	log.Printf("ok: %s", strings.TrimSpace(strings.ReplaceAll(said, "\n", " | ")))
	return nil
}

// Start starts the node.
func (m *Machine) Start() error {
	m.process = m.command(context.Background(), "node", "run", "--dir", m.Node)
	m.output = output{}
	m.process.Stderr = &m.output
	if err := m.process.Start(); err != nil {
		return err
	}
	ended, process := make(chan error, 1), m.process
	m.ended = ended
	go func() { ended <- process.Wait() }() // ends with the process, which End waits for
	return nil
}

// Says waits until the node has printed a text.
func (m *Machine) Says(ctx context.Context, text string) error {
	tick := time.NewTicker(pollInterval)
	defer tick.Stop()
	for !strings.Contains(m.output.String(), text) {
		select {
		case <-ctx.Done():
			return fmt.Errorf("%s did not say %q: %w", m.Name, text, ctx.Err())
		case err := <-m.ended:
			m.ended <- err
			return fmt.Errorf("%s ended before it said %q: %w", m.Name, text, err)
		case <-tick.C:
		}
	}
	return nil
}

// Stop asks the node to end, and waits. It returns an error if the node fails.
func (m *Machine) Stop() error { return m.End(syscall.SIGTERM) }

// End sends a signal to the node and waits until it ends.
func (m *Machine) End(s syscall.Signal) error {
	if m.process == nil {
		return nil
	}
	process := m.process
	m.process = nil
	if err := process.Process.Signal(s); err != nil && !errors.Is(err, os.ErrProcessDone) {
		return err
	}
	timer := time.NewTimer(StopLimit)
	defer timer.Stop()
	select {
	case err := <-m.ended:
		if err != nil {
			return fmt.Errorf("%s ended with %w", m.Name, err)
		}
		return nil
	case <-timer.C:
		_ = process.Process.Kill() // the error below matters more
		return errors.Join(fmt.Errorf("%s did not stop within %v", m.Name, StopLimit), <-m.ended)
	}
}

// Ended waits until the node ends by itself, and returns its result.
func (m *Machine) Ended(ctx context.Context) error {
	select {
	case err := <-m.ended:
		m.process = nil
		return err
	case <-ctx.Done():
		return fmt.Errorf("%s goes on: %w", m.Name, ctx.Err())
	}
}

// Output returns the end of the node's output, at most most bytes.
func (m *Machine) Output(most int) string {
	text := m.output.String()
	return text[max(0, len(text)-most):]
}
