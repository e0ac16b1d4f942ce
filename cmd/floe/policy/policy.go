// Package policy has the commands with which the network decides who reads a file: floe policy.
package policy

import (
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/floe-storage/floe/access/policy"
	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/cmd/floe/config"
	"github.com/floe-storage/floe/cmd/floe/ledgercmd"
	"github.com/floe-storage/floe/cmd/floe/resolve"
	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
)

// Commands returns the commands for policies.
func Commands(a *cli.App) []*cobra.Command {
	return []*cobra.Command{cli.NewGroupCommand("policy", "let the network decide who reads a file", `A policy is a rule on the ledger. floe policy encrypt makes a file that only the
readers whom the rule allows can open, wherever it is stored. The nodes hold the
key together, and ask the ledger each time. So you can change who reads a file
after you have stored it. What somebody has opened before stays open to them.`,
		newCreateCommand(a), newListCommand(a), newShowCommand(a), newEvalCommand(a), newEncryptCommand(a), newDecryptCommand(a),
		newHoldersCommand(a), newReplaceKeyCommand(a), newRekeyCommand(a),
		newGrantCommand(a), newRevokeCommand(a), newSellCommand(a), newIncomeCommand(a), newReceiptsCommand(a), newLogCommand(a),
		newEditCommand(a), newTransferCommand(a), newFreezeCommand(a), newDeleteCommand(a)), newBuyCommand(a)}
}

// ruleHelp explains rules, with one for each common use.
const ruleHelp = `

A rule is a condition in words:
  admin                        a private archive: only you
  list 1                       a team: the accounts that you grant access
  list 1 or after 2030-01-31   an embargo: some now, and everybody later
  list 1 and not after 2030-01-31
                               access until a date
  pool ID, owns ID             whoever owns a pool, or another object
  account ADDRESS, anyone      one account, or all
  subscription 1               whoever was in list 1 on the day when a file came out
and, or, not and parentheses join conditions.`

// ruleNames reads and writes accounts and objects in rules.
func ruleNames(a *cli.App) policy.Names {
	var set config.Accounts
	return policy.Names{
		Parse: func(k policy.Kind, text string) (policy.ID, error) {
			if k == policy.KindAccount {
				return set.ResolveAddress(a, text)
			}
			return resolve.ParseObjectID(text)
		},
		Format: func(k policy.Kind, id policy.ID) string {
			if k == policy.KindAccount {
				return ledger.Address(id).String()
			}
			return committee.ObjectID(id).String()
		},
	}
}

// parseRule parses a rule and refuses one that nobody can satisfy.
func parseRule(a *cli.App, text string) ([]byte, error) {
	const hint = "such as \"list 1 or after 2030-01-31\"; floe policy create --help explains rules"
	rule, err := policy.ParseText(text, ruleNames(a))
	if err != nil {
		return nil, cli.WrongUsage(err, hint)
	}
	if !rule.Possible(uint64(time.Now().UnixMilli()), "") { //nolint:gosec // after 1970
		return nil, cli.WrongUsage(fmt.Errorf("nobody can ever satisfy the rule %q", text), hint)
	}
	return rule.Bytes()
}

// formatRule returns a policy's rule in words.
func formatRule(a *cli.App, p ledger.Policy) string {
	rule, err := policy.Parse(p.Rule)
	if err != nil {
		return "unknown to this program"
	}
	return rule.Text(ruleNames(a))
}

func newCreateCommand(a *cli.App) *cobra.Command {
	var members []string
	var frozen bool
	var set config.Accounts
	var use templateFlags
	var audit levelFlag
	cmd := ledgercmd.NewOrderCommand(a, ledgercmd.OrderCommand{
		Use:   "create USE|RULE",
		Short: "make a policy",
		Long: `create makes a policy and prints its ID. Name a common use:
` + templateHelp() + `

or write a rule of your own, as one argument. --member puts accounts into list 1, and
--price sells access to that list. After the first policy of a network, its nodes
need some seconds to make the key. Examples:

  floe policy create team --member bob
  floe policy create subscription --price 2 --per 30d
  floe policy create 'list 1 or after 2030-01-31'` + ruleHelp + levelHelp,
		Args: 1, Takes: "a use, or a rule in quotes",
		Prepare: func(args []string) (ledgercmd.Planner, error) {
			text, offer, err := use.expandRule(args[0])
			if err != nil {
				return nil, err
			}
			rule, err := parseRule(a, text)
			if err != nil {
				return nil, err
			}
			m := ledger.CreatePolicy{Rule: rule, Frozen: frozen}
			if m.Members, err = resolveAddresses(a, &set, members); err != nil {
				return nil, err
			}
			level, err := audit.setLevel(ledger.Result(0))
			if err != nil {
				return nil, err
			}
			if frozen && len(level) > 0 { // the level has to come first
				m.Frozen = false
				level = append(level, ledger.ChangePolicy{Policy: ledger.Result(0), Freeze: true})
			}
			return audit.planOrder(ledgercmd.Order{
				Does: fmt.Sprintf("make a policy with the rule %q", text), Messages: slices.Concat([]ledger.Message{m}, offer, level),
			}), nil
		},
	})
	cmd.Flags().StringArrayVar(&members, "member", nil, "put this address, or account of yours, into list 1; may be given again")
	use.addFlags(cmd)
	audit.addFlag(cmd)
	cmd.Flags().BoolVar(&frozen, "frozen", false, "nobody, not even you, can change the rule; its lists can still change")
	return cmd
}

// resolveAddresses returns addresses that are given as such or as names of accounts.
func resolveAddresses(a *cli.App, set *config.Accounts, texts []string) ([]ledger.Address, error) {
	if len(texts) > ledger.MaxListChange {
		return nil, cli.WrongUsage(fmt.Errorf("%d accounts", len(texts)), fmt.Sprintf("name at most %d at a time", ledger.MaxListChange))
	}
	return cli.ParseAll(texts, func(text string) (ledger.Address, error) { return set.ResolveAddress(a, text) })
}
