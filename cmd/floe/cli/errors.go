package cli

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"syscall"

	"github.com/floe-storage/floe/committee/comet"
	"github.com/floe-storage/floe/committee/keyfile"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/ledgerrpc"
	"github.com/floe-storage/floe/committee/light"
	"github.com/floe-storage/floe/committee/proof"
	"github.com/floe-storage/floe/node/admin"
	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/client"
	"github.com/floe-storage/floe/node/devnet"
	"github.com/floe-storage/floe/node/devnet/controls"
	"github.com/floe-storage/floe/node/keyclient"
	"github.com/floe-storage/floe/p2p"
	"github.com/floe-storage/floe/shard"
	"github.com/floe-storage/floe/shard/manifest"
	"github.com/floe-storage/floe/shard/quilt"
	"github.com/floe-storage/floe/shard/store"
)

// UsageError is an error in the command line, with a hint.
type UsageError struct {
	error
	Hint string
}

func (e UsageError) Unwrap() error { return e.error }

// hintedError is an error with a hint about what to do.
type hintedError struct {
	error
	hint string
}

func (e hintedError) Unwrap() error { return e.error }

// silentExit sets the exit status without printing anything more.
type silentExit struct{ code int }

func (s silentExit) Error() string { return fmt.Sprintf("exit status %d", s.code) }

// damagedError says that files of a network in a directory are missing or damaged.
type damagedError struct{ error }

func (e damagedError) Unwrap() error { return e.error }

// interruptedError is an error that the user has caused with Ctrl-C.
type interruptedError struct{ error }

// Error returns only "interrupted". Where the interruption was noticed does not help the user.
func (e interruptedError) Error() string { return "interrupted" }

func (e interruptedError) Unwrap() error { return e.error }

// WrongUsage returns an error in the command line, with a hint about what to write instead.
func WrongUsage(err error, hint string) error { return UsageError{err, hint} }

// WithHint adds a hint about what to do to an error. It replaces the hint that the error has.
func WithHint(err error, hint string) error { return hintedError{err, hint} }

// WithText replaces the text of an error with a shorter one.
func WithText(err error, text string) error { return briefError{text, err} }

// ExitWith returns an error that sets the exit status and prints nothing.
func ExitWith(code int) error { return silentExit{code} }

// DamagedFiles returns an error about files of a network in a directory that are missing or damaged.
func DamagedFiles(err error) error { return damagedError{err} }

// Interrupted returns the error of a command that the user has interrupted.
func Interrupted(err error) error { return interruptedError{err} }

// CannotRun returns an error about the COMMAND of floe devnet. code is the exit status that shells use for it.
func CannotRun(err error, code int) error { return commandError{err, code} }

// PromiseBroken returns an error that says how a network has broken a promise.
func PromiseBroken(verdict string) error { return brokenError{verdict} }

// InvalidProof returns an error about a proof that does not hold.
func InvalidProof(err error) error { return badProofError{err} }

// ReportError prints an error and returns the exit status for it.
func (a *App) ReportError(err error) int {
	var said silentExit
	if errors.As(err, &said) {
		return said.code
	}
	code, body := DescribeError(err)
	if a.JSON {
		_ = a.PrintJSON(ErrorReport{body}) // an error cannot be reported anywhere
		return code
	}
	a.PrintNotice("floe: error: %s", PlainError(err))
	if body.Hint != "" {
		a.PrintNotice("floe: hint: %s", body.Hint)
	}
	return code
}

// DescribeError returns the exit status for an error, and the error as --json prints it.
func DescribeError(err error) (int, ErrorBody) {
	code, hint := ClassifyError(err)
	body := ErrorBody{ExitCode: code, Reason: exitReason(code), Message: err.Error(), Hint: hint}
	if refusal, ok := errors.AsType[*ledger.Error](err); ok {
		body.Code = refusal.Code
	}
	return code, body
}

// ErrorReport is what --json prints of an error.
type ErrorReport struct {
	Error ErrorBody `json:"error"`
}

// ErrorBody describes an error for programs.
type ErrorBody struct {
	ExitCode int         `json:"exitCode"`
	Reason   string      `json:"reason"` // the name of the exit status
	Message  string      `json:"message"`
	Hint     string      `json:"hint,omitempty"`
	Code     ledger.Code `json:"code,omitempty"` // why the ledger refused it
}

