package frommastodon_test

import (
	"context"
	"crypto/rsa"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5"

	"grapevine/node"
	"grapevine/node/config"
	"grapevine/node/transfer/frommastodon"
	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/delivery"
	"grapevine/store/archive"
	"grapevine/store/backupstore"
	"grapevine/testnet/fediverse"
	"grapevine/testnet/pgtest"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

// What testdata/community.sql has.
const (
	site, password, totpSecret, backupCode = "https://old.example", "an old password", "JBSWY3DPEHPK3PXPJBSWY3DPEHPK3PXP", "0123456789abcdef"

	ada, bob, eve = "110000000000000001", "110000000000000003", "110000000000000100"

	teaPost, privatePost, pollPost, remotePost = "111001000000000000", "111002000000000000", "111003000000000000", "111004000000000000"
	repost, remoteReply, directPost            = "111005000000000000", "111006000000000000", "111007000000000000"

	cupPath  = "/system/media_attachments/files/111/000/900/000/000/000/original/cup.png"
	facePath = "/system/accounts/avatars/110/000/000/000/000/001/original/face.png"

	// The private VAPID key is the number 1, so the public one is the curve's generator.
	vapidKey    = "BGsX0fLhLEJH-Lzm5WOkQPJ3A32BLeszoPShOUXYmMKWT-NC4v4af5uO5-tKfA-eFivOM1drMV7Oy7ZAaDe_UfU"
	environment = `LOCAL_DOMAIN=old.example
OTP_SECRET="an otp secret of at least thirty-two bytes"
VAPID_PRIVATE_KEY=AQ==
ACTIVE_RECORD_ENCRYPTION_PRIMARY_KEY="a primary key"
ACTIVE_RECORD_ENCRYPTION_KEY_DERIVATION_SALT="a salt"
`
)

func TestMain(m *testing.M) {
	testenv.RelaxGC()
	m.Run()
}

var oldKey = sync.OnceValue(func() *rsa.PrivateKey { return fediverse.NewKey("the key of the old server") })

// fixture is a Mastodon's database and files, a sharded cluster for it, and another server. Requests go to node 0, which owns nothing.
type fixture struct {
	*simcluster.Simulation
	site, database, env, media string
	eve                        *fediverse.Account
	network                    fediverse.Network

	mu     sync.Mutex
	pushed []delivery.Request
}

// simulate runs a test with Mastodon's tables, which are empty.
func simulate(t *testing.T, test func(*fixture)) {
	simulateAt(t, site, func(f *fixture) {
		f.load("mastodon-4.1.sql")
		test(f)
	})
}

// simulateAt runs a test with a database that has no tables.
func simulateAt(t *testing.T, site string, test func(*fixture)) {
	t.Parallel()
	f, now := &fixture{site: site, database: pgtest.URL(pgtest.Start(t), "postgres"), env: environment, media: t.TempDir()}, time.Now()
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(now)) // to the database's time
		f.Simulation, f.eve = simcluster.Sharded.Open(t, simcluster.LAN, nil), f.network.NewServer("far.example").NewAccount("eve")
		f.Configure = func(cfg *config.Config, deps *node.Deps) {
			cfg.PublicURL, deps.Servers, deps.Webhooks = site, &f.network, f
		}
		f.Run(func() {
			f.network.Serve(strings.TrimPrefix(site, "https://"), f.Nodes[0].Handler())
			test(f)
		})
	})
}

// withCommunity is simulate for the rows of testdata/community.sql.
func withCommunity(t *testing.T, test func(*fixture)) {
	simulate(t, func(f *fixture) {
		f.load("community.sql")
		f.exec(fmt.Sprintf("update accounts set private_key = '%s' where domain is null; update accounts set public_key = '%s' where domain is not null",
			pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(oldKey())}), activitypub.EncodeKey(&f.eve.Key.PublicKey)))
		for _, path := range []string{cupPath, strings.Replace(cupPath, "original", "small", 1), facePath, "/system/custom_emojis/images/000/000/001/original/cup.png"} {
			f.addFile(path)
		}
		test(f)
	})
}

// Send implements delivery.Poster, as a push service.
func (f *fixture) Send(_ context.Context, r delivery.Request) (delivery.Reply, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.pushed = append(f.pushed, r)
	return delivery.Reply{Status: http.StatusCreated}, nil
}

func (f *fixture) pushes() []delivery.Request {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.pushed)
}

// addFile adds a file whose content is its path.
func (f *fixture) addFile(path string) {
	name := filepath.Join(f.media, path)
	f.Succeeds(os.MkdirAll(filepath.Dir(name), 0o700))
	f.Succeeds(os.WriteFile(name, []byte(path), 0o600))
}

func (f *fixture) load(file string) {
	f.T.Helper()
	f.exec(string(must(os.ReadFile("testdata/" + file))))
}

func (f *fixture) exec(sql string) {
	f.T.Helper()
	conn := must(pgx.Connect(f.T.Context(), f.database))
	defer conn.Close(f.T.Context())
	f.Succeeds(conn.Exec(f.T.Context(), sql))
}

