// Command floe runs a Floe network on this machine, stores blobs on a network and reads them back. It also sends all
// transactions that an account can make on the ledger.
//
// # Usage
//
//	floe devnet [flags] [-- COMMAND [ARG…]]   run a whole network on this machine
//	floe devnet stop|start|wipe|corrupt|check|slow|partition|heal NODE…, status|add|epoch next|load
//	                                          break it and mend it while it runs
//	floe store FILE|DIR|-…                    store files and print their blob IDs
//	floe read ID [-o FILE]                    read a file or a blob
//	floe bucket create|list|extend|share|unshare|key|clean|log|rollback
//	                                          make buckets, which keep files with names
//	floe ls|cp|cat|mv|rm|versions BUCKET:PATH use them
//	floe sync DIR BUCKET:                     copy the changes in a folder to a bucket, or back
//	floe folder add|list|pause|resume|remove  keep folders in step with buckets, also after a reboot
//	floe quilt store|ls|get                   keep many small files as one blob
//	floe status ID|FILE                       show what the ledger knows about a blob
//	floe blob-id --shards N FILE|-            compute a blob ID without a network
//
//	floe aggregator|publisher|daemon          read and store blobs over HTTP
//
//	floe account create|list|export|words|restore|balance|send|burn
//	floe faucet [ADDRESS] [AMOUNT]            get money on a devnet
//	floe storage buy|list|split|fuse|transfer|destroy
//	floe blob list|show|extend|delete|transfer|burn|share|fund|attr|convert
//	floe pool create|list|show|extend|grow|shrink|transfer|destroy
//	floe network init|card|join               make a network, or join one by its card
//	floe node init|run|backup|restore         make a storage node, run it, keep its keys
//	floe node register|list|show|update|prices|commission|collect|rotate-key|transfer|exit
//	floe stake add|list|withdraw|claim|move|split|join|transfer
//	floe params vote|upgrade|votes, floe rewards add|subsidize
//	floe info, committee, epoch, params       show the state and the prices of the network
//	floe health                               check whether the nodes answer
//	floe doctor                               find problems and explain how to solve them
//	floe events [--follow]                    show the events of the ledger
//	floe tx HASH                              show the result of a transaction
//	floe simulate SCENARIO|NAME               break a network in virtual time and audit it
//	floe simulate buckets                     compare a bucket with a plain model
//	floe proof export|verify                  prove without a network that a blob is available
//	floe help TOPIC                           print a page of the manual
//	floe completion, floe version             for shells and bug reports
//
// Data goes to standard output, everything else to standard error. With --json the result or the error is one JSON
// object on standard output. An error looks like
// {"error":{"exitCode":3,"reason":"NOT_FOUND","message":"…","hint":"…"}}. The hint may be missing. If the ledger
// refused the request, the object also has the ledger's "code".
//
// # Finding the network
//
// Commands join a network through the first of these that exists:
//
//   - the multiaddrs in --bootstrap;
//   - the multiaddrs in the variable FLOE_BOOTSTRAP, separated by commas;
//   - the peers of the network in --network, or else in FLOE_NETWORK: a card, or the chain ID of a joined network;
//   - the network of the node whose account pays;
//   - the devnet that this user started last;
//   - the network that this user joined last.
//
// One peer that answers is enough. Commands check the peers' statements about the ledger against a trust root: the
// one in --trust, or else in FLOE_TRUST, or else the network's own. A root looks like chain@height:hash. The word
// "peers" instead of a root makes commands believe the peers.
//
// # Accounts and money
//
// Commands that pay use the account in --account, or else in FLOE_ACCOUNT: its name, or the file with its key.
// Without either they use the account in the directory of FLOE_DEVNET_DIR, or else of the devnet that was started
// last, or else the only account that there is. The keys of accounts with names are in floe/accounts in the user's
// configuration, and nobody else can read them. The name of an account also works as an address.
// An amount has a unit: 1.5WAL, 100FROST.
//
// Before a command sends a transaction, it tries it on the present state to find the cost. --dry-run prints the cost
// and sends nothing. On a terminal, the command asks before it pays, unless --yes is given.
//
// floe store records its progress in floe/stores in XDG_STATE_HOME, or else in ~/.local/state. After an interruption,
// the same command continues where it stopped.
//
// # Exit status
//
//	0   done
//	1   it failed, for a reason with no number of its own
//	2   wrong usage
//	3   no such blob, object, account or file
//	4   too few nodes, or no network, answered: try later
//	5   the account cannot pay
//	6   the file is larger than a blob of this network can be
//	7   an address to listen on is in use
//	8   the data directory is in use by another process
//	9   the data directory is damaged
//	10  the peer belongs to another network
//	11  the blob was encoded wrongly by whoever stored it
//	12  you did not confirm it: nothing was done
//	13  the ledger refuses it, for the reason given
//	14  it is there already
//	15  the proof does not hold
//	16  the network did not keep what it promised
//	17  it would lose data or stop the network: nothing was done
//	130 it was interrupted, for instance by Ctrl-C
//
// A devnet with a COMMAND exits with the command's status. This is 128 + N if signal N ended the command, 127 if
// there is no such command, and 126 if it cannot be run.
package main

import (
	"context"
	"os"
	"os/signal"
	"syscall"

	"github.com/floe-storage/floe/cmd/floe/cli"
)

func main() {
	// If the kernel gives quic-go smaller buffers than it asks for, quic-go prints a warning without any logger.
	// Small buffers only make fast links slower.
	_ = os.Setenv("QUIC_GO_DISABLE_RECEIVE_BUFFER_WARNING", "true") // it fails only for malformed names
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	go func() { // a second signal ends the process at once
		<-ctx.Done()
		stop()
	}()
	env := cli.Environment{In: os.Stdin, Out: os.Stdout, Err: os.Stderr, Getenv: os.Getenv, IsTerminal: func() bool { return cli.AreTerminals(os.Stdin, os.Stderr) }}
	env.IsScreen = func() bool { return cli.AreTerminals(os.Stdout) }
	if cli.AreTerminals(os.Stdin) {
		env.AskSecret = func(question string) (string, error) { return cli.AskUser(ctx, question) }
	}
	os.Exit(run(ctx, env, os.Args[1:]))
}
