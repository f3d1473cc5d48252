package users

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"grapevine/services/platform/ratelimit"
	"grapevine/services/social"
)

// Guess is a password attempt, counted against the limits of one account or one client. Its
// encoding is sent between nodes.
type Guess struct {
	// Account is the id of the account, or a placeholder id for an unknown name. If it is empty,
	// the guess counts against the client's limit over all accounts.
	Account string `cbor:"1,keyasint,omitempty"`
	// Client is an id derived from the client's address.
	Client string `cbor:"2,keyasint"`
	// Wrong makes the guess count. Otherwise the limits are only checked.
	Wrong bool `cbor:"3,keyasint,omitempty"`
	// Email counts an email to an unconfirmed address instead of a password. Account then stands for
	// the recipient's mailbox.
	Email bool `cbor:"4,keyasint,omitempty"`
}

// GuessCounter counts wrong passwords, and emails to unconfirmed addresses, in memory. It is safe for
// concurrent use.
type GuessCounter struct {
	mu sync.Mutex // makes a guess count in all its buckets or in none
	// For one account from one client, for one account, and from one client.
	pair, account, client *ratelimit.Limiter
	// Emails to one mailbox, and from one client.
	mailbox, sender *ratelimit.Limiter
}

const tooManyGuesses = "too many wrong passwords"

// NewGuessCounter returns a counter that has seen no guesses.
func NewGuessCounter() *GuessCounter {
	return &GuessCounter{
		pair:    ratelimit.New(10, 30*time.Second, tooManyGuesses),
		account: ratelimit.New(100, 10*time.Second, tooManyGuesses),
		client:  ratelimit.New(300, 2*time.Second, tooManyGuesses),
		mailbox: ratelimit.New(5, 2*time.Hour, tooManyEmails),
		sender:  ratelimit.New(30, 5*time.Minute, tooManyEmails),
	}
}

// Count returns how long a guess must wait. If that is 0 and the guess is wrong or an email, it is counted.
func (c *GuessCounter) Count(g Guess) (wait time.Duration) {
	buckets := map[*ratelimit.Limiter]string{c.client: g.Client}
	switch {
	case g.Email && g.Account != "":
		buckets = map[*ratelimit.Limiter]string{c.mailbox: g.Account}
	case g.Email:
		buckets = map[*ratelimit.Limiter]string{c.sender: g.Client}
	case g.Account != "":
		buckets = map[*ratelimit.Limiter]string{c.pair: g.Account + " " + g.Client, c.account: g.Account}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for limiter, key := range buckets {
		if refused, ok := errors.AsType[*ratelimit.Error](limiter.Take(time.Now(), key)); ok {
			wait = max(wait, refused.RetryAfter)
			delete(buckets, limiter)
		}
	}
	if wait > 0 || !g.Wrong && !g.Email {
		for limiter, key := range buckets {
			limiter.Refund(key)
		}
	}
	return wait
}

// guessID derives an id from a name without an account, or from a client's address.
func guessID(kind, text string) string {
	return social.DerivedID(social.NameSlot(text), time.UnixMilli(0), kind, text)
}

// guess reports whether a password matches a hash, unless there were too many wrong attempts for
// the account or from the client. Every password check goes through it.
//
// Only wrong passwords count, so that an app with many users behind one address is not limited. The
// limits are therefore checked again after hashing: once concurrent guesses have exhausted them,
// the others are rejected whether they were right or not.
func (s *Service) guess(ctx context.Context, account, password, phc string) (bool, error) {
	if err := s.limitGuess(ctx, account, false); err != nil {
		return false, err
	}
	ok, err := s.passwords.verify(ctx, password, phc)
	if err == nil {
		err = s.limitGuess(ctx, account, !ok)
	}
	return ok && err == nil, err
}

// limitGuess applies the limits of an account, and then that of the request's client.
func (s *Service) limitGuess(ctx context.Context, account string, wrong bool) error {
	client := guessID("client", ratelimit.Client(ctx))
	return s.limitShared(ctx, tooManyGuesses, Guess{Account: account, Client: client, Wrong: wrong}, Guess{Client: client, Wrong: wrong})
}

// limitShared counts guesses in order, and fails with a ratelimit.Error for the first that must wait.
func (s *Service) limitShared(ctx context.Context, reason string, guesses ...Guess) error {
	for _, g := range guesses {
		wait, err := s.countGuess(ctx, g)
		if err != nil {
			return fmt.Errorf("check a rate limit: %w", err)
		}
		if wait > 0 {
			return &ratelimit.Error{Reason: reason, RetryAfter: wait}
		}
	}
	return nil
}
