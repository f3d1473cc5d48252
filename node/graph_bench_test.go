package node_test

import (
	"bufio"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"testing"
	"time"

	"grapevine/node"
	"grapevine/node/config"
	"grapevine/p2p"
	"grapevine/p2p/simnet"
	"grapevine/services/accounts/users"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/badgerdb"
)

// singleNode returns a single node on a disk.
func singleNode(b *testing.B) *node.Node {
	b.Helper()
	return benchCluster(b, 1)[0]
}

// benchCluster returns the nodes of one cluster, each on its own disk, over a network without
// delay.
func benchCluster(b *testing.B, count int) []*node.Node {
	b.Helper()
	net := simnet.New(simnet.Options{})
	b.Cleanup(net.Close)
	nodes := make([]*node.Node, count)
	for i := range nodes {
		name := p2p.NodeID('a' + rune(i))
		nodes[i] = onDisk(b, net, "node-"+name, i > 0)
	}
	return nodes
}

func onDisk(b *testing.B, net *simnet.Network, id p2p.NodeID, joins bool) *node.Node {
	b.Helper()
	db, err := badgerdb.Open(b.Context(), badgerdb.Config{Dir: b.TempDir(), Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		b.Fatal(err)
	}
	joined := net.Join(id, p2p.Addrs{HTTP: string(id) + ":7400"})
	cfg := config.Default("unused")
	cfg.SignUpsPerMinute, cfg.CacheMB = 0, 500
	if joins {
		cfg.Join = []string{"node-a:7402"}
	}
	n, err := node.Assemble(cfg, node.Deps{
		Engine: db, Transport: joined.Transport(), Broadcaster: joined.Broadcaster(), Members: joined.Members(),
		Secret: config.Secret{1}, HashCost: users.Cost{Memory: 8, Time: 1, Threads: 1},
	}, slog.New(slog.DiscardHandler))
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() {
		if err := errors.Join(n.Close(), db.Close()); err != nil {
			b.Error(err)
		}
	})
	for deadline := time.Now().Add(30 * time.Second); !n.Active(); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(deadline) {
			b.Fatal("the node does not get active")
		}
	}
	return n
}

// put writes rows in large batches.
func put(b *testing.B, n *node.Node, ms []store.Mutation) {
	b.Helper()
	byPartition := map[store.Partition][]store.Mutation{}
	for _, m := range ms {
		p := n.Store().Ring().PartitionOf(m.Key.Slot)
		if byPartition[p] = append(byPartition[p], m); len(byPartition[p]) == 500 {
			write(b, n, byPartition[p])
			delete(byPartition, p)
		}
	}
	for _, rest := range byPartition {
		write(b, n, rest)
	}
}

func write(b *testing.B, n *node.Node, ms []store.Mutation) {
	b.Helper()
	if _, err := n.Store().Write(b.Context(), store.Write{Mutations: ms}); err != nil {
		b.Fatal(err)
	}
}

// userRow returns a user's row, with a name made from i.
func userRow(i int) (id string, m store.Mutation) {
	id = social.NewID(uint16(rand.Uint32()), time.UnixMilli(int64(1_700_000_000_000+i)))
	u := social.User{ID: id, Username: fmt.Sprint("user", i)}
	return id, store.Mutation{Key: schema.User(id), Op: store.Put, Value: schema.EncodeUser(u)}
}

// benchRequests measures requests to a node.
func benchRequests(b *testing.B, n *node.Node, targets func(i int) string) {
	b.Helper()
	b.ResetTimer()
	for i := range b.N {
		w := httptest.NewRecorder()
		n.Handler().ServeHTTP(w, httptest.NewRequest("GET", targets(i), nil))
		if w.Code != http.StatusOK && w.Code != http.StatusNotFound {
			b.Fatalf("%s: %d %s", targets(i), w.Code, w.Body)
		}
	}
}

// BenchmarkAccountWith100000Followers measures a page of 40 of its followers, and its
// counts where they are not cached.
func BenchmarkAccountWith100000Followers(b *testing.B) {
	n := singleNode(b)
	hub, m := userRow(0)
	ms := []store.Mutation{m}
	for i := range 100_000 {
		id, m := userRow(i + 1)
		ms = append(ms, m, store.Mutation{Key: schema.Follower(hub, id), Op: store.Put})
	}
	put(b, n, ms)
	b.Run("page", func(b *testing.B) {
		benchRequests(b, n, func(int) string { return "/v1/users/" + hub + "/followers" })
	})
	b.Run("profile", func(b *testing.B) { benchRequests(b, n, func(int) string { return "/v1/users/" + hub }) })
	b.Run("count", func(b *testing.B) {
		for range b.N {
			got, err := n.Store().Count(b.Context(), schema.Of(schema.FamilyFollower, hub, "", false, 1_000_000))
			if err != nil || got != 100_000 {
				b.Fatalf("%d, %v", got, err)
			}
		}
	})
}

// BenchmarkFacebookGraph measures suggestions and paths in the ego-Facebook graph, with each edge
// as a mutual follow.
func BenchmarkFacebookGraph(b *testing.B) {
	f, err := os.Open("../../shared/data/graph-facebook/edges.txt")
	if err != nil {
		b.Skip(err)
	}
	defer f.Close()
	var ids []string
	var ms []store.Mutation
	for lines := bufio.NewScanner(f); lines.Scan(); {
		var from, to int
		if _, err := fmt.Sscan(lines.Text(), &from, &to); err != nil {
			b.Fatal(err)
		}
		for len(ids) <= max(from, to) {
			id, m := userRow(len(ids))
			ids, ms = append(ids, id), append(ms, m)
		}
		x, y := ids[from], ids[to]
		for _, k := range []store.Key{schema.Following(x, y), schema.Following(y, x), schema.Follower(x, y), schema.Follower(y, x)} {
			ms = append(ms, store.Mutation{Key: k, Op: store.Put})
		}
	}
	n := singleNode(b)
	put(b, n, ms)
	random := rand.New(rand.NewPCG(1, 2))
	any := func() string { return ids[random.IntN(len(ids))] }
	b.Run("suggestions", func(b *testing.B) {
		benchRequests(b, n, func(int) string { return "/v1/users/" + any() + "/suggestions" })
	})
	b.Run("path", func(b *testing.B) {
		benchRequests(b, n, func(int) string { return "/v1/users/" + any() + "/path/" + any() })
	})
}
