package sim

import (
	"fmt"
	"maps"
	"slices"

	"github.com/floe-storage/floe/node/auditor"
	"github.com/floe-storage/floe/node/sim/adversary"
	"github.com/floe-storage/floe/p2p/exchange"
)

// Adversary is a kind of misbehavior, and the number of peers that show it.
type Adversary struct {
	Kind string // see [AdversaryNames]
	// Count is the number of adversaries. Nodes are validators, counted from the last one; zero means as many as the
	// network tolerates. Strangers are extra peers; zero means a default of their kind.
	Count int
}

type adversaryFn = func(exchange.Handler) exchange.Handler

// auditsFn changes how a node takes part in audits.
type auditsFn = func(w *simNetwork, node int, cfg auditor.Config) auditor.Config

// adversaryRole describes what an adversary of a kind does.
type adversaryRole struct {
	answers   adversaryFn // how a node answers; nil: honestly
	signs     bool        // it signs twice
	complains bool        // it reports every shard that it gains as lost
	leaves    bool        // it announces that it leaves before the load begins
	audits    auditsFn    // how it takes part in audits; nil: honestly
	keys      keysFn      // how it releases keys to readers; nil: honestly
	wrongKeys bool        // it sends wrong parts of keys or deals wrong shares, and has to pay for that
	borrows   bool        // it deals with the point of another dealer
	empty     bool        // it stores nothing, and audits must find that out
	strangers int         // the default number of strangers; 0: adversaries of this kind are nodes
}

// roles are the adversaries that a scenario may name. strangers.go has the code of strangers.
var roles = map[string]adversaryRole{
	"withholder":    {answers: adversary.Withholder},
	"liar":          {answers: adversary.Liar},
	"equivocator":   {answers: adversary.Equivocator},
	"slow-peer":     {answers: adversary.Slow},
	"double-signer": {signs: true},
	"complainer":    {complains: true},
	"deserter":      {signs: true, leaves: true},
	"rebuilder":     {answers: adversary.Withholder, audits: (*simNetwork).rebuildSlivers, empty: true},
	"borrower":      {answers: adversary.Withholder, audits: (*simNetwork).borrowSlivers, empty: true},
	"beggar":        {answers: adversary.Withholder, audits: (*simNetwork).begSlivers},
	"friend":        {audits: (*simNetwork).helpBeggars},
	"idler":         {audits: (*simNetwork).skipAudits},
	"key-liar":      {keys: (*simNetwork).sendWrongKeys, wrongKeys: true},
	"key-spoiler":   {keys: (*simNetwork).dealWrongShares, wrongKeys: true},
	"key-borrower":  {keys: (*simNetwork).borrowPoint, borrows: true},
	"key-refuser":   {keys: (*simNetwork).refuseReaders},
	"key-laggard":   {keys: (*simNetwork).useOldLedger},
	"slanderer":     {audits: (*simNetwork).slanderOthers},
	wrongEncoder:    {strangers: 2},
	eclipser:        {strangers: 6},
	sybil:           {strangers: 12},
	censor:          {strangers: 1},
	forger:          {strangers: 4},
	flooder:         {strangers: 4},
	overpayer:       {strangers: 1},
	clinger:         {strangers: 1},
	litterer:        {strangers: 1},
	squatter:        {strangers: 1},
	intruder:        {strangers: 1},
	hoarder:         {strangers: 1},
	swindler:        {strangers: 1},
	freeloader:      {strangers: 1},
}

// Kinds of strangers.
const (
	wrongEncoder = "wrong-encoder" // a client that encodes blobs wrongly, one after the other
	eclipser     = "eclipser"
	sybil        = "sybil"
	censor       = "censor" // gateways that censor; one more gateway is honest
	forger       = "forger" // sends transactions in the name of a client

	flooder   = "flooder"   // causes much work for little money
	overpayer = "overpayer" // pays fees that would come back as subsidies
	clinger   = "clinger"   // leaves stake that nobody collects
	litterer  = "litterer"  // creates useless records
	squatter  = "squatter"  // orders storage and never pays for it
	intruder  = "intruder"  // asks for keys that a policy denies it; it also reads what it may
	prober    = "prober"    // not an adversary: it pays, and measures how long that takes

	hoarder    = "hoarder"    // collects keys before it is revoked
	swindler   = "swindler"   // sells access, and changes the rule
	freeloader = "freeloader" // orders one byte, and uploads more
)

// secondReader is the other account of an intruder.
const secondReader = "second reader"

// maxStrangers limits the number of strangers of a kind.
const maxStrangers = 500

// AdversaryNames returns the kinds of adversaries that a scenario may name.
func AdversaryNames() []string { return slices.Sorted(maps.Keys(roles)) }

// Stranger reports whether adversaries of a kind are strangers. Strangers are not nodes, so they have no promise to
// break.
func Stranger(kind string) bool { return roles[kind].strangers > 0 }

// adversaryFaults reports adversaries that are impossible.
func (s *Scenario) adversaryFaults() (faults []error) {
	check := func(ok bool, field, format string, args ...any) {
		if !ok {
			faults = append(faults, &Fault{Field: field, Err: fmt.Errorf(format, args...)})
		}
	}
	left := s.Validators
	for i, a := range s.Adversaries {
		field := fmt.Sprintf("adversaries[%d]", i)
		kind, ok := roles[a.Kind]
		check(ok, field+".kind", "no adversary %q: there are %v", a.Kind, AdversaryNames())
		most := maxStrangers
		if kind.strangers == 0 {
			most = left
			left -= min(a.Count, left)
		}
		check(a.Count >= 0 && a.Count <= most, field+".count", "%d, want 0 to %d", a.Count, most)
	}
	return faults
}

// assignRoles assigns the adversaries of a scenario to its validators, beginning with the last one.
func assignRoles(s Scenario) map[int]adversaryRole {
	out := map[int]adversaryRole{}
	next := s.Validators - 1
	for _, a := range s.Adversaries {
		part, count := roles[a.Kind], a.Count
		if part.strangers > 0 {
			continue
		}
		if count == 0 { // stakes are equal, so the nodes have nearly the same number of shards
			most := (s.Shards + s.Validators - 1) / s.Validators
			count = (s.Shards - 1) / 3 / most
		}
		for ; count > 0 && next >= 0; count-- {
			out[next] = part
			next--
		}
	}
	return out
}

// countStrangers returns how many strangers of a kind there are.
func (s *Scenario) countStrangers(kind string) (sum int) {
	for _, a := range s.Adversaries {
		if a.Kind != kind {
			continue
		}
		if a.Count == 0 {
			a.Count = roles[kind].strangers
		}
		sum += a.Count
	}
	return sum
}
