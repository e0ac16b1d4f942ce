// Package repolint tests the rules of the source tree: which package may import which, which package owns which
// heavy dependency, and how long a file may be. Every package needs a comment that explains it, and the ledger must
// be deterministic.
package repolint

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
)

const (
	maxLines     = 500  // lines in a non-test file
	maxTestLines = 1000 // lines in a test file
)

// rooms lists, for each package, the packages of this module that it may import. A package that is missing here may
// import no package of this module. cmd/... is not listed, because a command may import anything.
//
// committee/txqueue is a package of its own because it has locks, which the ledger must not have, and because its
// tests need no consensus.
var rooms = map[string][]string{
	// durable writes files that survive a power cut. Every package that writes files may import it, and it imports
	// none.
	"durable":  {},
	"textfile": {},
	"buffers":  {},

	"shard":           {"buffers", "shard/bcs", "shard/merkle", "shard/rs"},
	"shard/merkle":    {"shard/bcs", "shard/processor"},
	"shard/rs":        {"shard/processor"},
	"shard/manifest":  {"shard", "shard/bcs"},
	"shard/quilt":     {"shard", "shard/bcs"},
	"shard/shardtest": {"shard", "shard/merkle", "shard/rs"},
	"shard/store":     {"buffers", "durable", "shard", "shard/bcs"},

	"committee/keyfile":           {"durable", "textfile"},
	"committee":                   {"shard", "shard/bcs", "committee/bls"},
	"committee/stake":             {"committee", "shard/bcs"},
	"committee/ledger":            {"access/curve", "access/ibe", "access/keygen", "access/policy", "access/request", "audit", "shard", "shard/bcs", "committee", "committee/bls", "committee/stake"},
	"committee/txqueue":           {"committee", "committee/ledger"},
	"committee/comet":             {"durable", "committee", "committee/ledger", "committee/light", "committee/txqueue", "p2p"},
	"committee/light":             {"shard", "shard/bcs", "committee", "committee/bls", "committee/ledger"},
	"committee/light/lighttest":   {"committee/ledger", "committee/light"},
	"committee/proof":             {"shard", "shard/bcs", "committee", "committee/ledger", "committee/light"},
	"committee/ledgerrpc":         {"shard", "shard/bcs", "committee", "committee/bls", "committee/ledger", "committee/light", "internal/heartbeat", "p2p", "p2p/wire"},
	"committee/ledgerrpc/rpctest": {"committee", "committee/bls", "committee/ledger", "committee/light", "committee/light/lighttest"},

	"audit":          {"shard", "shard/bcs", "shard/merkle", "committee"},
	"audit/rehearse": {"audit", "shard", "committee"},

	"access/curve":    {},
	"access/ibe":      {"access/curve"},
	"access/keygen":   {"access/curve", "access/ibe"},
	"access/policy":   {"shard/bcs"},
	"access/request":  {"access/ibe", "access/policy", "shard/bcs"},
	"access/releases": {"access/policy", "access/request", "shard/bcs", "shard/merkle"},
	"access/envelope": {"access/ibe", "access/policy", "access/request"},

	"p2p":          {"buffers", "durable", "textfile"},
	"p2p/wire":     {"shard", "shard/bcs", "shard/merkle", "committee", "committee/bls"},
	"p2p/exchange": {"buffers", "p2p", "p2p/tracing", "p2p/wire", "shard", "committee", "committee/bls"},
	"p2p/links":    {},
	"p2p/brake":    {},
	"p2p/tracing":  {},

	"p2p/tracing/collector": {"p2p/tracing"},
	"p2p/trail":             {"p2p/tracing", "p2p/tracing/collector"}, // released names
	"p2p/p2ptest":           {"p2p", "p2p/links"},

	"repair": {"shard", "shard/bcs", "committee"},

	"node": {
		"audit", "buffers", "durable", "shard", "shard/merkle", "shard/store", "committee", "committee/bls", "committee/keyfile", "committee/ledger", "committee/comet",
		"committee/ledgerrpc", "committee/light", "p2p", "p2p/exchange", "repair",
		"node/admin", "node/auditor", "node/custody", "node/gossip", "node/keyholder", "node/orders", "node/releaselog", "node/serving", "node/upkeep", "node/verdict",
		"internal/keystate",
	},
	"node/auditor": {"audit", "shard", "shard/bcs", "shard/merkle", "shard/store", "committee", "p2p", "p2p/wire"},
	"node/socket":  {},
	"node/admin":   {"audit", "node/auditor", "node/socket", "shard", "shard/store", "committee", "p2p"},
	"node/custody": {"shard", "shard/store", "committee", "committee/ledger", "committee/ledgerrpc", "p2p"},
	"node/custody/custodytest": {
		"shard", "shard/shardtest", "shard/store", "committee", "committee/bls", "committee/ledger", "committee/ledgerrpc",
		"committee/ledgerrpc/rpctest", "node/custody", "repair",
	},
	"node/releaselog": {
		"access/policy", "access/releases", "access/request", "committee", "committee/ledger", "committee/ledgerrpc", "p2p", "p2p/wire", "shard/bcs",
	},
	"node/keyholder": {
		"access/ibe", "access/keygen", "access/policy", "access/releases", "access/request", "committee", "committee/keyfile", "committee/ledger", "committee/ledgerrpc",
		"p2p", "p2p/wire", "shard/bcs",
	},
	"node/keyclient": {
		"access/envelope", "access/ibe", "access/policy", "access/releases", "access/request", "committee", "committee/ledger", "committee/ledgerrpc", "node/keyholder",
		"node/releaselog",
		"p2p", "p2p/wire", "shard/bcs",
	},
	"internal/checkpoint": {"durable", "committee", "committee/ledgerrpc", "committee/light", "p2p"},

	"node/card":   {"committee/light", "p2p"},
	"node/orders": {"committee/ledger", "p2p", "p2p/wire"},
	"node/faucet": {"shard/bcs", "committee/ledger", "committee/ledgerrpc", "p2p", "p2p/wire"},
	"node/gossip": {"shard", "committee", "p2p", "repair"},
	"node/serving": {
		"shard", "shard/store", "committee", "committee/bls", "committee/ledger", "node/custody", "p2p", "p2p/wire", "p2p/exchange",
	},
	"node/upkeep": {
		"shard", "shard/store", "committee", "committee/ledger", "committee/ledgerrpc", "node/custody",
		"p2p", "p2p/tracing", "p2p/wire", "p2p/exchange", "repair",
	},
	"node/verdict": {"durable", "shard", "shard/bcs", "committee", "committee/bls", "p2p", "p2p/wire", "p2p/exchange"},
	"node/client": {
		"buffers", "durable", "internal/checkpoint", "node/card", "node/orders", "shard", "shard/manifest", "shard/quilt", "committee", "committee/bls", "committee/ledger", "committee/ledgerrpc", "committee/light",
		"p2p", "p2p/tracing", "p2p/wire", "p2p/exchange",
	},
	"node/client/plain": {},
	"node/bucket": {
		"shard", "shard/bcs", "shard/manifest", "shard/quilt", "committee", "committee/ledger", "committee/ledgerrpc",
		"access/envelope", "access/policy", "access/request", "durable", "internal/heartbeat", "internal/signedtext", "node/bucket/tree", "node/client", "node/describe", "node/keyclient",
	},
	"node/bucket/tree":       {"shard", "shard/bcs", "committee", "internal/signedtext"},
	"internal/signedtext":    {},
	"internal/foldersync":    {"durable", "internal/heartbeat", "internal/ignore", "node/bucket", "node/bucket/tree", "node/client", "shard/bcs", "shard/store"},
	"internal/ignore":        {"textfile"},
	"internal/synctrial":     {},
	"node/share/browsertest": {},
	"node/share":             {},
	"internal/storedbytes":   {},
	"node/site":              {"committee", "internal/storedbytes"},
	"node/site/publish":      {"node/bucket", "node/bucket/tree", "node/client", "node/site"},
	"node/httpapi": {
		"textfile", "shard", "shard/manifest", "shard/quilt", "committee", "committee/ledger", "committee/ledgerrpc", "committee/proof", "node/client", "node/client/plain",
		"access/ibe", "access/request", "node/bucket", "node/bucket/tree", "node/keyclient", "node/share", "node/site",
		"internal/storedbytes", "node/httpapi/openapi", "p2p/tracing",
		"node/httpapi/token", "node/httpapi/spill", "node/httpapi/quota", "node/httpapi/upload",
	},
	"node/httpapi/openapi": {},
	"node/httpapi/token":   {"durable", "textfile", "committee", "committee/ledger"},
	"node/httpapi/spill":   {"buffers"},
	"node/httpapi/quota":   {},
	"node/httpapi/upload":  {"durable", "node/httpapi/spill"},
	"node/s3": {
		"committee", "committee/ledger", "committee/ledgerrpc", "node/bucket", "node/bucket/tree", "node/client", "node/httpapi/spill",
		"internal/storedbytes", "node/s3/awschunked", "node/s3/checksum", "node/s3/postpolicy", "node/s3/s3error", "node/s3/sigv4",
	},
	"node/s3/awschunked":  {"node/s3/s3error", "node/s3/sigv4"},
	"node/s3/checksum":    {},
	"node/s3/postpolicy":  {"node/s3/s3error"},
	"node/s3/s3error":     {},
	"node/s3/sigv4":       {"node/s3/s3error"},
	"node/describe":       {"committee", "committee/ledger", "node/client"},
	"internal/heartbeat":  {},
	"internal/bucketlife": {"committee", "committee/ledger", "node/bucket", "node/client", "node/describe"},
	"internal/keystate":   {"committee/ledger"},
	"node/console": {
		"access/policy", "shard", "committee", "committee/ledger", "committee/ledgerrpc", "node/admin", "node/bucket", "node/bucket/tree", "node/client", "node/client/plain",
		"node/describe", "node/devnet/controls", "node/devnet/load", "node/httpapi", "internal/bucketlife", "internal/keystate",
	},
	"node/devnet": {
		"durable", "shard", "committee", "committee/bls", "committee/comet", "committee/ledger", "committee/ledgerrpc", "committee/light", "committee/proof",
		"p2p", "p2p/brake", "p2p/exchange", "node", "node/admin", "node/bucket", "node/card", "node/client", "node/console", "node/keyclient", "node/devnet/controls", "node/devnet/load",
		"node/faucet", "node/devnet/strain", "node/httpapi", "node/httpapi/spill", "node/s3", "node/site", "repair", "shard/store", "internal/bucketlife",
	},
	"node/devnet/controls": {"durable", "shard", "committee", "node/devnet/load", "p2p/brake"},
	"node/devnet/load":     {"shard"},
	"node/devnet/strain":   {"node/socket", "p2p", "p2p/brake"},
	"node/sim": {
		"access/curve", "access/envelope", "access/keygen", "access/policy", "access/request", "audit", "audit/rehearse", "shard", "shard/merkle", "shard/shardtest", "shard/store", "committee", "committee/bls", "committee/comet", "committee/ledger", "committee/ledgerrpc", "committee/light",
		"p2p", "p2p/exchange", "p2p/links", "p2p/wire", "repair",
		"node", "node/admin", "node/auditor", "node/client", "node/httpapi", "node/keyclient", "node/keyholder", "node/orders", "node/sim/adversary", "node/sim/audit", "node/sim/books", "node/sim/report",
	},
	"internal/bucketsim": {
		"shard", "shard/quilt", "committee", "committee/bls", "committee/ledger", "committee/ledgerrpc", "p2p", "p2p/exchange", "p2p/links", "p2p/wire",
		"node/bucket", "node/bucket/tree", "node/client", "node/orders",
	},
	"node/sim/adversary": {"shard", "committee", "p2p", "p2p/exchange", "p2p/wire"},
	"node/sim/audit":     {"shard", "committee"},
	"node/sim/books":     {"access/policy", "shard", "committee", "committee/ledger"},
	"node/sim/report":    {"node/sim/audit"},
	"node/sim/virtual":   {},
}

