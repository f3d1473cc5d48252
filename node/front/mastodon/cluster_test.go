package mastodon_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"grapevine/node"
	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/p2p"
	"grapevine/p2p/simnet"
	"grapevine/services/accounts/users"
	"grapevine/store/memdb"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

const password = "a long password"

// cluster is five nodes with the production wiring, on in-memory engines and a simulated network.
// They serve HTTP on loopback.
type cluster struct {
	net     *simnet.Network
	nodes   []*node.Node
	servers []*httptest.Server
	turn    atomic.Int64 // picks the node for the next request
	names   atomic.Int64 // makes usernames unique
}

// shared is started by the first test that needs it. Tests must not change its settings or nodes.
var shared struct {
	sync.Mutex
	*cluster
}

func TestMain(m *testing.M) {
	testenv.RelaxGC()
	code := m.Run()
	if shared.cluster != nil {
		shared.close()
	}
	os.Exit(code)
}

func sharedCluster(t testing.TB) *cluster {
	t.Helper()
	shared.Lock()
	defer shared.Unlock()
	if shared.cluster == nil {
		shared.cluster = startCluster(t, 5, nil)
	}
	return shared.cluster
}

// startCluster starts nodes, which the caller must close. Configure may be nil.
func startCluster(t testing.TB, size int, configure func(*config.Config, *node.Deps)) *cluster {
	t.Helper()
	c := &cluster{net: simnet.New(simnet.Options{})}
	for i := range size {
		cfg, id := config.Default("unused"), p2p.NodeID(fmt.Sprintf("node-%c", 'a'+i))
		cfg.PartitionBits, cfg.SignUpsPerMinute = 3, 0
		if i > 0 {
			cfg.Join = []string{"node-a:7402"}
		}
		net := c.net.Join(id, p2p.Addrs{HTTP: string(id) + ":7400"})
		deps := node.Deps{
			Engine: memdb.New(), Transport: net.Transport(), Broadcaster: net.Broadcaster(), Members: net.Members(),
			Secret: config.Secret{1}, HashCost: users.Cost{Memory: 8, Time: 1, Threads: 1},
		}
		if configure != nil {
			configure(&cfg, &deps)
		}
		n, err := node.Assemble(cfg, deps, slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelError})))
		if err != nil {
			t.Fatal(err)
		}
		c.nodes, c.servers = append(c.nodes, n), append(c.servers, httptest.NewServer(n.Handler()))
	}
	eventually(t, "the cluster has formed", func() bool { return simcluster.Formed(c.nodes...) })
	return c
}

func (c *cluster) close() {
	for i, n := range c.nodes {
		c.servers[i].CloseClientConnections()
		_ = n.Close() // nothing is persisted
		c.servers[i].Close()
	}
	c.net.Close()
}

// url returns the address of the next node, as a round-robin proxy would pick it.
func (c *cluster) url() string { return c.servers[int(c.turn.Add(1))%len(c.servers)].URL }

// eventually waits for an asynchronous effect.
func eventually(t testing.TB, what string, holds func() bool) {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); !holds(); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("waited in vain until %s", what)
		}
	}
}

// app sends requests to the nodes in turn, without session tokens.
type app struct {
	t               testing.TB
	cluster         *cluster
	id, name, token string // empty for a visitor
}

// visitor returns an app without a token, on the shared cluster.
func visitor(t testing.TB) *app { return &app{t: t, cluster: sharedCluster(t)} }

// signUp returns the app of a new account on the shared cluster, whose name begins with name.
// Every owner has the account.
func signUp(t testing.TB, name string) *app {
	return sharedCluster(t).signUp(t, name, client.WithDurability("all"))
}

func (c *cluster) signUp(t testing.TB, name string, options ...client.Option) *app {
	t.Helper()
	name += "_" + strconv.FormatInt(c.names.Add(1), 10)
	made, err := client.New(c.url(), options...).SignUp(t.Context(), client.SignUp{Username: name, Password: password})
	if err != nil {
		t.Fatal(err)
	}
	return &app{t: t, cluster: c, id: made.ID, name: name, token: made.Session.Token}
}

