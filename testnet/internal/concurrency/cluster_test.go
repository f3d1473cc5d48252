package concurrency_test

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/textproto"
	"regexp"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/node"
	"grapevine/node/config"
	"grapevine/p2p"
	"grapevine/p2p/simnet"
	"grapevine/services/accounts/users"
	"grapevine/services/platform/delivery"
	"grapevine/store"
	"grapevine/store/memdb"
	"grapevine/testnet/simcluster"
)

const clusterSize = 5

// cluster is five healthy nodes with the production wiring, in virtual time.
type cluster struct {
	t       *testing.T
	network *simnet.Network
	nodes   []*node.Node
	numbers int // how many $n has handed out
	admin   thing
	mailed  atomic.Value // the code in the latest email
}

func withCluster(t *testing.T, seed uint64, test func(*cluster)) {
	synctest.Test(t, func(t *testing.T) {
		c := &cluster{t: t, network: simnet.New(simnet.Options{Seed: seed, MinDelay: time.Millisecond, MaxDelay: 3 * time.Millisecond})}
		defer c.network.Close()
		for i := range clusterSize {
			n := c.start(i)
			defer n.Close()
			c.nodes = append(c.nodes, n)
		}
		c.settle()
		test(c)
	})
}

func (c *cluster) start(i int) *node.Node {
	cfg, id := config.Default("unused"), fmt.Sprint("node-", i)
	cfg.PartitionBits, cfg.PublicURL = 3, "https://grapes.example"
	cfg.SMTP, cfg.MailFrom = "smtp://localhost", "hello@grapes.example"
	if i > 0 {
		cfg.Join = []string{"node-0:7402"}
	}
	peer := c.network.Join(p2p.NodeID(id), p2p.Addrs{HTTP: id + ":7400"})
	n, err := node.Assemble(cfg, node.Deps{
		Engine: memdb.New(), Transport: peer.Transport(), Broadcaster: peer.Broadcaster(), Members: peer.Members(),
		Secret: config.Secret{1}, HashCost: users.Cost{Memory: 8, Time: 1, Threads: 1},
		Webhooks: internet{}, Servers: internet{}, DialMail: c.dialMail,
	}, slog.New(slog.DiscardHandler))
	if err != nil {
		c.t.Fatal(err)
	}
	return n
}

// settle waits until the owners of each partition have the same writes, and no new ones arrive.
func (c *cluster) settle() {
	var last string
	for range 3000 {
		writes, equal := c.writes()
		if equal && writes == last {
			return
		}
		last = writes
		time.Sleep(20 * time.Millisecond)
	}
	c.t.Fatal("the cluster does not settle")
}

// writes describes the writes that the partitions have, and reports whether all owners agree.
func (c *cluster) writes() (_ string, equal bool) {
	sums := map[int]string{}
	if !simcluster.Formed(c.nodes...) {
		return "", false
	}
	for _, n := range c.nodes {
		for _, p := range n.Store().Status() {
			if !slices.Contains(p.Owners, n.ID()) {
				continue
			}
			sum := fmt.Sprint(p.VectorSum)
			if other, seen := sums[int(p.ID)]; seen && other != sum {
				return "", false
			}
			sums[int(p.ID)] = sum
		}
	}
	return fmt.Sprint(sums), true
}

// atOnce makes n calls at the same moment, each with the next node.
func (c *cluster) atOnce(n int, call func(i int, through *node.Node)) {
	c.settle()
	var calls sync.WaitGroup
	for i := range n {
		calls.Go(func() { call(i, c.nodes[i%clusterSize]) })
	}
	calls.Wait()
	c.settle()
}

// scan returns the rows of a range, past all caches.
func (c *cluster) scan(r store.Range) (all []store.Entry) {
	ctx := store.WithRequest(c.t.Context(), &store.Request{Consistency: store.Quorum})
	for r.Limit = 1000; ; r.After = all[len(all)-1].Key.Sort {
		entries, err := c.nodes[0].Store().Scan(ctx, r)
		if err != nil {
			c.t.Fatal(err)
		}
		if all = append(all, entries...); len(entries) < r.Limit {
			return all
		}
	}
}

// write applies mutations of one slot directly to the store.
func (c *cluster) write(ms []store.Mutation) {
	for some := range slices.Chunk(ms, 200) {
		if _, err := c.nodes[0].Store().Write(c.t.Context(), store.Write{Mutations: some}); err != nil {
			c.t.Fatal(err)
		}
	}
	c.settle()
}

// internet accepts every webhook and push message, and has no other servers.
type internet struct{}

func (internet) Send(context.Context, delivery.Request) (delivery.Reply, error) {
	return delivery.Reply{Status: http.StatusOK}, nil
}

func (internet) Do(context.Context, delivery.Request) (delivery.Response, error) {
	return delivery.Response{Reply: delivery.Reply{Status: http.StatusNotFound}}, nil
}

// dialMail connects to a mail server that accepts one message, and keeps its code.
func (c *cluster) dialMail(context.Context, string, string) (net.Conn, error) {
	near, far := net.Pipe()
	go func() {
		defer far.Close()
		conn := textproto.NewConn(far)
		for reply := "220 here"; conn.PrintfLine("%s", reply) == nil; reply = "250 fine" {
			if line, _ := conn.ReadLine(); line == "DATA" {
				conn.PrintfLine("354 go on")
				message, _ := conn.ReadDotBytes()
				c.mailed.Store(string(regexp.MustCompile(`[A-Z2-7]{56}`).Find(message)))
				conn.PrintfLine("250 queued")
				return
			}
		}
	}()
	return near, nil
}
