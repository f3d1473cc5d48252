package accounts_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http/httptest"
	"net/url"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/services/social"
	"grapevine/testnet/signintest"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

// use is what a way in is for.
type use int

const (
	login use = iota
	lockedOut
	confirmation
	keys
	link
	correction
	vouching // an application logs its user in
	managing // it logs that user out, or deletes the account
)

// way is a route that takes a password or a ticket, which replaces $ in its body, or else an application key.
type way struct {
	use  use
	body string
}

const (
	named = `"username":"ada","password":"$"`
	proof = `"password":"$"`
	zoe   = `"external_id":"7"`
)

// ways has a row for every way in.
var ways = map[string]way{
	"POST /v1/sessions":                          {login, named},
	"POST /oauth/token":                          {login, "grant_type=password&username=ada&password=$"},
	"POST /oauth/authorize":                      {login, "response_type=code&username=ada&password=$"},
	"POST /v1/sso/links":                         {link, named + `,"identity":"#"`},
	"POST /v1/passkeys/challenges":               {keys, named},
	"POST /v1/appeals":                           {lockedOut, named + `,"text":"sorry"`},
	"POST /v1/suspended/export":                  {lockedOut, named},
	"POST /v1/suspended/delete":                  {lockedOut, named},
	"POST /v1/unconfirmed/email":                 {correction, named + `,"email":"new@example.org"`},
	"DELETE /v1/users/{user}":                    {confirmation, proof},
	"POST /v1/users/{user}/deletion":             {confirmation, proof},
	"POST /v1/users/{user}/move":                 {confirmation, proof + `,"to":"@ada@example.org"`},
	"POST /v1/users/{user}/passkeys/options":     {confirmation, proof},
	"POST /v1/users/{user}/passkeys/{id}/remove": {confirmation, proof},
	"POST /v1/users/{user}/sso/unlink":           {confirmation, proof},
	"POST /v1/users/{user}/two-factor":           {confirmation, proof},
	"POST /v1/users/{user}/two-factor/disable":   {confirmation, proof},
	"PUT /v1/users/{user}/email":                 {confirmation, proof + `,"email":"new@example.org"`},
	"PUT /v1/users/{user}/password":              {confirmation, `"current_password":"$","new_password":"a new password"`},

	"POST /v1/application/sessions":        {vouching, zoe + `,"username":"zoe"`},
	"POST /v1/application/sessions/revoke": {managing, zoe},
	"POST /v1/application/accounts/delete": {managing, zoe},
}

// withoutRow take a password too, and have tests of their own.
var withoutRow = []string{
	"POST /v1/users", "POST /api/v1/accounts", // make an account
	"POST /v1/password-resets/{code}", // TestAResetGivesNobodyElseALinkedAccount
}

// guard is a state in which the ways of some uses must refuse a secret, for a reason.
type guard struct {
	prepare func(club) (secret string)
	refuses map[use]string
}

func password(prepare func(club)) func(club) string {
	return func(w club) string {
		prepare(w)
		return simcluster.Password
	}
}

func ticketBefore(change func(club)) func(club) string {
	return func(w club) string {
		defer change(w)
		return testenv.Must(w.finish(true, claims{"sub": "1", "auth_time": signintest.MockTime}, nil)).Ticket
	}
}

// keyAfter returns the key of an application that has created the account zoe, after a change.
func keyAfter(change func(backend)) func(club) string {
	return insteadOfKey(func(w backend) string {
		change(w)
		return w.key.Key
	})
}

// insteadOfKey returns another token, once an application has created the account zoe.
func insteadOfKey(token func(backend) string) func(club) string {
	return func(c club) string {
		w := newBackend(c.Simulation, "runners")
		w.Tokens["zoe"] = w.session(0, "7", "zoe").Token
		return token(w)
	}
}

func everyUseOfAKey(reason string) map[use]string {
	return map[use]string{vouching: reason, managing: reason}
}

func everyUse(reason string) map[use]string {
	return map[use]string{
		login: reason, link: reason, keys: reason, lockedOut: reason, confirmation: reason, correction: reason,
	}
}

func addSecurityKey(w club) {
	key := &signintest.Key{ID: "key", Origin: site}
	options := testenv.Must(w.As("ada", 0).PasskeyOptions(w.T.Context(), simcluster.Password))
	w.Succeeds(w.As("ada", 1).AddPasskey(w.T.Context(), key.Create(options)))
}

func makeOnly(w club) { w.set(func(p *social.Provider) { p.Only = true }) }

