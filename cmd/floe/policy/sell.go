package policy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/bits"
	"net/url"
	"path"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/floe-storage/floe/access/policy"
	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/cmd/floe/config"
	"github.com/floe-storage/floe/cmd/floe/ledgercmd"
	"github.com/floe-storage/floe/cmd/floe/resolve"
	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/node/client"
	"github.com/floe-storage/floe/node/describe"
)

// offerFlags say what access costs.
type offerFlags struct{ price, per, about string }

func (f *offerFlags) addFlags(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.price, "price", "", "what a reader pays, such as 0.5 or 0.5WAL")
	cmd.Flags().StringVar(&f.about, "about", "", "what you sell, in a sentence, for the policy's page")
	cmd.Flags().StringVar(&f.per, "per", "", "how long the price lasts, such as 30d or 12h (default: for ever)")
}

// toMessage returns the message that sells a list of a policy.
func (f *offerFlags) toMessage(p ledger.Ref, list uint16) (m ledger.SetOffer, err error) {
	m = ledger.SetOffer{Policy: p, List: list, About: f.about}
	if f.price == "" {
		return m, cli.WrongUsage(errors.New("no price"), "name it with --price, such as --price 0.5")
	}
	if m.Price, err = parsePrice(f.price); err == nil && f.per != "" {
		m.Period, err = parsePeriod(f.per)
	}
	return m, err
}

// parsePrice parses an amount, in WAL if it has no unit.
func parsePrice(text string) (uint64, error) {
	if strings.Trim(text, "0123456789.") == "" {
		text += "WAL"
	}
	return cli.ParsePayment(text)
}

// parsePeriod parses a time such as 30d or 12h, and returns it in ms.
func parsePeriod(text string) (uint64, error) {
	d, err := cli.ParsePeriod(text)
	if err != nil || d < time.Second {
		return 0, cli.WrongUsage(fmt.Errorf("%q is no period", text), "such as 30d, 12h or 1y")
	}
	return uint64(d.Milliseconds()), nil //nolint:gosec // positive
}

func newSellCommand(a *cli.App) *cobra.Command {
	var offer offerFlags
	var stop bool
	var number uint16
	cmd := ledgercmd.NewOrderCommand(a, ledgercmd.OrderCommand{
		Use:   "sell POLICY --price AMOUNT [--per PERIOD]",
		Short: "let everybody read who pays",
		Long: `sell puts a price on a list of a policy. Whoever pays it with floe buy comes into the
list at once, and the money goes to you. With --per, access ends after that time
unless the reader pays again. The command again changes the price, and --stop ends
the offer. Every gateway has a page for buyers at /policy/POLICY.

What somebody has bought stays theirs: you can neither take it back nor change the
rule so that it excludes them.`,
		Args: 1, Takes: "the ID of a policy",
		Prepare: func(args []string) (ledgercmd.Planner, error) {
			m := ledger.SetOffer{List: number}
			does := "sell access to policy %v no longer"
			if !stop {
				var err error
				if m, err = offer.toMessage(ledger.Ref{}, number); err != nil {
					return nil, err
				}
				does = "sell access to policy %v, " + describe.Offer(ledger.Offer{Price: m.Price, Period: m.Period})
			} else if offer != (offerFlags{}) {
				return nil, cli.WrongUsage(errors.New("--stop with a price"), "--stop ends the offer; without it, the price changes")
			}
			return planPolicyOrder(args[0], does, func(p ledger.Ref) ledger.Message {
				m.Policy = p
				return m
			})
		},
	})
	offer.addFlags(cmd)
	cmd.Flags().BoolVar(&stop, "stop", false, "end the offer")
	addListFlag(cmd, &number)
	return cmd
}

func addListFlag(cmd *cobra.Command, number *uint16) {
	cmd.Flags().Uint16Var(number, "list", 1, "the number of the list in the rule")
}

// buyOrder is what floe buy is asked for.
type buyOrder struct {
	policy   committee.ObjectID
	list     uint16
	periods  uint32
	maxPrice uint64          // FROST; 0: the price that the ledger names now
	reader   *ledger.Address // gets access; nil: the account that pays
}

func newBuyCommand(a *cli.App) *cobra.Command {
	var p buyOrder
	var most, reader string
	var known config.Accounts
	cmd := ledgercmd.NewOrderCommand(a, ledgercmd.OrderCommand{
		Use:   "buy POLICY|LINK [--max-price AMOUNT]",
		Short: "pay for access to files",
		Long: `buy pays for access to the files of a policy. You can open them as soon as the
payment is in a block, a second or two later: one transaction does both. LINK is the
address of the policy's page on any gateway. You never pay more than the price that
the command shows, or than --max-price. If the price pays for a period, --periods
pays for several, and buying again adds to the time that is left.

With --for, you pay, and another account gets access: a friend's, or a browser's, which
shows its address. floe policy receipts then names both. Examples:

  floe buy 0x1f… --periods 3 --max-price 2
  floe buy 0x1f… --for floe1…`,
		Args: 1, Takes: "the ID of a policy, or the link to its page",
		Prepare: func(args []string) (ledgercmd.Planner, error) {
			var err error
			if p.policy, err = parsePolicyLink(args[0]); err == nil && most != "" {
				p.maxPrice, err = parsePrice(most)
			}
			if err == nil && reader != "" {
				var address ledger.Address
				address, err = known.ResolveAddress(a, reader)
				p.reader = &address
			}
			if err == nil && p.periods == 0 {
				err = cli.WrongUsage(errors.New("--periods 0"), "pay for one period or more")
			}
			return p.planOrder, err
		},
	})
	cmd.Flags().StringVar(&most, "max-price", "", "pay at most this much, such as 0.5 or 0.5WAL")
	cmd.Flags().StringVar(&reader, "for", "", "the address, or the name of an account of yours, that gets access (default: the account that pays)")
	cmd.Flags().Uint32Var(&p.periods, "periods", 1, "how many periods to pay for")
	addListFlag(cmd, &p.list)
	return cmd
}