// v1 returns a client of Grapevine's own API for the same account.
func (a *app) v1() *client.Client { return client.New(a.cluster.url(), client.WithToken(a.token)) }

// object is a JSON body.
type object = map[string]any

// reply is the answer to a request.
type reply struct {
	t      testing.TB
	asked  string
	status int
	header http.Header
	body   []byte
}

// get, post and do fail the test unless the status is 200.

func (a *app) get(path string) reply { a.t.Helper(); return a.do("GET", path, nil) }

func (a *app) post(path string, body any) reply { a.t.Helper(); return a.do("POST", path, body) }

func (a *app) do(method, path string, body any) reply {
	a.t.Helper()
	return a.try(method, path, body).is(http.StatusOK)
}

// try sends a request, and checks the reply against the schema. The body is nil, url.Values for a
// form, []byte to send unchanged, or anything else for JSON. Headers are name, value pairs.
func (a *app) try(method, path string, body any, headers ...string) reply {
	a.t.Helper()
	var content []byte
	var kind string
	switch b := body.(type) {
	case nil:
	case []byte:
		content = b
	case url.Values:
		content, kind = []byte(b.Encode()), "application/x-www-form-urlencoded"
	default:
		content, kind = must(json.Marshal(b)), "application/json"
	}
	if strings.HasPrefix(path, "/") {
		path = a.cluster.url() + path
	}
	r := must(http.NewRequestWithContext(a.t.Context(), method, path, bytes.NewReader(content)))
	if kind != "" {
		r.Header.Set("Content-Type", kind)
	}
	if a.token != "" {
		r.Header.Set("Authorization", "Bearer "+a.token)
	}
	for pair := range slices.Chunk(headers, 2) {
		r.Header.Set(pair[0], pair[1])
	}
	answer, err := a.cluster.servers[0].Client().Transport.RoundTrip(r)
	if err != nil {
		a.t.Fatal(err)
	}
	defer answer.Body.Close()
	got := reply{a.t, method + " " + path, answer.StatusCode, answer.Header, must(io.ReadAll(answer.Body))}
	checkSchema(a.t, r, got)
	checkNativeModels(a.t, r, got)
	return got
}

// is fails the test unless the reply has a status.
func (r reply) is(status int) reply {
	r.t.Helper()
	if r.status != status {
		r.t.Fatalf("%s: status %d, want %d: %s", r.asked, r.status, status, r.body)
	}
	return r
}

// at returns the part of the body at a path such as 0.account.id, as text. * stands for all
// items of a list, whose parts are joined by spaces, and # for its length.
func (r reply) at(path string) string {
	r.t.Helper()
	var v any
	if err := json.Unmarshal(r.body, &v); err != nil {
		r.t.Fatalf("%s: %v: %s", r.asked, err, r.body)
	}
	return pick(v, strings.Split(path, "."))
}

func pick(v any, path []string) string {
	if len(path) == 0 {
		return fmt.Sprint(v)
	}
	if o, ok := v.(object); ok {
		return pick(o[path[0]], path[1:])
	}
	list, _ := v.([]any)
	if path[0] == "#" {
		return strconv.Itoa(len(list))
	}
	var parts []string
	for i, item := range list {
		if path[0] == "*" || path[0] == strconv.Itoa(i) {
			parts = append(parts, pick(item, path[1:]))
		}
	}
	return strings.Join(parts, " ")
}

// has compares parts of the body with their expected values, given as path, value pairs.
func (r reply) has(pairs ...any) reply {
	r.t.Helper()
	for pair := range slices.Chunk(pairs, 2) {
		if got, want := r.at(pair[0].(string)), fmt.Sprint(pair[1]); got != want {
			r.t.Errorf("%s: %s is %q, want %q", r.asked, pair[0], got, want)
		}
	}
	return r
}

// await repeats a GET until the part of its reply at a path has the expected value.
func (a *app) await(address, path string, want any) (r reply) {
	a.t.Helper()
	eventually(a.t, fmt.Sprintf("%s of %s is %v", path, address, want), func() bool {
		r = a.try("GET", address, nil)
		return r.status == http.StatusOK && r.at(path) == fmt.Sprint(want)
	})
	return r
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}
