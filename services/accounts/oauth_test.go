package accounts_test

import (
	"context"
	"crypto/ecdh"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/node"
	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/services/platform/delivery"
	"grapevine/services/social"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

// oauthApp is an app that is registered with a community.
type oauthApp struct {
	*simcluster.Simulation
	ID     string `json:"client_id"`
	Secret string `json:"client_secret"`
}

const oauthRedirect = "http://127.0.0.1/back"

func registerOAuthApp(w *simcluster.Simulation) oauthApp {
	app := oauthApp{Simulation: w}
	sendForm(w, 0, "", "POST", "/api/v1/apps", &app, "client_name", "Owl", "redirect_uris", oauthRedirect, "scopes", "read write")
	return app
}

// sendForm sends name-value pairs to a node, with token if it is not empty. It decodes the reply
// into out if that is not nil.
func sendForm(w *simcluster.Simulation, node int, token, method, path string, out any, pairs ...string) *httptest.ResponseRecorder {
	w.T.Helper()
	form := url.Values{}
	for pair := range slices.Chunk(pairs, 2) {
		form.Set(pair[0], pair[1])
	}
	r, reply := httptest.NewRequest(method, path, strings.NewReader(form.Encode())), httptest.NewRecorder()
	if token != "" {
		r.Header.Set("Authorization", "Bearer "+token)
	}
	w.Nodes[node].Handler().ServeHTTP(reply, r)
	if out != nil && (reply.Code != http.StatusOK || json.Unmarshal(reply.Body.Bytes(), out) != nil) {
		w.T.Fatalf("%s %s: %d %s", method, path, reply.Code, reply.Body)
	}
	return reply
}

// post sends a form with the app's credentials.
func (a oauthApp) post(node int, token, path string, out any, pairs ...string) *httptest.ResponseRecorder {
	a.T.Helper()
	return sendForm(a.Simulation, node, token, "POST", path, out, append(pairs, "client_id", a.ID, "client_secret", a.Secret)...)
}

// token returns the token in the reply to a form.
func (a oauthApp) token(bearer, path string, pairs ...string) string {
	a.T.Helper()
	var granted struct {
		Token string `json:"access_token"`
	}
	a.post(0, bearer, path, &granted, pairs...)
	return granted.Token
}

func (a oauthApp) ownToken() string {
	return a.token("", "/oauth/token", "grant_type", "client_credentials", "scope", "read write")
}

func TestClientCannotBypassPasswordGuessLimit(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		app := registerOAuthApp(w)
		eve := app.token(app.ownToken(), "/api/v1/accounts", "username", "eve", "email", "eve@example.org", "password", simcluster.Password, "agreement", "true")
		w.Settle()
		routes := []func(node int, token, name, password string) int{
			func(node int, token, name, password string) int {
				return app.post(node, token, "/oauth/token", nil, "grant_type", "password", "username", name, "password", password).Code
			},
			func(node int, token, name, password string) int {
				return app.post(node, token, "/oauth/authorize", nil, "response_type", "code", "redirect_uri", oauthRedirect, "username", name, "password", password).Code
			},
			func(node int, _, name, password string) int {
				return client.StatusOf(simcluster.ErrorOf(w.OpenSession(node, name, password)))
			},
		}
		tokens := []string{"", eve, w.Tokens["ada"], w.Tokens["bob"], w.Tokens["mia"], "no token", ""}
		names := []string{"eve", "@EVE", "Eve@example.org", "eve@example.org"}
		checked := func(guesses int) (n int) {
			for i := range guesses {
				if routes[i%len(routes)](i%len(w.Nodes), tokens[i%len(tokens)], names[i%len(names)], "a wrong password") != http.StatusTooManyRequests {
					n++
				}
			}
			return n
		}
		w.Equal("10", checked(40))
		w.Equal("429 200", routes[0](1, "", "eve", simcluster.Password), routes[0](1, "", "ada", simcluster.Password))
		time.Sleep(30 * time.Second)
		w.Equal("303", routes[1](2, "", "eve", simcluster.Password))

		names = []string{"nobody", "@Nobody"}
		w.Equal("10", checked(20))
	})
}

