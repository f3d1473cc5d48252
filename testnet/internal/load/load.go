// Package load loads datasets into a running testnet through the public API. It keeps a
// journal, so that an interrupted load can be resumed.
//
// It creates users first, then follows, then posts, because a home timeline has only the
// posts that were made while its owner followed the author. Requests go to the nodes in
// turn. A reply carries the session token of the post it answers, so that the node waits
// for that post.
package load

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"grapevine/node/client"
	"grapevine/node/ops/loadgen"
	"grapevine/testnet/internal/dataset"
)

// Meter shows progress. Add is called from many goroutines.
type Meter interface {
	Add(n int)
	Done()
}

// Config configures a load. Workers is the maximum number of requests in flight.
type Config struct {
	Nodes   *loadgen.Nodes
	Journal *Journal
	Data    *dataset.Dataset
	Workers int
	Meter   func(what string, total int) Meter
}

// Phase is the result of loading users, follows or posts.
type Phase struct {
	What    string          `json:"what"`
	Done    int             `json:"done"`   // in this run
	Before  int             `json:"before"` // by earlier runs
	Refused int             `json:"refused"`
	Took    time.Duration   `json:"took_ns"`
	Latency loadgen.Summary `json:"latency"`
}

// PerSecond returns the throughput of the run.
func (p Phase) PerSecond() float64 {
	if p.Took <= 0 {
		return 0
	}
	return float64(p.Done) / p.Took.Seconds()
}

// FollowChunk is the number of follows that one journal line covers.
const FollowChunk = 32

// Run loads everything that the journal does not contain yet, and returns the result of
// each phase. After an error, or when ctx has ended, another Run resumes the load.
func Run(ctx context.Context, cfg Config) ([]Phase, error) {
	l := &loader{Config: cfg, accounts: make([]Account, len(cfg.Data.Users))}
	var phases []Phase
	for _, run := range []func(context.Context) (Phase, error){l.users, l.follows, l.posts} {
		phase, err := run(ctx)
		phases = append(phases, phase)
		if err != nil {
			return phases, fmt.Errorf("load %s of %s: %w", phase.What, cfg.Data.Kind, err)
		}
	}
	return phases, nil
}

type loader struct {
	Config
	accounts []Account
	logins   sync.Mutex // guards accounts once users are done
}

// users creates the accounts.
func (l *loader) users(ctx context.Context) (Phase, error) {
	var todo []int
	for i := range l.Data.Users {
		if account, ok := l.Journal.Done.Users[i]; ok {
			l.accounts[i] = account
		} else {
			todo = append(todo, i)
		}
	}
	r := l.begin("users", len(todo), len(l.Data.Users)-len(todo))
	return r.each(ctx, todo, func(ctx context.Context, i int) error {
		u := l.Data.Users[i]
		start := time.Now()
		account, err := SignUp(ctx, l.Nodes, client.SignUp{
			Username: u.Username, Password: l.Data.Password(i), DisplayName: u.DisplayName, Bio: u.Bio,
		})
		if err != nil {
			return err
		}
		r.done(start)
		l.accounts[i] = account
		return l.Journal.user(i, account)
	})
}

// follows creates the follows. Each chunk is done by one worker.
func (l *loader) follows(ctx context.Context) (Phase, error) {
	all := l.Data.Follows
	var todo []int
	left := 0
	for first := 0; first < len(all); first += FollowChunk {
		if !l.Journal.Done.Follows[first] {
			todo = append(todo, first)
			left += min(FollowChunk, len(all)-first)
		}
	}
	r := l.begin("follows", left, len(all)-left)
	return r.each(ctx, todo, func(ctx context.Context, first int) error {
		for i := first; i < min(first+FollowChunk, len(all)); i++ {
			start := time.Now()
			err := l.as(ctx, all[i].From, func(who Account, also ...int) error {
				return Follow(ctx, l.Nodes, who, l.account(all[i].To).ID, also...)
			})
			if err != nil {
				return err
			}
			r.done(start)
		}
		return l.Journal.follows(first)
	})
}

