package node

import (
	"errors"
	"fmt"
	"os"
	"syscall"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/cmd/floe/nodedir"
	"github.com/floe-storage/floe/committee/comet"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/light"
	"github.com/floe-storage/floe/p2p"
	"github.com/floe-storage/floe/shard/store"
)

// nodeError adds a hint to an error that keeps a node from starting or has stopped it.
func nodeError(err error, dir string) error {
	var listen *p2p.ListenError
	switch {
	case err == nil:
		return nil
	case errors.As(err, &listen) && errors.Is(err, syscall.EADDRINUSE):
		return cli.WithHint(err, "end the program that uses it, or listen elsewhere: listen in "+nodedir.ConfigFile+", or --listen")
	case errors.As(err, &listen) && (errors.Is(err, syscall.EADDRNOTAVAIL) || errors.Is(err, syscall.EAFNOSUPPORT)):
		return cli.WithHint(err, "this machine does not have the address: listen on one that it has, and announce this one, in "+nodedir.ConfigFile)
	case errors.Is(err, ledger.ErrProtocol):
		return cli.WithHint(err, "install a newer release and start the node again: it goes on where it was")
	case errors.Is(err, comet.ErrHalted) && !isFull(dir):
		return cli.WithHint(err, "the log says why; start the node again: it goes on where it was")
	case errors.Is(err, comet.ErrHalted):
		return cli.WithHint(cli.WithText(err, "the disk is full, and the node has stopped"), makeRoom(dir))
	case errors.Is(err, store.ErrFull), errors.Is(err, syscall.ENOSPC), errors.Is(err, syscall.EDQUOT):
		return cli.WithHint(fmt.Errorf("the disk is full: %w", err), makeRoom(dir))
	case errors.Is(err, comet.ErrSignState):
		return cli.WithHint(cli.DamagedFiles(err), "floe node restore --sign-state --dir "+dir+" makes a new record, with which the node does not sign twice")
	case errors.Is(err, comet.ErrWrongChain):
		return cli.WithHint(err, "the directory holds the chain of another network: join that one's card again, or take a new directory")
	case errors.Is(err, light.ErrExpired):
		return cli.WithHint(err, "get a new card: floe network join CARD --dir "+dir)
	case errors.Is(err, light.ErrClock):
		return cli.WithHint(err, "set this machine's clock, for instance with timedatectl set-ntp true, and start the node again")
	}
	return err
}

func makeRoom(dir string) string {
	return "make room where " + dir + " is, and start the node again; nothing that was acknowledged is lost"
}

// windowError adds a hint to an error from opening the address for the node's metrics.
func windowError(err error) error {
	if errors.Is(err, syscall.EADDRINUSE) || errors.Is(err, syscall.EADDRNOTAVAIL) {
		return cli.WithHint(err, "set metrics in "+nodedir.ConfigFile+" to an address of this machine that is free, or to off")
	}
	return err
}

// isFull reports whether the disk of a directory is full. Not every error that comes from a full disk says so.
func isFull(dir string) bool {
	const enough = 64 << 10
	f, err := os.CreateTemp(dir, ".room-*")
	if err == nil {
		_, err = f.Write(make([]byte, enough))
		err = errors.Join(err, f.Sync(), f.Close(), os.Remove(f.Name()))
	}
	return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)
}
