package inspect

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/cmd/floe/config"
	"github.com/floe-storage/floe/cmd/floe/connect"
	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/light"
	"github.com/floe-storage/floe/node/client"
	"github.com/floe-storage/floe/p2p"
)

const (
	peersAsked   = 5 // of the known peers, at most
	peerPatience = 5 * time.Second
)

// checkNetwork checks the selected network, from its peers to the account.
func (c *doctorRun) checkNetwork(ctx context.Context) {
	where, err := c.net.FindLocation(c.app)
	if err != nil {
		c.addFailure("network", err)
		return
	}
	if len(where.Peers) == 0 {
		c.addFinding("network", outcomeFail, "start one with floe devnet, join one with floe network join CARD, or name a peer with --bootstrap", "none is named, joined or running")
		return
	}
	if saved := c.net.SavedPeers(c.app, where); len(saved) > 0 {
		where.Peers = saved
	}
	name := cmp.Or(where.Chain, where.Root.ChainID, "whichever its peers are on")
	c.addFinding("network", outcomeOK, "", "%s, with %s to begin with", name, cli.FormatCount(len(where.Peers), "peer"))
	if !c.checkPeersAnswer(ctx, where) {
		return
	}
	session, err := c.net.Dial(ctx, c.app, false)
	if err != nil {
		c.addJoinFailure(err)
		return
	}
	defer session.Close() //nolint:errcheck // nothing was written
	if c.net.Root.IsZero() {
		c.addFinding("trust", outcomeWarn, "name a trust root with --trust, or join the network by its card", "the peers are believed, whatever they say")
	} else {
		c.addFinding("trust", outcomeOK, "", "what the peers say follows from the root at height %d", c.net.Root.Height)
	}
	c.checkClock(ctx, session)
	c.checkCommittee(ctx, session)
	c.checkPolicyKey(ctx, session)
	c.checkAccount(ctx, session)
}

// checkPeersAnswer tries to connect to some peers, with each protocol for which they have an address. It reports
// whether any of them answers.
func (c *doctorRun) checkPeersAnswer(ctx context.Context, where connect.Location) bool {
	tried := map[string][2]int{} // by protocol: how many answered, how many were asked
	var last error
	for _, addr := range where.Peers[:min(len(where.Peers), peersAsked)] {
		protocol := "tcp"
		if strings.Contains(addr, "/quic") {
			protocol = "udp (quic)"
		}
		t := tried[protocol]
		t[1]++
		if err := c.connectToPeer(ctx, addr); err == nil {
			t[0]++
		} else {
			last = err
		}
		tried[protocol] = t
	}
	any := false
	for _, t := range tried {
		any = any || t[0] > 0
	}
	for _, protocol := range []string{"tcp", "udp (quic)"} {
		t, asked := tried[protocol]
		switch {
		case !asked:
		case t[0] == t[1]:
			c.addFinding("peers", outcomeOK, "", "%s: all of %d answer", protocol, t[1])
		case t[0] > 0:
			c.addFinding("peers", outcomeWarn, "floe health tells which nodes are away", "%s: %d of %d answer: %v", protocol, t[0], t[1], last)
		case any:
			c.addFinding("peers", outcomeWarn, "a firewall may block it; the other protocol will do, though not as fast", "%s: none of %d answers: %v", protocol, t[1], last)
		default:
			c.addFinding("peers", outcomeFail, "see whether this machine is on the Internet, whether a firewall blocks the port, and whether the network runs", "%s: none of %d answers: %v", protocol, t[1], last)
		}
	}
	return any
}

// connectToPeer connects to an address.
func (c *doctorRun) connectToPeer(ctx context.Context, addr string) error {
	ctx, cancel := context.WithTimeout(ctx, peerPatience)
	defer cancel()
	_, err := p2p.Networks(ctx, addr)
	return err
}

// addJoinFailure records why floe cannot join a network whose peers answer.
func (c *doctorRun) addJoinFailure(err error) {
	var other *p2p.WrongNetworkError
	switch {
	case errors.Is(err, light.ErrClock):
		c.addFinding("clock", outcomeFail, "set it, for instance with timedatectl set-ntp true", "this machine's clock is behind the network's: %v", err)
	case errors.Is(err, light.ErrExpired):
		c.addFinding("trust", outcomeFail, "get a new card from somebody whose node runs (floe network card prints it there), and then: floe network join CARD", "the trust root is too old: %v", err)
	case errors.As(err, &other):
		c.addFinding("trust", outcomeFail, "name the network that you mean with --network, or one of its peers with --bootstrap", "%v", err)
	default:
		c.addFailure("trust", err)
	}
}

