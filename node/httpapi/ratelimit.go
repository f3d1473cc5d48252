package httpapi

import (
	"context"
	"fmt"
	"time"

	"grapevine/services/platform/ratelimit"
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

// limits are the rate limits for sign-ups per address and posts per account; nil means none.
type limits struct{ signUps, posts *ratelimit.Limiter }

func newLimits(signUpsPerMinute, postsPerMinute int) *limits {
	return &limits{
		signUps: ratelimit.PerMinute(signUpsPerMinute, "too many accounts are being made from your address"),
		posts:   ratelimit.PerMinute(postsPerMinute, "your account posts too much"),
	}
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
