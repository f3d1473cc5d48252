// Package grapevine_test checks the architecture rules: which package may import which, and why. It
// parses the source tree itself, because the go command's cached results can be stale.
package grapevine_test

import (
	"os"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

// layers lists every package; a path that ends in /... stands for a tree. A package imports only
// from lower layers: commands go down as function calls, and changes come back up through a change
// log. Tests in the package itself may also import its own layer; tests in package x_test may
// import any layer, and a directory that has only those is not listed.
var layers = [][]string{
	0: {
		"crdt", "crdt/hlc", "crdt/causal", "p2p", "store/fault", "services/social", "services/platform/text",
		"services/platform/ratelimit", "services/platform/secrets", "node/atomicfile", "testnet/testenv",
		"testnet/acmetest", "testnet/pgtest",
	},
	1: {
		"testnet/signintest", "store", "services/platform/sheet", "services/federation/activitypub",
		"store/badgerdb/internal/workaround", "services/content/media/pictures", "services/content/media/recordings",
		"services/content/media/rendition", "node/transfer/tables", "node/locales",
		"p2p/libp2pnet", "p2p/swim", "p2p/simnet", "p2p/relay", "p2p/bulk", "p2p/cluster", "p2p/p2ptest",
	},
	2: {
		"store/badgerdb", "store/memdb", "store/ring", "store/index", "store/rowcache", "store/watermark",
		"store/memo", "store/transact", "store/storetest", "store/archive", "store/replica/internal/wire",
		"node/apitypes", "services/platform/consistency", "services/platform/tasks",
	},
	3: {
		"store/replica", "store/replica/internal/stream", "store/replica/internal/membership",
		"store/replica/internal/backup", "store/replica/internal/inspect", "store/backupstore", "store/blocks",
		"services/platform/schema", "services/platform/txn", "services/platform/paging", "services/platform/lookup",
		"services/platform/scatter", "services/platform/logtail", "services/transfer/restore/plan",
		"node/ops/finding", "services/platform/issuers",
	},
	4: {"node/client", "services/platform/timers", "services/fanout/rules", "node/ops/trace", "services/accounts/access", "services/accounts/users", "services/moderation/policy", "services/transfer/takeover/oldids", "services/content/emoji", "services/accounts/graph", "services/content/posts", "services/feeds/timeline", "services/feeds/lists", "services/transfer/accountarchive", "services/discovery/trends", "services/feeds/notify", "services/feeds/conversations", "services/feeds/filters", "services/content/announcements", "services/platform/files", "services/platform/delivery", "services/discovery/search/text", "services/platform/servicetest"},
	5: {
		"services/fanout", "services/transfer/restore/refill", "services/federation", "services/accounts/sso",
		"services/accounts/oauth", "services/content/media", "services/feeds/live", "services/integrations/changes",
		"services/transfer/bulkimport", "services/discovery/insights", "services/discovery/search",
		"services/discovery/search/segments", "services/integrations/webhooks", "services/feeds/push",
		"services/integrations/jobs", "services/integrations/jobs/builtin", "services/moderation", "node/outbound/mail",
		"services/content/previews", "services/integrations/objects", "node/config", "node/certs", "node/rotation",
		"node/upgrade", "node/clock", "node/founding", "node/ops/backups", "node/front/dns", "node/front/gateway",
		"node/routing", "node/front/console", "node/ops/history", "node/ops/roster", "node/ops/loadgen",
		"node/ops/health", "node/transfer/sqlreplica", "node/transfer/dump",
	},
	6: {
		"services/content/publishing", "node/join", "node/settings", "node/outbound", "node/httpapi",
		"node/ops/operator", "node/front/s3", "node/front/mastodon", "node/front/pages", "node/front/activitypub",
		"services/transfer/restore", "services/transfer/takeover", "testnet/routetable",
	},
	7: {"node", "node/transfer/frommastodon"},
	8: {"testnet/...", "testnet/simcluster", "testnet/realnode", "testnet/browsertest", "testnet/cranfield"},
	9: {"cmd/grapevine"},
}

// families are groups of packages in one layer that belong together. The first may import
// the others, and the packages of a tree may import each other.
var families = [][]string{
	{"testnet/pgtest", "testnet/testenv"},
	{"crdt", "crdt/causal", "crdt/hlc"},
	{"services/social", "services/platform/text"},
	{"store/replica", "store/replica/internal/..."},
	{"store/memo", "store/transact"},
	{"services/platform/txn", "services/platform/schema"},
	{"services/platform/paging", "services/platform/schema"},
	{"services/platform/lookup", "services/platform/schema"},
	{"services/platform/issuers", "services/platform/schema"},
	{"services/transfer/restore/plan", "services/platform/schema"},
	{"services/accounts/users", "services/accounts/access"},
	{"testnet/..."},
}

// helpers are packages for tests. Only tests and other helpers may import them.
var helpers = []string{
	"p2p/p2ptest", "store/storetest", "services/platform/servicetest", "testnet/testenv", "testnet/acmetest",
	"testnet/signintest", "testnet/pgtest", "testnet/simcluster", "testnet/realnode", "testnet/browsertest",
	"testnet/routetable", "testnet/cranfield",
}

// boundary restricts an import to a few packages.
type boundary struct {
	imports string   // this path, or with /... this tree; the longest match applies
	only    []string // the packages that may import it
	tests   bool     // test files of any package may import it too
	reason  string
}

var boundaries = []boundary{
	{"github.com/libp2p/...", []string{"p2p/libp2pnet"}, false,
		"libp2p stays behind p2p's ports, or it could neither be simulated nor replaced"},
	{"github.com/libp2p/go-libp2p", nil, false,
		"its constructor brings QUIC, WebRTC and WebTransport into the program; p2p/libp2pnet assembles a host without them"},
	{"github.com/libp2p/go-libp2p/core/crypto", []string{"p2p/libp2pnet", "p2p/swim"}, false,
		"identities are libp2p's; swim reads the public key that a NodeID is, and no more"},
	{"github.com/libp2p/go-libp2p/core/peer", []string{"p2p/libp2pnet", "p2p/swim"}, false,
		"identities are libp2p's; swim reads the public key that a NodeID is, and no more"},
	{"github.com/multiformats/...", []string{"p2p/libp2pnet"}, false,
		"addresses are HOST:PORT everywhere but inside libp2p's adapter"},
	{"github.com/hashicorp/...", []string{"p2p/swim"}, false,
		"memberlist stays behind p2p.Members, or liveness could not be simulated"},
	{"github.com/dgraph-io/...", []string{"store/badgerdb", "store/badgerdb/internal/workaround", "testnet/internal/bench"}, false,
		"Badger stays behind store.Engine; the benchmark measures it bare as its baseline"},
	{"github.com/tidwall/btree/v2", []string{"store/memdb", "store/badgerdb"}, false,
		"an ordered map outside an engine would duplicate stored data"},
	{"github.com/blevesearch/...", []string{"testnet/comparisons"}, false,
		"a test compares with bleve's ranking; the ranking itself is ours, so that it is the same on all nodes"},
	{"github.com/blevesearch/snowballstem/...", []string{"services/discovery/search/text"}, false,
		"one package tokenizes text for search"},
	{"mvdan.cc/xurls/...", []string{"services/platform/text"}, false,
		"one package finds links in text, so that pages, notifications and search agree"},
	{"github.com/klauspost/compress/...", []string{"store/archive"}, false,
		"a format on disk has one package that reads and writes it: the file of a backup"},
	{"github.com/klauspost/compress/gzhttp", []string{"node/front/gateway"}, false,
		"one package knows which replies gain from compression, and which must not be compressed"},
	{"filippo.io/age", []string{"store/archive"}, false,
		"one package encrypts and decrypts backups"},
	{"github.com/minio/...", []string{"store/backupstore"}, false,
		"backups are written through archive.Storage, whatever stores them"},
	{"github.com/minio/minio-go/v7/pkg/signer", []string{"node/front/s3", "testnet/internal/bench"}, false,
		"one package knows the signatures of S3; the benchmark signs as a client"},
	{"github.com/versity/...", []string{"node/front/s3", "testnet/internal/cmd/bench"}, false,
		"the protocol of S3 stays behind services/integrations/objects; the library has state of its own, so simulated nodes cannot have it"},
	{"github.com/gen2brain/...", []string{"cmd/grapevine"}, false,
		"these decoders can be neither interrupted nor bounded, so they run in a process of their own"},
	{"github.com/miekg/...", []string{"node/front/dns", "testnet/acmetest"}, false,
		"one package knows DNS, and the test authority needs a server; the others know addresses of nodes"},
	{"golang.org/x/crypto/acme", []string{"node/certs"}, false,
		"one package talks to certificate authorities, so that their rate limits are respected in one place"},
	{"github.com/letsencrypt/...", []string{"testnet/acmetest"}, false,
		"Pebble is a certificate authority for tests, and must not be shipped"},
	{"filippo.io/keygen", []string{"services/federation", "testnet/fediverse"}, false,
		"one package derives the accounts' keys, which must never change"},
	{"github.com/piprate/...", []string{"services/federation/activitypub"}, false,
		"JSON-LD is processed only to sign the community's own documents, with contexts that are never fetched"},
	{"github.com/dunglas/...", []string{"services/federation/activitypub"}, false,
		"one package checks the signatures of other servers"},
	{"github.com/microcosm-cc/...", []string{"services/federation/activitypub"}, false,
		"the HTML of other servers is sanitized once, when it arrives"},
	{"github.com/leonelquinteros/...", []string{"node/locales"}, false,
		"one package reads the catalogues, so that every message is found and translated"},
	{"github.com/wneessen/...", []string{"node/outbound/mail"}, false,
		"services write messages, and do not know how they travel"},
	{"modernc.org/...", []string{"node/transfer/sqlreplica", "testnet/internal/cmd/bench"}, false,
		"one package writes to external databases; the benchmark prepares GoToSocial's; a cluster itself needs none"},
	{"github.com/danielgtaylor/huma/...", []string{"node/httpapi"}, false,
		"services do not know that they are served over HTTP"},
	{"github.com/alecthomas/kong", []string{"cmd/grapevine", "node/config"}, false,
		"only the command line parses flags; everywhere else, configuration is a struct"},
	{"aidanwoods.dev/...", []string{"services/accounts/users"}, false,
		"one package makes and checks tokens, so that their rules are in one place"},
	{"golang.org/x/crypto/argon2", []string{"services/accounts/users"}, false,
		"one package hashes passwords, so that the machine's load from it is bounded once"},
	{"net/http", []string{"store/backupstore", "node/apitypes", "node/client", "node/ops/loadgen", "node/front/console", "node/ops/trace", "node/front/gateway", "node/httpapi", "node/outbound", "node/certs", "node/front/s3", "node/front/mastodon", "node/front/pages", "node/front/activitypub", "node", "testnet/...", "cmd/grapevine"}, true,
		"services and store do not know that they are served over HTTP"},
	{"log", []string{"p2p/swim"}, false,
		"logs go to the *slog.Logger that was passed in; memberlist alone knows only the old one"},
	{"grapevine/node/client", []string{"node/ops/loadgen", "node/transfer/sqlreplica", "testnet/...", "cmd/grapevine"}, true,
		"only code that calls a node over HTTP needs the client; servers take the API's types from node/apitypes"},
	{"grapevine/node/front/s3", []string{"cmd/grapevine"}, true,
		"its library is a fifth of the program, which tests of whole nodes should not link; see node.S3Front"},
	{"grapevine/store/replica", []string{"node", "node/ops/operator", "node/routing", "testnet/internal/bench"}, true,
		"other packages use store.Rows and store.ChangeLog; node alone builds it, node/routing implements its Router, node/ops/operator shows the state of its copies, and the benchmark prepares the disks of large clusters"},
	{"grapevine/store/badgerdb", []string{"node", "testnet/..."}, true,
		"other packages use store.Engine; node alone builds it"},
	{"grapevine/store/memdb", []string{"testnet/..."}, true,
		"data of a shipped node outlives its process"},
	{"grapevine/p2p/libp2pnet", []string{"node"}, true,
		"other packages use p2p's ports; node alone builds it"},
	{"grapevine/p2p/swim", []string{"node"}, true,
		"other packages use p2p.Members; node alone builds it"},
	{"grapevine/p2p/simnet", []string{"testnet/..."}, true,
		"a shipped node talks over the real network"},
}

// pure packages only compute: they do no I/O, start no goroutines and do not read the
// clock.
var pure = []string{
	"crdt", "crdt/hlc", "crdt/causal", "p2p", "store", "store/ring", "services/social", "services/platform/text", "services/platform/schema", "node/transfer/tables",
}

func TestArchitectureRulesHold(t *testing.T) {
	for _, violation := range inspect(t, os.DirFS(".")) {
		t.Error(violation)
	}
}

// Each tree breaks one rule, and the checker must report that rule.
func TestArchitectureCheckerReportsViolations(t *testing.T) {
	const doc = "// Package p is here.\npackage p\n"
	for _, c := range []struct{ name, path, source, want string }{
		{"a package in no layer", "store/extra/p.go", doc, "is in no layer"},
		{"an import of a higher layer", "store/p.go", doc + `import _ "grapevine/store/ring"`, "strictly lower layers"},
		{"an import of the same layer", "services/accounts/users/p.go", doc + `import _ "grapevine/services/content/posts"`, "never import one another"},
		{"an import within a family upwards", "crdt/causal/p.go", doc + `import _ "grapevine/crdt"`, "strictly lower layers"},
		{"an import of a package that is not there", "node/p.go", doc + `import _ "grapevine/gone"`, "is in no layer"},
		{"a test that imports a higher layer", "store/p_test.go", "package p\n" + `import _ "grapevine/store/ring"`, "a test within a package"},
		{"a test helper in shipped code", "store/replica/p.go", doc + `import _ "grapevine/store/storetest"`, "is for tests"},
		{"a technology outside its adapter", "store/replica/p.go", doc + `import _ "github.com/dgraph-io/badger/v4"`, "Badger stays behind"},
		{"a technology's part beyond what is allowed", "p2p/swim/p.go", doc + `import _ "github.com/libp2p/go-libp2p/core/host"`, "stays behind p2p's ports"},
		{"a part of a technology that nobody needs", "p2p/libp2pnet/p.go", doc + `import _ "github.com/libp2p/go-libp2p"`, "brings QUIC"},
		{"HTTP in a service", "services/content/posts/p.go", doc + `import _ "net/http"`, "served over HTTP"},
		{"the client in a server", "node/httpapi/p.go", doc + `import _ "grapevine/node/client"`, "node/apitypes"},
		{"a second wiring", "node/httpapi/p.go", doc + `import _ "grapevine/store/replica"`, "node alone builds it"},
		{"a service that knows the network", "services/content/posts/p.go", doc + `import _ "grapevine/p2p"`, "ports of the store"},
		{"a goroutine in a pure package", "crdt/p.go", doc + "func f() { go f() }", "starts a goroutine"},
		{"a clock in a pure package", "crdt/p.go", doc + "import \"time\"\nvar _ = time.Now()", "reads the clock"},
		{"a file in a pure package", "crdt/p.go", doc + `import _ "os"`, "does I/O"},
		{"an init function", "node/p.go", doc + "func init() {}", "init function"},
		{"no package comment", "crdt/p.go", "package p\n", "no package comment"},
		{"the old log", "node/p.go", doc + `import _ "log"`, "slog.Logger"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			tree := fstest.MapFS{c.path: {Data: []byte(c.source)}}
			got := inspect(t, tree)
			if len(got) != 1 || !strings.Contains(got[0], c.want) || !strings.Contains(got[0], c.path) {
				t.Errorf("got %q, want one violation in %s that says %q", got, c.path, c.want)
			}
		})
	}
}

