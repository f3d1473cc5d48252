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
	if b.etcd, err = peers.StartEtcd(ctx, b.Dir, len(b.Nodes)); err != nil {
		return fmt.Errorf("etcd: %w", err)
	}
	if b.homes, err = peers.StartHomes(ctx, b.Clients); err != nil {
		return fmt.Errorf("PostgreSQL and Redis: %w", err)
	}
	return nil
}

func (b *bench) closePeers() (err error) {
	if b.etcd != nil {
		err = b.etcd.Close()
	}
	if b.homes != nil {
		err = errors.Join(err, b.homes.Close())
	}
	if b.gts != nil {
		err = errors.Join(err, b.gts.Close())
	}
	return err
}

// peer returns a series of calls by all clients at once.
func (b *bench) peer(name string, goal float64, op func(ctx context.Context, client, n int) error) []*series {
	return []*series{{name: name, role: "peer", goal: goal, run: func(ctx context.Context, d time.Duration) (loadgen.Outcome, error) {
		return loadgen.Loop(ctx, b.Clients, d, op)
	}}}
}

// puts returns the series that posts are compared with, if there are peers.
func (b *bench) puts() []*series {
	if b.etcd == nil {
		return nil
	}
	return b.peer(fmt.Sprintf("etcd, %d members, one put a post", len(b.Nodes)), goalPuts, func(ctx context.Context, client, n int) error {
		return b.etcd.Put(ctx, client, n, value)
	})
}

// lists returns the peer series for posting to readers' home timelines, and for reading those
// timelines.
func (b *bench) lists(people int) (posts, homes []*series) {
	if b.homes == nil {
		return nil, nil
	}
	post := func(ctx context.Context, client, n int) error {
		readers := make([]int, degree)
		for i := range readers {
			readers[i] = (client + i + 1) % people
		}
		return b.homes.Post(ctx, client, text(n), readers)
	}
	read := func(ctx context.Context, client, _ int) error {
		_, err := b.homes.Home(ctx, client, page)
		return err
	}
	return b.peer(fmt.Sprintf("a row in PostgreSQL and %d lists in Redis", degree), 0, post),
		b.peer("a list in Redis and 40 rows in PostgreSQL", 0, read)
}
