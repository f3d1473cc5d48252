package httpapi

import (
	"context"
	"errors"
	"fmt"
	"time"

	"grapevine/services/platform/ratelimit"
	"grapevine/services/social"
)

// spend takes a token from a limiter, and says in the reply what is left, in the form of
// draft-ietf-httpapi-ratelimit-headers-12: no more than a tokens can be used in the next w
// seconds. Earlier drafts call these r and t.
func (x *exchange) spend(l *ratelimit.Limiter, name, key string) error {
	err := l.Take(time.Now(), key)
	if q := l.Quota(time.Now(), key); q.Limit > 0 {
		next := ratelimit.Seconds(q.Next)
		x.Header().Set("RateLimit-Policy", fmt.Sprintf("%q;q=%d;w=%d", name, q.Limit, ratelimit.Seconds(q.Window)))
		x.Header().Set("RateLimit", fmt.Sprintf("%q;a=%d;w=%d;r=%d;t=%d", name, q.Remaining, next, q.Remaining, next))
	}
	return err
}

// limits are the rate limits for log-ins, sign-ups and posts. Only failed log-ins count, so
// that an app with many users behind one address is not affected. They bound attempts to
// guess one account's password from one address, any password from one address, and one
// account's password from many addresses. Sign-ups are bounded per address, and posts per
// account, if configured. Each node counts for itself.
type limits struct {
	pair, address, name *ratelimit.Limiter // failed log-ins
	letters, senders    *ratelimit.Limiter // e-mail: for one account or address, and from one client
	signUps, posts      *ratelimit.Limiter // nil: not bounded
}

func newLimits(signUpsPerMinute, postsPerMinute int) *limits {
	return &limits{
		pair:    ratelimit.New(10, 30*time.Second, "too many wrong passwords"),
		address: ratelimit.New(300, 2*time.Second, "too many wrong passwords"),
		name:    ratelimit.New(100, 10*time.Second, "too many wrong passwords"),
		letters: ratelimit.New(10, 10*time.Minute, "too much e-mail was asked for"),
		senders: ratelimit.New(300, 10*time.Second, "too much e-mail was asked for"),
		signUps: ratelimit.PerMinute(signUpsPerMinute, "too many accounts are being made from your address"),
		posts:   ratelimit.PerMinute(postsPerMinute, "your account posts too much"),
	}
}

// guess calls try, which checks the password of name, unless there were too many failed
// attempts.
func (a *api) guess(ctx context.Context, name string, try func() error) error {
	x := exchangeOf(ctx)
	from := x.ClientAddress()
	keys := []string{name + " " + from, from, name}
	limiters := []*ratelimit.Limiter{a.limits.pair, a.limits.address, a.limits.name}
	for i, l := range limiters {
		if q := l.Quota(time.Now(), keys[i]); q.Remaining == 0 {
			return &ratelimit.Error{Reason: "too many wrong passwords", RetryAfter: q.Next}
		}
	}
	err := try()
	if isWrongPassword(err) {
		for i, l := range limiters {
			_ = l.Take(time.Now(), keys[i])
		}
	}
	return err
}

func isWrongPassword(err error) bool {
	var e *social.Error
	return errors.As(err, &e) && (e.Kind == social.Unauthenticated || e.Kind == social.Forbidden && e.Field != "")
}

// admitSignUp counts a sign-up, or returns a fault if there were too many.
func (a *api) admitSignUp(ctx context.Context) error {
	x := exchangeOf(ctx)
	return x.spend(a.limits.signUps, "sign-ups", x.ClientAddress())
}

// admitPost counts a post, a repost or a message of the request's account, or returns a
// fault if there were too many.
func (a *api) admitPost(ctx context.Context) error {
	x := exchangeOf(ctx)
	return x.spend(a.limits.posts, "posts", x.who.User)
}

// admitLetter counts a request for e-mail, whether or not any will be sent.
func (a *api) admitLetter(ctx context.Context, about string) error {
	x := exchangeOf(ctx)
	if err := a.limits.senders.Take(time.Now(), x.ClientAddress()); err != nil {
		return err
	}
	return a.limits.letters.Take(time.Now(), about)
}