// ClassifyError returns the exit status for an error and a hint about what to do.
func ClassifyError(err error) (code int, hint string) {
	var (
		usage   UsageError
		advice  hintedError
		command commandError
		stop    interruptedError
		broken  damagedError
		large   *shard.TooLargeError
		long    *TooLongError
		refusal *ledger.Error
		listen  *p2p.ListenError
		network *p2p.WrongNetworkError
		proven  badProofError
		promise brokenError
		unsafe  *controls.RefusedError
		address *net.AddrError
	)
	switch {
	case errors.As(err, &usage):
		return ExitUsage, usage.Hint
	case errors.As(err, &command):
		return command.code, "the words after -- are a program and its arguments"
	case errors.As(err, &stop):
		code = ExitInterrupted
	case errors.As(err, &promise):
		code = ExitPromise
	case errors.As(err, &large), errors.As(err, &long):
		code, hint = ExitTooLarge, "floe store without --no-split stores it in parts"
	case errors.As(err, &refusal) && refusal.Code == ledger.CodeInsufficientFunds:
		code, hint = ExitFunds, "send WAL to the account (on a devnet, floe faucet does), or name another with --account"
	case errors.As(err, &refusal) && refusal.Code == ledger.CodeBadEpochs, errors.Is(err, devnet.ErrConfig), errors.Is(err, devnet.ErrOtherNetwork):
		code = ExitUsage
	case errors.As(err, &refusal) && refusal.Code == ledger.CodeNotFound:
		code, hint = ExitNotFound, "check the ID and the network: floe blob, storage, pool, stake and policy list show what an account has"
	case errors.Is(err, bucket.ErrContested):
		code, hint = ExitRefused, "floe bucket list shows both, and floe bucket adopt POOL chooses one"
	case errors.Is(err, bucket.ErrHandedOver), errors.Is(err, bucket.ErrUnsigned):
		code, hint = ExitRefused, "see floe bucket adopt --help"
	case errors.As(err, &refusal), errors.Is(err, keyclient.ErrDenied):
		code = ExitRefused
	case errors.Is(err, keyclient.ErrUnavailable), errors.Is(err, keyclient.ErrNoKey):
		code, hint = ExitUnavailable, "try again later"
	case errors.As(err, &proven):
		code, hint = ExitProof, proven.hint()
	case errors.Is(err, proof.ErrUnavailable):
		code, hint = ExitNotFound, "only a certified blob that has not ended can be proven"
	case errors.Is(err, ErrDeclined):
		code = ExitDeclined
	case errors.Is(err, ErrExists):
		code = ExitExists
	case errors.Is(err, client.ErrManyNetworks):
		code, hint = ExitUsage, "name one of them with --network"
	case errors.As(err, &broken): // must come before missing files
		code, hint = ExitCorrupt, "put the file back from a copy, or start a new network with another --dir"
	case errors.As(err, &unsafe):
		code, hint = ExitUnsafe, "--force does it all the same"
	case errors.Is(err, controls.ErrNode):
		code, hint = ExitNotFound, "floe devnet status lists the nodes"
	case errors.Is(err, controls.ErrRequest):
		code = ExitUsage
	case errors.Is(err, controls.ErrState):
		code, hint = ExitError, "floe devnet status shows how the nodes are"
	case errors.Is(err, controls.ErrNotRunning):
		code, hint = ExitUnavailable, "start one with floe devnet, or say where it is with --dir"
	case errors.Is(err, admin.ErrNotRunning): // must come before missing files
		code, hint = ExitUnavailable, "start it, or name the directory of a node that runs on this machine"
	case errors.Is(err, ErrNoNode):
		code, hint = ExitNotFound, "floe node list shows the names and IDs of nodes"
	case errors.Is(err, client.ErrNotFound):
		code, hint = ExitNotFound, "check the ID and the network; what has ended or was deleted is gone: floe status tells"
	case errors.Is(err, quilt.ErrNotFound):
		code, hint = ExitNotFound, "floe quilt ls shows what the quilt has"
	case errors.Is(err, fs.ErrNotExist):
		code, hint = ExitNotFound, "check the name, and the directory that you are in"
	case errors.As(err, &listen) && errors.Is(err, syscall.EADDRINUSE), errors.Is(err, syscall.EADDRINUSE):
		code, hint = ExitAddressInUse, "end the program that uses it, or choose another address (--http 127.0.0.1:0 takes any free port)"
	case errors.As(err, &address):
		code, hint = ExitUsage, "an address has a host and a port, such as 127.0.0.1:31415"
	case errors.As(err, &listen):
		code, hint = ExitError, "choose another address that is this machine's, and a port from 1024 on"
	case errors.Is(err, syscall.ENOSPC):
		code, hint = ExitError, "make room on that disk, or name another: the variable TMPDIR says where large files wait"
	case errors.Is(err, fs.ErrPermission):
		code, hint = ExitError, "ls -ld shows its owner and its permissions"
	case errors.Is(err, keyfile.ErrExposed):
		code, hint = ExitError, "if somebody else may have read it, make a new key, and send what this one owns there"
	case errors.Is(err, keyfile.ErrMalformed):
		code, hint = ExitError, "floe account list shows the accounts that there are; a file with a key is one line that only you can read"
	case errors.Is(err, light.ErrExpired):
		code, hint = ExitError, "get a new card from somebody whose node runs (floe network card prints it there), and then: floe network join CARD"
	case errors.Is(err, light.ErrClock):
		code, hint = ExitError, "set this machine's clock, for instance with timedatectl set-ntp true, and try again"
	case errors.Is(err, light.ErrProof):
		code, hint = ExitError, "the peers are of another network than the trust root, or lie: compare it with whoever runs the network"
	case errors.Is(err, quilt.ErrTooLarge):
		code, hint = ExitTooLarge, "floe store takes it by itself"
	case errors.Is(err, quilt.ErrTooMany):
		code = ExitTooLarge
	case errors.Is(err, manifest.ErrSizes):
		code, hint = ExitTooLarge, "larger parts would be fewer: see --part-size"
	case errors.Is(err, quilt.ErrMalformed):
		code, hint = ExitError, "floe read gives the bytes of any blob"
	case errors.Is(err, client.ErrKeyUsed):
		code, hint = ExitUsage, "a key is for one content and one set of options: choose another"
	case errors.Is(err, quilt.ErrIdentifier), errors.Is(err, quilt.ErrTags), errors.Is(err, quilt.ErrDuplicate), errors.Is(err, client.ErrOptions):
		code = ExitUsage
	case errors.Is(err, client.ErrInconsistent):
		code, hint = ExitInconsistent, "nobody can read it: whoever has the content can store it again, under another ID"
	case errors.Is(err, client.ErrDenied):
		code, hint = ExitNotFound, "more than a third of the network has put it on deny lists: no node keeps it"
	case errors.Is(err, store.ErrLocked), errors.Is(err, comet.ErrLocked):
		code, hint = ExitLocked, "stop the other process, or choose another directory with --dir"
	case errors.Is(err, store.ErrCorrupt):
		code, hint = ExitCorrupt, "the other nodes can restore what the store held: move its directory away and start again"
	case errors.Is(err, comet.ErrCorrupt), errors.Is(err, comet.ErrSignState):
		code, hint = ExitCorrupt, "the other nodes have the chain: move ledger.db and wal out of the node's consensus directory, keep its keys, and start again"
	case errors.Is(err, devnet.ErrKeys):
		code, hint = ExitCorrupt, "put the directory back from a copy, or start a new network with another --dir"
	case errors.As(err, &network):
		code, hint = ExitWrongNetwork, "join the network that you mean with its card, floe network join CARD, or name one of its peers with --bootstrap"
	case errors.Is(err, comet.ErrWrongChain):
		code = ExitWrongNetwork
	case errors.Is(err, client.ErrFull) && !errors.Is(err, client.ErrNotEnoughConfirmations) && !errors.Is(err, client.ErrUnavailable):
		code, hint = ExitUnavailable, "nothing was registered or paid: store it again when the nodes have room"
	case errors.Is(err, ledgerrpc.ErrStandstill):
		code, hint = ExitUnavailable, "a third of the stake is away, or has full disks: floe health tells which nodes; until they are back you can read, but not write"
	case errors.Is(err, client.ErrNotEnoughConfirmations):
		code, hint = ExitUnavailable, "store it again when more nodes run: what is paid for already is not paid again"
	case errors.Is(err, client.ErrUnavailable), errors.Is(err, ledgerrpc.ErrUnavailable),
		errors.Is(err, p2p.ErrUnreachable), errors.Is(err, context.DeadlineExceeded):
		code, hint = ExitUnavailable, "check that the network runs, and try again"
	default:
		code = ExitError
	}
	if errors.As(err, &advice) {
		hint = advice.hint
	}
	return code, hint
}

