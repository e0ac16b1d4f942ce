package policy

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/cmd/floe/ledgercmd"
	"github.com/floe-storage/floe/cmd/floe/resolve"
	"github.com/floe-storage/floe/cmd/floe/sealing"
	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/node/client"
)

func newReplaceKeyCommand(a *cli.App) *cobra.Command {
	var node string
	cmd := ledgercmd.NewOrderCommand(a, ledgercmd.OrderCommand{
		Use:   "replace-key --node NODE",
		Short: "vote for a new key of the network",
		Long: `replace-key votes, with the weight of a node's shards, to retire the network's key
for policies. Once nodes with more than two thirds of the shards have voted in one
epoch, they make the next key, and new files are encrypted under it. Old files open
as before, also for whoever has got hold of the old key. Only to store them anew
helps against that. This needs version 8 of the ledger's rules.`,
		Takes: "no arguments", Node: &node,
		Prepare: func([]string) (ledgercmd.Planner, error) {
			if node == "" {
				return nil, cli.WrongUsage(errors.New("--node is missing"), "name the node that votes; floe committee lists them")
			}
			return ledgercmd.PlanNodeOrder(a, node, ledgercmd.NodeOrder{
				Does: "vote with node %v for a new key of the network", Next: "floe policy holders shows when there is one", Message: voteForNextKey,
			})
		},
	})
	cmd.Flags().StringVar(&node, "node", "", "the node that votes; its account pays")
	return cmd
}

func voteForNextKey(ctx context.Context, s *client.Session, id committee.NodeID) (ledger.Message, error) {
	vote := ledger.VoteNextKey{Node: id}
	err := s.Ledger.View(ctx, func(r ledger.Reader, _ uint64) error {
		health, err := ledger.ReadKeyHealth(r)
		if err == nil && health.Holders == nil {
			return cli.WithHint(errors.New("the network's rules have no next key"), "vote for version 8 with floe params upgrade")
		}
		vote.Number = ledger.ReadKeyNumber(r)
		return err
	})
	return vote, err
}

func newRekeyCommand(a *cli.App) *cobra.Command {
	var o ledgercmd.OrderFlags
	cmd := &cobra.Command{
		Use:   "rekey [ID…]",
		Short: "let stored files open under the network's current key",
		Long: `rekey is for files that you have stored with floe store --policy under a key that is
retired now. It puts a lock under the current key beside each of them, so that floe
read opens them even if the old key is dead. Their IDs and policies stay, and no
content is sent. Without IDs, it looks at all files of the account. If there is
nothing to do, it sends nothing.

rekey does not help if the old key was exposed: the old lock stays in the file. Then
store the file anew, and delete the old one.` + ledgercmd.OrderHelp +
			cli.ExitHelp(cli.ExitNotFound, cli.ExitUnavailable, cli.ExitFunds, cli.ExitWrongNetwork, cli.ExitDeclined, cli.ExitRefused),
		RunE: func(cmd *cobra.Command, args []string) error {
			job := &rekeyJob{app: a}
			for _, text := range args {
				subject, err := resolve.ParseSubject(text, false)
				if err != nil {
					return err
				}
				job.named = append(job.named, subject)
			}
			ctx, cancel, err := o.Network.PrepareContext(cmd.Context(), a)
			if err != nil {
				return err
			}
			defer cancel()
			err = ledgercmd.ExecuteOrder(ctx, a, &o, job.plan)
			if errors.Is(err, errNothingToRekey) {
				a.PrintNotice("%v", err)
				err = a.PrintAnswer(cli.ListAnswer("objects", []struct{}{}, func(io.Writer) {}))
			}
			return errors.Join(append(job.faults, err)...)
		},
	}
	o.AddFlags(cmd)
	return cmd
}

var errNothingToRekey = errors.New("no file has got a new lock")

// rekeyJob gives files new locks. One that cannot get one keeps no other from it.
type rekeyJob struct {
	app    *cli.App
	named  []resolve.Subject // none: all files of the account
	faults []error
}

func (j *rekeyJob) plan(ctx context.Context, s *client.Session) (ledgercmd.Order, error) {
	j.faults = nil
	account, err := sealing.NewAccount(s, s.Wallet)
	if err != nil {
		return ledgercmd.Order{}, err
	}
	objects, err := j.findObjects(ctx, s)
	if err != nil {
		return ledgercmd.Order{}, err
	}
	var messages []ledger.Message
	for _, b := range objects {
		m, err := account.Rekey(ctx, b.ID)
		isOtherFile := errors.Is(err, sealing.ErrNoLock) || errors.Is(err, sealing.ErrNotAuthor)
		switch {
		case err == nil:
			messages = append(messages, m)
		case ctx.Err() != nil:
			return ledgercmd.Order{}, err
		case errors.Is(err, sealing.ErrLockIsCurrent), isOtherFile && len(j.named) == 0:
		default:
			j.faults = append(j.faults, fmt.Errorf("%v: %w", b.BlobID, err))
		}
	}
	if len(messages) == 0 {
		return ledgercmd.Order{}, errNothingToRekey
	}
	return ledgercmd.Order{
		Does: "put a new lock beside " + cli.FormatCount(len(messages), "file"), Messages: messages,
		Next: "if the old key was exposed, only storing the files anew keeps them secret",
	}.Apart(), nil
}

// findObjects returns the account's objects of the files that can be read.
func (j *rekeyJob) findObjects(ctx context.Context, s *client.Session) ([]ledger.Blob, error) {
	owned, err := s.AccountBlobs(ctx, s.Wallet.Address())
	if err != nil {
		return nil, err
	}
	objects := slices.DeleteFunc(owned.Blobs(), func(b ledger.Blob) bool { return b.Certified == 0 || b.Storage.End <= owned.Epoch })
	if len(j.named) == 0 {
		return objects, nil
	}
	isNamedBy := func(subject resolve.Subject, b ledger.Blob) bool {
		return subject.Object == b.ID || subject.Blob == b.BlobID
	}
	for _, subject := range j.named {
		if !slices.ContainsFunc(objects, func(b ledger.Blob) bool { return isNamedBy(subject, b) }) {
			missing := &ledger.Error{Code: ledger.CodeNotFound, Info: "the account has no stored file " + subject.Text}
			return nil, cli.WithHint(missing, "floe blob list shows its files")
		}
	}
	return slices.DeleteFunc(objects, func(b ledger.Blob) bool {
		return !slices.ContainsFunc(j.named, func(subject resolve.Subject) bool { return isNamedBy(subject, b) })
	}), nil
}