// column returns the texts that a query selects.
func (f *fixture) column(query string) []string {
	conn := must(pgx.Connect(f.T.Context(), f.database))
	defer conn.Close(f.T.Context())
	return must(pgx.CollectRows(must(conn.Query(f.T.Context(), query)), pgx.RowTo[string]))
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// try runs the takeover. Its chunks are small, so that every table with a few rows has several.
func (f *fixture) try(options ...func(*frommastodon.Config)) (frommastodon.Report, error) {
	cfg := frommastodon.Config{
		Database: f.database, Env: must(frommastodon.ParseEnv(strings.NewReader(f.env))), Media: must(backupstore.Open(archive.Location{Dir: f.media})),
		Node: f.Operator(), Release: node.Version(), ChunkSize: 4,
	}
	for _, option := range options {
		option(&cfg)
	}
	m, err := frommastodon.Open(f.T.Context(), cfg)
	if err != nil {
		return frommastodon.Report{}, err
	}
	defer m.Close()
	return m.Run(f.T.Context())
}

func copyOnly(cfg *frommastodon.Config) { cfg.CopyOnly = true }

// takeOver is try for a run that must succeed without differences.
func (f *fixture) takeOver(options ...func(*frommastodon.Config)) frommastodon.Report {
	f.T.Helper()
	report, err := f.try(options...)
	if err != nil || len(report.Differences) > 0 {
		f.T.Fatalf("the takeover: %v, with the differences %v", err, report.Differences)
	}
	f.Settle()
	return report
}

// changes summarizes what a run has written and removed.
func changes(r frommastodon.Report) string {
	var all []string
	for _, t := range r.Tables {
		if t.Written+t.Removed > 0 {
			all = append(all, fmt.Sprintf("%s +%d -%d", t.Name, t.Written, t.Removed))
		}
	}
	return strings.Join(all, ", ")
}

func (f *fixture) announces(r frommastodon.Report, texts ...string) {
	f.T.Helper()
	for _, text := range texts {
		if !strings.Contains(fmt.Sprint(r.Notes), text) {
			f.T.Errorf("the report does not say %q: %v", text, r.Notes)
		}
	}
}

// token returns one that Mastodon has given out.
func token(name string) string { return name + strings.Repeat("_", 43-len(name)) }

// ask sends a request, such as "GET /path", with the old token of that name. A body in JSON may follow the path.
func (f *fixture) ask(who, request string) *httptest.ResponseRecorder {
	method, rest, _ := strings.Cut(request, " ")
	path, body, _ := strings.Cut(rest, " ")
	r, reply := httptest.NewRequest(method, f.site+path, strings.NewReader(body)), httptest.NewRecorder()
	if r.Header.Set("Content-Type", "application/json"); who == server {
		r.Header.Set("Accept", activitypub.MediaType)
	} else if who != visitor {
		r.Header.Set("Authorization", "Bearer "+token(who))
	}
	f.Nodes[0].Handler().ServeHTTP(reply, r)
	return reply
}

// Those who ask without a token.
const visitor, server = "a visitor", "a server"

// exchange is a request, and the values that its reply must have at some paths such as "account.id". If it fails, want is the status.
type exchange struct{ who, request, paths, want string }

func (f *fixture) answers(all []exchange) {
	f.T.Helper()
	for _, x := range all {
		if got := f.values(x.who, x.request, x.paths); got != x.want {
			f.T.Errorf("%s by %s: %s\n got %s\nwant %s", x.request, x.who, x.paths, got, x.want)
		}
	}
}

func (f *fixture) values(who, request, paths string) string {
	reply := f.ask(who, request)
	if reply.Code >= 300 {
		return fmt.Sprint(reply.Code)
	}
	var doc any
	f.Succeeds(json.Unmarshal(reply.Body.Bytes(), &doc))
	return valuesOf(doc, paths)
}

// valuesOf returns the values at several paths.
func valuesOf(doc any, paths string) string {
	var all []string
	for path := range strings.FieldsSeq(paths) {
		all = append(all, valuesAt(doc, path)...)
	}
	return strings.Join(all, " ")
}

// valuesAt returns the values at a path. It goes into every element of a list.
func valuesAt(doc any, path string) (all []string) {
	switch v := doc.(type) {
	case []any:
		for _, element := range v {
			all = append(all, valuesAt(element, path)...)
		}
		return all
	case map[string]any:
		name, rest, _ := strings.Cut(path, ".")
		return valuesAt(v[name], rest)
	}
	return []string{fmt.Sprint(doc)}
}

// logIn returns the status of a login.
func (f *fixture) logIn(name, password, code string) int {
	return f.Do(0, nil, "POST", "/v1/sessions", map[string]string{"username": name, "password": password, "code": code}, nil)
}

// nodeFunc implements frommastodon.Node.
type nodeFunc func(ctx context.Context, request []byte, content io.Reader) ([]byte, error)

func (n nodeFunc) Takeover(ctx context.Context, request []byte, content io.Reader) ([]byte, error) {
	return n(ctx, request, content)
}
