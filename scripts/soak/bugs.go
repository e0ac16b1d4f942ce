package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"strings"
)

// edit replaces a text that a source has once.
type edit struct{ file, old, new string }

// plantedBug is something that goes wrong in a product, and the scenario in which it has to be noticed.
type plantedBug struct {
	name     string
	edits    []edit
	scenario string // the lines beside the lines of quiet
}

// quiet is a small network in which nothing happens by itself.
const quiet = `
nodes: 4
shards: 13
duration: 30s
settle: 1m
load: {clients: 2, every: 400ms, max-size: 32KiB}
`

// turning is quiet with epochs and a node that joins, so that shards move.
const turning = `
nodes: 6
validators: 5
shards: 25
epoch: 30s
duration: 90s
settle: 40s
load: {clients: 2, every: 500ms, max-size: 32KiB}
events:
  - {at: 5s, do: join, nodes: [5]}
`

// abused is turning with strangers who use the ledger against others, and a node that leaves again.
const abused = `
nodes: 5
validators: 4
shards: 13
epoch: 10s
duration: 65s
settle: 1m
load: {clients: 1, every: 2s, max-size: 16KiB}
adversaries: [{kind: overpayer}, {kind: clinger}, {kind: litterer}]
events:
  - {at: 1s, do: join, nodes: [4]}
  - {at: 15s, do: leave, nodes: [4]}
`

// squatted is a network in which somebody orders storage and does not pay.
const squatted = `
nodes: 4
shards: 13
epoch: 20s
duration: 30s
settle: 1m
load: {clients: 1, every: 5s, max-size: 16KiB}
adversaries: [{kind: squatter}]
`

// accused is a network in which a member complains about a node that has left. The lines are long, so that it complains
// before it has taken its shards over.
const accused = `
nodes: 5
shards: 20
regions: [us-east, ap-southeast, eu-west]
epoch: 10s
duration: 55s
settle: 1m
load: {clients: 1, every: 1s, max-size: 16KiB}
adversaries: [{kind: complainer, count: 1}]
events:
  - {at: 1s, do: leave, nodes: [0]}
`

// silent is accused with a node that is down and cannot answer.
const silent = accused + "  - {at: 7s, do: stop, nodes: [0]}\n"

// intruded is quiet with somebody who tries to read what a policy denies.
const intruded = quiet + "adversaries: [{kind: intruder}]\n"

// cheated is quiet with those who want something for nothing.
const cheated = quiet + "adversaries: [{kind: hoarder}, {kind: swindler}, {kind: freeloader}]\n"

// misdealt is intruded with a node that lies when the key for policies is made.
func misdealt(kind string) string {
	return quiet + "adversaries: [{kind: intruder}, {kind: " + kind + "}]\n"
}

// bereft is intruded with nodes that lose their shares of that key.
func bereft(nodes string) string {
	return intruded + "events:\n  - {at: 12s, do: lose-shares, nodes: [" + nodes + "]}\n"
}

