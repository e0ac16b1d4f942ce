package console

import (
	"context"
	"fmt"
	"net/url"

	"github.com/floe-storage/floe/access/policy"
	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/internal/keystate"
	"github.com/floe-storage/floe/node/describe"
)

// policyView is the data of the page of a policy.
type policyView struct {
	ID     committee.ObjectID `json:"id"`
	Admin  ledger.Address     `json:"admin"`
	Rule   string             `json:"rule"`
	Frozen bool               `json:"frozen"`
	Offers []offerRow         `json:"offers,omitempty"`
	Key    string             `json:"key,omitempty"`  // the state of the network's key, in words
	File   string             `json:"file,omitempty"` // a blob that the link to the page names
	Name   string             `json:"name,omitempty"` // of the file, by whoever has made the link
}

// offerRow is a list of the policy that is for sale.
type offerRow struct {
	List    uint16 `json:"list"`
	About   string `json:"about,omitempty"` // by the seller
	Price   uint64 `json:"price"`           // FROST
	Period  uint64 `json:"period"`          // ms; 0: for ever
	Sales   uint64 `json:"sales"`
	Says    string `json:"says"`
	Command string `json:"command"`
}

func (c *Console) buildPolicy(ctx context.Context, v visit) (*page, error) {
	id, err := committee.ParseObjectID(v.name)
	if err != nil {
		return nil, notThere("The ID of a policy begins with 0x and has 64 hexadecimal digits after that.", "%q is no policy.", v.name)
	}
	view := &policyView{}
	if err := c.cfg.Ledger.View(ctx, func(r ledger.Reader, _ uint64) (err error) {
		if *view, err = readPolicyView(r, id); err != nil {
			return err
		}
		key, err := keystate.Read(r)
		view.Key = key.Says
		return err
	}); err != nil {
		return nil, orNotThere(err, "It may have been deleted.", "The ledger has no policy %v.", id)
	}
	if asked, err := url.ParseQuery(v.query); err == nil {
		if blob, err := parseBlobID(asked.Get("file")); err == nil {
			view.File, view.Name = blob.String(), asked.Get("name")
		}
	}
	p := &page{Title: "Policy", Data: view, Mood: moodGood, command: "floe policy show " + id.String(), parts: []string{"policy"}}
	switch {
	case len(view.Offers) > 0:
		p.Title, p.Says = "For sale", "You can buy access to the files under this policy: "+view.Offers[0].Says+"."
		p.Next = "Pay with " + view.Offers[0].Command + ". After that, floe read opens the files."
	default:
		p.Says = "It decides who can open the files that were encrypted under it. Access is not for sale."
	}
	return p, nil
}

func readPolicyView(r ledger.Reader, id committee.ObjectID) (policyView, error) {
	p, err := ledger.ReadPolicy(r, id)
	if err != nil {
		return policyView{}, err
	}
	out := policyView{ID: id, Admin: p.Admin, Frozen: p.Frozen, Rule: "unknown to this program"}
	if rule, err := policy.Parse(p.Rule); err == nil {
		out.Rule = rule.Text(policy.Names{Format: func(k policy.Kind, id policy.ID) string {
			if k == policy.KindAccount {
				return ledger.Address(id).String()
			}
			return committee.ObjectID(id).String()
		}})
	}
	return out, ledger.AscendOffers(r, id, func(list uint16, o ledger.Offer) bool {
		if o.Price > 0 {
			row := offerRow{List: list, About: o.About, Price: o.Price, Period: o.Period, Sales: o.Sales, Says: describe.Offer(o)}
			row.Command = fmt.Sprintf("floe buy %v --max-price %s", id, describe.WAL(o.Price))
			if list != 1 {
				row.Command += fmt.Sprintf(" --list %d", list)
			}
			out.Offers = append(out.Offers, row)
		}
		return true
	})
}
