package oauth_test

import (
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pquerna/otp/totp"

	"grapevine/services/accounts/oauth"
	"grapevine/services/accounts/users"
	"grapevine/services/platform/ratelimit"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/secrets"
	"grapevine/services/platform/servicetest"
	"grapevine/services/social"
	"grapevine/store"
)

const (
	password = "correct horse"
	callback = "https://app.example/back"
	day      = 24 * time.Hour
	// The example of RFC 7636, appendix B.
	verifier  = "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk"
	challenge = "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM"
)

var asAda = oauth.Credentials{Name: "ada", Password: password}

// world has the account ada and one app.
type world struct {
	*oauth.Service
	t      *testing.T
	now    time.Time
	rows   *servicetest.Store
	users  *users.Service
	ada    social.Identity
	app    oauth.App
	secret string
}

func newWorld(t *testing.T) *world {
	t.Helper()
	w := &world{t: t, now: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)}
	now := func() time.Time { return w.now }
	w.rows = servicetest.New(now)
	w.users = must(users.New(users.Config{Secrets: secrets.NewKeyring(secrets.Secret{1}), Rows: w.rows, Now: now, Cache: w.rows.NewCache(), HashCost: users.Cost{Memory: 8, Time: 1, Threads: 1}}))
	w.Service = oauth.New(oauth.Config{Rows: w.rows, Users: w.users, Secrets: secrets.NewKeyring(secrets.Secret{1}), Now: now})
	w.ada = must(w.users.Authenticate(t.Context(), must(w.users.Create(t.Context(), social.NewUser{Username: "ada", Password: password})).Token))
	w.app, w.secret = w.register()
	return w
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func (w *world) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) register() (oauth.App, string) {
	w.t.Helper()
	app, secret, err := w.Register(w.t.Context(), oauth.NewApp{Name: "Owl", RedirectURIs: []string{callback + "\n" + oauth.OutOfBand}, Scopes: "read write"})
	w.must(err)
	return app, secret
}

func (w *world) request() oauth.AuthorizationRequest {
	return oauth.AuthorizationRequest{ResponseType: "code", ClientID: w.app.ID, RedirectURI: callback, CodeChallenge: challenge, CodeChallengeMethod: "S256"}
}

func (w *world) code() string {
	return must(w.Consent(w.t.Context(), must(w.Authorize(w.t.Context(), w.request())), asAda)).Code
}

func (w *world) token() string {
	w.now = w.now.Add(time.Millisecond)
	return must(w.PasswordGrant(w.t.Context(), w.app, "", asAda)).AccessToken
}

func (w *world) valid(token string) bool {
	check := w.users.Authenticate
	if social.IsClientToken(token) {
		check = w.AuthenticateClient
	}
	_, err := check(w.t.Context(), token)
	return err == nil
}

func (w *world) refused(what string, err error, code string) {
	w.t.Helper()
	if e, ok := errors.AsType[*oauth.Error](err); !ok || e.Code != code {
		w.t.Errorf("%s: %v, want %s", what, err, code)
	}
}

func TestInvalidRegistrationNamesTheField(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for field, wrong := range map[string][]oauth.NewApp{
		"client_name": {{}, {Name: " "}, {Name: strings.Repeat("é", 61)}, {Name: "a\u202eb"}},
		"website":     {{Name: "a", Website: "javascript:x"}, {Name: "a", Website: "example.org"}},
		"scopes":      {{Name: "a", RedirectURIs: []string{"owl://"}, Scopes: "read root"}},
		"redirect_uris": {
			{Name: "a"}, {Name: "a", RedirectURIs: []string{"/back"}}, {Name: "a", RedirectURIs: []string{callback + "#"}},
			{Name: "a", RedirectURIs: []string{callback, "JavaScript:x"}}, {Name: "a", RedirectURIs: []string{"https:back"}},
		},
	} {
		for _, n := range wrong {
			_, _, err := w.Register(t.Context(), n)
			if e, ok := errors.AsType[*social.Error](err); !ok || e.Field != field {
				t.Errorf("%+v: %v, want an error for %s", n, err, field)
			}
		}
	}
}

func TestRegistrationIsLimitedByAddress(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	register := func(address string) error {
		_, _, err := w.Register(ratelimit.WithClient(t.Context(), address), oauth.NewApp{Name: "a", RedirectURIs: []string{callback}})
		return err
	}
	for range 100 {
		w.must(register("one"))
	}
	if _, limited := errors.AsType[*ratelimit.Error](register("one")); !limited {
		t.Error("the 101st registration was not refused")
	}
	w.must(register("another"))
}

