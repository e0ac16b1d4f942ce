package s3

import (
	"context"
	"crypto/rand"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/internal/storedbytes"
	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/client"
	"github.com/floe-storage/floe/node/httpapi/spill"
	"github.com/floe-storage/floe/node/s3/s3error"
	"github.com/floe-storage/floe/node/s3/sigv4"
)

const (
	largeAtOnce = 4                // objects that get a blob of their own, stored at a time
	stall       = 30 * time.Second // how long a client may send nothing
)

// Config configures a gateway.
type Config struct {
	Session *client.Session // with an account; required
	Keys    *Keyring        // required
	Spill   *spill.Space    // for bodies and parts; required
	Uploads string          // the folder for unfinished uploads; required
	Buckets bucket.Config
	// Epochs is for how many epochs new buckets are paid; 0: half a year.
	Epochs uint32
	// Renew lets the network keep new buckets paid from the account, if it can do that.
	Renew bool
	// Retention is for how long new buckets keep replaced and deleted objects; nil: for ever.
	Retention *time.Duration
	// Domains are names of this gateway, such as s3.example.org. Clients may then ask for a bucket at
	// BUCKET.s3.example.org. Names below localhost always work.
	Domains []string
	Logger  *slog.Logger // nil: no log
}

// Gateway serves the buckets of an account over S3. The caller must also call Run.
type Gateway struct {
	cfg     Config
	log     *slog.Logger
	buckets *bucket.Opener
	parts   *partStore
	batches uploadBatches
	indexes keyIndexes
	large   chan struct{} // has an element for each large object that is being stored
	routes  []route
}

// New returns a gateway.
func New(cfg Config) (*Gateway, error) {
	if cfg.Session == nil || cfg.Session.Wallet == nil || cfg.Keys == nil || cfg.Spill == nil || cfg.Uploads == "" {
		return nil, errors.New("s3: a session with an account, keys, and folders for bodies and uploads are necessary")
	}
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	if cfg.Buckets.Anchors == nil {
		cfg.Buckets.Anchors = &bucket.Anchors{}
	}
	parts, err := openPartStore(cfg.Uploads, cfg.Spill)
	if err != nil {
		return nil, err
	}
	return &Gateway{
		cfg: cfg, log: cfg.Logger, buckets: bucket.NewOpener(cfg.Session, cfg.Buckets), parts: parts,
		large: make(chan struct{}, largeAtOnce), routes: listRoutes(),
	}, nil
}

// Run deletes uploads that nobody finishes and applies the lifecycle rules of the buckets, until ctx ends. Then it ends the
// cleaning of buckets, too.
func (g *Gateway) Run(ctx context.Context) error {
	defer g.buckets.Close()
	next := time.NewTimer(time.Minute)
	defer next.Stop()
	for {
		g.parts.removeOld(time.Now().Add(-partLife))
		select {
		case <-ctx.Done():
			return nil
		case <-next.C:
		}
		clock, err := g.readClock(ctx, time.Now())
		if err == nil {
			err = g.applyLifecycles(ctx, clock)
		}
		if err != nil && ctx.Err() == nil {
			g.log.WarnContext(ctx, "lifecycle rules were not applied; the next attempt is in an hour", "err", err)
		}
		next.Reset(time.Hour)
	}
}

// IsSigned reports whether a request is signed as S3's clients do it. A server can so offer S3 at the address of
// another API.
func IsSigned(r *http.Request) bool {
	return strings.HasPrefix(r.Header.Get("Authorization"), "AWS") || sigv4.IsPresigned(r)
}

// request is a request to the gateway, with the answer.
type request struct {
	*http.Request

	gateway  *Gateway
	w        http.ResponseWriter
	id       string
	received *http.Request // as it was signed, without the settings of its query
	queryErr error
	query    map[string][]string
	bucket   string // "": the list of buckets
	key      string // "": the bucket
	virtual  string // the bucket if the host names it, else ""
	signed   *sigv4.Signed
	access   Access
	begun    bool // a part of the answer is sent
}

// ServeHTTP implements [http.Handler].
func (g *Gateway) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.ContentLength == 0 && strings.EqualFold(r.Header.Get("Expect"), "100-continue") {
		// The server does this only for requests with a body. boto3 asks for it with empty ones, too, and without it
		// misreads the next answer on the connection.
		w.WriteHeader(http.StatusContinue)
	}
	q := &request{Request: r, gateway: g, w: w, id: rand.Text()[:16], received: r}
	q.query, q.queryErr = url.ParseQuery(r.URL.RawQuery)
	q.findBucket()
	w.Header().Set("X-Amz-Request-Id", q.id)
	w.Header().Set("Server", "Floe")
	storedbytes.Sandbox(w.Header())
	if err := q.serve(); err != nil {
		q.answerError(err)
	}
}