// bugs are those that have to be found.
var bugs = []plantedBug{
	{"a node reports the shards that it gained without having moved or sought anything", []edit{
		{"node/upkeep/handover.go", "if lost, err = k.migrate(ctx, t); err != nil {", "if lost, err = nil, error(nil); err != nil {"},
		{"node/upkeep/handover.go", "if err := k.repairer.Scan(ctx); err != nil {", "if err := error(nil); err != nil {"},
		{"node/upkeep/handover.go", "if errors.Is(err, repair.ErrMissing) {", "if complaints, err = nil, nil; errors.Is(err, repair.ErrMissing) {"},
	}, turning},
	{"f+1 count as a quorum", []edit{
		{"committee/quorum.go", "return 3*int(w) >= 2*n+1", "return 3*int(w) >= n+1"},
	}, quiet},
	{"the tail of an upload is not kept", []edit{
		{"node/serving/upload.go", "if err := b.flush(ctx); err != nil {\n\t\treturn result, err\n\t}", "if n := len(b.waiting); n > 0 {\n\t\tb.waiting, b.shards = b.waiting[:n-1], b.shards[:n-1]\n\t}\n\tif err := b.flush(ctx); err != nil {\n\t\treturn result, err\n\t}"},
	}, quiet},
	{"at every second turn nodes go on with the committee of the epoch before", []edit{
		{"node/custody/chain.go", "c.now.Store(members)", "if old := c.now.Load(); old != nil && members.Epoch()%2 == 0 {\n\t\t\tmembers = old.AtEpoch(members.Epoch())\n\t\t}\n\t\tc.now.Store(members)"},
	}, turning},
	{"a client buys storage twice", []edit{
		{
			"node/client/plan.go", "p.register = []ledger.Message{ledger.ReserveStorage{Size: q.encoded, Epochs: p.epochsToBuy()}, m}",
			"twice := ledger.ReserveStorage{Size: q.encoded, Epochs: p.epochsToBuy()}\n\t\tp.register = []ledger.Message{twice, twice, m}",
		},
	}, quiet},
	{"a range begins a byte too early", []edit{
		{"node/client/range.go", "err = r.writeRows(ctx, out, off, n)", "err = r.writeRows(ctx, out, max(off, 1)-1, n)"},
	}, quiet},
	{"a reader does not look at what nodes send", []edit{
		{"node/client/gather.go", "errors.Join(check.Verify(g.md, slivers)...)", "errors.Join(check.Verify(g.md, nil)...)"},
	}, quiet + "adversaries:\n  - {kind: liar, count: 1}\n"},
	{"a deletion takes nothing away", []edit{
		{"committee/ledger/tx_blob.go", "x.dropBlob(b)\n\tgone := BlobDeleted{", "gone := BlobDeleted{"},
	}, quiet},
	{"nodes forget no blob", []edit{
		{"node/custody/custody.go", "for some := range slices.Chunk(ids, forgetStep) {", "for some := range slices.Chunk(ids[:0], forgetStep) {"},
	}, turning},
	{"nodes forget no shard", []edit{
		{"node/upkeep/release.go", "for s := range shard.Index(k.params.Shards()) {", "for s := range shard.Index(0) {"},
	}, turning},
	{"an extension is paid for and not given", []edit{
		{"committee/ledger/tx_extend.go", "if b.Storage.End, err = x.sellStorage(", "if _, err = x.sellStorage("},
	}, quiet},
	{"an object that is given away stays with its owner", []edit{
		{"committee/ledger/tx_account.go", "b.Owner = to\n\t\tx.changeBlob(before, b)", "x.changeBlob(before, b)"},
	}, quiet},
	{"a node does not repair what it finds lost", []edit{
		{"repair/repair.go", "func (r *Repairer) enqueue(id shard.BlobID, delay time.Duration) {", "func (r *Repairer) enqueue(id shard.BlobID, delay time.Duration) {\n\tif delay >= 0 {\n\t\treturn\n\t}"},
	}, quiet + "events:\n  - {at: 20s, do: wipe, nodes: [1]}\n"},
	{"who signs twice gets away with it", []edit{
		{"committee/ledger/penalty.go", "for _, v := range evidence {", "for _, v := range evidence[:0] {"},
	}, quiet + "adversaries:\n  - {kind: double-signer, count: 1}\n"},
	{"whoever deletes a blob gets half of its storage back", []edit{
		{"committee/ledger/tx_blob.go", "s.ID, s.Owner = x.newObject(), x.sender", "s.ID, s.Owner, s.Size = x.newObject(), x.sender, (s.Size+1)/2"},
	}, quiet},
	{"the treasury keeps a hundredth of the deposit that a certificate has earned back", []edit{
		{"committee/ledger/expiry.go", "if err := x.creditAccount(b.Owner, refund); err != nil {", "if err := x.creditAccount(Treasury(), refund/100); err != nil {\n\t\t\treturn err\n\t\t}\n\t\tif err := x.creditAccount(b.Owner, refund-refund/100); err != nil {"},
	}, quiet},
	{"a stake is paid out without a FROST of what it has earned", []edit{
		{"committee/ledger/tx_stake.go", "if err := x.creditAccount(x.sender, paid); err != nil {", "more := paid - min(paid, s.Position.Principal)\n\tif err := x.creditAccount(Treasury(), more); err != nil {\n\t\treturn err\n\t}\n\tif err := x.creditAccount(x.sender, paid-more); err != nil {"},
	}, quiet},
	{"what is left for a shared blob goes to the treasury", []edit{
		{"committee/ledger/expiry.go", "if err := x.creditAccount(b.Owner, b.Funds); err != nil {", "if err := x.creditAccount(Treasury(), b.Funds); err != nil {"},
	}, quiet},
	{"an operator gets a FROST less than its node has earned for it", []edit{
		{"committee/ledger/tx_commission.go", "if err := x.creditAccount(x.sender, amount); err != nil {", "one := min(amount, 1)\n\tif err := x.creditAccount(Treasury(), one); err != nil {\n\t\treturn err\n\t}\n\tif err := x.creditAccount(x.sender, amount-one); err != nil {"},
	}, quiet},
	{"a stake that is free to go is refused", []edit{
		{"committee/stake/position.go", "case m.holdsExit(s.Withdraw):", "case s.Withdraw <= m.Epoch:"},
	}, quiet},
	{"a node forgets by a ledger that it knows to be behind", []edit{
		{"node/upkeep/release.go", "for k.cfg.Behind != nil && k.cfg.Behind() {", "for false {"},
	}, quiet + "events:\n  - {at: 15s, do: lose-ledger, nodes: [1]}\n"},
	{"a node denies a blob by a ledger that it knows to be behind", []edit{
		{"node/serving/serving.go", "case ours && h.chain.Wanted(blob), h.cfg.Behind():", "case ours && h.chain.Wanted(blob):"},
	}, quiet + "events:\n  - {at: 8s, do: stop, nodes: [1], for: 15s}\n"},
	{"fees are revenue that is subsidized", []edit{
		{"committee/ledger/execution.go", "if u.version >= feesVersion {", "if u.version < feesVersion {"},
	}, abused},
	{"a record in the state costs nothing", []edit{
		{"committee/ledger/account.go", "deposit, short := x.params.AccountDeposit(), false", "deposit, short := uint64(0), false"},
	}, abused},
	{"a node's deposit waits for strangers' stake", []edit{
		{"committee/ledger/tx_exit.go", "(x.version < depositVersion || n.Deposit == 0)", "(x.version >= depositVersion || n.Deposit == 0)"},
	}, abused},
	{"stake that has left answers for nothing", []edit{
		{"committee/stake/position.go", "case m.holdsExit(s.Withdraw):", "case m.holdsExit(s.Withdraw) && m.Held == 0:"},
	}, quiet},
	{"a complaint costs others what it may", []edit{
		{"committee/ledger/complaint.go", "limit := min(mulDiv(paid, uint64(n), count), all[at].left)", "limit := all[at].left + 0*(paid+count)"},
	}, silent},
	{"a complaint counts although it was denied", []edit{
		{"committee/ledger/complaint.go", "return c.Denied || x.height-c.Height", "return x.height-c.Height"},
	}, accused},
	{"a node does not answer complaints", []edit{
		{"node/upkeep/answer.go", "if c.From == k.self && !c.Denied {", "if c.From == k.self && !c.Denied && epoch != 0 {"},
	}, accused},
	{"audits are judged by a median without weights", []edit{
		{"audit/hearing.go", "h.shards[s] += weight", "h.shards[s] += min(weight, 1)"},
	}, turning},
	{"the audits of some members count twice", []edit{
		{"committee/ledger/audit_judge.go", "c.Members()[from].Weight())", "c.Members()[from].Weight()<<(from%2))"},
	}, turning},
	{"a member reports its audits again and again", []edit{
		{"committee/ledger/tx_audit.go", "if x.state.Get(auditReportKey(id)) != nil {", "if len(v.Scores) == 0 {"},
	}, turning},
	{"parts of storage fill the state for nothing", []edit{
		{"committee/ledger/part.go", "amount := x.params.PartDeposit()", "amount := uint64(0)"},
	}, quiet},
	{"nodes keep what was ordered and not paid for", []edit{
		{"node/custody/orders.go", "if o.expiry > height {", "if o.expiry > 0 {"},
	}, squatted},
	{"a member may send back the digests that it receives in an audit", []edit{
		{"audit/digest.go", "h := sha256.Sum256(append(c[:], member[:]...))", "h := sha256.Sum256(append(c[:], member[:0]...))"},
	}, quiet},
	{"audits ask for the next blob after a random point", []edit{
		{"audit/round.go", "inside := w.Contains(id) && len(found) < maxScanned", "inside := len(found) == 0"},
	}, quiet},
	{"a member may fetch what an audit asks for", []edit{
		{"audit/borrowed.go", "if share >= 1 {", "if share >= 0 {"},
	}, quiet},
	{"nodes release keys whatever a policy says", []edit{
		{"node/keyholder/decide.go", "case refusal != \"\":", "case refusal == \"never\":"},
	}, intruded},
	{"nodes release the keys of future days", []edit{
		{"node/keyholder/decide.go", "return dated && begin > uint64(now)", "return dated && begin > 2*uint64(now)"},
	}, cheated},
	{"files after a revocation have the same key as before", []edit{
		{"committee/ledger/tx_policy.go", "if len(m.Remove) > 0 || mayExcludeMembers(p.Rule) {", "if mayExcludeMembers(p.Rule) {"},
	}, cheated},
	{"a list is sold whose members may not read", []edit{
		{"committee/ledger/tx_market.go", "x.version >= soldVersion && refusal != nil {", "x.version == 0 && refusal != nil {"},
	}, cheated},
	{"a seller takes the earlier files from its buyers", []edit{
		{"committee/ledger/sold.go", "s.AllUntil = max(s.AllUntil, until)", "s.AllUntil = min(s.AllUntil, until)"},
	}, cheated},
	{"nodes believe the size that an order names", []edit{
		{"node/custody/orders.go", "ok && ordered != size {", "ok && ordered > size {"},
	}, cheated},
	{"deals count without a right proof", []edit{
		{"access/keygen/deal.go", "if !b.Unproven && !d.isProven(proof, b.Session, dealer) {", "if b.Unproven && len(proof) > 0 {"},
	}, misdealt("key-borrower")},
	{"nodes dispute with a message that the ledger refuses", []edit{
		{"node/keyholder/ceremony.go", "ledger.AccuseDealers{", "ledger.CheckShares{"},
	}, misdealt("key-spoiler")},
	{"a holder that has lost its shares waits for the next committee", []edit{
		{"committee/ledger/tx_next_key.go", "c.Urgent = true", "c.Urgent = false"},
	}, bereft("1")},
	{"a dead key stays the network's", []edit{
		{"committee/ledger/roll_call.go", "x.retireKey(false)", "_ = dead"},
	}, bereft("1, 2")},
	{"nodes do not look whether a release was announced", []edit{
		{"node/keyholder/decide.go", "if ledger.ReadAuditLevel(state, id) != ledger.LevelStrict {", "if ledger.ReadAuditLevel(state, id) != ledger.LevelOfNetwork {"},
	}, intruded},
	{"a node counts in the ledger what only it can know", []edit{
		{"committee/ledger/tx_blob.go", "import (", "import (\n\t\"math/rand/v2\"\n"},
		{"committee/ledger/tx_blob.go", "Owner: x.sender, BlobID: m.BlobID, Size: m.Size, Deletable: m.Deletable, Storage: s,", "Owner: x.sender, BlobID: m.BlobID, Size: m.Size + rand.Uint64N(2), Deletable: m.Deletable, Storage: s,"},
	}, quiet},
}

