package sim

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/light"
	"github.com/floe-storage/floe/node/client"
	"github.com/floe-storage/floe/node/sim/audit"
	"github.com/floe-storage/floe/node/sim/report"
	"github.com/floe-storage/floe/shard"
)

// These numbers separate the random streams of one seed.
const (
	eventStream = 1
	userStream  = 1 << 16

	strangerStream = 1 << 32
	forgerStream   = 1 << 33

	maxEpochs    = 48               // that a store lasts; the ledger sells 53
	pollInterval = time.Second      // between two calls of Config.Interrupted
	startLimit   = 5 * time.Minute  // for the first block
	inspectLimit = 30 * time.Minute // for the final checks
)

// Config describes a run.
type Config struct {
	Scenario Scenario
	Seed     uint64
	// Dir is where nodes keep their files. It must be empty, and the caller removes it. Required.
	Dir string
	// Progress is called with each sample. It must not block. Nil: no calls.
	Progress func(Progress)
	// Interrupted is called now and then. The run ends early if it returns true. Nil: the run is not interrupted.
	Interrupted func() bool
	// Logger receives the logs of nodes. Nil: no logs.
	Logger *slog.Logger
	// HTTP makes the run take place in real time, on sockets of this machine. Meanwhile the run serves the API of the
	// network and [PagePath] on this listener. Run closes it. Nil: virtual time.
	HTTP net.Listener

	// stock is how many small blobs the first client stores before the load begins. Tests set it.
	stock int
	// taken gets each message that the ledger has taken, when the run is over. Tests set it.
	taken func(ledger.Message)

	// The fields below are bugs that the auditor has to find. Tests set them.
	read    func(b []byte) []byte // changes what clients read; nil: nothing
	answers adversaryFn           // answers for every node, although the run takes the nodes for honest; nil: no bug
}

// Progress says how far a run is.
type Progress struct {
	Phase      string
	Sample     report.Sample
	Counts     audit.Counts
	Violations int
	End        time.Duration // of the load, and of the run if nothing needs a repair
}

// simulationRun is the state of a run.
type simulationRun struct {
	cfg      Config
	w        *simNetwork
	audit    *audit.Auditor
	hurry    context.Context //nolint:containedctx // it ends when the run is interrupted, and is only used to check that
	params   shard.Params
	root     light.Root // the header that clients begin with
	gateways []http.Handler
	payers   []ledger.Address
	began    time.Duration // when the load began, counted from the creation of the network
	followed atomic.Uint64

	// mu guards the fields below.
	mu              sync.Mutex
	phase           string
	healed          time.Duration // how long repairs took after the end of the load
	late            time.Duration // the most that a timer was late
	chain           report.Chain
	core            report.Core
	samples         []report.Sample
	operations      []report.Operation
	marks           []report.Mark
	counted         map[int]nodeTraffic
	bytes           map[string]int64
	joined          map[int]bool // nodes that have registered
	left            map[int]bool // nodes that have announced to leave
	leftIn          map[int]committee.Epoch
	strangerActions map[string]int // how often strangers acted, by their kind
	exposed         map[int]bool   // nodes that have paid for wrong parts of keys
	misencoded      []shard.BlobID // nobody may be able to read them
}

// errInterrupted is the cause of an interrupted run.
var errInterrupted = errors.New("interrupted")

