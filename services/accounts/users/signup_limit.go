package users

import (
	"context"
	"net/netip"
	"strings"
	"time"

	"grapevine/services/platform/ratelimit"
)

// signUpLimit limits the sign-ups from one client address.
type signUpLimit struct {
	limiter        *ratelimit.Limiter
	exemptsPrivate bool
}

func newSignUpLimit(cfg Config) signUpLimit {
	limiter := ratelimit.PerMinute(cfg.SignUpsPerMinute, "too many sign-ups from your address")
	return signUpLimit{limiter: limiter, exemptsPrivate: cfg.ExemptsPrivate}
}

// spend counts a sign-up of the request's client, or fails with a *ratelimit.Error.
func (l signUpLimit) spend(ctx context.Context, now time.Time) error {
	client := ratelimit.Client(ctx)
	if l.exemptsPrivate && !isOnInternet(client) {
		return nil
	}
	return l.limiter.Spend(ctx, "sign-ups", now, client)
}

// isOnInternet reports whether a client, which is an IPv4 address or an IPv6 network, is neither loopback nor private.
func isOnInternet(client string) bool {
	text, _, _ := strings.Cut(client, "/")
	addr, _ := netip.ParseAddr(text)                 // anything else is not global
	shared := netip.MustParsePrefix("100.64.0.0/10") // RFC 6598: VPNs and container networks use it
	return addr.IsGlobalUnicast() && !addr.IsPrivate() && !shared.Contains(addr)
}