// findBucket reads the bucket and the key that the request names in its host and path.
func (q *request) findBucket() {
	path := strings.TrimPrefix(q.URL.Path, "/")
	host := q.Host
	if h, _, err := net.SplitHostPort(host); err == nil {
		host = h
	}
	domains := q.gateway.cfg.Domains
	for _, domain := range append([]string{"localhost"}, domains...) {
		if name, ok := strings.CutSuffix(host, "."+domain); ok && !slices.Contains(domains, host) {
			q.bucket, q.virtual, q.key = name, name, path
			return
		}
	}
	q.bucket, q.key, _ = strings.Cut(path, "/")
}

// serve finds the operation, checks that the client may use it, and runs it.
func (q *request) serve() error {
	if q.Method == http.MethodOptions {
		return q.answerPreflight()
	}
	if err := firstError(q.writeCORS(), q.addQuerySettings()); err != nil {
		return err
	}
	route, err := q.findRoute()
	if err != nil {
		return err
	}
	if !route.form || !sigv4.IsAnonymous(q.Request) {
		if err := q.checkAccess(route); err != nil {
			return err
		}
	}
	if err := q.checkUnderstood(route); err != nil {
		return err
	}
	if q.bucket != "" && !route.creates {
		if want := q.Header.Get("X-Amz-Expected-Bucket-Owner"); want != "" && !q.isOwner(want) {
			return s3error.ErrAccessDenied
		}
	}
	return route.run(q)
}

// isOwner reports whether a text names the owner of the buckets: the account, or the access key of the request.
func (q *request) isOwner(text string) bool { return text == q.owner().ID || text == q.access.ID() }

func (q *request) owner() owner {
	address := q.gateway.cfg.Session.Wallet.Address().String()
	return owner{ID: address, DisplayName: address}
}

// checkAccess checks the signature of the request. Everybody may read a public bucket without one.
func (q *request) checkAccess(r *route) error {
	if sigv4.IsAnonymous(q.Request) {
		if r.writes() || q.bucket == "" {
			return s3error.ErrAccessDenied
		}
		b, err := q.gateway.buckets.Open(q.Context(), ledger.Address{}, q.bucket)
		if err != nil || !b.Public() {
			return s3error.ErrAccessDenied // also if there is no such bucket, which is nobody's business
		}
		return nil
	}
	signed, err := sigv4.VerifyInHost(q.received, q.virtual, time.Now(), q.gateway.cfg.Keys.lookupSecret)
	if err != nil {
		return err
	}
	q.signed = signed
	if q.access, err = ParseAccess(signed.KeyID); err != nil {
		return s3error.ErrInvalidAccessKey
	}
	if r.writes() && q.access.ReadOnly || !q.access.allows(q.bucket) {
		return s3error.ErrAccessDenied
	}
	if q.Method == http.MethodPut || q.Method == http.MethodPost {
		return nil // the operation reads the body
	}
	_, err = q.readSmallBody(objectChecksum{}) // which must have its hash, though nobody needs it
	return err
}

// openBucket returns the bucket of the request.
func (q *request) openBucket() (*bucket.Bucket, error) {
	b, err := q.openOther(q.bucket)
	if err != nil {
		return b, err
	}
	isRead := q.Method == http.MethodGet || q.Method == http.MethodHead
	if isRead && !q.begun {
		writeVary(q.w.Header(), b)
	}
	// Such a change may be refused or left out at once, so it must see what other gateways have acknowledged.
	if !isRead && (q.Header.Get("If-Match")+q.Header.Get("If-None-Match") != "" || q.hasQueries("versionId") || q.hasQueries("delete")) {
		err = b.Refresh(q.Context())
	}
	return b, err
}

// openOther returns a bucket that the request may read.
func (q *request) openOther(name string) (*bucket.Bucket, error) {
	if bucket.CheckName(name) != nil {
		return nil, s3error.ErrInvalidBucketName.With("BucketName", name)
	}
	if !q.access.allows(name) {
		return nil, s3error.ErrAccessDenied
	}
	b, err := q.gateway.buckets.Open(q.Context(), ledger.Address{}, name)
	if errors.Is(err, bucket.ErrNoBucket) {
		missing := s3error.ErrNoSuchBucket.With("BucketName", name)
		if errors.Is(err, bucket.ErrEnded) {
			missing.Message = "The " + err.Error() + "."
		}
		return nil, missing
	}
	return b, err
}