var guards = map[string]guard{
	"a wrong password": {
		func(club) string { return "not the password" },
		map[use]string{login: "wrong", link: "wrong", keys: "wrong", lockedOut: "wrong", correction: "wrong"},
	},
	"a wrong password in a session": {
		func(club) string { return "not the password" },
		map[use]string{confirmation: "not the account's password"},
	},
	"single sign-on as the only way": {
		password(makeOnly),
		map[use]string{
			login: "only way", link: "another single sign-on", keys: "only way", confirmation: "only way",
			correction: "only way",
		},
	},
	"single sign-on as the only way, while suspended": {
		password(func(w club) { makeOnly(w); w.suspend("@ada") }),
		map[use]string{login: "only way", link: "suspended", keys: "only way", lockedOut: "only way"},
	},
	"a suspension": {
		password(func(w club) { w.suspend("@ada") }),
		map[use]string{login: "suspended", link: "suspended", confirmation: "suspended", correction: "suspended"},
	},
	"good standing": {password(func(club) {}), map[use]string{lockedOut: "not suspended", correction: "no confirmation"}},
	"a second factor": {
		password(func(w club) { addSecurityKey(w); w.Succeeds(w.Operator().RemoveIdentityLink(w.T.Context(), "@ada")) }),
		map[use]string{login: "two-factor", link: "two-factor"},
	},
	"a second factor, while suspended": {
		password(func(w club) { addSecurityKey(w); w.suspend("@ada") }),
		map[use]string{lockedOut: "two-factor"},
	},
	"a silent sign-on": {
		func(w club) string { return w.signOn("1").Ticket },
		map[use]string{confirmation: "not just authenticated"},
	},
	"a ticket whose link is removed": {
		ticketBefore(func(w club) { w.Succeeds(w.Operator().RemoveIdentityLink(w.T.Context(), "@ada")) }),
		everyUse("no longer linked"),
	},
	"a ticket of the previous provider": {
		ticketBefore(func(w club) {
			w.set(func(p *social.Provider) { p.Issuer, p.Links = w.mock.Realm("other"), social.DropLinks })
		}),
		everyUse("no longer linked"),
	},
	"a ticket of the person who had the account before": {
		ticketBefore(func(w club) {
			w.Succeeds(w.Operator().SetIdentityLink(w.T.Context(), "@ada", client.LinkTarget{Subject: "3"}))
			w.Refused(401, "")(w.As("ada", 0).Security(w.T.Context()))
		}),
		map[use]string{login: "wrong", link: "wrong", keys: "wrong", lockedOut: "wrong", correction: "wrong"},
	},
	"a revoked key": {
		keyAfter(func(w backend) { w.revoke(client.KeyRevocation{ID: w.key.ID}) }), everyUseOfAKey("revoked"),
	},
	"a key without accounts": {
		insteadOfKey(func(w backend) string {
			n := client.NewApplicationKey{Application: "runners"}
			return testenv.Must(w.Operator().CreateApplicationKey(w.T.Context(), n)).Key
		}),
		everyUseOfAKey("only reads the change feed"),
	},
	"a key of another application": {
		insteadOfKey(func(w backend) string { return newBackend(w.Simulation, "cyclists").key.Key }),
		map[use]string{vouching: "is taken", managing: "has no account"},
	},
	"the operator token instead of a key": {
		insteadOfKey(func(w backend) string { return w.Tokens["operator"] }),
		everyUseOfAKey("must be an application key"),
	},
	"a login instead of a key": {
		insteadOfKey(func(w backend) string { return w.Tokens["zoe"] }), everyUseOfAKey("must be an application key"),
	},
	"an OAuth app's token instead of a key": {
		insteadOfKey(func(w backend) string {
			return registerOAuthApp(w.Simulation).token("", "/oauth/token", "grant_type", "client_credentials")
		}),
		everyUseOfAKey("must be an application key"),
	},
	"a suspension of an application's user": {
		keyAfter(func(w backend) { club{Simulation: w.Simulation}.suspend("@zoe") }),
		map[use]string{vouching: "suspended"},
	},
	"a second factor of an application's user": {
		keyAfter(func(w backend) {
			w.setPassword("@zoe")
			owner := w.holding(w.session(0, "7", "zoe").Token, 0)
			options := testenv.Must(owner.PasskeyOptions(w.T.Context(), simcluster.Password))
			w.Succeeds(owner.AddPasskey(w.T.Context(), (&signintest.Key{ID: "key", Origin: site}).Create(options)))
		}),
		map[use]string{vouching: "two-factor"},
	},
	"an expired ticket": {
		func(w club) string {
			defer time.Sleep(11 * time.Minute)
			return w.signOn("1").Ticket
		},
		map[use]string{login: "wrong", link: "wrong", keys: "wrong", lockedOut: "wrong", correction: "wrong"},
	},
}

func TestEveryGuardHoldsOnEveryWayIn(t *testing.T) {
	for name, g := range guards {
		t.Run(name, func(t *testing.T) {
			withClub(t, func(w club) {
				w.configure(social.SettingsPatch{Federation: new(social.FederationOpen)}) // for moves
				app := w.registerApp()
				secret := g.prepare(w)
				for route, way := range ways {
					if reason, refuses := g.refuses[way.use]; refuses {
						if answer := w.try(route, way, secret, app); !strings.Contains(strings.ToLower(answer), reason) {
							w.T.Errorf("%s answers %.300s; want %q", route, answer, reason)
						}
					}
				}
			})
		})
	}
}

