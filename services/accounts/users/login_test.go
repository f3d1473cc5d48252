package users_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"grapevine/services/accounts/users"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/secrets"
	"grapevine/services/social"
	"grapevine/store"
)

// logIn logs ann in, and returns the session and the token's identity.
func (f fixture) logIn(t testing.TB, device string) (social.Session, social.Identity) {
	t.Helper()
	session, err := f.LogIn(t.Context(), "ann", "correct horse", "", device)
	if err != nil {
		t.Fatal(err)
	}
	return session, f.identity(t, session.Token)
}

// identity returns the identity of a token.
func (f fixture) identity(t testing.TB, token string) social.Identity {
	t.Helper()
	who, err := f.Authenticate(t.Context(), token)
	if err != nil {
		t.Fatal(err)
	}
	return who
}

// devices returns the names of the listed logins, with a star on the current one.
func (f fixture) devices(t testing.TB, who social.Identity) string {
	t.Helper()
	page, err := f.LogIns(t.Context(), who, social.PageRequest{})
	if err != nil {
		t.Fatal(err)
	}
	names := ""
	for _, l := range page.Items {
		names += " " + l.Device
		if l.Current {
			names += "*"
		}
	}
	return names
}

func TestLogInsAreListedUntilTheyEnd(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.signUp(t, "ann")
	f.clock.pass(time.Hour)
	phone, onPhone := f.logIn(t, "phone")
	f.clock.pass(time.Hour)
	_, onLaptop := f.logIn(t, "laptop")
	if got, want := f.devices(t, onPhone), " laptop phone* "; got != want {
		t.Errorf("listed are%s, want%s", got, want)
	}
	for range 2 { // repeating it changes nothing
		if err := f.EndLogIn(t.Context(), onLaptop, onPhone.TokenID); err != nil {
			t.Fatal(err)
		}
	}
	_, err := f.Authenticate(t.Context(), phone.Token)
	wantKind(t, "the ended log-in", err, social.Unauthenticated, "")
	if got, want := f.devices(t, onLaptop), " laptop* "; got != want {
		t.Errorf("listed are%s, want%s", got, want)
	}
	wantKind(t, "ending what never was", f.EndLogIn(t.Context(), onLaptop, social.NewID(1, f.clock.now())), social.NotFound, "")
	if err := f.LogOutEverywhere(t.Context(), onLaptop); err != nil {
		t.Fatal(err)
	}
	_, again := f.logIn(t, "tablet")
	if got, want := f.devices(t, again), " tablet*"; got != want {
		t.Errorf("after logging out everywhere, listed are%s, want%s", got, want)
	}
}

func TestCannotEndAnotherAccountsLogin(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	session, ann := f.signUp(t, "ann")
	_, bob := f.signUp(t, "bob")
	wantKind(t, "ann's log-in", f.EndLogIn(t.Context(), bob, ann.TokenID), social.NotFound, "")
	f.identity(t, session.Token)
}

func TestRenewedTokenBelongsToSameLogin(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.signUp(t, "ann")
	first, who := f.logIn(t, "phone")
	token := first.Token
	for range 5 { // beyond the life of the first token
		f.clock.pass(20 * 24 * time.Hour)
		who = f.identity(t, token)
		renewed, expires, err := f.Renew(t.Context(), who, "another name")
		if err != nil || !expires.Equal(f.clock.now().Add(30*24*time.Hour)) {
			t.Fatalf("renewed until %v, %v", expires, err)
		}
		f.identity(t, token)
		token = renewed
	}
	if got, want := f.devices(t, who), " phone*"; got != want {
		t.Errorf("listed are%s, want%s", got, want)
	}
	page, err := f.LogIns(t.Context(), who, social.PageRequest{})
	if err != nil || !page.Items[0].RenewedAt.Equal(f.clock.now()) || !page.Items[0].CreatedAt.Equal(social.TimeOf(who.TokenID)) {
		t.Errorf("listed is %+v, %v", page.Items, err)
	}
	if err := f.LogOut(t.Context(), who); err != nil {
		t.Fatal(err)
	}
	// Another logout removes the revocations of expired tokens, but this token has not expired.
	_, other := f.logIn(t, "")
	if err := f.LogOut(t.Context(), other); err != nil {
		t.Fatal(err)
	}
	_, err = f.Authenticate(t.Context(), token)
	wantKind(t, "the token of a log-in that ended", err, social.Unauthenticated, "")
}

