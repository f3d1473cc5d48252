package accounts_test

import (
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/node"
	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/p2p"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/secrets"
	"grapevine/services/social"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

// backend is the server of an application, with one of its keys.
type backend struct {
	*simcluster.Simulation
	key client.ApplicationKey
}

func newBackend(w *simcluster.Simulation, application string) backend {
	n := client.NewApplicationKey{Application: application, Accounts: true}
	return backend{w, testenv.Must(w.Operator().CreateApplicationKey(w.T.Context(), n))}
}

// withBackend runs a test in a sharded community with the members ada, bob and mia, and the application runners.
func withBackend(t *testing.T, test func(backend)) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) { test(newBackend(w, "runners")) })
}

func (w backend) at(node int) *client.Client { return w.holding(w.key.Key, node) }

func (w backend) holding(token string, node int) *client.Client {
	return w.As(simcluster.Visitor, node).With(client.WithToken(token))
}

func (w backend) logIn(node int, id, username string) (social.Session, error) {
	return w.at(node).LogInApplicationUser(w.T.Context(), client.ApplicationLogin{ExternalID: id, Username: username})
}

func (w backend) session(node int, id, username string) social.Session {
	w.T.Helper()
	s, err := w.logIn(node, id, username)
	w.Succeeds(err)
	return s
}

// everywhere checks the status that a token gets on every node.
func (w backend) everywhere(want int, token string) {
	w.T.Helper()
	for i := range w.Nodes {
		if got := w.Ask(i, token, "GET", "/v1/sessions/current"); got.Code != want {
			w.T.Errorf("node %d answers %d %s, want %d", i, got.Code, got.Body, want)
		}
	}
}

func (w backend) revoke(which client.KeyRevocation) {
	w.Succeeds(w.Operator().RevokeApplicationKeys(w.T.Context(), which))
}

// cutOff separates one node from all others.
func (w backend) cutOff(node int) {
	var others []p2p.NodeID
	for i, n := range w.Nodes {
		if i != node {
			others = append(others, n.Name)
		}
	}
	w.Settle()
	w.Net.Partition([]p2p.NodeID{w.Nodes[node].Name}, others)
	w.Settle()
}

// setPassword gives an account a password, by a moderator's reset code.
func (w backend) setPassword(ref string) {
	code := testenv.Must(w.Operator().GiveResetCode(w.T.Context(), ref, social.StaffReset{ShowCode: true})).Code
	w.Succeeds(w.As(simcluster.Visitor, 0).ResetPassword(w.T.Context(), code, simcluster.Password))
}

func TestTheFirstLoginOfAnApplicationsUserCreatesTheAccountAndLaterOnesFindIt(t *testing.T) {
	withBackend(t, func(w backend) {
		ctx := w.T.Context()
		w.Refused(422, "username")(w.logIn(0, "7", ""))
		w.Refused(422, "username")(w.logIn(0, "7", "no spaces"))
		in := client.ApplicationLogin{ExternalID: "7", Username: "Zoe", DisplayName: "Zoë"}
		first := testenv.Must(w.at(0).LogInApplicationUser(ctx, in))
		w.Equal("zoe Zoë", first.User.Username, first.User.DisplayName)
		w.everywhere(200, first.Token)
		for i, name := range []string{"zoe", "bob", "another", "ada", "no spaces"} {
			later := w.session(i, "7", name).User
			w.Equal(first.User.ID+" zoe", later.ID, later.Username)
		}

		zoe := w.holding(first.Token, 1)
		w.Succeeds(zoe.Post(ctx, client.NewPost{Text: "a run"}))
		w.Succeeds(zoe.UpdateUser(ctx, client.Me, client.UserPatch{Username: new("zed")}))
		w.Equal("zed", w.session(2, "7", "zoe").User.Username)
		w.Equal("runners", testenv.Must(zoe.LogIns(ctx, social.PageRequest{})).Items[0].Device)
		w.Refused(401, "wrong")(w.OpenSession(0, "zed", simcluster.Password))
	})
}