func TestLoginsWorkAndGuessesAreLimitedWhicheverNodeIsDown(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		for down := 1; down < len(w.Nodes); down++ {
			w.Crash(down)
			w.Succeeds(w.OpenSession(0, "ada", simcluster.Password))
			name, checked := fmt.Sprint("nobody", down), 0
			for i := range 20 {
				up := i % len(w.Nodes)
				if up == down {
					continue
				}
				_, err := w.OpenSession(up, name, simcluster.Password)
				if client.StatusOf(err) != http.StatusTooManyRequests {
					checked++
				}
			}
			w.Equal("10", checked)
			w.Start(down)
			w.Converge()
			w.Settle() // until no node avoids it any more
		}
	})
}

func TestARouteThatIgnoresTheTokenIsNotForwardedByIt(t *testing.T) {
	simcluster.Scattered.WithCommunity(t, func(w *simcluster.Simulation) {
		register := func(token string) int {
			return sendForm(w, 0, token, "POST", "/api/v1/apps", nil, "client_name", "Owl", "redirect_uris", oauthRedirect).Code
		}
		for range 100 {
			register("")
		}
		w.Equal("429 429", register(""), register(w.Tokens["ada"]))
	})
}

func TestTheTokenOfAPendingAccountIsForbiddenUntilItIsApproved(t *testing.T) {
	simcluster.Scattered.WithCommunity(t, func(w *simcluster.Simulation) {
		app := registerOAuthApp(w)
		w.Succeeds(w.As(simcluster.Operator, 0).ChangeSettings(w.T.Context(), social.SettingsPatch{SignUp: new(social.SignUpApproval)}))
		w.Settle()
		signUp := func(name string) string {
			return app.token(app.ownToken(), "/api/v1/accounts", "username", name, "password", simcluster.Password, "agreement", "true")
		}
		verify := func(token string) *httptest.ResponseRecorder {
			return sendForm(w, 0, token, "GET", "/api/v1/accounts/verify_credentials", nil)
		}
		eve, revoked := signUp("eve"), signUp("dan")
		app.post(0, "", "/oauth/revoke", nil, "token", revoked)
		w.Equal("403 true 401", verify(eve).Code, strings.Contains(verify(eve).Body.String(), "approval"), verify(revoked).Code)
		w.Moderate(0, social.NewAction{Action: social.ActApprove, User: "@eve"})
		w.Equal("200", verify(eve).Code)
	})
}

func TestAnAppsOwnTokenReadsWhatAVisitorReads(t *testing.T) {
	simcluster.Scattered.WithCommunity(t, func(w *simcluster.Simulation) {
		app := registerOAuthApp(w)
		own, public := app.ownToken(), w.PostText("ada", 0, "hello")
		private := testenv.Must(w.As("ada", 0).Post(w.T.Context(), client.NewPost{Text: "psst", Visibility: social.Followers})).ID
		status := func(token, path string) int { return sendForm(w, 0, token, "GET", path, nil).Code }
		for path, want := range map[string]int{
			"/v1/timelines/public": 200, "/v1/users/@ada": 200, "/v1/posts/" + public: 200, "/v1/search?q=hello": 200,
			"/v1/posts/" + private: 404, "/v1/timelines/home": 401, "/v1/users/me": 401,
		} {
			w.Equal(fmt.Sprint(path, " ", want, want), path, status("", path), status(own, path))
		}
		app.post(0, "", "/oauth/revoke", nil, "token", own)
		w.Equal("401 401", status(own, "/v1/users/@ada"), status(own+"x", "/v1/users/@ada"))
	})
}