// ErrExists says that something cannot be created because it exists already.
var ErrExists = errors.New("is there already")

// ErrDeclined says that the user did not confirm the command.
var ErrDeclined = errors.New("not confirmed; nothing was done")

// ErrNoNode says that there is no such node.
var ErrNoNode = errors.New("no such node")

// TooLongError says that an input of unknown size is too large.
type TooLongError struct {
	Name  string
	Limit shard.TooLargeError // its Size is only what was read: one byte more than the limit
}

func (e *TooLongError) Error() string {
	s := fmt.Sprintf("%s has more than the %d bytes that a blob can have with %d shards", e.Name, e.Limit.Max, e.Limit.Shards)
	if n, ok := e.Limit.Needed(); ok {
		s += fmt.Sprintf("; at least %d shards would be needed", n)
	}
	return s
}

// commandError says that a COMMAND cannot be run. code is the exit status that shells use for that.
type commandError struct {
	error
	code int
}

func (e commandError) Unwrap() error { return e.error }

// brokenError says that a network has broken a promise.
type brokenError struct{ verdict string }

func (e brokenError) Error() string { return e.verdict }

// badProofError says that a proof is not valid.
type badProofError struct{ error }

func (e badProofError) Unwrap() error { return e.error }

// hint says what to do about an invalid proof; "": nothing.
func (e badProofError) hint() string {
	switch {
	case errors.Is(e, light.ErrExpired):
		return "get a newer root and a newer proof, or say with --at when the file existed if you have evidence of that"
	case errors.Is(e, light.ErrClock):
		return "set this machine's clock"
	case errors.Is(e, light.ErrRoot):
		return "check that the root is of the network that the proof is of"
	}
	return ""
}

// briefError replaces the text of an error with a shorter one. The log has the full text.
type briefError struct {
	text string
	error
}

func (b briefError) Error() string { return b.text }

func (b briefError) Unwrap() error { return b.error }