// Run plays a scenario and returns a report, even if something went wrong. An error means only that the network
// could not be created. Without Config.HTTP, the caller must be in a bubble; see package virtual. The caller has a
// clock, so it fills in Real and Memory of the report.
func Run(ctx context.Context, cfg Config) (*report.Run, error) {
	if err := cfg.Scenario.Validate(); err != nil {
		return nil, err
	}
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	if cfg.HTTP != nil {
		defer cfg.HTTP.Close() //nolint:errcheck // it may be closed already
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	w, err := newSimNetwork(cfg)
	if err != nil {
		w.net.Close()
		return nil, err
	}
	r := &simulationRun{cfg: cfg, w: w, hurry: ctx, joined: map[int]bool{}, left: map[int]bool{}, leftIn: map[int]committee.Epoch{}, strangerActions: map[string]int{}, exposed: map[int]bool{}, counted: map[int]nodeTraffic{}, bytes: map[string]int64{}}
	r.audit = audit.New(w.now, w.genesisSupply())
	w.hasty = r.audit.Hasty
	var wg sync.WaitGroup
	wg.Go(func() {
		for cfg.Interrupted != nil && sleep(ctx, pollInterval) == nil {
			if cfg.Interrupted() {
				cancel(errInterrupted)
			}
		}
	})
	err = r.runPhases(ctx)
	virtual := w.now()
	cancel(nil)
	wg.Wait()
	closing := w.close()
	if !errors.Is(context.Cause(ctx), errInterrupted) {
		r.replayChain(context.WithoutCancel(ctx))
		r.auditCoreModel()
	}
	out := r.buildReport(virtual)
	switch {
	case errors.Is(context.Cause(ctx), errInterrupted):
		out.Partial = "it was interrupted"
	case err != nil:
		out.Partial = err.Error()
	case closing != nil:
		out.Partial = "stop the network: " + closing.Error()
	}
	return out, nil
}

// genesisSupply returns how many FROST the genesis creates.
func (w *simNetwork) genesisSupply() (sum uint64) {
	for _, a := range w.genesis.Accounts {
		sum += a.Balance
	}
	for _, n := range w.genesis.Nodes {
		sum += n.Stake
	}
	return sum
}

// runPhases runs the three phases: load and events, recovery, final checks.
func (r *simulationRun) runPhases(ctx context.Context) error {
	r.setPhase("starting")
	var outside *outsideServer
	if r.cfg.HTTP != nil {
		outside = r.openOutsideServer(r.cfg.HTTP)
		defer outside.close()
	}
	start, cancel := context.WithTimeout(ctx, startLimit)
	defer cancel()
	if err := r.w.startAll(start); err != nil {
		return err
	}
	users, last, err := r.openClients(start)
	defer func() {
		for _, c := range append(users, last) {
			if c != nil {
				_ = c.close() // nothing depends on it any more
			}
		}
	}()
	if err != nil {
		return err
	}
	if outside != nil {
		if err := outside.openAPI(start); err != nil {
			return err
		}
	}
	r.began = r.w.now()
	watching, stop := context.WithCancel(ctx)
	var watchers sync.WaitGroup
	defer watchers.Wait()
	defer stop()
	watchers.Go(func() { r.sampleUntilEnd(watching) })
	watchers.Go(func() { r.followEvents(watching, last) })
	watchers.Go(func() { r.auditSupplyOften(watching) })
	watchers.Go(func() { r.questionNodes(watching) })
	if err := r.admitStrangers(watching, &watchers); err != nil {
		return err
	}

	if err := r.sendDeserters(start); err != nil {
		return err
	}

	if r.cfg.stock > 0 {
		if err := newUser(r, users[0], 0).storeStock(start, r.cfg.stock); err != nil {
			return err
		}
	}
	r.setPhase("load")
	loaded, done := context.WithTimeout(ctx, r.w.s.Duration)
	defer done()
	var wg sync.WaitGroup
	for i, c := range users {
		wg.Go(func() { newUser(r, c, i).runOperations(loaded) })
	}
	wg.Go(func() { r.runEvents(loaded) })
	wg.Wait()
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	r.setPhase("settling")
	r.undoFaults(ctx)
	r.awaitSettled(ctx)
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	r.setPhase("inspecting")
	limited, end := context.WithTimeout(ctx, inspectLimit)
	defer end()
	if err := r.inspectNetwork(limited, last); err != nil {
		return err
	}
	if r.w.signsTwice() {
		r.audit.Punished()
	}
	r.auditExposure()
	r.auditShares(limited)
	r.auditIdleStrangers()
	r.sampleNodes(ctx)
	r.audit.Complete()
	return nil
}

// openClients creates the clients that work, and one that only reads.
func (r *simulationRun) openClients(ctx context.Context) (users []*simClient, last *simClient, err error) {
	if r.root, err = r.w.firstRoot(ctx); err != nil {
		return nil, nil, err
	}
	if r.params, err = shard.NewParams(r.w.s.Shards); err != nil {
		return nil, nil, err
	}
	for i := range r.w.s.Load.Clients {
		c, err := r.w.newClient(ctx, r.root, r.w.payers[i])
		if err != nil {
			return users, nil, err
		}
		users = append(users, c)
		r.payers = append(r.payers, c.wallet.Address())
	}
	last, err = r.w.newClient(ctx, r.root, nil)
	return users, last, err
}

// blobIDOf returns the ID that a blob will have.
func (r *simulationRun) blobIDOf(content []byte) (shard.BlobID, error) {
	md, err := shard.ComputeMetadata(r.params, content)
	if err != nil {
		return shard.BlobID{}, err
	}
	return md.ID(), nil
}

// readerFor returns the reader of a client, which a test may have altered.
func (r *simulationRun) readerFor(c *simClient) blobReader {
	if r.cfg.read == nil {
		return c
	}
	return alteredReader{c, r.cfg.read}
}

// blobReader reads blobs.
type blobReader interface {
	Read(ctx context.Context, id shard.BlobID, opt client.ReadOptions) ([]byte, error)
}

// alteredReader returns bytes that a planted bug has changed.
type alteredReader struct {
	blobReader
	change func([]byte) []byte
}

func (c alteredReader) Read(ctx context.Context, id shard.BlobID, opt client.ReadOptions) ([]byte, error) {
	b, err := c.blobReader.Read(ctx, id, opt)
	return c.change(b), err
}

func (r *simulationRun) setPhase(phase string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.phase = phase
}

// currentPhase returns the phase that the run is in.
func (r *simulationRun) currentPhase() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.phase
}

