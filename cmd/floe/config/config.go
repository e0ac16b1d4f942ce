// Package config keeps what floe remembers for a user on this machine: accounts, the networks that the user has joined,
// and which devnet was started last.
package config

import (
	"os"
	"path/filepath"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/internal/checkpoint"
)

// The environment variables that say which network and account to use, and where a devnet is.
const (
	EnvBootstrap  = "FLOE_BOOTSTRAP"
	EnvNetwork    = "FLOE_NETWORK"
	EnvCard       = "FLOE_CARD" // for programs with the Go SDK
	EnvAccount    = "FLOE_ACCOUNT"
	EnvDevnetDir  = "FLOE_DEVNET_DIR"
	EnvPublisher  = "FLOE_PUBLISHER_URL"
	EnvAggregator = "FLOE_AGGREGATOR_URL"
	EnvTrust      = "FLOE_TRUST"
)

// Dir returns the directory for the user's configuration.
func Dir(a *cli.App) (string, error) {
	dir := a.Getenv("XDG_CONFIG_HOME")
	if dir == "" {
		var err error
		if dir, err = os.UserConfigDir(); err != nil {
			return "", err
		}
	}
	return filepath.Join(dir, "floe"), nil
}

// StateDir returns the directory for data that later commands need.
func StateDir(a *cli.App) (string, error) { return checkpoint.StateDir(a.Getenv) }
