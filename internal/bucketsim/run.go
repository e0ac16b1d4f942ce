package bucketsim

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/node/bucket"
)

const (
	bucketName = "papers"
	traceLines = 60

	// conditionsVersion is the version of the rules since which the ledger checks conditions, and records who made a pool.
	conditionsVersion = 8

	// Above these numbers, removing and cleaning become likely, because each audit reads everything.
	manyFiles    = 6
	manyVersions = 10
)

// The rules that a bucket can break.
const (
	ruleLost       = "lost"
	ruleChanged    = "changed"
	ruleSwapped    = "swapped"
	ruleExposed    = "exposed"
	ruleUnreadable = "unreadable"
	ruleCondition  = "condition"
	ruleSetting    = "setting"
	ruleRefused    = "refused"
	ruleKept       = "not cleaned"
	ruleRenewal    = "renewal"
	rulePanic      = "panic"
)

// Violation is a promise that a bucket has broken.
type Violation struct {
	Rule string `json:"rule"`
	Text string `json:"text"`
}

// Error implements error.
func (v *Violation) Error() string { return v.Rule + ": " + v.Text }

func violation(rule, format string, args ...any) error {
	return &Violation{rule, fmt.Sprintf(format, args...)}
}

func isViolation(err error) bool {
	_, ok := errors.AsType[*Violation](err)
	return ok
}

// Config configures a run.
type Config struct {
	Seed       uint64
	Operations int
	Shape      Shape
	// CacheDir is an empty folder for the bucket cache of one machine; "": no machine has one.
	CacheDir string
	// Interrupted is asked between steps whether to end early. It may be nil.
	Interrupted func() bool
}

// Shape says how the network and the bucket begin.
type Shape struct {
	Shards   int    `json:"shards"`
	Rules    uint64 `json:"rules"`    // older ones are upgraded on the way
	Released bool   `json:"released"` // the bucket has the format of the releases, and is adopted on the way
	Public   bool   `json:"public"`
	// Rotates says that the bucket gets more than a hundred keys near the end.
	Rotates bool `json:"rotates"`
}

// ShapeOf returns the shape for a seed. Any sixteen seeds in a row cover all kinds.
func ShapeOf(seed uint64) Shape {
	shape := Shape{Shards: []int{7, 7, 4, 7, 10}[seed%5], Rules: ledger.LatestVersion()}
	switch seed % 8 {
	case 2:
		shape.Rotates = seed%16 == 2
	case 3:
		shape.Public = true
	case 4:
		shape.Released, shape.Public = true, seed%32 == 12
	case 6:
		shape.Rules, shape.Public = conditionsVersion-1, seed%32 == 22
	case 0:
		shape.Rules, shape.Released, shape.Public = conditionsVersion-1, true, seed%32 == 0
	}
	return shape
}

// String describes the shape.
func (s Shape) String() string {
	text := fmt.Sprintf("%d shards, rules %d", s.Shards, s.Rules)
	if s.Released {
		text += ", released"
	}
	if s.Public {
		text += ", public"
	}
	return text
}

// Result is what a run has done and found.
type Result struct {
	Seed       uint64         `json:"seed"`
	Shape      Shape          `json:"shape"`
	Operations int            `json:"operations"`
	Audits     int            `json:"audits"`
	Counts     map[string]int `json:"counts"`              // of operations and disturbances, by kind
	Violation  *Violation     `json:"violation,omitempty"` // the first one, which ends the run
	Trace      []string       `json:"trace,omitempty"`     // the last steps before it, each with the ledger's height
}

// simulation is one run. Only the goroutine of [Run] changes it, and only while no machine is working.
type simulation struct {
	shape  Shape
	dice   *rand.Rand
	bytes  *rand.ChaCha8
	result *Result

	net      *network
	writers  []*machine // the owner's
	auditor  *machine   // has the owner's key, and never keeps a bucket
	stranger *machine
	readers  []*reader

	model    *model
	pool     committee.ObjectID
	rules    uint64 // the version in force
	signed   bool
	signedAt uint64         // height up to which versions are not signed
	audited  *bucket.Bucket // as the last audit has opened it
	running  []*operation   // each but the last is stopped

	contents   map[[32]byte]*content
	recent     []*content
	lastHuge   []byte
	uploads    int64
	places     map[storedContent]uint64 // where contents were seen, and at which height first
	verified   map[signedVersion]bool
	links      []*link
	oldGift    committee.ObjectID // a stranger's pool that is older than the bucket
	stepTimes  []time.Time        // when the last steps began
	usualCalls map[string]int     // to the ledger, by kind of operation
}

