package users_test

import (
	"context"
	"testing"
	"time"

	"grapevine/services/accounts/users"
	"grapevine/services/platform/secrets"
	"grapevine/services/platform/servicetest"
	"grapevine/services/social"
)

func TestGuessesCountPerAccountWhicheverNameIsUsed(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	_, ann := f.signUp(t, "ann")
	if n := admitted(4, func(int) error { return f.logInFrom("", "ann", "wrong horse", "") }); n != 4 {
		t.Fatalf("%d of 4 logins were checked", n)
	}
	if n := admitted(4, func(int) error { return f.DisableTwoFactor(t.Context(), ann, ann.User, "wrong horse") }); n != 4 {
		t.Fatalf("%d of 4 guesses with a token were checked", n)
	}
	if _, err := f.rename(t, ann, "anna"); err != nil {
		t.Fatal(err)
	}
	if n := admitted(20, func(int) error { return f.logInFrom("", "anna", "wrong horse", "") }); n != 2 {
		t.Errorf("%d guesses under the new name were checked, want the remaining 2", n)
	}
}

func TestARightPasswordIsRefusedIfParallelGuessesUseUpTheLimit(t *testing.T) {
	t.Parallel()
	counter, calls := users.NewGuessCounter(), 0
	s, err := users.New(users.Config{Secrets: secrets.NewKeyring(secrets.Secret{}), Rows: servicetest.New(nil), HashCost: cheap, CountGuess: func(_ context.Context, g users.Guess) (time.Duration, error) {
		wait := counter.Count(g)
		if calls++; calls == 1 { // others are counted while this one is hashed
			for range 10 {
				counter.Count(users.Guess{Account: g.Account, Client: g.Client, Wrong: true})
			}
		}
		return wait, nil
	}})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.Create(t.Context(), social.NewUser{Username: "ann", Password: "correct horse"}); err != nil {
		t.Fatal(err)
	}
	if _, err := s.LogIn(t.Context(), "ann", "correct horse", "", ""); waitOf(err) == 0 {
		t.Errorf("got %v, want a rate limit", err)
	}
}