func TestAnApplicationsDataIsUsedOnlyToCreateTheAccount(t *testing.T) {
	withBackend(t, func(w backend) {
		logIn := func(data client.Data) (social.Session, error) {
			in := client.ApplicationLogin{ExternalID: "7", Username: "zoe", Data: data}
			return w.at(0).LogInApplicationUser(w.T.Context(), in)
		}
		w.Refused(422, "data")(logIn(client.Data(`{"club":"` + strings.Repeat("a", 4096) + `"}`)))
		const first = `{"shoe":9007199254740993}`
		w.Equal(first, testenv.Must(logIn(first)).User.Data)
		w.Equal(first, testenv.Must(logIn(`{"shoe":2}`)).User.Data)
	})
}

func TestASuspendedUserOfAnApplicationIsToldToAppealOnlyWithAPassword(t *testing.T) {
	withBackend(t, func(w backend) {
		w.session(0, "7", "zoe")
		w.session(0, "8", "kim")
		w.setPassword("@kim")
		club{Simulation: w.Simulation}.suspend("@zoe")
		club{Simulation: w.Simulation}.suspend("@kim")
		w.Refused(403, "contact the moderators")(w.logIn(0, "7", "zoe"))
		w.Refused(403, "POST /v1/appeals")(w.logIn(0, "8", "kim"))
	})
}

func TestFiveFirstLoginsAtOnceAllGetOneAccount(t *testing.T) {
	withBackend(t, func(w backend) {
		const rounds = 12
		for round := range rounds {
			var all sync.WaitGroup
			sessions, errs := make([]social.Session, len(w.Nodes)), make([]error, len(w.Nodes))
			names := []int{1, 2, len(w.Nodes)}[round%3] // how many usernames the calls ask for
			name := func(node int) string { return fmt.Sprintf("u%d_%d", round, node%names) }
			for i := range w.Nodes {
				all.Go(func() { sessions[i], errs[i] = w.logIn(i, fmt.Sprint(round), name(i)) })
			}
			all.Wait()
			w.Succeeds(errors.Join(errs...))
			made := sessions[0].User
			for i, s := range sessions {
				w.Equal(made.ID, s.User.ID)
				w.everywhere(200, s.Token)
				if name(i) != made.Username { // it is free again
					w.Refused(404, "")(w.As("ada", 0).Account(w.T.Context(), "@"+name(i)))
				}
			}
			w.Equal(made.ID, testenv.Must(w.As("ada", 0).Account(w.T.Context(), "@"+made.Username)).ID)
		}
		w.Settle()
		members := testenv.Must(w.As("ada", 0).Users(w.T.Context(), social.PageRequest{Limit: social.MaxPage}))
		w.Equal(fmt.Sprint(3+rounds), len(members.Items))
	})
}

func TestAfterASplitAnApplicationsUserLogsInToTheOlderOfTwoAccounts(t *testing.T) {
	withBackend(t, func(w backend) {
		ctx, known := w.T.Context(), w.session(0, "known", "known")
		w.Settle()
		side := func(nodes ...int) (names []p2p.NodeID) {
			for _, i := range nodes {
				names = append(names, w.Nodes[i].Name)
			}
			return names
		}
		w.Net.Partition(side(0, 1, 2), side(3, 4)) // each has a copy of everything
		w.Settle()
		w.Equal(known.User.ID+" "+known.User.ID, w.session(1, "known", "x").User.ID, w.session(4, "known", "x").User.ID)
		older := w.session(4, "7", "zoe")
		w.Settle() // IDs sort by time
		newer := w.session(1, "7", "zoe")
		w.Equal("true", older.User.ID < newer.User.ID)

		w.Net.Heal()
		w.Converge()
		w.Settle()
		for i := range w.Nodes {
			u := w.session(i, "7", "zoe").User
			w.Equal(older.User.ID+" zoe", u.ID, u.Username)
		}
		renamed := testenv.Must(w.holding(newer.Token, 0).Account(ctx, client.Me))
		w.Equal("true", strings.HasPrefix(renamed.Username, "zoe_"))

		w.Succeeds(w.at(0).LogOutApplicationUser(ctx, "7"))
		w.everywhere(401, older.Token)
		w.everywhere(401, newer.Token)
		w.Succeeds(w.at(0).DeleteApplicationUser(ctx, "7"))
		w.Refused(404, "")(w.As("ada", 0).Account(ctx, older.User.ID))
		w.Refused(404, "")(w.As("ada", 0).Account(ctx, newer.User.ID))
	})
}