// Run plays random operations on a bucket until it has done enough of them or finds a violation. The error says that the
// simulation itself has failed. The caller must be in a bubble (package testing/synctest).
func Run(ctx context.Context, cfg Config) (*Result, error) {
	var seed [32]byte
	binary.LittleEndian.PutUint64(seed[:], cfg.Seed)
	s := &simulation{
		shape: cfg.Shape, dice: rand.New(rand.NewPCG(cfg.Seed, 0)), bytes: rand.NewChaCha8(seed),
		result: &Result{Seed: cfg.Seed, Shape: cfg.Shape, Counts: map[string]int{}},
		model:  newModel(), rules: cfg.Shape.Rules, signed: !cfg.Shape.Released,
		contents: map[[32]byte]*content{}, places: map[storedContent]uint64{}, verified: map[signedVersion]bool{}, usualCalls: map[string]int{},
	}
	var err error
	if s.net, err = newNetwork(cfg.Shape.Shards, cfg.Shape.Rules); err != nil {
		return nil, err
	}
	err = s.play(ctx, cfg)
	if v, ok := errors.AsType[*Violation](err); ok {
		s.result.Violation, err = v, nil
	} else if err == nil {
		s.result.Trace = nil
	}
	return s.result, errors.Join(err, s.net.disconnect())
}

func (s *simulation) play(ctx context.Context, cfg Config) error {
	if err := s.addMachines(cfg.CacheDir); err != nil {
		return err
	}
	if err := s.net.connect(ctx); err != nil {
		return err
	}
	if err := s.create(ctx); err != nil {
		return fmt.Errorf("make the bucket: %w", err)
	}
	milestones := s.planMilestones(cfg.Operations)
	for s.result.Operations < cfg.Operations || len(milestones) > 0 {
		if cfg.Interrupted != nil && cfg.Interrupted() {
			return nil
		}
		const recentSteps = 30
		time.Sleep(time.Second)
		s.stepTimes = append(s.stepTimes[max(len(s.stepTimes)-recentSteps+1, 0):], time.Now())
		s.net.storage.refusesOrders.Store(s.chance(2)) // a machine that is refused registers first for a while
		next := s.step
		if len(milestones) > 0 && milestones[0].after <= s.result.Operations {
			next, milestones = milestones[0].do, milestones[1:]
		}
		if err := next(ctx); err != nil {
			return err
		}
	}
	if err := s.auditLeaks(ctx); err != nil {
		return err
	}
	return s.letEnd(ctx)
}

func (s *simulation) addMachines(cacheDir string) error {
	for i := range 3 {
		m := s.net.addMachine(fmt.Sprint("machine ", i), ownerAccount)
		m.cfg.CheckpointEvery = pick(s, []int{3, 8, 20})
		s.writers = append(s.writers, m)
	}
	s.writers[0].cfg.CacheDir = cacheDir
	s.writers[1].blobCache = -1
	s.auditor, s.stranger = s.net.addMachine("auditor", ownerAccount), s.net.addMachine("stranger", strangerAccount)
	for account := firstReaderAccount; account < accounts; account++ {
		recipient, err := bucket.RecipientOf(accountKey(account))
		if err != nil {
			return err
		}
		s.readers = append(s.readers, &reader{machine: s.net.addMachine(fmt.Sprint("reader ", len(s.readers)), account), recipient: recipient})
	}
	return nil
}

// create makes the owner's bucket, after the stranger has made one with the same name.
func (s *simulation) create(ctx context.Context) (err error) {
	if s.oldGift, err = s.makeGift(ctx); err != nil {
		return err
	}
	opt := bucket.CreateOptions{Public: s.shape.Public, Epochs: epochsSold}
	if s.shape.Released {
		err = s.createReleased(ctx)
	} else {
		if s.rules >= ledger.AutoRenewalVersion {
			opt.Monthly = ledger.FrostPerWAL
		}
		err = s.createSigned(ctx, opt)
	}
	if err != nil {
		return err
	}
	s.model.settings = map[string]string{settingRetention: bucket.KeepForever.String(), settingMonthly: strconv.FormatUint(opt.Monthly, 10)}
	return s.audit(ctx)
}

func (s *simulation) createSigned(ctx context.Context, opt bucket.CreateOptions) (err error) {
	m := s.writers[0]
	if m.bucket, err = bucket.Create(ctx, m.session, bucketName, opt, m.cfg); err != nil {
		return err
	}
	s.pool = m.bucket.Pool().ID
	return nil
}

// milestone is a step that happens once, after a number of operations.
type milestone struct {
	after int
	do    func(context.Context) error
}