func TestArchitectureCheckerAcceptsValidTrees(t *testing.T) {
	const doc = "// Package p is here.\npackage p\n"
	tree := fstest.MapFS{
		"crdt/p.go":               {Data: []byte(doc + `import _ "grapevine/crdt/causal"`)},
		"crdt/p_test.go":          {Data: []byte("package p_test\n" + `import _ "os"` + "\nfunc f() { go f() }")},
		"p2p/swim/p.go":           {Data: []byte(doc + `import _ "github.com/libp2p/go-libp2p/core/peer"`)},
		"store/memdb/p_test.go":   {Data: []byte("package p_test\n" + `import _ "grapevine/store/storetest"`)},
		"store/memdb/p.go":        {Data: []byte(doc + `import _ "grapevine/store"`)},
		"store/ring/p_test.go":    {Data: []byte("package p_test\n" + `import _ "grapevine/node/routing"`)},
		"store/replica/p.go":      {Data: []byte(doc + `import _ "grapevine/store/ring"`)},
		"store/replica/p_test.go": {Data: []byte("package p\n" + `import _ "grapevine/store/memdb"`)},
		"services/p_test.go":      {Data: []byte("package p_test\n" + `import _ "grapevine/node"`)},
		"testnet/main.go":         {Data: []byte(doc + `import _ "grapevine/testnet/internal/load"`)},
		"testnet/internal/a/p.go": {Data: []byte(doc + `import _ "grapevine/node/client"`)},
		"testdata/p.go":           {Data: []byte("not Go")},
		".hidden/p.go":            {Data: []byte("not Go")},
	}
	if got := inspect(t, tree); len(got) > 0 {
		t.Errorf("got violations %q", got)
	}
}

func TestEveryPackageIsOnOneLayer(t *testing.T) {
	seen := slices.Concat(layers...)
	slices.Sort(seen)
	if once := slices.Compact(slices.Clone(seen)); len(once) != len(seen) {
		t.Errorf("a package is listed twice in %q", seen)
	}
	for _, p := range slices.Concat(helpers, pure) {
		if !slices.Contains(seen, p) {
			t.Errorf("%s is in no layer", p)
		}
	}
}
