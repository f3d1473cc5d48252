package bench

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"grapevine/node/ops/loadgen"
	"grapevine/testnet/internal/peers"
)

// value is as long as all the rows of a post together.
var value = strings.Repeat("v", rowsPerPost*rowBytes)

func (b *bench) startPeers(ctx context.Context) (err error) {
	cfg := peers.DatabasesConfig{Dir: b.Dir, Members: len(b.Nodes), Clients: b.Clients}
	b.databases, err = peers.StartDatabases(ctx, cfg)
	return err
}

func (b *bench) closePeers() (err error) {
	if b.databases != nil {
		err = b.databases.Close()
	}
	if b.gts != nil {
		err = errors.Join(err, b.gts.Close())
	}
	return err
}

// peer returns the series of a workload, if there are peers.
func (b *bench) peer(name string, goal float64, w peers.Workload) []*series {
	if b.databases == nil {
		return nil
	}
	run := func(_ context.Context, d time.Duration) (loadgen.Outcome, error) {
		w.Duration = d
		return b.databases.Run(w)
	}
	return []*series{{name: name, role: "peer", goal: goal, run: run}}
}

// puts returns the series that posts are compared with.
func (b *bench) puts() []*series {
	put := peers.Workload{Operation: peers.Put, Clients: b.Clients, Text: value}
	return b.peer(fmt.Sprintf("etcd, %d members, one put a post", len(b.Nodes)), goalPuts, put)
}

// lists returns the peer series for posting to readers' home timelines, and for reading those
// timelines.
func (b *bench) lists(people int) (posts, homes []*series) {
	post := peers.Workload{Operation: peers.Post, Clients: b.Clients, Text: text(0), Readers: degree, People: people}
	read := peers.Workload{Operation: peers.Home, Clients: b.Clients, Page: page}
	return b.peer(fmt.Sprintf("a row in PostgreSQL and %d lists in Redis", degree), 0, post),
		b.peer("a list in Redis and 40 rows in PostgreSQL", 0, read)
}