// posts creates the posts. Workers start them in the order of the dataset, and a reply
// waits for the post it answers.
func (l *loader) posts(ctx context.Context) (Phase, error) {
	done := l.Journal.Done
	var todo []int
	for i := range l.Data.Posts {
		if done.Posts[i] == "" && done.Refused[i] == 0 {
			todo = append(todo, i)
		}
	}
	parents := awaited(l.Data.Posts, done)
	r := l.begin("posts", len(todo), len(l.Data.Posts)-len(todo))
	return r.each(ctx, todo, func(ctx context.Context, i int) error {
		reply, err := parents.wait(ctx, l.Data.Posts[i].ReplyTo)
		if err != nil {
			return err
		}
		start := time.Now()
		made, err := l.post(ctx, i, reply)
		if status := client.StatusOf(err); refusal(status) {
			r.refuse()
			parents.settle(i, posted{})
			return l.Journal.refused(i, status)
		}
		if err != nil {
			return err
		}
		r.done(start)
		parents.settle(i, made)
		return l.Journal.post(i, made.id)
	})
}

// post creates post i. With the session of the post that it answers, the node waits until
// it has that one.
func (l *loader) post(ctx context.Context, i int, reply posted) (made posted, err error) {
	in := client.NewPost{Text: l.Data.Posts[i].Text, ReplyTo: reply.id, Key: fmt.Sprintf("testnet-%s-%d", l.Data.Kind, i)}
	err = l.as(ctx, l.Data.Posts[i].Author, func(who Account, also ...int) error {
		_, err := l.Nodes.Do(ctx, RetryTimeout, func(ctx context.Context, c *client.Client) error {
			c = c.With(client.WithToken(who.Token), client.WithSession(reply.session))
			post, err := c.Post(ctx, in)
			made = posted{post.ID, c.Session()}
			return err
		}, also...)
		return err
	})
	return made, err
}

// refusal reports whether a status rejects one post permanently. The load continues with the
// others.
func refusal(status int) bool {
	return slices.Contains([]int{http.StatusBadRequest, http.StatusRequestEntityTooLarge, http.StatusUnprocessableEntity}, status)
}

func (l *loader) account(user int) Account {
	l.logins.Lock()
	defer l.logins.Unlock()
	return l.accounts[user]
}

// as calls fn with a user's account. If the token is no longer valid, it logs in and calls fn once
// more, with 401 in also, so that fn retries a 401 on another node: a node on the other side of a
// network split does not know an account that was made on this side.
func (l *loader) as(ctx context.Context, user int, fn func(who Account, also ...int) error) error {
	err := fn(l.account(user))
	if client.StatusOf(err) != http.StatusUnauthorized {
		return err
	}
	account, err := LogIn(ctx, l.Nodes, l.Data.Users[user].Username, l.Data.Password(user))
	if err != nil {
		return err
	}
	l.logins.Lock()
	l.accounts[user] = account
	l.logins.Unlock()
	if err := l.Journal.user(user, account); err != nil {
		return err
	}
	return fn(account, http.StatusUnauthorized)
}

// run measures one phase.
type run struct {
	phase   Phase
	workers int
	meter   Meter

	mu   sync.Mutex
	took []time.Duration
}

func (l *loader) begin(what string, todo, before int) *run {
	return &run{
		phase:   Phase{What: what, Before: before},
		workers: l.Workers,
		meter:   l.Meter(what+" of "+l.Data.Kind, todo),
	}
}

// done records a successful request that began at start.
func (r *run) done(start time.Time) {
	took := time.Since(start)
	r.mu.Lock()
	r.took = append(r.took, took)
	r.mu.Unlock()
	r.meter.Add(1)
}

func (r *run) refuse() {
	r.mu.Lock()
	r.phase.Refused++
	r.mu.Unlock()
	r.meter.Add(1)
}

// each distributes the items, in order, to workers that call do. It stops at the first error.
func (r *run) each(ctx context.Context, items []int, do func(context.Context, int) error) (Phase, error) {
	defer r.meter.Done()
	start := time.Now()
	queue := make(chan int)
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error {
		defer close(queue)
		for _, item := range items {
			select {
			case queue <- item:
			case <-ctx.Done():
				return ctx.Err()
			}
		}
		return nil
	})
	for range min(r.workers, len(items)) {
		group.Go(func() error {
			for item := range queue {
				if err := do(ctx, item); err != nil {
					return err
				}
			}
			return nil
		})
	}
	err := group.Wait()
	r.phase.Took = time.Since(start)
	r.phase.Done = len(r.took)
	r.phase.Latency = loadgen.Summarise(r.took)
	return r.phase, err
}
