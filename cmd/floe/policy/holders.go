package policy

import (
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/cmd/floe/ledgercmd"
	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/internal/keystate"
)

// holdersReport says who holds the network's key.
type holdersReport struct {
	Generation uint32          // of the holders; the first one has made the key
	Since      committee.Epoch // in which they took over
	Due        committee.Epoch // in which others take over at the latest; 0: never
	Late       bool
	Step       string // of passing the key on; "" if that is not happening now
	Attempt    uint32
	Needed     int    // seats that open a file together
	Key        uint32 // its number
	Spare      int    // seats that it can still lose; negative if it is dead
	Exposed    string // no, unknown or possibly
}

// retiredKey is a key under which nothing more is encrypted.
type retiredKey struct {
	Key     uint32
	Epoch   committee.Epoch // in which it was retired
	Voted   bool
	Spare   int
	Exposed string
	says    string
}

var exposureWords = map[ledger.KeyExposure]string{ledger.KeyNotExposed: "no", ledger.KeyExposureUnknown: "unknown", ledger.KeyMayBeExposed: "possibly"}

// exposureAdvice explains the words for an exposure.
var exposureAdvice = map[ledger.KeyExposure]string{
	ledger.KeyExposureUnknown: "unknown: it was dealt without proofs, and the ledger no longer knows whether a deal was disputed; to be sure, floe policy replace-key, and store files anew",
	ledger.KeyMayBeExposed:    "possibly: a deal without proof was disputed, which can open honest shares; floe policy replace-key, and store files anew",
}

var holderWords = map[ledger.HolderState]string{ledger.HolderShown: "shown", ledger.HolderCalled: "called", ledger.HolderSilent: "silent", ledger.HolderLost: "lost"}

// keyHolder is a node with its seats.
type keyHolder struct {
	Node   committee.NodeID
	Seats  uint16
	Active bool   // it can answer readers
	Shares string // shown, called, silent or lost; "" if the ledger does not call for them
}

func newHoldersCommand(a *cli.App) *cobra.Command {
	return ledgercmd.NewQueryCommand(a, ledgercmd.Query{
		Use:   "holders",
		Short: "show which nodes hold the network's key, and when others get it",
		Long: `holders prints the nodes that hold the key for the readers of all policies, and how
many seats each of them has. The holders pass the key on to later committees; holders
says when that is due, and whether it is late. It also says how many shares the key
can still lose, whether it may have been exposed, and which keys are retired. With
--json it prints one object.`,
		Codes: []int{cli.ExitNotFound},
		Ask: func(r ledger.Reader, _ ledgercmd.QueryInput) (cli.Answer, error) {
			s, err := readKeyState(r)
			if err != nil {
				return cli.Answer{}, explainMissingKey(r, err)
			}
			retired, err := readRetiredKeys(r)
			return answerHolders(s, retired), err
		},
	})
}

// explainMissingKey says why the network has no current key, if that is the error.
func explainMissingKey(r ledger.Reader, err error) error {
	if refusal, ok := errors.AsType[*ledger.Error](err); !ok || refusal.Code != ledger.CodeNotFound {
		return err
	}
	number := ledger.ReadKeyNumber(r)
	if number == 1 && !ledger.AnyPolicy(r) {
		return cli.WithHint(cli.WithText(err, "the network has no key yet"), "its nodes make one after the first floe policy create")
	}
	text := fmt.Sprintf("the nodes are making key %d", number)
	if number > 1 {
		text = fmt.Sprintf("key %d is retired, and %s", number-1, text)
	}
	return cli.WithHint(cli.WithText(err, text), "ask again in a minute; if it takes longer, floe doctor says which nodes do not answer")
}

// keyState is all that the ledger knows about a key.
type keyState struct {
	ledger.KeyStatus
	health  ledger.KeyHealth
	history ledger.KeyHistory
}

func readKeyState(r ledger.Reader) (keyState, error) {
	status, err := ledger.ReadKeyStatus(r)
	if err != nil {
		return keyState{}, err
	}
	health, healthErr := ledger.ReadKeyHealth(r)
	history, historyErr := ledger.ReadKeyHistory(r)
	return keyState{status, health, history}, errors.Join(healthErr, historyErr)
}

func readRetiredKeys(r ledger.Reader) ([]retiredKey, error) {
	var keys []retiredKey
	for number := uint32(1); number < ledger.ReadKeyNumber(r); number++ {
		s, err := readKeyState(ledger.KeyReader(r, number))
		if err != nil {
			return nil, err
		}
		exposed := exposureWords[s.history.Exposure]
		keys = append(keys, retiredKey{
			Key: number, Epoch: s.history.Retired, Voted: s.history.Voted, Spare: s.health.Spare(), Exposed: exposed,
			says: fmt.Sprintf("key %d, in epoch %d; %s; exposed by a dispute: %s", number, s.history.Retired, keystate.Shares(s.health), exposed),
		})
	}
	return keys, nil
}

func answerHolders(s keyState, retired []retiredKey) cli.Answer {
	report := holdersReport{
		Generation: s.Term.Generation, Since: s.Term.Epoch, Due: s.Due, Late: s.Late,
		Needed: s.health.Needed, Key: s.history.Number, Spare: s.health.Spare(), Exposed: exposureWords[s.history.Exposure],
	}
	next := fmt.Sprintf("in epoch %d at the latest", s.Due)
	if s.Due == 0 {
		next = "not by the network's present rules"
	}
	if s.Running != nil {
		report.Step, report.Attempt = s.Running.Step.String(), s.Running.Attempt
		next = fmt.Sprintf("in epoch %d; now at the step %q, attempt %d", s.Running.Epoch, report.Step, report.Attempt)
	}
	if s.Late {
		next += " (late)"
	}
	holders := make([]keyHolder, len(s.Key.Holders))
	for i, h := range s.Key.Holders {
		holders[i] = keyHolder{Node: h.Node, Seats: h.Seats, Active: h.Active}
		if i < len(s.health.Holders) {
			holders[i].Shares = holderWords[s.health.Holders[i]]
		}
	}
	record := slices.Concat(cli.ToRecord(report), cli.ListAnswer("holders", holders, nil).JSON.(cli.Record), cli.ListAnswer("retired", retired, nil).JSON.(cli.Record))
	return cli.Answer{JSON: record, Text: func(w io.Writer) {
		cli.WriteRow(w, "generation", fmt.Sprintf("%d, since epoch %d", report.Generation, report.Since))
		cli.WriteRow(w, "passed on", next)
		cli.WriteRow(w, "needed", fmt.Sprintf("%d of %d seats", report.Needed, s.health.Seats))
		for _, h := range holders {
			cli.WriteRow(w, h.Node, h.Seats, h.describeLack())
		}
		cli.WriteRow(w, fmt.Sprintf("key %d", report.Key), keystate.Shares(s.health))
		if advice := exposureAdvice[s.history.Exposure]; advice != "" {
			cli.WriteRow(w, "exposed", advice)
		}
		for _, k := range retired {
			cli.WriteRow(w, "retired", k.says)
		}
	}}
}

// describeLack says why a holder's shares do not count. It returns "" if they do.
func (h keyHolder) describeLack() string {
	switch {
	case h.Shares == holderWords[ledger.HolderLost]:
		return "has lost its shares"
	case !h.Active:
		return "has not confirmed its shares"
	case h.Shares == holderWords[ledger.HolderSilent]:
		return "has not shown its shares"
	}
	return ""
}
