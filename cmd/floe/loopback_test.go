package main

import (
	"net/netip"
	"testing"

	"github.com/spf13/cobra"

	"github.com/floe-storage/floe/cmd/floe/cli"
)

func TestServersListenOnLoopbackUnlessToldOtherwise(t *testing.T) {
	t.Parallel()
	servers := 0
	var look func(cmd *cobra.Command)
	look = func(cmd *cobra.Command) {
		for _, name := range []string{"bind-address", "http"} {
			flag := cmd.Flags().Lookup(name)
			if flag == nil || flag.DefValue == "" {
				continue
			}
			servers++
			if at, err := netip.ParseAddrPort(flag.DefValue); err != nil || !at.Addr().IsLoopback() {
				t.Errorf("%s: --%s is %s", cmd.CommandPath(), name, flag.DefValue)
			}
		}
		for _, c := range cmd.Commands() {
			look(c)
		}
	}
	look(newRootCommand(&cli.App{}))
	if servers < 5 {
		t.Errorf("only %d commands listen", servers)
	}
}