func TestOnlyAppsThatAreNotInUseExpire(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	ctx, authorized := t.Context(), w.token()
	unused, secret := w.register()
	reader, _ := w.register()
	idle, busy := must(w.ClientGrant(unused, "")).AccessToken, must(w.ClientGrant(reader, "")).AccessToken
	w.must(w.Revoke(ctx, unused, must(w.ClientGrant(unused, "")).AccessToken))
	must(w.AuthenticateClient(ctx, idle))
	w.now = w.now.Add(29 * day)
	must(w.AuthenticateClient(ctx, busy))
	w.now = w.now.Add(2 * day)
	_, err := w.Client(ctx, unused.ID, secret)
	w.refused("an expired app", err, oauth.InvalidClient)
	w.register()
	must(w.Client(ctx, w.app.ID, w.secret))
	if w.valid(idle) || !w.valid(busy) || !w.valid(authorized) {
		t.Errorf("valid: the unused app's token %v, the reader's %v, the account's %v", w.valid(idle), w.valid(busy), w.valid(authorized))
	}
	if apps, revoked := w.rows.Keys(schema.FamilyApp), w.rows.Keys(schema.FamilyAppRevoked); len(apps) != 3 || len(revoked) != 0 {
		t.Errorf("left are %v and %v", apps, revoked)
	}
}

func TestAnOwnerThatLacksTheRowOfAnAppsFirstUseStillFindsIt(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.token()
	lacking := store.Mutation{Key: schema.App(w.app.ID), Op: store.Remove}
	must(w.rows.Write(t.Context(), store.Write{Mutations: []store.Mutation{lacking}}))
	must(w.Client(t.Context(), w.app.ID, w.secret))
}

func TestARequestForACodeMustMatchTheRegistration(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	type request = oauth.AuthorizationRequest
	for code, changes := range map[string][]func(*request){
		oauth.InvalidClient:           {func(r *request) { r.ClientID = w.ada.User }, func(r *request) { r.ClientID = "" }},
		oauth.UnsupportedResponseType: {func(r *request) { r.ResponseType = "token" }},
		oauth.InvalidScope:            {func(r *request) { r.Scope = "read admin:read" }, func(r *request) { r.Scope = "reader" }},
		oauth.InvalidRequest: {
			func(r *request) { r.RedirectURI += "/" }, func(r *request) { r.RedirectURI += "?a" }, func(r *request) { r.RedirectURI = "" },
			func(r *request) { r.CodeChallengeMethod = "plain" }, func(r *request) { r.CodeChallengeMethod = "" }, func(r *request) { r.CodeChallenge = "" },
		},
	} {
		for _, change := range changes {
			r := w.request()
			change(&r)
			_, err := w.Authorize(t.Context(), r)
			w.refused(r.RedirectURI+" "+r.Scope, err, code)
		}
	}
}

func TestACodeWorksOnceAndOnlyForItsRequest(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	ctx, code := t.Context(), w.code()
	other, _ := w.register()
	refused := func(what string, app oauth.App, code, uri, verifier string) {
		t.Helper()
		_, err := w.Exchange(ctx, app, code, uri, verifier)
		w.refused(what, err, oauth.InvalidGrant)
	}
	refused("another app", other, code, callback, verifier)
	refused("another URI", w.app, code, oauth.OutOfBand, verifier)
	refused("no verifier", w.app, code, callback, "")
	refused("the challenge as the verifier", w.app, code, callback, challenge)
	refused("a changed code", w.app, "A"+code[1:], callback, verifier)

	var tokens atomic.Int32
	var racers sync.WaitGroup
	for range 8 {
		racers.Go(func() {
			if token, err := w.Exchange(ctx, w.app, code, callback, verifier); err == nil && token.AccessToken != "" {
				tokens.Add(1)
			}
		})
	}
	racers.Wait()
	if tokens.Load() != 1 {
		t.Errorf("the code gave %d tokens", tokens.Load())
	}
	refused("after the revocation", w.app, code, callback, verifier)

	code = w.code()
	w.now = w.now.Add(11 * time.Minute)
	refused("too late", w.app, code, callback, verifier)
	code = w.code()
	w.must(w.users.LogOutEverywhere(ctx, w.ada))
	refused("after logging out everywhere", w.app, code, callback, verifier)
}