func TestMastodonListsOfAccountsRespectBlocksAndMutes(t *testing.T) {
	simcluster.Scattered.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx, post := w.T.Context(), w.PostText("ada", 0, "hello")
		w.Join("eve", "dan")
		act := func(name, path string) { sendForm(w, 0, w.Tokens[name], "POST", "/api/v1/"+path, new(any)) }
		account := func(name string) string {
			return "accounts/" + testenv.Must(w.As(simcluster.Visitor, 0).Account(ctx, "@"+name)).ID
		}
		lists := func(viewer, path, want string) {
			w.T.Helper()
			var accounts []struct{ Username string }
			sendForm(w, 0, w.Tokens[viewer], "GET", "/api/v1/"+path, &accounts)
			var names []string
			for _, a := range accounts {
				names = append(names, a.Username)
			}
			slices.Sort(names)
			w.Equal(fmt.Sprintf("%s %s [%s]", viewer, path, want), viewer, path, names)
		}
		ada := account("ada")
		for _, name := range []string{"bob", "dan", "mia"} {
			act(name, ada+"/follow")
			act("ada", account(name)+"/follow")
			act(name, "statuses/"+post+"/favourite")
			act(name, "statuses/"+post+"/reblog")
		}
		act("eve", account("mia")+"/follow")
		act("eve", account("bob")+"/mute")
		act("dan", account("eve")+"/block")
		act("ada", account("bob")+"/mute")
		w.Settle()
		for _, path := range []string{ada + "/followers", ada + "/following", "statuses/" + post + "/favourited_by", "statuses/" + post + "/reblogged_by"} {
			lists(simcluster.Visitor, path, "bob dan mia")
			lists("eve", path, "mia")
			lists("eve", path+"?limit=1", "mia") // hidden accounts do not count towards the page size
		}
		lists("ada", ada+"/followers", "bob dan mia")
		lists("eve", "directory", "ada eve mia")
		lists("eve", "accounts/search?q=bob", "bob")
		w.Equal("true", strings.Contains(sendForm(w, 0, w.Tokens["eve"], "GET", "/v1/posts/"+post+"/likes", nil).Body.String(), `"bob"`))

		familiar := func() bool {
			path := "/api/v1/accounts/familiar_followers?id[]=" + strings.TrimPrefix(ada, "accounts/")
			return strings.Contains(sendForm(w, 0, w.Tokens["eve"], "GET", path, new(any)).Body.String(), `"mia"`)
		}
		w.Equal("true", familiar())
		act("ada", account("eve")+"/block")
		lists("eve", ada+"/followers", "")
		lists("eve", ada+"/following", "")
		w.Equal("false", familiar())
	})
}

// busyPushService requests a ten-minute delay after each message, and reports when each arrived.
type busyPushService chan time.Time

func (b busyPushService) Send(context.Context, delivery.Request) (delivery.Reply, error) {
	b <- time.Now()
	return delivery.Reply{Status: http.StatusTooManyRequests, RetryAfter: 10 * time.Minute}, nil
}

func TestAPushMessageWaitsForRetryAfter(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s, service := simcluster.Scattered.Open(t, simcluster.LAN, nil), make(busyPushService, 100)
		s.Configure = func(_ *config.Config, deps *node.Deps) { deps.Webhooks = service }
		s.RunTest(func(w *simcluster.Simulation) {
			w.Join("ada", "bob")
			key := base64.RawURLEncoding.EncodeToString(testenv.Must(ecdh.P256().GenerateKey(rand.Reader)).PublicKey().Bytes())
			sendForm(w, 0, w.Tokens["ada"], "POST", "/api/v1/push/subscription", new(any), "subscription[endpoint]", "https://push.example/device",
				"subscription[keys][p256dh]", key, "subscription[keys][auth]", strings.Repeat("A", 22), "data[alerts][mention]", "true")
			w.Settle()
			w.PostText("bob", 0, "hello @ada")
			var waiting struct{ Items []social.Job }
			sendForm(w, 0, w.Tokens["ada"], "GET", "/v1/queues/"+social.PushQueue+"/jobs?state=waiting", &waiting)
			if len(service) != 1 || len(waiting.Items) != 1 {
				t.Fatalf("%d messages were sent, and these wait: %+v", len(service), waiting.Items)
			}
			job := waiting.Items[0]
			w.Equal("10m0s the push service answered 429", job.RunAt.Sub(<-service).Round(time.Second), job.Error)
		})
	})
}
