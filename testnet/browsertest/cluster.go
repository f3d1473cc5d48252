//go:build full

package browsertest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"grapevine/node"
	"grapevine/node/config"
	"grapevine/node/front/console"
	"grapevine/p2p"
	"grapevine/p2p/simnet"
	"grapevine/services/accounts/users"
	"grapevine/services/platform/delivery"
	"grapevine/store/memdb"
	"grapevine/testnet/fediverse"
	"grapevine/testnet/simcluster"
)

// Cluster is a cluster of complete nodes on a simulated network, served over HTTP on the
// loopback address.
type Cluster struct {
	T          testing.TB
	Net        *simnet.Network
	Nodes      []*node.Node
	URLs       []string
	ids        []p2p.NodeID
	up         []bool
	HistoryDir string // directory with one history file for each node
	PublicURL  string
	Copies     int               // 0 means the default
	Servers    fediverse.Network // other ActivityPub servers
	Poster     delivery.Poster   // takes webhooks and push messages; nil sends them
	hasWorker  bool
}

// WithWorker lets the app install its service worker, for the tests that it takes part in. In others it would store
// all of the app's files for each tab, which takes a third of the browser's CPU time.
func WithWorker(v *Cluster) { v.hasWorker = true }

// NewCluster starts n nodes. Prepare runs first, and can write their history files.
func NewCluster(t testing.TB, n int, prepare ...func(*Cluster)) *Cluster {
	t.Helper()
	v := &Cluster{T: t, Net: simnet.New(simnet.Options{Seed: 1, MaxDelay: time.Millisecond}), HistoryDir: t.TempDir()}
	for _, f := range prepare {
		f(v)
	}
	t.Cleanup(v.close)
	for i := range n {
		v.start(p2p.NodeID(fmt.Sprintf("node-%c", 'a'+i)))
	}
	for begun := time.Now(); !simcluster.Formed(v.Nodes...); time.Sleep(10 * time.Millisecond) {
		if time.Since(begun) > WaitTimeout {
			t.Fatal("the nodes do not form a cluster")
		}
	}
	return v
}

func (v *Cluster) start(id p2p.NodeID) {
	v.T.Helper()
	cfg := config.Default("unused")
	cfg.PartitionBits, cfg.PublicURL, cfg.Copies = 3, v.PublicURL, cmp.Or(v.Copies, cfg.Copies)
	if len(v.Nodes) > 0 {
		cfg.Join = []string{"node-a:7402"}
	}
	net := v.Net.Join(id, p2p.Addrs{HTTP: string(id) + ":7400"})
	n, err := node.Assemble(cfg, node.Deps{
		Engine: memdb.New(), Transport: net.Transport(), Broadcaster: net.Broadcaster(), Members: net.Members(),
		History: filepath.Join(v.HistoryDir, string(id)), Web: fakeWeb{}, Servers: &v.Servers, Webhooks: v.Poster,
		Secret: config.Secret{1}, HashCost: users.Cost{Memory: 8, Time: 1, Threads: 1},
	}, slog.New(slog.DiscardHandler))
	if err != nil {
		v.T.Fatal(err)
	}
	n.Record()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == console.WorkerPath && !v.hasWorker {
			http.NotFound(w, r)
			return
		}
		n.Handler().ServeHTTP(w, r)
	}))
	v.T.Cleanup(server.CloseClientConnections)
	v.Nodes, v.ids, v.up = append(v.Nodes, n), append(v.ids, id), append(v.up, true)
	v.URLs = append(v.URLs, server.URL)
}

// Crash stops a node as a power failure would.
func (v *Cluster) Crash(i int) {
	v.Net.Crash(v.ids[i])
	v.up[i] = false
	_ = v.Nodes[i].Close() // its network is gone already
}

func (v *Cluster) close() {
	for i, n := range v.Nodes {
		if v.up[i] {
			_ = n.Close()
		}
	}
	v.Net.Close()
}

// fakeWeb stands in for the web in tests. It has one page.
type fakeWeb struct{}

func (fakeWeb) Get(_ context.Context, url string) (string, io.ReadCloser, error) {
	if url != "https://example.org/grapes" {
		return "", nil, errors.New("there is no such page")
	}
	return "text/html", io.NopCloser(strings.NewReader(`<title>All about &lt;b&gt;grapes</title><meta name=description content="When they are ripe">`)), nil
}