func TestANodeThatCannotReachAUsersAccountCreatesNoOther(t *testing.T) {
	withBackend(t, func(w backend) {
		ctx, at, id := w.T.Context(), 1, "0"
		for !w.OwnsSlot(at, schema.User(social.Operators).Slot) { // so that it can check the key
			at++
		}
		for n := 1; w.OwnsSlot(at, schema.User(schema.ApplicationIdentityID("runners", id)).Slot); n++ {
			id = fmt.Sprint(n)
		}
		first := w.session(0, id, "zoe")
		w.cutOff(at)
		w.Refused(503, "")(w.logIn(at, id, "another"))
		w.Refused(503, "")(w.at(at).LogOutApplicationUser(ctx, id))
		w.Refused(503, "")(w.at(at).DeleteApplicationUser(ctx, id))
		w.Net.Heal()
		w.Converge()
		w.Settle()
		w.Equal(first.User.ID, w.session(at, id, "another").User.ID)
	})
}

func TestAnApplicationReachesOnlyTheAccountsThatItCreated(t *testing.T) {
	withBackend(t, func(w backend) {
		ctx, zoe := w.T.Context(), w.session(0, "7", "zoe")
		ada := testenv.Must(w.As("ada", 0).Account(ctx, client.Me))
		for _, id := range []string{"ada", "@ada", ada.ID} {
			w.Refused(409, "username")(w.logIn(1, id, "ada"))
			w.Refused(404, "external_id")(w.at(2).LogOutApplicationUser(ctx, id))
			w.Refused(404, "external_id")(w.at(3).DeleteApplicationUser(ctx, id))
		}
		w.Refused(409, "username")(w.logIn(1, "8", "zoe"))

		other := newBackend(w.Simulation, "cyclists")
		w.Refused(409, "username")(other.logIn(1, "7", "zoe"))
		w.Refused(404, "external_id")(other.at(2).DeleteApplicationUser(ctx, "7"))
		w.Equal("false", other.session(1, "7", "cyd").User.ID == zoe.User.ID)
		w.Succeeds(other.at(2).DeleteApplicationUser(ctx, "7"))
		w.everywhere(200, zoe.Token)
		w.everywhere(200, w.Tokens["ada"])
		w.everywhere(401, w.key.Key)

		w.Equal(zoe.User.ID, newBackend(w.Simulation, "runners").session(4, "7", "x").User.ID)
	})
}

func TestAnExternalIDIsAnyTextAndIsComparedExactly(t *testing.T) {
	withBackend(t, func(w backend) {
		longest := strings.Repeat("𝒜", social.MaxExternalID)
		for i, id := range []string{"a", "A", " a", "auth0|5/../?#%", "\u00e9", "e\u0301", "zoe@example.org", longest} {
			name := fmt.Sprint("user", i)
			w.Equal(name+" "+name, w.session(0, id, name).User.Username, w.session(1, id, "x").User.Username)
		}
		for _, id := range []string{"", longest + "a", "a\x00b", "a\n", "\xff"} {
			w.Refused(422, "external_id")(w.logIn(0, id, "zoe"))
			w.Refused(422, "external_id")(w.at(0).DeleteApplicationUser(w.T.Context(), id))
		}
		w.Equal("[]", w.Remains([]string{"zoe@example.org"}))
	})
}