// writeOverlay returns the overlay by which the go command builds the bug.
func (b *plantedBug) writeOverlay(root, dir string) (overlay string, err error) {
	replace := map[string]string{}
	for _, e := range b.edits {
		path := filepath.Join(root, e.file)
		from := path
		if changed, ok := replace[path]; ok {
			from = changed
		}
		source, err := os.ReadFile(from)
		if err != nil {
			return "", err
		}
		if n := strings.Count(string(source), e.old); n != 1 {
			return "", fmt.Errorf("%s has %q %d times, want once", e.file, e.old, n)
		}
		to := filepath.Join(dir, strings.ReplaceAll(e.file, "/", "-"))
		if err := os.WriteFile(to, []byte(strings.Replace(string(source), e.old, e.new, 1)), 0o600); err != nil {
			return "", err
		}
		replace[path] = to
	}
	text, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", err
	}
	overlay = filepath.Join(dir, "overlay.json")
	return overlay, os.WriteFile(overlay, text, 0o600)
}

// findBugs plants each bug and tries seeds until it is found.
func (s *soak) findBugs(ctx context.Context, only string, seeds int) error {
	root, err := os.Getwd()
	if err != nil {
		return err
	}
	missed := 0
	for i := range bugs {
		b := &bugs[i]
		if only != "" && !strings.Contains(b.name, only) {
			continue
		}
		overlay, err := b.writeOverlay(root, s.dir)
		if err != nil {
			return err
		}
		binary, err := s.build(ctx, "floe-bug", overlay)
		if err != nil {
			return fmt.Errorf("build %q: %w", b.name, err)
		}
		file := filepath.Join(s.dir, "bug.yaml")
		if err := os.WriteFile(file, []byte(b.scenario), 0o600); err != nil {
			return err
		}
		found, err := s.tryBug(ctx, b, binary, file, seeds)
		if err != nil {
			return err
		}
		if !found {
			missed++
		}
	}
	if missed > 0 {
		return errors.Join(fmt.Errorf("%d bugs were not found", missed), errFailed)
	}
	return nil
}

// tryBug tries seeds until a run with a bug does not pass.
func (s *soak) tryBug(ctx context.Context, b *plantedBug, binary, file string, seeds int) (bool, error) {
	for seed := range uint64(seeds) {
		r, err := s.simulate(ctx, binary, file, seed+1)
		switch {
		case err != nil:
			return false, err
		case r.broken:
			log.Printf("found with seed %d in %v: %s (%s)", seed+1, r.took, b.name, r.brokenRules())
			return true, nil
		case !r.passed:
			log.Printf("stopped with seed %d in %v: %s (%s)", seed+1, r.took, b.name, r.verdict())
			return true, nil
		}
	}
	log.Printf("not found with %d seeds: %s", seeds, b.name)
	return false, nil
}