// sharedByCommands lists the packages below cmd/floe that several commands use, and which of them each may import. The
// others there have the commands of one noun: they may import these, but not each other.
var sharedByCommands = map[string][]string{
	"cli":         {},
	"yamlfile":    {},
	"input":       {"cli"},
	"config":      {"cli"},
	"networkfile": {"cli", "yamlfile"},
	"nodedir":     {"cli", "config", "yamlfile"},
	"connect":     {"cli", "config", "nodedir"},
	"resolve":     {"cli", "config", "input", "nodedir"},
	"ledgercmd":   {"cli", "config", "connect", "nodedir", "resolve"},
	"sealing":     {"cli"},
}

// doors names the only packages that may import a heavy dependency, so that its replacement changes only one
// package. A name that ends in /... stands for all packages below.
var doors = map[string][]string{
	"github.com/cometbft/":              {"committee/comet", "committee/light", "committee/light/lighttest"},
	"github.com/cosmos/ics23/":          {"committee/comet", "committee/light"},
	"github.com/cosmos/iavl":            {"committee/comet", "committee/light/lighttest"},
	"github.com/syndtr/goleveldb":       {"committee/comet", "scripts/bench/ledger"},
	"github.com/libp2p/":                {"p2p", "p2p/p2ptest"},
	"github.com/multiformats/":          {"p2p", "p2p/p2ptest"},
	"github.com/dgraph-io/badger/":      {"shard/store"},
	"github.com/klauspost/reedsolomon":  {"shard/rs"},
	"github.com/consensys/gnark-crypto": {"access/curve", "committee/bls"},
	"github.com/cloudflare/circl":       {"access/curve"},
	"github.com/anishathalye/porcupine": {"node/sim/audit"},
	"github.com/spf13/cobra":            {"cmd/floe", "cmd/floe/..."},
	"github.com/vbauerster/mpb":         {"cmd/floe/cli"},
	"filippo.io/age":                    {"access/envelope", "cmd/floe/nodedir", "cmd/floe/policy", "cmd/floe/sealing", "internal/bucketsim", "node/bucket", "node/keyclient", "node/sim", "scripts/bench/access"},
	"github.com/getkin/kin-openapi":     {},
	"github.com/golang-jwt/jwt":         {"node/httpapi/token"},
	"github.com/tus/tusd/":              {"node/httpapi/upload"},
	"github.com/zeebo/xxh3":             {"node/s3/checksum"},
	"go.opentelemetry.io/":              {"p2p/tracing", "p2p/tracing/collector"},
}

