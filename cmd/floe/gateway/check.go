package gateway

import (
	"errors"
	"fmt"
	"net"
	"net/netip"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/node/httpapi"
)

// checkGatewayFlags finds wrong or dangerous settings before the gateway starts anything.
func (g *gateway) checkGatewayFlags() error {
	if g.bind == "" {
		return cli.WrongUsage(errors.New("--bind-address is empty"), "say where to listen, such as "+cli.DefaultBind)
	}
	for _, text := range g.proxies {
		p, err := netip.ParsePrefix(text)
		if err != nil {
			return cli.WrongUsage(fmt.Errorf("--proxies %s: %w", text, err), "a network looks like 10.0.0.0/8")
		}
		g.cfg.Proxies = append(g.cfg.Proxies, p)
	}
	if err := g.metrics.check(); err != nil {
		return err
	}
	var err error
	if g.roles&httpapi.Aggregator != 0 {
		if g.cfg.MaxQueue, err = queueLength("reads", g.cfg.MaxReads, g.reads, "--aggregator-max-buffer-size"); err != nil {
			return err
		}
	}
	if g.roles&httpapi.Publisher == 0 {
		return nil
	}
	if g.cfg.MaxWriteQueue, err = queueLength("stores", g.cfg.MaxWrites, g.writes, "--publisher-max-buffer-size"); err != nil {
		return err
	}
	const mostKiB = 1 << 40
	if g.body < 1 || g.quilt < 1 || g.body > mostKiB || g.quilt > mostKiB || g.spill < 1 {
		return cli.WrongUsage(errors.New("limits are 1 and more"), "see --max-body-size, --max-quilt-body-size and --spill-size")
	}
	if err := cli.CheckOrigins(g.cfg.Origins); err != nil {
		return err
	}
	g.cfg.LocalOnly = !g.open && isLoopback(g.bind)
	if g.secret == "" && !g.open && !isLoopback(g.bind) {
		return cli.WrongUsage(
			fmt.Errorf("a publisher on %s would spend this account's money for everybody who finds it", g.bind),
			"ask for tokens with --jwt-secret-file, or say that it is meant with --open-to-everybody",
		)
	}
	return nil
}

// queueLength returns how many requests may wait, as [httpapi.Config] expects it. running is how many may run at a
// time, and all is how many may run or wait.
func queueLength(what string, running, all int, flag string) (int, error) {
	switch {
	case running < 1 || running > all:
		return 0, cli.WrongUsage(fmt.Errorf("%d %s at a time of %d in all", running, what, all), flag+" counts the running ones, too")
	case running == all:
		return -1, nil
	}
	return all - running, nil
}

// isLoopback reports whether only this machine can reach an address.
func isLoopback(bind string) bool {
	host, _, err := net.SplitHostPort(bind)
	if err != nil {
		return false
	}
	addr, err := netip.ParseAddr(host)
	return host == "localhost" || err == nil && addr.IsLoopback()
}