// registerApp returns the parameters of an app.
func (w club) registerApp() url.Values {
	var app struct {
		ID     string `json:"client_id"`
		Secret string `json:"client_secret"`
	}
	const callback = "https://app.example/"
	w.Expect(200, 0, nil, "POST", "/api/v1/apps", map[string]string{"client_name": "Owl", "redirect_uris": callback}, &app)
	return url.Values{"client_id": {app.ID}, "client_secret": {app.Secret}, "redirect_uri": {callback}}
}

// try returns the body of a refusal, and otherwise only the status.
func (w club) try(route string, way way, secret string, app url.Values) string {
	method, path, _ := strings.Cut(strings.NewReplacer("{user}", "me", "{id}", "x").Replace(route), " ")
	body, kind := "{"+strings.NewReplacer("$", secret, "#", w.signOn("2").Identity).Replace(way.body)+"}", "json"
	if !strings.HasPrefix(path, "/v1/") {
		body, kind = strings.Replace(way.body, "$", url.QueryEscape(secret), 1)+"&"+app.Encode(), "x-www-form-urlencoded"
	}
	r, answer := httptest.NewRequest(method, site+path, strings.NewReader(body)), httptest.NewRecorder()
	if r.Header.Set("Content-Type", "application/"+kind); way.use == confirmation {
		r.Header.Set("Authorization", "Bearer "+w.Tokens["ada"])
	} else if way.use == vouching || way.use == managing {
		r.Header.Set("Authorization", "Bearer "+secret)
	}
	w.Nodes[1].Handler().ServeHTTP(answer, r)
	if asksForCode := strings.Contains(answer.Body.String(), `name="code"`); answer.Code < 400 && !asksForCode {
		return fmt.Sprint(answer.Code)
	}
	return answer.Body.String()
}

func TestEveryWayInHasARow(t *testing.T) {
	t.Parallel()
	type schema struct {
		Ref        string `json:"$ref"`
		Properties map[string]any
	}
	var api struct {
		Paths map[string]map[string]struct {
			RequestBody struct {
				Content map[string]struct{ Schema schema }
			}
		}
		Components struct{ Schemas map[string]schema }
	}
	if err := json.Unmarshal(testenv.Must(os.ReadFile("../../node/httpapi/openapi.json")), &api); err != nil {
		t.Fatal(err)
	}
	var found []string
	for path, methods := range api.Paths {
		for method, op := range methods {
			name := strings.TrimPrefix(op.RequestBody.Content["application/json"].Schema.Ref, "#/components/schemas/")
			members := slices.Collect(maps.Keys(api.Components.Schemas[name].Properties))
			isWayIn := func(m string) bool { return strings.HasSuffix(m, "password") || m == "external_id" }
			if slices.ContainsFunc(members, isWayIn) {
				found = append(found, strings.ToUpper(method)+" "+path)
			}
		}
	}
	for line := range strings.Lines(string(testenv.Must(os.ReadFile("../../node/front/mastodon/testdata/routes.txt")))) {
		if words := strings.Fields(line); slices.Contains(words, "slow") { // as all are that hash a password
			found = append(found, words[0]+" "+words[1])
		}
	}
	slices.Sort(found)
	if want := slices.Sorted(slices.Values(slices.AppendSeq(withoutRow, maps.Keys(ways)))); !slices.Equal(found, want) {
		t.Errorf("the ways in are\n%q, but the table has\n%q", found, want)
	}
}

func TestStaffWithoutARequiredFactorAreShownAndSentNothing(t *testing.T) {
	withClub(t, func(w club) {
		ctx := w.T.Context()
		w.Succeeds(w.Operator().SetRole(ctx, "@ada", social.RoleModerator))
		w.configure(social.SettingsPatch{RequireStaffTwoFactor: new(true), SignUp: new(social.SignUpApproval)})
		told := func(applicant string) string {
			w.Mailed()
			w.Succeeds(w.visitor.SignUp(ctx, client.SignUp{Username: applicant, Password: simcluster.Password}))
			w.Settle()
			shown := w.Ask(1, w.Tokens["ada"], "GET", "/api/v1/notifications").Body.String()
			return fmt.Sprint(strings.Contains(shown, applicant), len(w.Mailed()))
		}
		w.Equal("false 0", told("first"))
		addSecurityKey(w)
		w.Equal("true 1", told("second"))
	})
}

func TestAPasskeyWorksOnceItIsBackedUp(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		key, _ := addKey(w, "ada", true)
		key.IsBackedUp = true
		w.Succeeds(useKey(w, key, client.FirstFactor{}))
	})
}