// parsePolicyLink returns the policy that an ID or the address of its page names.
func parsePolicyLink(text string) (committee.ObjectID, error) {
	if u, err := url.Parse(text); err == nil && u.Host != "" {
		dir, name := path.Split(strings.TrimSuffix(u.Path, "/"))
		if path.Base(dir) != "policy" {
			return committee.ObjectID{}, cli.WrongUsage(fmt.Errorf("%s is not the page of a policy", text), "its address ends with /policy/ID")
		}
		text = name
	}
	return resolve.ParseObjectID(text)
}

// priceOf returns what an order costs, in FROST, or why the ledger would refuse it. forever says that the reader has
// access that does not end, and balance is what the buyer has.
func (p buyOrder) priceOf(offer ledger.Offer, forever bool, balance uint64) (uint64, error) {
	over, price := bits.Mul64(offer.Price, uint64(p.periods))
	cost := describe.Offer(offer)
	if p.periods > 1 && over == 0 {
		cost = fmt.Sprintf("%s WAL for %d periods", describe.WAL(price), p.periods)
	}
	refuse := func(code ledger.Code, hint, format string, args ...any) (uint64, error) {
		return 0, cli.WithHint(&ledger.Error{Code: code, Info: fmt.Sprintf(format, args...)}, hint)
	}
	switch {
	case offer.Price == 0:
		return refuse(ledger.CodeNotFound, fmt.Sprintf("floe policy show %v shows what is for sale; its admin can give you access for free", p.policy),
			"list %d of policy %v is not for sale", p.list, p.policy)
	case forever:
		return refuse(ledger.CodeInList, "floe read BLOB opens the files", "that account can open the files already, for ever")
	case offer.Period == 0 && p.periods > 1:
		return refuse(ledger.CodeBadOffer, "leave --periods out", "this access lasts for ever, so nobody pays for %d periods", p.periods)
	case over > 0 || p.maxPrice > 0 && price > p.maxPrice:
		return refuse(ledger.CodeBadOffer, "allow more with --max-price", "access costs %s", cost)
	case price > balance:
		return refuse(ledger.CodeInsufficientFunds, "send WAL to the account (on a devnet, floe faucet does), or name another with --account",
			"access costs %s, and the account has %s WAL", cost, describe.WAL(balance))
	}
	return price, nil
}

// planOrder implements [ledgercmd.Planner].
func (p buyOrder) planOrder(ctx context.Context, s *client.Session) (ledgercmd.Order, error) {
	var sold ledger.Policy
	var system ledger.System
	var offer ledger.Offer
	var payer ledger.Account
	var forever bool // the reader has access that does not end
	reader := s.Wallet.Address()
	if p.reader != nil {
		reader = *p.reader
	}
	if err := s.Ledger.View(ctx, func(r ledger.Reader, _ uint64) (err error) {
		if sold, err = ledger.ReadPolicy(r, p.policy); err != nil {
			return cli.WithHint(err, "check the ID and the network: the owner of the files knows them")
		}
		if system, err = ledger.ReadSystem(r); err != nil {
			return err
		}
		offer, err = ledger.ReadOffer(r, p.policy, p.list)
		if refusal, ok := errors.AsType[*ledger.Error](err); err != nil && (!ok || refusal.Code != ledger.CodeNotFound) {
			return err
		}
		_, forever = ledger.FindAccess(r, p.policy, p.list, reader, ledger.Forever-1, ledger.Forever)
		payer, err = ledger.ReadAccount(r, s.Wallet.Address())
		return err
	}); err != nil {
		return ledgercmd.Order{}, err
	}
	price, err := p.priceOf(offer, forever, payer.Balance)
	if err != nil {
		return ledgercmd.Order{}, err
	}
	limit, err := p.describeLimit(sold)
	if err != nil {
		return ledgercmd.Order{}, err
	}
	buy := ledger.BuyAccess{Policy: p.policy, List: p.list, Periods: p.periods, Period: offer.Period, MaxPrice: cmp.Or(p.maxPrice, price)}
	order := ledgercmd.Order{
		Does: fmt.Sprintf("buy access to policy %v, %s", p.policy, describe.Offer(offer)), Next: "floe read BLOB opens its files", Messages: []ledger.Message{buy},
	}
	if p.reader != nil && *p.reader != s.Wallet.Address() {
		order.Does += fmt.Sprintf(", for %v", *p.reader)
		order.Next, order.Messages = "that account can open its files now", []ledger.Message{ledger.GiveAccess{Buy: buy, Reader: *p.reader}}
	}
	order.Does += limit
	if system.KnowsRequireRule() {
		order.Messages = append([]ledger.Message{ledger.RequireRule{Policy: sold.ID, Version: sold.Version}}, order.Messages...)
	}
	return order, nil
}

// describeLimit says which files a buyer gets, if not all. It refuses a list whose members may not read.
func (p buyOrder) describeLimit(sold ledger.Policy) (string, error) {
	rule, err := policy.Parse(sold.Rule)
	switch {
	case err != nil:
		return "", err
	case rule.AllowsAllIn(policy.List(p.list)):
		return "", nil
	case rule.AllowsAllIn(policy.Subscription(p.list)):
		return " (only the files of the days that you pay for)", nil
	}
	refusal := &ledger.Error{Code: ledger.CodeBadOffer, Info: fmt.Sprintf("the rule of policy %v does not let everybody in list %d read", p.policy, p.list)}
	return "", cli.WithHint(refusal, "nothing was paid; the policy's admin has to change the rule first")
}
