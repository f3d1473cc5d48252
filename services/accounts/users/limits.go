package users

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"grapevine/services/platform/ratelimit"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/store"
)

// limits holds this node's rate limits on requests for e-mail: per client, and per account or
// address.
type limits struct{ senders, recipients *ratelimit.Limiter }

const tooManyEmails = "too many emails were requested"

func newLimits() *limits {
	return &limits{senders: ratelimit.New(300, 10*time.Second, tooManyEmails), recipients: ratelimit.New(10, 10*time.Minute, tooManyEmails)}
}

// limitMail counts a request for e-mail, whether or not any will be sent.
func (s *Service) limitMail(ctx context.Context, about string) error {
	if err := s.limits.senders.Take(time.Now(), ratelimit.Client(ctx)); err != nil {
		return err
	}
	return s.limits.recipients.Take(time.Now(), about)
}

// limitConfirmation counts an email to an unconfirmed address. Anybody can enter a stranger's, so these
// have lower limits than other mail, which hold for the whole cluster.
func (s *Service) limitConfirmation(ctx context.Context, address string) error {
	return s.limitShared(ctx, tooManyEmails, Guess{Client: guessID("client", ratelimit.Client(ctx)), Email: true}, toMailbox(address))
}

// toMailbox returns the Guess for an email to an address. Spellings that usually reach the same mailbox,
// such as Ada+1@ and a.da@, share one limit.
func toMailbox(address string) Guess {
	name, domain, _ := strings.Cut(strings.ToLower(address), "@")
	name, _, _ = strings.Cut(name, "+")
	return Guess{Account: guessID("mailbox", strings.ReplaceAll(name+"@"+domain, ".", "")), Email: true}
}

// A second-factor code has only six digits, so attempts are counted for the whole cluster.
const (
	freeAttempts = 5                // consecutive attempts without a delay
	firstDelay   = 30 * time.Second // it doubles with each further attempt
	longestDelay = time.Hour
	keptAttempts = 16 // rows
)

// The purposes of a code attempt. Each has its own count, because enrolling needs only a token and
// must not use up the login attempts.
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

// takeAttempt records a code attempt before the code is checked, or fails with a ratelimit.Error.
// It returns the mutations that reset the count, for the write that accepts the code.
//
// The n-th consecutive attempt creates row n. Each side of a network split counts separately.
func (s *Service) takeAttempt(ctx context.Context, user, purpose string) (reset []store.Mutation, err error) {
	prefix := schema.CodeAttempts(user, purpose)
	err = txn.RunSerial(ctx, user, func(tx context.Context) error {
		n, last, earlier, err := s.attempts(tx, prefix)
		if err != nil {
			return fmt.Errorf("read two-factor attempts: %w", err)
		}
		now := s.now()
		if wait := delayAfter(n) - max(now.Sub(last), 0); wait > 0 {
			return &ratelimit.Error{Reason: "too many wrong codes", RetryAfter: wait}
		}
		attempt := store.Mutation{Key: prefix, Op: store.Put, If: store.IfAbsent, Value: schema.Document(now)}
		attempt.Key.Sort += fmt.Sprintf("%09d", n+1)
		reset = append([]store.Mutation{{Key: attempt.Key, Op: store.Remove}}, earlier...)
		_, err = s.rows.Write(tx, store.Write{Mutations: append(earlier[min(len(earlier), keptAttempts):], attempt)})
		return err
	})
	return reset, err
}

// attempts returns the number and the time of the latest attempt under a prefix, and the removals
// of the rows of all attempts, latest first.
func (s *Service) attempts(ctx context.Context, prefix store.Key) (n int, last time.Time, removals []store.Mutation, _ error) {
	r := store.Range{Slot: prefix.Slot, Family: prefix.Family, Prefix: prefix.Sort, Reverse: true, Limit: 2 * keptAttempts}
	entries, err := s.rows.Scan(ctx, r)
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