func TestTheListOfLogInsIsBoundedAndReadInPages(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	_, who := f.signUp(t, "ann")
	first, own := f.logIn(t, "first")
	for i := range 120 {
		f.clock.pass(time.Second)
		f.logIn(t, fmt.Sprint(i))
	}
	if n := len(f.rows.Keys(schema.FamilyLogIn)); n != 100 {
		t.Errorf("%d log-ins are kept", n)
	}
	f.identity(t, first.Token)
	seen, current := map[string]bool{}, 0
	for pageReq := (social.PageRequest{Limit: 7}); ; {
		page, err := f.LogIns(t.Context(), own, pageReq)
		if err != nil {
			t.Fatal(err)
		}
		for _, l := range page.Items {
			seen[l.ID] = true
			if l.Current {
				current++
			}
		}
		if pageReq.Cursor = page.Next; page.Next == "" {
			break
		}
	}
	if len(seen) != 101 || current != 1 || seen[who.TokenID] {
		t.Errorf("%d log-ins are listed, the own one %d times", len(seen), current)
	}
	f.clock.pass(31 * 24 * time.Hour)
	f.logIn(t, "later")
	if n := len(f.rows.Keys(schema.FamilyLogIn)); n != 1 {
		t.Errorf("%d log-ins are kept after all others have expired", n)
	}
}

// refusesLogIns is a store that rejects login rows.
type refusesLogIns struct{ store.Rows }

func (r refusesLogIns) Write(ctx context.Context, w store.Write) (store.Receipt, error) {
	for _, m := range w.Mutations {
		if m.Key.Family == schema.FamilyLogIn {
			return store.Receipt{}, store.ErrUnavailable
		}
	}
	return r.Rows.Write(ctx, w)
}

func TestLoginWorksWithoutItsRow(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.signUp(t, "ann")
	s, err := users.New(users.Config{Secrets: secrets.NewKeyring(secrets.Secret{}), Rows: refusesLogIns{f.rows}, Now: f.clock.now, HashCost: cheap})
	if err != nil {
		t.Fatal(err)
	}
	f.clock.pass(time.Hour)
	session, err := s.LogIn(t.Context(), "ann", "correct horse", "", "phone")
	if err != nil {
		t.Fatal(err)
	}
	who := f.identity(t, session.Token)
	if got, want := f.devices(t, who), " * "; got != want {
		t.Errorf("listed are%s, want%s", got, want)
	}
	if _, _, err := f.Renew(t.Context(), who, "tablet"); err != nil {
		t.Fatal(err)
	}
	if got, want := f.devices(t, who), " tablet* "; got != want {
		t.Errorf("after the renewal, listed are%s, want%s", got, want)
	}
}

func TestFirstReleaseTokenStillWorksAndRenews(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	const (
		user  = "01KDVDNA00YTKWTHFS4A5TMN0W"
		token = "v4.local.aXi8oZg0KfLYr46LtRvzlqDaIrseXYHGd9NRXgO0e8VZbYp5cg-9JTTLdAzsxKtpT8-0R1HOPmeby7pCXV358OtrFmunKZ_zFw_CHG3ki1h-B9MD-vv6vSiBEp3SN7fDv9-RqVLCRQ7Sfd1vw_R9lcGXDWPL41RMv6pvrMi31NCa2rf2xCBQ8l4XDPwY166K-bdylINGtTjNcu00ML6IPS5zpCg"
	)
	_, err := f.rows.Write(t.Context(), store.Write{Mutations: []store.Mutation{
		{Key: schema.User(user), Op: store.Put, Value: schema.EncodeUser(social.User{Username: "ann"})},
		{Key: schema.Credential(user), Op: store.Put, Value: schema.EncodeCredential("ann", "")},
	}})
	if err != nil {
		t.Fatal(err)
	}
	who := f.identity(t, token)
	if got, want := f.devices(t, who), " *"; who.User != user || got != want {
		t.Errorf("it stands for %+v; listed are%s, want%s", who, got, want)
	}
	renewed, _, err := f.Renew(t.Context(), who, "phone")
	if err != nil {
		t.Fatal(err)
	}
	if got, want := f.devices(t, f.identity(t, renewed)), " phone*"; got != want {
		t.Errorf("after the renewal, listed are%s, want%s", got, want)
	}
	if err := f.LogOut(t.Context(), who); err != nil {
		t.Fatal(err)
	}
	for _, of := range []string{token, renewed} {
		_, err := f.Authenticate(t.Context(), of)
		wantKind(t, "a token after the log-out", err, social.Unauthenticated, "")
	}
}