// budgets limits the lines of whole packages. They only combine other packages, and must not become the place where
// everything happens.
var budgets = map[string]int{"node": 2000}

// ledgerRooms are the packages of the ledger's state machine.
var ledgerRooms = []string{"committee/ledger", "committee/stake"}

// ledgerImports lists everything outside this module that the ledger's state machine may import. It has no time,
// rand, os, net, sync, json, log or context.
var ledgerImports = []string{
	"bytes", "cmp", "crypto/ed25519", "crypto/sha256", "encoding/binary", "encoding/hex",
	"errors", "fmt", "io", "iter", "math", "math/big", "math/bits", "slices", "strings",
	"github.com/cosmos/btcutil/bech32", // the text of addresses
	"github.com/google/btree",          // the order of an overlay's keys
}

// attics are package names that say nothing, so that such packages collect everything.
var attics = []string{"util", "utils", "common", "helpers", "misc", "types", "models", "base", "shared", "lib"}

type pkg struct {
	ImportPath, Dir, Name     string
	GoFiles                   []string
	TestGoFiles, XTestGoFiles []string
	Imports                   []string
	TestImports, XTestImports []string
	Module                    struct{ Path, Dir string }
}

func (p pkg) room() string { return strings.TrimPrefix(p.ImportPath, p.Module.Path+"/") }