func TestASecondUseOfACodeRevokesItsToken(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	ctx, code, other := t.Context(), w.code(), w.token()
	token := must(w.Exchange(ctx, w.app, code, callback, verifier)).AccessToken
	_, err := w.Exchange(ctx, w.app, code, callback, challenge)
	if w.refused("without the verifier", err, oauth.InvalidGrant); !w.valid(token) {
		t.Error("somebody who has only the code revoked the token")
	}
	_, err = w.Exchange(ctx, w.app, code, callback, verifier)
	if w.refused("again", err, oauth.InvalidGrant); w.valid(token) || !w.valid(other) || len(w.rows.Keys(schema.FamilyGrant)) != 1 {
		t.Errorf("valid: the code's token %v, another %v; grants: %v", w.valid(token), w.valid(other), w.rows.Keys(schema.FamilyGrant))
	}
}

func TestAVerifierHas43To128UnreservedCharacters(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for v, valid := range map[string]bool{
		"a": false, verifier[1:]: false, verifier: true, verifier + " ": false, strings.Repeat("-._~", 32): true, strings.Repeat("a", 129): false,
	} {
		r, sum := w.request(), sha256.Sum256([]byte(v))
		r.CodeChallenge = base64.RawURLEncoding.EncodeToString(sum[:])
		code := must(w.Consent(t.Context(), must(w.Authorize(t.Context(), r)), asAda)).Code
		if _, err := w.Exchange(t.Context(), w.app, code, callback, v); (err == nil) != valid {
			t.Errorf("%q: %v", v, err)
		}
	}
}

func TestOnlyThePortOfALoopbackRedirectURIMayDiffer(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	app, _, err := w.Register(t.Context(), oauth.NewApp{Name: "Owl", RedirectURIs: []string{"http://127.0.0.1/back", "http://[::1]:80?a", "http://localhost/back", callback}})
	w.must(err)
	for uri, valid := range map[string]bool{
		"http://127.0.0.1/back": true, "http://127.0.0.1:51004/back": true, "http://[::1]:51004?a": true, "http://[::1]?a": true,
		"http://127.0.0.1:51004/other": false, "http://127.0.0.1:51004/back?a": false, "http://[::1]:51004/back": false,
		"https://127.0.0.1:51004/back": false, "http://127.0.0.1:65536/back": false, "http://127.0.0.1:1@app.example/back": false,
		"http://127.0.0.1.app.example/back": false, "http://localhost:51004/back": false, "https://app.example:8443/back": false,
	} {
		r := w.request()
		r.ClientID, r.RedirectURI = app.ID, uri
		a, err := w.Authorize(t.Context(), r)
		if !valid {
			w.refused(uri, err, oauth.InvalidRequest)
			continue
		}
		w.must(err)
		code := must(w.Consent(t.Context(), a, asAda)).Code
		_, err = w.Exchange(t.Context(), app, code, "http://127.0.0.1:1/back", verifier)
		w.refused("a code for another port", err, oauth.InvalidGrant)
		must(w.Exchange(t.Context(), app, code, uri, verifier))
	}
}

func TestTheSecondFactorIsNeededForEveryGrant(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	ctx := t.Context()
	secret := must(w.users.Enrol(ctx, w.ada, w.ada.User, password)).Secret
	recovery := must(w.users.EnableTwoFactor(ctx, w.ada, w.ada.User, must(totp.GenerateCode(secret, w.now))))
	_, err := w.PasswordGrant(ctx, w.app, "", asAda)
	w.refused("the password alone", err, oauth.InvalidGrant)
	must(w.PasswordGrant(ctx, w.app, "", oauth.Credentials{Name: "ada", Password: password, Code: recovery[0]}))

	a := must(w.Authorize(ctx, w.request()))
	half, err := w.Consent(ctx, a, asAda)
	if err == nil || half.Code != "" || half.Ticket == "" {
		t.Fatalf("the password alone led to %+v, %v", half, err)
	}
	_, err = w.Exchange(ctx, w.app, half.Ticket, callback, verifier)
	w.refused("a ticket as a code", err, oauth.InvalidGrant)
	if again, err := w.Consent(ctx, a, oauth.Credentials{Ticket: half.Ticket, Code: recovery[0]}); err == nil || again.Code != "" {
		t.Errorf("a used recovery code led to %+v, %v", again, err)
	}
	whole := must(w.Consent(ctx, a, oauth.Credentials{Ticket: half.Ticket, Code: recovery[1]}))
	must(w.Exchange(ctx, w.app, whole.Code, callback, verifier))
}