func TestRevokingAKeyEndsItsLoginsOnEveryNode(t *testing.T) {
	withBackend(t, func(w backend) {
		ctx, second := w.T.Context(), newBackend(w.Simulation, "runners")
		made, found, kept := w.session(0, "7", "zoe"), w.session(1, "7", "x"), second.session(2, "7", "x")
		renewed := testenv.Must(w.holding(found.Token, 3).Renew(ctx)).Token
		stranger := newBackend(w.Simulation, "cyclists").session(0, "7", "cyd")
		var listener simcluster.Account
		listener.Session.Token = made.Token
		stream := w.Listen(4, &listener, "home", "")
		w.everywhere(200, renewed) // which fills the caches

		w.revoke(client.KeyRevocation{ID: w.key.ID})
		for _, token := range []string{made.Token, found.Token, renewed} {
			w.everywhere(401, token)
		}
		w.everywhere(200, kept.Token)
		w.Equal("1", len(testenv.Must(w.holding(kept.Token, 0).LogIns(ctx, social.PageRequest{})).Items))
		select {
		case <-stream.Ended:
		case <-time.After(16 * time.Second):
			w.T.Error("the stream is still open")
		}

		w.revoke(client.KeyRevocation{Application: "runners"})
		w.everywhere(401, kept.Token)
		w.everywhere(200, stranger.Token)
		w.Settle() // a key of the same millisecond would be revoked too
		again := newBackend(w.Simulation, "runners").session(0, "7", "x")
		w.Equal(made.User.ID, again.User.ID)
		w.everywhere(200, again.Token)
	})
}

func TestTheLoginsOfAKeptKeyEndWhenARotationReplacesIt(t *testing.T) {
	for replaced, want := range map[string]int{"push-key": 200, "api-keys": 401} {
		t.Run(replaced, func(t *testing.T) {
			withBackend(t, func(w backend) {
				ctx, zoe, next := w.T.Context(), w.session(0, "7", "zoe"), secrets.Secret{9, 9}
				w.everywhere(200, zoe.Token)
				rotation := client.NewSecret{Secret: hex.EncodeToString(next[:]), Replace: []string{replaced}}
				rotation.Keep = []string{"application_key~" + w.key.ID}
				w.Succeeds(w.Operator().RotateSecret(ctx, rotation))
				operator := w.holding(next.OperatorToken(), 0)
				for testenv.Must(operator.Secret(ctx)).Rotation != nil {
					time.Sleep(time.Second)
				}
				w.Settle()
				w.everywhere(want, zoe.Token)
				w.Equal(fmt.Sprint(want == 401), testenv.Must(operator.ApplicationKeys(ctx)).Items[0].Revoked)
			})
		})
	}
}

func TestAMistypedNameMakesNoOtherApplication(t *testing.T) {
	withBackend(t, func(w backend) {
		for name, says := range map[string]string{"runners ": "white space", "Runners": "only in case"} {
			wanted := client.NewApplicationKey{Application: name, Accounts: true}
			w.Refused(422, says)(w.Operator().CreateApplicationKey(w.T.Context(), wanted))
		}
	})
}

func TestAProfileThatIsTooLongKeepsOnlyANewUserOut(t *testing.T) {
	withBackend(t, func(w backend) {
		long := strings.Repeat("a", 500)
		login := client.ApplicationLogin{ExternalID: "7", Username: "zoe", DisplayName: long}
		w.Refused(422, "64 characters")(w.at(0).LogInApplicationUser(w.T.Context(), login))
		w.Refused(422, "")(w.logIn(0, "7", long))
		w.session(0, "7", "zoe")
		login.Username = long
		w.Succeeds(w.at(1).LogInApplicationUser(w.T.Context(), login))
	})
}