func (r *simulationRun) markEvent(format string, args ...any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.marks = append(r.marks, report.Mark{At: r.w.now(), Text: fmt.Sprintf(format, args...)})
}

// recordOperation records how long an operation took and whether it failed.
func (r *simulationRun) recordOperation(kind string, began time.Duration, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.operations = append(r.operations, report.Operation{Kind: kind, At: began, Took: r.w.now() - began, Failed: err != nil})
}

func (r *simulationRun) reportProgress(s report.Sample) {
	if r.cfg.Progress == nil {
		return
	}
	list, more := r.audit.Violations()
	r.cfg.Progress(Progress{
		Phase: r.currentPhase(), Sample: s, Counts: r.audit.Counts(), Violations: len(list) + more, End: r.began + r.w.s.Duration,
	})
}

// buildReport returns a report of what is known now.
func (r *simulationRun) buildReport(virtual time.Duration) *report.Run {
	s := r.w.s
	out := &report.Run{
		Scenario: s.Name, Seed: r.cfg.Seed, Genesis: fmt.Sprintf("%x", sha256.Sum256(r.w.bytes)), Nodes: s.Nodes, Validators: s.Validators, Shards: s.Shards, Clients: s.Load.Clients,
		Virtual: virtual, Duration: s.Duration, Settle: s.Settle, Counts: r.audit.Counts(), Realtime: r.cfg.HTTP != nil,
		Notes: []string{
			"The seed decides all keys and with them the genesis, who asks for what and when, the bytes of blobs, which nodes events strike and which datagrams are lost.",
			"It does not decide the order in which goroutines go on that are ready at the same time, nor the random numbers of connections: the same transactions end up in other blocks, so two runs begin with the same ledger, resemble each other and are not equal.",
			"What is a function of its input is held to that: the blocks of this run were applied once more and led to the same states, and the ledger, its epochs and the plans of repairs, played alone, come to the same hash in every run with this scenario and seed.",
		},
	}
	out.Violations, out.More = r.audit.Violations()
	out.Sent, out.LostDatagrams = r.w.net.Datagrams()
	r.mu.Lock()
	defer r.mu.Unlock()
	out.Samples, out.Operations, out.Marks, out.HealedIn = r.samples, r.operations, r.marks, r.healed
	out.Chain, out.Core = r.chain, r.core
	if out.Realtime {
		out.Notes = append(out.Notes, fmt.Sprintf("Time was real, so the latencies include the work of processor and disk. Timers fired up to %v late. If that is longer than the links take, the machine is too small for the scenario.", r.late.Round(time.Millisecond)))
	} else {
		out.Notes = append(out.Notes, "The work of processor and disk takes no virtual time: only the links add to the latencies.")
	}
	return out
}
