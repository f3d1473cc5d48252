package users_test

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"grapevine/services/accounts/users"
	"grapevine/services/platform/ratelimit"
	"grapevine/services/platform/secrets"
	"grapevine/services/platform/servicetest"
	"grapevine/services/social"
)

func TestSignUpsAreLimitedPerClientAddress(t *testing.T) {
	t.Parallel()
	now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	clock := func() time.Time { return now }
	s, err := users.New(users.Config{Secrets: secrets.NewKeyring(secrets.Secret{}), Rows: servicetest.New(clock), Now: clock, HashCost: cheap, SignUpsPerMinute: 2})
	if err != nil {
		t.Fatal(err)
	}
	for i, c := range []struct {
		from       string
		after      time.Duration
		remaining  int
		retryAfter time.Duration
	}{
		{"a", 0, 1, 0}, {"a", 0, 0, 0}, {"a", 0, 0, 30 * time.Second}, {"b", 0, 1, 0}, {"a", 30 * time.Second, 0, 0},
	} {
		now = now.Add(c.after)
		var quota ratelimit.Quota
		ctx := ratelimit.WithReport(ratelimit.WithClient(t.Context(), c.from), func(_ string, q ratelimit.Quota) { quota = q })
		_, err := s.Create(ctx, social.NewUser{Username: fmt.Sprint("user_", i), Password: "correct horse"})
		limit, limited := errors.AsType[*ratelimit.Error](err)
		if limited && limit.RetryAfter != c.retryAfter || !limited && (err != nil || c.retryAfter != 0) || quota.Limit != 2 || quota.Remaining != c.remaining {
			t.Errorf("sign-up %d: %v, %+v", i, err, quota)
		}
	}
}

func TestTheDefaultLimitSparesProxiesAndProgramsInPrivateNetworks(t *testing.T) {
	t.Parallel()
	s, err := users.New(users.Config{
		Secrets: secrets.NewKeyring(secrets.Secret{}), Rows: servicetest.New(nil), HashCost: cheap,
		SignUpsPerMinute: 1, ExemptsPrivate: true,
	})
	if err != nil {
		t.Fatal(err)
	}
	accounts := 0
	for from, wantLimited := range map[string]bool{
		"203.0.113.7": true, "2001:db8::/64": true,
		"127.0.0.1": false, "::/64": false, "10.0.0.7": false, "100.64.0.7": false, "fd00::/64": false,
	} {
		for range 2 {
			accounts++
			n := social.NewUser{Username: fmt.Sprint("user_", accounts), Password: "correct horse"}
			_, err = s.Create(ratelimit.WithClient(t.Context(), from), n)
		}
		if isLimited := errors.As(err, new(*ratelimit.Error)); isLimited != wantLimited || !isLimited && err != nil {
			t.Errorf("the second sign-up from %s: %v", from, err)
		}
	}
}