func TestANodeThatCannotCheckAKeyAcceptsNoneOfItsLogins(t *testing.T) {
	withBackend(t, func(w backend) {
		at, id := 1, "0"
		for w.OwnsSlot(at, schema.User(social.Operators).Slot) {
			at++
		}
		for n := 1; !w.OwnsSlot(at, schema.User(schema.ApplicationIdentityID("runners", id)).Slot); n++ {
			id = fmt.Sprint(n)
		}
		ended := w.session(0, id, "zoe")
		w.Succeeds(w.at(0).LogOutApplicationUser(w.T.Context(), id))
		valid := w.session(0, id, "zoe")
		w.cutOff(at)
		w.Refused(503, "")(w.holding(valid.Token, at).CurrentSession(w.T.Context()))
		w.Refused(401, "")(w.holding(ended.Token, at).CurrentSession(w.T.Context()))
		w.Refused(503, "")(w.logIn(at, id, "zoe"))

		w.revoke(client.KeyRevocation{ID: w.key.ID})
		w.Net.Heal()
		w.Converge()
		w.Settle()
		w.everywhere(401, valid.Token)
	})
}

func TestALoginDoesNotOutliveItsKey(t *testing.T) {
	withBackend(t, func(w backend) {
		ctx, n := w.T.Context(), client.NewApplicationKey{Application: "runners", Accounts: true, Days: 1}
		w.key = testenv.Must(w.Operator().CreateApplicationKey(ctx, n))
		zoe := w.session(0, "7", "zoe")
		renewed := testenv.Must(w.holding(zoe.Token, 1).Renew(ctx))
		w.Equal("true true", zoe.ExpiresAt.Equal(w.key.ExpiresAt), renewed.ExpiresAt.Equal(w.key.ExpiresAt))

		// It works with Mastodon's API, but gets no grant, which would never end.
		w.Equal("200", w.Ask(2, zoe.Token, "GET", "/api/v1/accounts/verify_credentials").Code)
		app := registerOAuthApp(w.Simulation)
		consent := func(token string) bool {
			reply := app.post(3, "", "/oauth/authorize", nil,
				"response_type", "code", "redirect_uri", oauthRedirect, "login_token", token)
			return strings.Contains(reply.Header().Get("Location"), "code=")
		}
		w.Equal("true false", consent(w.Tokens["ada"]), consent(zoe.Token))

		w.SkipTime(25 * time.Hour)
		w.everywhere(401, renewed.Token)
	})
}

func TestAnApplicationEndsAUsersLoginsAndDeletesTheAccount(t *testing.T) {
	withBackend(t, func(w backend) {
		ctx, first, other := w.T.Context(), w.session(0, "7", "zoe"), w.session(0, "8", "yan")
		w.Succeeds(w.at(1).LogOutApplicationUser(ctx, "7"))
		w.everywhere(401, first.Token)
		second := w.session(2, "7", "x")
		w.everywhere(200, second.Token)

		w.Succeeds(w.at(3).DeleteApplicationUser(ctx, "7"))
		w.Refused(404, "external_id")(w.at(4).DeleteApplicationUser(ctx, "7"))
		next := w.session(4, "7", "zed")
		w.Equal("false", next.User.ID == first.User.ID)
		w.everywhere(401, second.Token)
		w.everywhere(200, other.Token)

		w.Succeeds(w.at(0).DeleteApplicationUser(ctx, "7"))
		w.Settle()
		w.Refused(409, "is taken")(w.logIn(0, "7", "zoe"))
		w.Equal("zia", w.session(0, "7", "zia").User.Username)
	})
}

func TestDeletingASuspendedAccountIsNoWayAroundTheSuspension(t *testing.T) {
	withBackend(t, func(w backend) {
		ctx, zoe := w.T.Context(), w.session(0, "7", "zoe")
		w.Moderate(0, social.NewAction{Action: social.ActSuspend, User: "@zoe"})
		w.everywhere(401, zoe.Token)
		w.Refused(403, "suspended")(w.logIn(1, "7", "another"))
		w.Moderate(0, social.NewAction{Action: social.ActRestore, User: zoe.User.ID})
		w.everywhere(200, w.session(1, "7", "x").Token)

		w.Moderate(0, social.NewAction{Action: social.ActSuspend, User: "@zoe"})
		w.Succeeds(w.at(2).DeleteApplicationUser(ctx, "7"))
		w.Refused(403, "accepts no sign-up")(w.logIn(3, "7", "another"))
		w.Settle()
		w.Refused(403, "accepts no sign-up")(w.logIn(3, "7", "another"))
	})
}

