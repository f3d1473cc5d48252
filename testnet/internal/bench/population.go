package bench

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"grapevine/node/ops/loadgen"
	"grapevine/testnet/internal/dataset"
	"grapevine/testnet/internal/load"
	"grapevine/testnet/internal/progress"
)

// The size of the population of the ordinary mixture.
const (
	// DefaultAccounts is the default of Config.Accounts.
	DefaultAccounts = 400
	followsEach     = 45
	// recent is how many posts and likes each account begins with, and how many of its newest posts
	// others read and like.
	recent = 10
)

// population is the accounts that send the ordinary mixture to one cluster.
type population struct {
	members []member
	turns   uint64 // seeds the next turn, so that all clusters get the same sequence of choices
}

type member struct {
	load.Account
	name    string
	follows []int    // indices of members
	posts   []string // the recent ones
}

// populate gives a cluster its population, unless it has one.
func (b *bench) populate(ctx context.Context, t *target) (err error) {
	if t.population != nil {
		return nil
	}
	b.sayLoading(t)
	if t.population, err = b.enrol(ctx, t, b.circle()); err != nil {
		return err
	}
	return b.fill(ctx, t, ordinary())
}

func (b *bench) follows() int { return min(followsEach, b.Accounts-1) }

func (b *bench) circle() *dataset.Dataset {
	return dataset.Circle(b.Graph, unique("mix"), b.Accounts, b.follows())
}

func (b *bench) sayLoading(t *target) {
	b.Say(fmt.Sprintf("%s: load %d accounts with %d follows, %d posts and %[4]d likes each", t.Name, b.Accounts, b.follows(), recent))
}

// fill gives the members of a target their posts and likes, with the requests of a mixture.
func (b *bench) fill(ctx context.Context, t *target, kinds []kind) error {
	for _, name := range []string{"posting", "liking"} {
		if err := t.settled(ctx); err != nil {
			return err
		}
		one := kinds[slices.IndexFunc(kinds, func(k kind) bool { return k.name == name })]
		if _, err := t.population.send(ctx, t.addrs(), b.Clients, time.Hour, recent*len(t.population.members), []kind{one}); err != nil {
			return err
		}
	}
	if _, err := t.awaitIdle(ctx, min(2*b.Duration, reviewTime)); err != nil {
		return err
	}
	return t.population.verify(t.addrs()[0], kinds)
}

// newPopulation returns the members of a dataset, without their accounts.
func newPopulation(d *dataset.Dataset) *population {
	p := &population{members: make([]member, len(d.Users))}
	for i, u := range d.Users {
		p.members[i].name = u.Username
	}
	for _, f := range d.Follows {
		p.members[f.From].follows = append(p.members[f.From].follows, f.To)
	}
	return p
}

// enrol loads accounts and their follows, and logs them in.
func (b *bench) enrol(ctx context.Context, t *target, d *dataset.Dataset) (*population, error) {
	dir, err := os.MkdirTemp(b.Dir, "journal-") // separate from the journals that `testnet check` verifies
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	journal, err := load.OpenJournal(dir, d)
	if err != nil {
		return nil, err
	}
	defer journal.Close()
	cfg := load.Config{Nodes: t.nodes, Journal: journal, Data: d, Meter: func(string, int) load.Meter { return progress.Silent{} }}
	if _, err := load.InBulk(ctx, cfg, t.Operator); err != nil {
		return nil, err
	}
	p := newPopulation(d)
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(8)
	for i, u := range d.Users {
		group.Go(func() (err error) {
			p.members[i].Account, err = load.LogIn(ctx, t.nodes, u.Username, d.Password(i))
			return err
		})
	}
	return p, group.Wait()
}

// errEnough ends a loop that has sent all its requests.
var errEnough = errors.New("all requests were sent")

// send has clients send a mixture of requests for the duration d. Each request comes from a random
// member; if count is positive, the members take turns instead, until they have sent that many. New
// posts are read and liked from the next call on, when all nodes have them.
func (p *population) send(ctx context.Context, addrs []string, clients int, d time.Duration, count int, kinds []kind) (loadgen.Outcome, error) {
	type created struct {
		user int
		id   string
	}
	conns, sources, news := connect(clients, addrs), make([]*requestSource, clients), make([][]created, clients)
	defer conns.close()
	p.turns++
	for i := range sources {
		sources[i] = p.requestSource(rand.New(rand.NewPCG(p.turns, uint64(i))))
	}
	var sent atomic.Int64
	o, err := loadgen.Loop(ctx, clients, d, func(_ context.Context, client, _ int) error {
		v := sources[client]
		if n := int(sent.Add(1)); count == 0 {
			v.user = v.random.IntN(len(p.members))
		} else if v.user = n % len(p.members); n > count {
			return errEnough
		}
		k := draw(kinds, v.random)
		_, err := conns[client].call(k.request(v))
		if err == nil && k.creates {
			var post struct{ ID string }
			err = conns[client].decode(&post)
			news[client] = append(news[client], created{v.user, post.ID})
		}
		return err
	})
	for _, posts := range news {
		for _, post := range posts {
			m := &p.members[post.user]
			m.posts = append(m.posts[max(0, len(m.posts)+1-recent):], post.id)
		}
	}
	if errors.Is(err, errEnough) {
		err = nil
	}
	return o, err
}

// verify checks that lists are not empty, which would make them unrealistically cheap.
func (p *population) verify(addr string, kinds []kind) error {
	c, v := &conn{addr: addr}, p.requestSource(rand.New(rand.NewPCG(0, 0)))
	defer c.close()
	for _, k := range kinds {
		if k.least == 0 {
			continue
		}
		var list listReply
		_, err := c.call(k.request(v))
		if err == nil {
			err = c.decode(&list)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", k.name, err)
		}
		if len(list) < k.least {
			return fmt.Errorf("%s has %d items instead of at least %d", k.name, len(list), k.least)
		}
	}
	return nil
}

// listReply is the items of a list, in either API.
type listReply []json.RawMessage

// UnmarshalJSON implements json.Unmarshaler.
func (l *listReply) UnmarshalJSON(b []byte) error {
	if b[0] == '[' {
		return json.Unmarshal(b, (*[]json.RawMessage)(l))
	}
	var page struct{ Items, Statuses []json.RawMessage }
	err := json.Unmarshal(b, &page)
	*l = slices.Concat(page.Items, page.Statuses)
	return err
}