// listPackages returns all packages of the module. The tests share the list, because making it takes seconds.
var listPackages = sync.OnceValues(func() ([]pkg, error) {
	cmd := exec.Command("go", "list", "-json=ImportPath,Dir,Name,GoFiles,TestGoFiles,XTestGoFiles,Imports,TestImports,XTestImports,Module", "./...")
	cmd.Dir = filepath.Join("..", "..")
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("go list: %w", err)
	}
	var pkgs []pkg
	for dec := json.NewDecoder(bytes.NewReader(out)); ; {
		var p pkg
		if err := dec.Decode(&p); errors.Is(err, io.EOF) {
			return pkgs, nil
		} else if err != nil {
			return nil, err
		}
		pkgs = append(pkgs, p)
	}
})

func mustListPackages(t *testing.T) []pkg {
	t.Helper()
	pkgs, err := listPackages()
	if err != nil {
		t.Fatal(err)
	}
	if len(pkgs) < 2 {
		t.Fatalf("go list found %d packages; the laws would hold of nothing", len(pkgs))
	}
	return pkgs
}

// TestRooms checks every import against rooms and doors.
func TestRooms(t *testing.T) {
	pkgs := mustListPackages(t)
	known := map[string]bool{}
	for _, p := range pkgs {
		known[p.room()] = true
	}
	for room := range rooms {
		if !known[room] {
			t.Errorf("rooms lists %s, which does not exist", room)
		}
	}
	for _, p := range pkgs {
		room := p.room()
		anyRoom := strings.HasPrefix(room, "cmd/") || strings.HasPrefix(room, "scripts/")
		for _, imp := range p.Imports {
			if own, ok := strings.CutPrefix(imp, p.Module.Path+"/"); ok {
				if !anyRoom && !slices.Contains(rooms[room], own) {
					t.Errorf("%s imports %s: not among the rooms it may enter", room, own)
				}
			}
			for dep, owners := range doors {
				if strings.HasPrefix(imp, dep) && !slices.ContainsFunc(owners, func(o string) bool { return o == room || inside(o, room) }) {
					t.Errorf("%s imports %s: only %v may", room, imp, owners)
				}
			}
		}
	}
}