func (s *simulation) planMilestones(operations int) []milestone {
	within := func(from, to int) int { return operations * (from + s.dice.IntN(to-from)) / 100 }
	all := []milestone{{within(2, 10), s.handOver}}
	for range ledger.LatestVersion() - s.shape.Rules {
		all = append(all, milestone{within(25, 70), s.upgradeRules})
	}
	if s.shape.Released {
		all = append(all, milestone{within(25, 70), s.adopt})
	}
	if s.shape.Rotates {
		const rotation, afterwards = 200, 30 // operations
		all = append(all, milestone{max(operations-rotation-afterwards, 0), s.rotateKeys})
	}
	slices.SortStableFunc(all, func(a, b milestone) int { return a.after - b.after })
	return all
}

// isExact reports whether cleaning drops exactly the old versions, and is safe beside everything else.
func (s *simulation) isExact() bool { return s.signed && s.rules >= conditionsVersion }

// step does one random thing. It may run while other operations are stopped.
func (s *simulation) step(ctx context.Context) error {
	isOutermost := len(s.running) == 0
	switch n := s.dice.IntN(1000); {
	case n < 15 || n < 80 && !isOutermost:
		return s.endEpoch(ctx)
	case n < 19:
		return s.idle(ctx)
	case n < 24:
		return s.handOver(ctx)
	case n < 35:
		s.noteEvent("readers look")
		return s.auditReaders(ctx)
	}
	op := s.drawOperation()
	for op == nil || !s.mayOverlap(op) {
		op = s.drawOperation()
	}
	op.isStale = s.isExact() && s.chance(40)
	return s.perform(ctx, s.idleMachine(), op)
}

// drawOperation returns a random operation, or nil if the one that it has chosen is not possible now.
func (s *simulation) drawOperation() *operation {
	deletes, cleans := 80, 60
	if len(s.model.files()) > manyFiles {
		deletes *= 6
	}
	if len(s.model.versions())-len(s.model.files()) > manyVersions || len(s.running) > 0 {
		cleans *= 4
	}
	huge := 5
	if slices.ContainsFunc(s.running, func(op *operation) bool { return op.kind == "put huge" }) {
		huge = 300
	} else if s.shape.Public { // only there do files share blobs and parts
		huge = 20
	}
	choices := []struct {
		weight int
		draw   func() *operation
	}{
		{330, s.drawPut},
		{110, s.drawPutIf},
		{12, s.drawPutMany},
		{8, s.drawPutCopies},
		{huge, s.drawPutHuge},
		{deletes, s.drawDelete},
		{100, s.drawMove},
		{60, s.drawRead},
		{20, s.drawSlowRead},
		{25, s.drawLink},
		{20, s.drawPutOtherForm},
		{cleans, s.drawClean},
		{18, s.drawShare},
		{8, s.drawRetention},
		{8, s.drawRenew},
	}
	total := 0
	for _, c := range choices {
		total += c.weight
	}
	n := s.dice.IntN(total)
	for _, c := range choices {
		n -= c.weight
		if n < 0 {
			return c.draw()
		}
	}
	return nil
}

// mayOverlap reports whether the bucket promises anything if op runs while the running operations are stopped. Without
// the ledger's conditions, that is so only for new contents, removals, and one cleaner beside them.
func (s *simulation) mayOverlap(op *operation) bool {
	if s.isExact() {
		return true
	}
	return !slices.ContainsFunc(s.running, func(other *operation) bool {
		return op.kind != "read" && (!op.isLegacy || !other.isLegacy || other.kind == "clean")
	})
}

// letEnd stops paying for the bucket. Once it has ended, it must be called so.
func (s *simulation) letEnd(ctx context.Context) error {
	op := s.newRenew(0)
	op.isAlone = true
	if err := s.perform(ctx, s.idleMachine(), op); err != nil {
		return err
	}
	pool, sys, err := s.readPool()
	if err != nil {
		return err
	}
	for range pool.End - sys.Epoch {
		if err := s.audit(ctx); err != nil {
			return err
		}
		if err := s.net.endEpoch(ctx); err != nil {
			return err
		}
	}
	_, err = bucket.Open(ctx, s.auditor.session, bucketName, bucket.Config{})
	hasLabel := s.shape.Rules >= ledger.AutoRenewalVersion && !s.shape.Released
	if !errors.Is(err, bucket.ErrNoBucket) || hasLabel && !errors.Is(err, bucket.ErrEnded) {
		return violation(ruleRenewal, "after the bucket has ended, opening it says: %v", err)
	}
	return nil
}

func (s *simulation) chance(percent int) bool { return s.dice.IntN(100) < percent }

func pick[T any](s *simulation, from []T) T { return from[s.dice.IntN(len(from))] }
