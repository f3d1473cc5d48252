package users

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"grapevine/services/platform/ratelimit"
	"grapevine/services/platform/schema"
	"grapevine/store"
)

// limits are the rate limits that each node keeps for itself. Clients are told apart by
// ratelimit.Client.
type limits struct {
	// Wrong passwords: for one account from one client, from one client, and for one account.
	pair, client, account *ratelimit.Limiter
	// Requests for e-mail: from one client, and about one account or address.
	senders, recipients *ratelimit.Limiter

	mu       sync.Mutex
	checking map[string]*checks // by name
}

// checks are the checks of passwords that are under way for one name.
type checks struct {
	count int
	ended chan struct{} // closed, and replaced, when one ends
}

func newLimits() *limits {
	const passwords, mail = "too many wrong passwords", "too many emails were requested"
	return &limits{
		pair:       ratelimit.New(10, 30*time.Second, passwords),
		client:     ratelimit.New(300, 2*time.Second, passwords),
		account:    ratelimit.New(100, 10*time.Second, passwords),
		senders:    ratelimit.New(300, 10*time.Second, mail),
		recipients: ratelimit.New(10, 10*time.Minute, mail),
		checking:   map[string]*checks{},
	}
}

// limitGuesses calls check, which reports whether a password is right, unless too many were
// wrong for the name: a username or an id. Every check of a password goes through it.
//
// The allowance is taken before the check and refunded unless the password was wrong, so that an
// app with many users behind one address is not limited. If checks that are under way hold the
// allowance, it waits for them: parallel log-ins with the right password all succeed.
func (s *Service) limitGuesses(ctx context.Context, name string, check func() (bool, error)) (ok bool, err error) {
	client := ratelimit.Client(ctx)
	buckets := []bucket{{s.limits.pair, name + " " + client}, {s.limits.client, client}, {s.limits.account, name}}
	for {
		ended, refused := s.limits.begin(name, buckets)
		if refused == nil {
			break
		}
		if ended == nil {
			return false, refused
		}
		select {
		case <-ended:
		case <-ctx.Done():
			return false, refused
		}
	}
	defer func() {
		if ok || err != nil {
			refund(buckets)
		}
		s.limits.end(name)
	}()
	return check()
}

// bucket is the allowance of one key.
type bucket struct {
	*ratelimit.Limiter
	key string
}

func refund(buckets []bucket) {
	for _, b := range buckets {
		b.Refund(b.key)
	}
}

// begin takes a token from each bucket, or none. If it fails while checks for the name are under
// way, it returns a channel that is closed when one of them ends.
func (l *limits) begin(name string, buckets []bucket) (ended <-chan struct{}, _ error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	c := l.checking[name]
	for i, b := range buckets {
		if err := b.Take(time.Now(), b.key); err != nil {
			refund(buckets[:i])
			if c != nil {
				ended = c.ended
			}
			return ended, err
		}
	}
	if c == nil {
		c = &checks{ended: make(chan struct{})}
		l.checking[name] = c
	}
	c.count++
	return nil, nil
}

// end ends a check that begin has admitted.
func (l *limits) end(name string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	c := l.checking[name]
	close(c.ended)
	c.ended = make(chan struct{})
	if c.count--; c.count == 0 {
		delete(l.checking, name)
	}
}

// limitMail counts a request for e-mail, whether or not any will be sent.
func (s *Service) limitMail(ctx context.Context, about string) error {
	if err := s.limits.senders.Take(time.Now(), ratelimit.Client(ctx)); err != nil {
		return err
	}
	return s.limits.recipients.Take(time.Now(), about)
}

// A second-factor code has only six digits, so attempts are counted for the whole cluster.
const (
	freeAttempts = 5                // in a row, without a delay
	firstDelay   = 30 * time.Second // it doubles with each further attempt
	longestDelay = time.Hour
	keptAttempts = 16 // rows
)

// What a code is entered for. Each has its own count: enrolling needs only a token, and must not
// use up the attempts to log in.
const (
	forLogIn     = "login"
	forEnrolment = "enrol"
)

// delayAfter returns how long the next attempt must wait after n wrong codes in a row.
func delayAfter(n int) time.Duration {
	if n < freeAttempts {
		return 0
	}
	return min(firstDelay<<min(n-freeAttempts, 16), longestDelay)
}

// takeAttempt records an attempt at a code before it is checked, or fails with a ratelimit.Error.
// It returns the mutations that reset the count, for the write that accepts the code.
//
// The n-th attempt in a row creates row n, on the condition that it is absent. One owner checks
// such writes one after another, so requests to different nodes cannot share a number. Each side
// of a network split counts for itself.
func (s *Service) takeAttempt(ctx context.Context, user, purpose string) (reset []store.Mutation, _ error) {
	prefix := schema.CodeAttempts(user, purpose)
	n, last, reset, err := s.attempts(ctx, prefix)
	if err != nil {
		return nil, fmt.Errorf("read two-factor attempts: %w", err)
	}
	now := s.now()
	for {
		if wait := delayAfter(n) - max(now.Sub(last), 0); wait > 0 {
			return nil, &ratelimit.Error{Reason: "too many wrong codes", RetryAfter: wait}
		}
		n, last = n+1, now
		k := prefix
		k.Sort += fmt.Sprintf("%09d", n)
		oldest := reset[min(len(reset), keptAttempts):]
		_, err := s.rows.Write(ctx, store.Write{Serial: true, Mutations: slices.Concat(oldest,
			[]store.Mutation{{Key: k, Op: store.Put, If: store.IfAbsent, Value: schema.Document(now)}})})
		reset = slices.Insert(reset, 0, store.Mutation{Key: k, Op: store.Remove})
		if !errors.Is(err, store.ErrExists) { // else another request has just taken this number
			return reset, err
		}
	}
}

// attempts returns the number and the time of the latest attempt under a prefix, and the removals
// of the rows of all attempts, latest first.
func (s *Service) attempts(ctx context.Context, prefix store.Key) (n int, last time.Time, removals []store.Mutation, _ error) {
	r := store.Range{Slot: prefix.Slot, Family: prefix.Family, Prefix: prefix.Sort, Reverse: true, Limit: 2 * keptAttempts}
	entries, err := s.rows.Scan(schema.Majority(ctx), r)
	if errors.Is(err, store.ErrUnavailable) {
		entries, err = s.rows.Scan(ctx, r)
	}
	if err != nil || len(entries) == 0 {
		return 0, last, nil, err
	}
	for _, e := range entries {
		removals = append(removals, store.Mutation{Key: e.Key, Op: store.Remove})
	}
	if n, err = strconv.Atoi(strings.TrimPrefix(entries[0].Key.Sort, prefix.Sort)); err == nil {
		last, err = schema.DecodeDocument[time.Time](entries[0].Row)
	}
	return n, last, removals, err
}
