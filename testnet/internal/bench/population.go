package bench

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"time"

	"grapevine/node/ops/loadgen"
	"grapevine/testnet/internal/dataset"
	"grapevine/testnet/internal/load"
)

const (
	// feedLength is the number of posts that a reader chooses from.
	feedLength = 500
	// forever is the duration of a turn that ends after a number of requests.
	forever = 24 * time.Hour
)

// population is the accounts of the community on one cluster.
type population struct {
	members []member
	readers int // the first members, which send the requests
	words   *dataset.Vocabulary
	turns   uint64 // seeds the next turn, so that all clusters get the same sequence of choices
}

type member struct {
	load.Account
	name      string
	follows   []int // indices of members; only of readers
	followers []int // only those that are readers
	// posts are its own, and feed those of the accounts that it follows. Both are oldest first.
	posts, feed []knownPost
}

// knownPost is a post, with the index of its author.
type knownPost struct {
	author int
	id     string
}

// newPopulation returns the members of a dataset, without their accounts and posts.
func newPopulation(d *dataset.Dataset, readers int, words *dataset.Vocabulary) *population {
	p := &population{members: make([]member, len(d.Users)), readers: readers, words: words}
	for i, u := range d.Users {
		p.members[i].name = u.Username
	}
	for _, f := range d.Follows {
		if from, to := &p.members[f.From], &p.members[f.To]; f.From < readers {
			from.follows, to.followers = append(from.follows, f.To), append(to.followers, f.From)
		}
	}
	return p
}

// add makes a post the newest that the author's followers read and like.
func (p *population) add(post knownPost) {
	push := func(list *[]knownPost) { *list = append((*list)[max(0, len(*list)+1-feedLength):], post) }
	push(&p.members[post.author].posts)
	for _, reader := range p.members[post.author].followers {
		push(&p.members[reader].feed)
	}
}

// nextTurn returns a source of requests for each client.
func (p *population) nextTurn(clients int) []*requestSource {
	p.turns++
	sources := make([]*requestSource, clients)
	for i := range sources {
		sources[i] = &requestSource{population: p, random: rand.New(rand.NewPCG(p.turns, uint64(i)))}
	}
	return sources
}

// errEnough ends a loop that has sent all its requests.
var errEnough = errors.New("all requests were sent")

// send has clients send a mixture of requests for the duration d. Each request comes from a random
// reader; if count is positive, the readers take turns instead, until they have sent that many. New
// posts are read and liked from the next call on, when all nodes have them.
func (p *population) send(ctx context.Context, addrs []string, clients int, d time.Duration, count int, kinds []kind) (loadgen.Outcome, error) {
	conns, sources, news := connect(clients, addrs), p.nextTurn(clients), make([][]knownPost, clients)
	defer conns.close()
	var sent atomic.Int64
	o, err := loadgen.Loop(ctx, clients, d, func(_ context.Context, client, _ int) error {
		v := sources[client]
		switch n := int(sent.Add(1)); {
		case count == 0:
			v.as(v.random.IntN(p.readers))
		case n <= count:
			v.as(n % p.readers)
		default:
			return errEnough
		}
		k := draw(kinds, v.random)
		_, err := conns[client].call(k.request(v))
		if err == nil && k.creates {
			var post struct{ ID string }
			err = conns[client].decode(&post)
			news[client] = append(news[client], knownPost{v.user, post.ID})
		}
		return err
	})
	for _, post := range slices.Concat(news...) {
		p.add(post)
	}
	if errors.Is(err, errEnough) {
		err = nil
	}
	return o, err
}

// verify checks that lists are not empty, which would make them unrealistically cheap.
func (p *population) verify(addr string, kinds []kind) error {
	c, v := &conn{addr: addr}, p.nextTurn(1)[0].as(0)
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
