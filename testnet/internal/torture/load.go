package torture

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"grapevine/node/ops/loadgen"
	"grapevine/testnet/internal/people"
)

// Limits of the load.
const (
	requestTimeout = 6 * time.Second // for one reply
	tries          = 4               // per action
)

// crowd is a number of clients. Each acts for some people.
type crowd struct {
	*people.Crowd
	nodes *loadgen.Nodes
	pause sync.RWMutex // held for reading during an action, and for writing to pause the load
	rate  float64      // actions per second of all clients
	seed  uint64
	// textOnly is set while some node runs a build without uploads, which answers them with 404.
	textOnly atomic.Bool
	// hasLikes makes people like the newest post. It may have been deleted, so a 404 is then no sign of a missing route.
	hasLikes bool
	newest   atomic.Pointer[string] // its ID
}

// actor is a client that acts for every n-th person.
type actor struct {
	*crowd
	rng        *rand.Rand
	number, of int
	made       int // number of texts written
}

// run generates load until ctx ends, with a number of concurrent clients.
func (l *crowd) run(ctx context.Context, clients int) {
	var wait sync.WaitGroup
	for i := range clients {
		c := &actor{crowd: l, rng: rand.New(rand.NewPCG(l.seed, uint64(i)+1)), number: i, of: clients}
		wait.Go(func() { c.run(ctx) })
	}
	wait.Wait()
}

func (c *actor) run(ctx context.Context) {
	tick := time.NewTicker(time.Duration(float64(time.Second) * float64(c.of) / c.rate))
	defer tick.Stop()
	for ctx.Err() == nil {
		c.pause.RLock()
		c.step(ctx)
		c.pause.RUnlock()
		select {
		case <-tick.C:
		case <-ctx.Done():
		}
	}
}

// step performs a random action for one of the client's people.
func (c *actor) step(ctx context.Context) {
	all := c.Everybody()
	var mine []*people.Person
	for i := c.number; i < len(all); i += c.of {
		mine = append(mine, all[i])
	}
	if len(mine) == 0 {
		return
	}
	p, other := mine[c.rng.IntN(len(mine))], all[c.rng.IntN(len(all))]
	n := c.some(p)
	switch draw := c.rng.IntN(100); {
	case draw < 5 && !c.textOnly.Load():
		c.PostSound(ctx, c.nodes, p, c.text("sound"))
	case draw < 28 || n == nil:
		if c.Post(ctx, c.nodes, p, c.text("post")); c.hasLikes && len(p.Posts) > 0 {
			c.newest.Store(&p.Posts[len(p.Posts)-1].ID)
		}
	case draw < 30:
		c.Retry(ctx, c.nodes, p)
	case draw < 38 && !n.Deleted():
		c.Edit(ctx, c.nodes, p, n, c.text("edit"))
	case draw < 48 && !n.Deleted():
		c.Delete(ctx, c.nodes, p, n)
	case draw < 60 && other != p:
		c.Follow(ctx, c.nodes, p, other.ID, !p.Follows[other.ID])
	case draw < 65 && c.newest.Load() != nil:
		c.Like(ctx, c.nodes, p, *c.newest.Load())
	case draw < 68:
		c.Unlike(ctx, c.nodes, p)
	case draw < 82:
		c.ReadPost(ctx, c.nodes, p, n)
	case draw < 90:
		c.ReadHome(ctx, c.nodes, p)
	default:
		c.ReadOther(ctx, c.nodes, p, other.ID)
	}
}

// text returns a unique text.
func (c *actor) text(what string) string {
	c.made++
	return fmt.Sprintf("%s %d of client %d", what, c.made, c.number)
}

// some returns a random post that a person's client remembers, more likely a recent one.
func (c *actor) some(p *people.Person) *people.Note {
	if len(p.Posts) == 0 {
		return nil
	}
	back := min(c.rng.IntN(len(p.Posts)), c.rng.IntN(len(p.Posts)))
	return p.Posts[len(p.Posts)-1-back]
}
