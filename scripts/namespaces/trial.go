//go:build linux

package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	"github.com/floe-storage/floe/node/admin"
	"github.com/floe-storage/floe/node/card"
	"github.com/floe-storage/floe/scripts/operator"
	"github.com/floe-storage/floe/shard/shardtest"
)

const (
	nodePort     = 31416
	pollInterval = 200 * time.Millisecond
)

// trial is a test: its namespaces, the lines between them, and the machines in them.
type trial struct {
	binary, dir string
	world       *packetCarrier
	spaces      []namespace
	machines    []*operator.Machine
	blobs       map[string][]byte // contents by ID
}

// run runs a test and cleans up after it. If the test fails, it prints the output of the nodes.
func (t *trial) run(ctx context.Context, do func(context.Context, *trial) error) error {
	t.world, t.blobs = newPacketCarrier(), map[string][]byte{}
	defer t.close()
	err := do(ctx, t)
	if err != nil && !errors.Is(err, errSkipped) {
		const most = 3000
		for _, m := range t.machines {
			log.Printf("-- %s\n%s", m.Name, m.Output(most))
		}
	}
	return err
}

// close kills all processes and removes the namespaces.
func (t *trial) close() {
	for _, m := range t.machines {
		_ = m.End(syscall.SIGKILL) // the test is over
	}
	for _, n := range t.spaces {
		n.remove()
	}
	t.world.close()
}

// newNamespace creates a namespace.
func (t *trial) newNamespace(ctx context.Context, name string) (namespace, error) {
	n := namespace(fmt.Sprintf("%s%d-%s", prefix, os.Getpid(), name))
	t.spaces = append(t.spaces, n)
	return n, n.make(ctx)
}

// newPublicPlace creates a namespace with a public address.
func (t *trial) newPublicPlace(ctx context.Context, name string, addr netip.Addr) (namespace, error) {
	n, err := t.newNamespace(ctx, name)
	if err != nil {
		return n, err
	}
	device, err := n.openDevice(ctx, addr.String()+"/8")
	if err != nil {
		return n, err
	}
	t.world.attachDevice(addr, device)
	return n, nil
}

// addMachine puts a machine into a namespace that has the given address.
func (t *trial) addMachine(n namespace, name string, addr netip.Addr, init ...string) error {
	m, err := operator.New(t.binary, t.dir, name, fmt.Sprintf("/ip4/%s/udp/%d/quic-v1", addr, nodePort))
	if err != nil {
		return err
	}
	m.Via, m.Init = n.commandPrefix(), init
	t.machines = append(t.machines, m)
	return nil
}

// nodeStatus asks a node for its status, over its socket.
func nodeStatus(ctx context.Context, m *operator.Machine) (s admin.Status, err error) {
	text, err := m.Floe(ctx, "node", "status", m.Node, "--json")
	var exit *exec.ExitError
	if text == "" || err != nil && !errors.As(err, &exit) {
		return s, fmt.Errorf("%s has no status: %w", m.Name, err)
	}
	return s, json.Unmarshal([]byte(text), &s)
}

// awaitStatus waits until the status of a node fulfills a condition.
func awaitStatus(ctx context.Context, m *operator.Machine, what string, ok func(admin.Status) bool) error {
	tick := time.NewTicker(pollInterval)
	defer tick.Stop()
	for {
		s, err := nodeStatus(ctx, m)
		if err == nil && s.Ready && ok(s) {
			return nil
		}
		select {
		case <-ctx.Done():
			return errors.Join(fmt.Errorf("%s: never %s: it is %s, connected to %d, %d of them through relays", m.Name, what, s.Line, s.Network.Connected, s.Network.Relayed), err, ctx.Err())
		case <-tick.C:
		}
	}
}

// store makes a machine store blobs. The account purse pays.
func (t *trial) store(ctx context.Context, m *operator.Machine, sizes ...int) error {
	for _, size := range sizes {
		data := shardtest.Blob(fmt.Sprint("namespaces ", len(t.blobs)), size)
		file := filepath.Join(m.Home, "blob")
		if err := os.WriteFile(file, data, 0o600); err != nil {
			return err
		}
		began := time.Now()
		id, err := m.Floe(ctx, "store", file, "--epochs", "40", "--account", "purse")
		if err != nil {
			return err
		}
		t.blobs[id] = data
		log.Printf("ok: %s stored %d bytes in %v", m.Name, size, time.Since(began).Round(time.Millisecond))
	}
	return nil
}

// read makes a machine read all blobs. It connects to the peers of a card first.
func (t *trial) read(ctx context.Context, m *operator.Machine, c card.Card) error {
	began := time.Now()
	for id, want := range t.blobs {
		file := filepath.Join(m.Home, "read")
		if _, err := m.Floe(ctx, "read", id, "-o", file, "--network", c.String(), "--timeout", "40s"); err != nil {
			return err
		}
		got, err := os.ReadFile(file)
		if err != nil || !bytes.Equal(got, want) {
			return fmt.Errorf("%s: blob %s: got %d bytes, want %d: %w", m.Name, id, len(got), len(want), err)
		}
		if err := os.Remove(file); err != nil {
			return err
		}
	}
	log.Printf("ok: %s reads all %d blobs in %v", m.Name, len(t.blobs), time.Since(began).Round(time.Millisecond))
	return nil
}

// cardOfNode returns a card with one node as its only peer.
func cardOfNode(c card.Card, m *operator.Machine, s admin.Status) card.Card {
	c.Peers = []string{m.Addr + "/p2p/" + s.Peer}
	return c
}

// cardWithNewestRoot asks one node for its newest block, and returns a card with that block as the trust root.
func cardWithNewestRoot(ctx context.Context, m *operator.Machine, c card.Card) (card.Card, error) {
	text, err := m.Floe(ctx, "network", "card", "--network", c.String(), "--bootstrap", c.Peers[0])
	if err != nil {
		return c, err
	}
	found, err := card.Parse(text)
	c.Root = found.Root
	return c, err
}
