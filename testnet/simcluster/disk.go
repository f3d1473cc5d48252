package simcluster

import (
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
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

// SingleNode returns a single node on a disk.
func SingleNode(b *testing.B) *node.Node {
	b.Helper()
	return BenchCluster(b, 1)[0]
}

// BenchCluster returns the nodes of one cluster, each on its own disk, over a network without
// delay.
func BenchCluster(b *testing.B, count int) []*node.Node {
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

// PutRows writes rows in large batches.
func PutRows(b testing.TB, n *node.Node, ms []store.Mutation) {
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

func write(b testing.TB, n *node.Node, ms []store.Mutation) {
	b.Helper()
	if _, err := n.Store().Write(b.Context(), store.Write{Mutations: ms}); err != nil {
		b.Fatal(err)
	}
}

// UserRow returns a user's row, with a name made from i.
func UserRow(i int) (id string, m store.Mutation) {
	id = social.NewID(uint16(rand.Uint32()), time.UnixMilli(int64(1_700_000_000_000+i)))
	u := social.User{ID: id, Username: fmt.Sprint("user", i)}
	return id, store.Mutation{Key: schema.User(id), Op: store.Put, Value: schema.EncodeUser(u)}
}