func TestTheRulesForSignUpsDoNotApplyToAnApplication(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := simcluster.Sharded.Open(t, simcluster.LAN, nil)
		s.Configure = func(cfg *config.Config, _ *node.Deps) { cfg.SignUpsPerMinute = 1 }
		s.Run(func() {
			w := newBackend(s, "runners")
			for i, patch := range []social.SettingsPatch{
				{SignUp: new(social.SignUpApproval), IPDays: new(30)}, {SignUp: new(social.SignUpClosed)},
				{RequireEmail: new(true)}, {ProofOfWork: new(true)}, {MembersOnly: new(true)},
			} {
				w.Succeeds(w.Operator().ChangeSettings(t.Context(), patch))
				w.Settle()
				made := w.session(0, fmt.Sprint(i), fmt.Sprint("user", i))
				w.everywhere(200, made.Token)
				w.Equal("[]", testenv.Must(w.Operator().AccountLinks(t.Context(), made.User.ID)).IPs)
			}
		})
	})
}

func TestTheLinkToAnApplicationOutlastsAResetAndSingleSignOn(t *testing.T) {
	withClub(t, func(c club) {
		ctx, w := c.T.Context(), newBackend(c.Simulation, "runners")
		zoe := w.session(0, "7", "zoe")
		w.Refused(404, "not linked")(w.Operator().IdentityLinkOf(ctx, "@zoe"))
		w.setPassword("@zoe")
		w.everywhere(401, zoe.Token)
		w.Equal("[]", testenv.Must(w.holding(w.session(1, "7", "x").Token, 1).Access(ctx, "", social.PageRequest{})).Items)
		w.Succeeds(c.link("2", "zoe", simcluster.Password))
		w.Succeeds(w.Operator().RemoveIdentityLink(ctx, "@zoe"))
		makeOnly(c)
		w.Settle()
		w.Equal(zoe.User.ID, w.session(2, "7", "x").User.ID)
		w.everywhere(200, w.session(3, "8", "yan").Token)
	})
}

func TestARestoredAccountIsItsApplicationsAgainUnlessTheUserHasAnother(t *testing.T) {
	withClub(t, func(c club) {
		ctx, w := c.T.Context(), newBackend(c.Simulation, "runners")
		zoe, _ := w.session(0, "7", "zoe"), w.session(0, "8", "yan")
		w.Settle()
		backup := testenv.Must(os.Create(filepath.Join(w.T.TempDir(), "backup")))
		defer backup.Close()
		operator := client.New("http://"+string(w.Nodes[0].Name), client.WithToken(w.Tokens["operator"]),
			client.WithHTTPClient(&http.Client{Transport: c}))
		w.Succeeds(operator.BackUp(ctx, backup, client.BackupOptions{}, nil))
		w.Succeeds(errors.Join(w.at(0).DeleteApplicationUser(ctx, "7"), w.at(0).DeleteApplicationUser(ctx, "8")))
		w.SkipTime(time.Minute)
		newer := w.session(0, "8", "newer")

		w.Succeeds(w.Operator().RestoreAccount(ctx, backup, client.AccountChoice{Account: "@zoe"}))
		notes := testenv.Must(w.Operator().RestoreAccount(ctx, backup, client.AccountChoice{Account: "@yan"})).Notes
		w.Settle()
		w.Equal(zoe.User.ID+" "+newer.User.ID, w.session(1, "7", "x").User.ID, w.session(1, "8", "x").User.ID)
		w.Equal("true", strings.Contains(fmt.Sprint(notes), "link to the application runners was left out"))
	})
}
