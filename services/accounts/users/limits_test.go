package users_test

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pquerna/otp/totp"

	"grapevine/services/platform/ratelimit"
	"grapevine/services/social"
)

// waitOf returns the retry delay of a rate limit error, and 0 for other errors.
func waitOf(err error) time.Duration {
	if limit, ok := errors.AsType[*ratelimit.Error](err); ok {
		return limit.RetryAfter
	}
	return 0
}

// admitted makes n attempts at once, and counts those that no rate limit refused.
func admitted(n int, attempt func(i int) error) int {
	var count atomic.Int32
	var wg sync.WaitGroup
	for i := range n {
		wg.Go(func() {
			if waitOf(attempt(i)) == 0 {
				count.Add(1)
			}
		})
	}
	wg.Wait()
	return int(count.Load())
}

func (f fixture) logInFrom(client, name, password, code string) error {
	_, err := f.LogIn(ratelimit.WithClient(context.Background(), client), name, password, code, "")
	return err
}

func TestEveryCheckOfAPasswordLimitsParallelGuesses(t *testing.T) {
	t.Parallel()
	const wrong = "wrong horse"
	ctx := t.Context()
	for name, guess := range map[string]func(fixture, social.Identity) error{
		"log in":       func(f fixture, _ social.Identity) error { return f.logInFrom("", "ann", wrong, "") },
		"unknown name": func(f fixture, _ social.Identity) error { return f.logInFrom("", "nobody", wrong, "") },
		"change password": func(f fixture, who social.Identity) error {
			return f.SetPassword(ctx, who, who.User, wrong, "a new password")
		},
		"set address": func(f fixture, who social.Identity) error { return f.SetEmail(ctx, who, who.User, wrong, "") },
		"disable":     func(f fixture, who social.Identity) error { return f.DisableTwoFactor(ctx, who, who.User, wrong) },
		"enrol": func(f fixture, who social.Identity) error {
			_, err := f.Enrol(ctx, who, who.User, wrong)
			return err
		},
		"appeal": func(f fixture, _ social.Identity) error {
			_, _, err := f.Suspension(ctx, social.Credentials{Username: "ann", Password: wrong})
			return err
		},
		"repeat a sign-up": func(f fixture, _ social.Identity) error {
			_, err := f.Create(ctx, social.NewUser{Username: "bob", Password: wrong, Key: "key"})
			return err
		},
	} {
		f := newFixture(t)
		_, who := f.signUp(t, "ann")
		if _, err := f.Create(ctx, social.NewUser{Username: "bob", Password: "correct horse", Key: "key"}); err != nil {
			t.Fatal(err)
		}
		if n := admitted(50, func(int) error { return guess(f, who) }); n != 10 {
			t.Errorf("%s: %d of 50 guesses were checked, want 10", name, n)
		}
	}
}

func TestOnlyWrongPasswordsCountByAccountAndClient(t *testing.T) {
	t.Parallel()
	synctest.Test(t, testOnlyWrongPasswordsCount)
}

func testOnlyWrongPasswordsCount(t *testing.T) {
	f := newFixture(t)
	f.signUp(t, "ann")
	f.signUp(t, "bob")
	if n := admitted(200, func(int) error { return f.logInFrom("a", "ann", "correct horse", "") }); n != 200 {
		t.Errorf("%d of 200 right passwords were taken", n)
	}
	spellings := []string{"ann", "@ann", " Ann ", "＠ANN"}
	if n := admitted(50, func(i int) error { return f.logInFrom("a", spellings[i%4], "wrong horse", "") }); n != 10 {
		t.Errorf("%d guesses with several spellings of the name, want 10", n)
	}
	if err := f.logInFrom("a", "ann", "correct horse", ""); waitOf(err) != 30*time.Second {
		t.Errorf("the right password after them: %v", err)
	}
	if err := errors.Join(f.logInFrom("a", "bob", "correct horse", ""), f.logInFrom("b", "ann", "correct horse", "")); err != nil {
		t.Errorf("another account, or another client: %v", err)
	}
	time.Sleep(30 * time.Second)
	if n := admitted(5, func(int) error { return f.logInFrom("a", "ann", "wrong horse", "") }); n != 1 {
		t.Errorf("%d guesses after the wait, want 1", n)
	}
	// More than 256 at once could overflow the queue for hashing, and would not be checked.
	guess := func(i int) error { return f.logInFrom("c", fmt.Sprint("u", i), "x", "") }
	if n := admitted(200, guess) + admitted(200, guess); n != 300 {
		t.Errorf("%d guesses of one client, want 300", n)
	}
	if n := admitted(200, func(i int) error { return f.logInFrom(fmt.Sprint(i), "bob", "x", "") }); n != 100 {
		t.Errorf("%d guesses from many clients, want 100", n)
	}
}

func TestWrongCodesBackOffUntilOneIsCorrect(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	_, ann := f.signUp(t, "ann")
	enrolment, err := f.Enrol(t.Context(), ann, ann.User, "correct horse")
	if err != nil {
		t.Fatal(err)
	}
	shown := func() string {
		code, _ := totp.GenerateCode(enrolment.Secret, f.clock.now())
		return code
	}
	enable := func(code string) error {
		_, err := f.EnableTwoFactor(t.Context(), ann, ann.User, code)
		return err
	}
	if n := admitted(50, func(int) error { return enable("12345") }); n != 5 {
		t.Errorf("%d codes to enable it were checked, want 5", n)
	}
	f.clock.pass(30 * time.Second)
	if err := enable(shown()); err != nil {
		t.Fatal(err)
	}
	guess := func(int) error { return f.logInFrom("a", "ann", "correct horse", "12345") }
	for range 2 {
		if n := admitted(50, guess); n != 5 {
			t.Fatalf("%d codes were checked, want 5", n)
		}
		for i := range 40 {
			wait := waitOf(f.logInFrom("b", "ann", "correct horse", shown()))
			if want := min(30*time.Second<<min(i, 7), time.Hour); wait != want {
				t.Fatalf("wait %d is %v, want %v", i, wait, want)
			}
			f.clock.pass(wait)
			if n := admitted(3, guess); n != 1 {
				t.Fatalf("%d codes were checked after wait %d", n, i)
			}
		}
		f.clock.pass(time.Hour)
		if err := f.logInFrom("b", "ann", "correct horse", shown()); err != nil {
			t.Fatal(err)
		}
	}
}

func TestAUsernameMayBeTypedWithAnAt(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	session, who := f.signUp(t, "@Jane")
	for _, typed := range []string{"jane", "@jane", " @Jane ", "＠ｊａｎｅ", "\u202a@jane\u202c"} {
		if err := f.logInFrom("", typed, "correct horse", ""); err != nil {
			t.Errorf("%q: %v", typed, err)
		}
	}
	if u, err := f.rename(t, who, "@Janet"); err != nil || session.User.Username != "jane" || u.Username != "janet" {
		t.Errorf("%q became %q: %v", session.User.Username, u.Username, err)
	}
}