func TestATokenIsListedAndLastsUntilItIsRevoked(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	ctx := t.Context()
	kept, byApp, byOwner := w.token(), w.token(), w.token()
	w.now = w.now.Add(1000 * day)
	w.ada = must(w.users.Authenticate(ctx, must(w.users.LogIn(ctx, "ada", password, "", "desk")).Token))
	listed := must(w.users.LogIns(ctx, w.ada, social.PageRequest{Limit: 10})).Items
	if len(listed) != 4 || listed[0].App != nil || listed[1].Device != "Owl" || listed[1].App.ID != w.app.ID || listed[1].App.Scopes[0] != "read" {
		t.Fatalf("listed are %+v", listed)
	}
	other, _ := w.register()
	w.refused("another app's revocation", w.Revoke(ctx, other, kept), oauth.UnauthorizedClient)
	w.must(w.Revoke(ctx, w.app, "no token"))
	w.must(w.Revoke(ctx, w.app, byApp))
	w.must(w.users.EndLogIn(ctx, w.ada, listed[1].ID))
	for range 3 { // revocations are dropped meanwhile
		if !w.valid(kept) || w.valid(byApp) || w.valid(byOwner) {
			t.Errorf("at %v valid: %v, %v, %v", w.now, w.valid(kept), w.valid(byApp), w.valid(byOwner))
		}
		w.now = w.now.Add(100 * day)
		w.token()
	}
	w.must(w.users.SetPassword(ctx, w.ada, w.ada.User, password, password+"2"))
	if w.valid(kept) {
		t.Error("a token outlives the password")
	}
}

func TestGrantMissedByItsRevocationStaysRevoked(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	token := w.token()
	grant := w.rows.Keys(schema.FamilyGrant)[0]
	birth, _ := must(w.rows.Get(t.Context(), grant)).Last()
	w.must(w.Revoke(t.Context(), w.app, token))
	w.rows.Concurrently(grant, birth.Value)
	for range 3 {
		w.now = w.now.Add(100 * day)
		if w.token(); w.valid(token) {
			t.Fatalf("the token is valid again at %v", w.now)
		}
	}
}

func TestNoTokenIsAcceptedWhileItsOwnersAreDown(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	token := w.token()
	w.rows.Fail(func([]store.Key, bool) error { return store.ErrUnavailable })
	if _, err := w.users.Authenticate(t.Context(), token); !errors.Is(err, store.ErrUnavailable) {
		t.Errorf("%v, want ErrUnavailable", err)
	}
}

func TestRepeatedAppLoginsEvictOnlyThatAppsTokens(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	others := w.token()
	w.app, _ = w.register()
	first, second := w.token(), w.token()
	for range 498 {
		w.token()
	}
	if n := len(w.rows.Keys(schema.FamilyGrant)); n != 500 || !w.valid(others) || w.valid(first) || !w.valid(second) {
		t.Errorf("%d grants; valid: %v, %v, %v", n, w.valid(others), w.valid(first), w.valid(second))
	}
}

func TestSigningUpGivesTheAppNoMoreThanItsScopes(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	ctx, bob := t.Context(), social.NewUser{Username: "bob", Password: password}
	client := func(scope string) social.Identity {
		return must(w.AuthenticateClient(ctx, must(w.ClientGrant(w.app, scope)).AccessToken))
	}
	for _, who := range []social.Identity{client("read"), w.ada, {}} {
		if _, err := w.SignUp(ctx, who, bob, ""); social.KindOf(err) != social.Forbidden {
			t.Errorf("%+v signed up: %v", who, err)
		}
	}
	who := must(w.users.Authenticate(ctx, must(w.SignUp(ctx, client("write:accounts"), bob, "bob@example.org")).AccessToken))
	if listed := must(w.users.LogIns(ctx, who, social.PageRequest{Limit: 10})).Items; who.Scopes != "write:accounts" || len(listed) != 1 {
		t.Errorf("%+v has the log-ins %+v", who, listed)
	}
	if _, _, err := w.users.Renew(ctx, who, ""); social.KindOf(err) != social.Forbidden {
		t.Errorf("renewing: %v", err)
	}
	if _, err := w.users.Update(ctx, who, who.User, social.UserPatch{Username: new("rob")}); social.KindOf(err) != social.Forbidden {
		t.Errorf("changing the username: %v", err)
	}
}