// inside reports whether a room is below a pattern that ends in /...
func inside(pattern, room string) bool {
	above, ok := strings.CutSuffix(pattern, "...")
	return ok && strings.HasPrefix(room, above)
}

// TestCommands checks which packages below cmd/floe import each other.
func TestCommands(t *testing.T) {
	const top = "cmd/floe/"
	found := map[string]bool{}
	for _, p := range mustListPackages(t) {
		room, ok := strings.CutPrefix(p.room(), top)
		if !ok || room == "manual" {
			continue
		}
		found[room] = true
		allowed, shared := sharedByCommands[room]
		for _, imp := range slices.Concat(p.Imports, p.TestImports, p.XTestImports) {
			other, ok := strings.CutPrefix(imp, p.Module.Path+"/"+top)
			if !ok {
				continue
			}
			if _, ok := sharedByCommands[other]; !ok || shared && !slices.Contains(allowed, other) {
				t.Errorf("%s%s imports %s%s: commands share what is in sharedByCommands, and that has an order", top, room, top, other)
			}
		}
	}
	for room := range sharedByCommands {
		if !found[room] {
			t.Errorf("sharedByCommands lists %s, which does not exist", room)
		}
	}
}

// TestDocsAndSize checks that each package has a meaningful name and exactly one package comment, and that no file
// is too long. Generated files may have any length.
func TestDocsAndSize(t *testing.T) {
	for _, p := range mustListPackages(t) {
		if slices.Contains(attics, p.Name) {
			t.Errorf("%s: name the package after what it provides", p.room())
		}
		docs, total := 0, 0
		for _, name := range slices.Concat(p.GoFiles, p.TestGoFiles, p.XTestGoFiles) {
			file := filepath.Join(p.Dir, name)
			src, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			f, err := parser.ParseFile(token.NewFileSet(), file, src, parser.ParseComments|parser.PackageClauseOnly)
			if err != nil {
				t.Fatal(err)
			}
			test := strings.HasSuffix(name, "_test.go")
			if f.Doc != nil && (!test || len(p.GoFiles) == 0) {
				docs++
			}
			limit := maxLines
			if test {
				limit = maxTestLines
			}
			n := bytes.Count(src, []byte("\n"))
			if n > limit && !ast.IsGenerated(f) {
				t.Errorf("%s: %d lines, limit %d: split it by what it does", path.Join(p.room(), name), n, limit)
			}
			if !test {
				total += n
			}
		}
		if max, ok := budgets[p.room()]; ok && total > max {
			t.Errorf("%s: %d lines in all, budget %d: move the work to the room it belongs to", p.room(), total, max)
		}
		if docs != 1 {
			t.Errorf("%s: %d package comments, want 1", p.room(), docs)
		}
	}
}

// TestLedgerIsDeterministic forbids syntax that could make two validators compute different states from the same
// block: maps (iteration order), floats, goroutines, channels, select, and imports that depend on the environment.
func TestLedgerIsDeterministic(t *testing.T) {
	found := 0
	for _, p := range mustListPackages(t) {
		if !slices.Contains(ledgerRooms, p.room()) {
			continue
		}
		found++
		for _, imp := range p.Imports {
			if !strings.HasPrefix(imp, p.Module.Path+"/") && !slices.Contains(ledgerImports, imp) {
				t.Errorf("%s imports %s", p.room(), imp)
			}
		}
		for _, name := range p.GoFiles {
			fset := token.NewFileSet()
			f, err := parser.ParseFile(fset, filepath.Join(p.Dir, name), nil, 0)
			if err != nil {
				t.Fatal(err)
			}
			ast.Inspect(f, func(n ast.Node) bool {
				what := ""
				switch n := n.(type) {
				case *ast.MapType:
					what = "a map type"
				case *ast.GoStmt:
					what = "a go statement"
				case *ast.ChanType:
					what = "a channel type"
				case *ast.SelectStmt:
					what = "a select statement"
				case *ast.Ident:
					if n.Name == "float32" || n.Name == "float64" {
						what = n.Name
					}
				case *ast.BasicLit:
					if n.Kind == token.FLOAT {
						what = "a float literal"
					}
				}
				if what != "" {
					t.Errorf("%s: %s in the ledger", fset.Position(n.Pos()), what)
				}
				return true
			})
		}
	}
	if found != len(ledgerRooms) {
		t.Fatalf("found %d of %v; the law would hold of nothing", found, ledgerRooms)
	}
}