// checkClock compares this machine's clock with the time of the newest block. It also checks whether the ledger still
// makes blocks.
func (c *doctorRun) checkClock(ctx context.Context, s *client.Session) {
	h, err := s.Ledger.Header(ctx, 0)
	if err != nil {
		c.addJoinFailure(err)
		return
	}
	age := time.Since(h.Time).Round(time.Second)
	if age < -connect.ClockSlack { // clients work with it, nodes do not
		outcome := outcomeWarn
		if c.dir != "" {
			outcome = outcomeFail
		}
		c.addFinding("clock", outcome, "set it, for instance with timedatectl set-ntp true", "this machine's clock is %v behind the network's", -age)
		return
	}
	net, err := s.Network(ctx)
	if err != nil {
		c.addFailure("ledger", err)
		return
	}
	stalled, err := describeStandstill(ctx, s, net, config.DevnetDir(c.app))
	switch {
	case err != nil:
		c.addJoinFailure(err)
	case stalled != "":
		c.addFinding("ledger", outcomeFail, standstillHint+"; or this machine's clock is ahead: compare it with another", "%s", stalled)
	default:
		c.addFinding("clock", outcomeOK, "", "the newest block, %d, is of %v ago", h.Height, max(age, 0))
	}
}

// checkCommittee checks how many nodes answer.
func (c *doctorRun) checkCommittee(ctx context.Context, s *client.Session) {
	h, err := s.Health(ctx)
	if err != nil {
		c.addFailure("nodes", err)
		return
	}
	shape := h.Committee.Params()
	nodes, shards := h.Answering()
	said := fmt.Sprintf("%d of %s answer, with %d of %d shards", nodes, cli.FormatCount(len(h.Nodes), "node"), shards, shape.Shards())
	switch quorum := committee.Weight(2*shape.Faulty() + 1); {
	case shards < committee.Weight(shape.Faulty()+1):
		c.addFinding("nodes", outcomeFail, "wait, or ask whoever runs them: floe health tells which", "%s: too few to read anything", said)
	case shards < quorum:
		c.addFinding("nodes", outcomeFail, "wait, or ask whoever runs them: floe health tells which", "%s: %d are needed to store", said, quorum)
	case nodes < len(h.Nodes):
		c.addFinding("nodes", outcomeWarn, "floe health tells which do not", "%s: enough for everything", said)
	default:
		c.addFinding("nodes", outcomeOK, "", "%s", said)
	}
	if i := slices.IndexFunc(h.Nodes, func(n client.NodeHealth) bool { return n.Err == nil && n.Took > time.Second }); i >= 0 {
		c.addFinding("nodes", outcomeWarn, "see whether this machine's link is full; floe health tells of each node", "%s takes %v to answer", h.Nodes[i].Member.Name, h.Nodes[i].Took.Round(time.Millisecond))
	}
}

// checkAccount checks the account that would pay.
func (c *doctorRun) checkAccount(ctx context.Context, s *client.Session) {
	key, err := c.net.LoadAccount(c.app, config.DevnetDir(c.app))
	var usage cli.UsageError
	if errors.As(err, &usage) {
		c.addFinding("account", outcomeWarn, usage.Hint, "none is named: you can read, not store")
		return
	}
	if err != nil {
		c.addFailure("account", err)
		return
	}
	addr := config.AddressOf(key)
	var balance uint64
	err = s.Ledger.View(ctx, func(r ledger.Reader, _ uint64) error {
		a, err := ledger.ReadAccount(r, addr)
		balance = a.Balance
		return err
	})
	switch {
	case err != nil:
		c.addFailure("account", err)
	case balance == 0:
		c.addFinding("account", outcomeWarn, "send WAL to it (on a devnet, floe faucet does), or name another with --account", "%v has no money here: it can pay for nothing", addr)
	default:
		c.addFinding("account", outcomeOK, "", "%v has %s WAL", addr, cli.FormatWAL(balance))
	}
}
