package accounts_test

import (
	"crypto/ecdh"
	"crypto/rand"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/secrets"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/testnet/signintest"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

// origin is a sort of issuer.
type origin string

const (
	memberLogIn      origin = "a login"
	applicationLogIn origin = "a login of an application"
	operatorToken    origin = "the operator token"
)

var (
	anyLogIn  = []origin{memberLogIn, applicationLogIn}
	anyIssuer = []origin{memberLogIn, applicationLogIn, operatorToken}
)

// issuer has a token that creates access. Unless that is the operator's, it belongs to the admin zoe.
type issuer struct {
	club
	app    backend
	origin origin
	token  string
	secret secrets.Secret // after a rotation
}

func withIssuer(t *testing.T, o origin, test func(*issuer)) {
	withClub(t, func(c club) {
		w := &issuer{club: c, app: newBackend(c.Simulation, "runners"), origin: o, token: c.Tokens[simcluster.Operator]}
		w.Join("bob", "cy")
		w.app.session(0, "7", "zoe")
		w.app.setPassword("@zoe")
		w.Succeeds(w.Operator().SetRole(w.T.Context(), "@zoe", social.RoleAdmin))
		w.Settle()
		switch w.Tokens["zoe"] = w.logIn(); o {
		case memberLogIn:
			w.token = w.logIn()
		case applicationLogIn:
			w.token = w.app.session(0, "7", "zoe").Token
		}
		w.Settle()
		test(w)
	})
}

func (w *issuer) logIn() string {
	return testenv.Must(w.OpenSession(0, "zoe", simcluster.Password)).Token
}

func (w *issuer) api() *client.Client { return w.app.holding(w.token, 1) }

// works tells a refusal from any other error.
func (w *issuer) works(results ...any) bool {
	w.T.Helper()
	err := simcluster.ErrorOf(results...)
	if status := client.StatusOf(err); err != nil && (status < 401 || status > 404) {
		w.T.Errorf("neither accepted nor refused: %v", err)
	}
	return err == nil
}

// receives reports whether a URL gets a request for a mention of zoe.
func (w *issuer) receives(url string) bool {
	before := len(w.Hooks.Bodies(url))
	_, _ = w.As("bob", 0).Post(w.T.Context(), client.NewPost{Text: "@zoe hello"})
	w.Settle()
	return len(w.Hooks.Bodies(url)) > before
}

// grant says who can create a kind of access, and how. It returns a function that tries the access, once.
type grant struct {
	by     []origin
	family store.Family
	create func(w *issuer) (works func() bool)
}

func grants() map[social.AccessKind]grant {
	member := []origin{memberLogIn}
	return map[social.AccessKind]grant{
		social.AccessLogIn: {anyLogIn, schema.FamilyLogIn, func(w *issuer) func() bool {
			return func() bool { return w.works(w.api().CurrentSession(w.T.Context())) }
		}},
		social.AccessApp:            {member, schema.FamilyGrant, grantApp},
		social.AccessPush:           {anyLogIn, schema.FamilyPush, grantPush},
		social.AccessWebhook:        {anyIssuer, schema.FamilyWebhook, grantWebhook},
		social.AccessS3Key:          {anyLogIn, schema.FamilyAccessKey, grantAccessKey},
		social.AccessWorkerToken:    {anyLogIn, schema.FamilyWorkerToken, grantWorkerToken},
		social.AccessScheduledPost:  {anyLogIn, schema.FamilyJob, grantScheduledPost},
		social.AccessAutoDelete:     {anyLogIn, schema.FamilyAutoDelete, grantAutoDelete},
		social.AccessInvitation:     {anyIssuer, schema.FamilyInvite, grantInvitation},
		social.AccessResetCode:      {anyIssuer, schema.FamilyCredential, grantResetCode},
		social.AccessApplicationKey: {[]origin{operatorToken}, schema.FamilyApplicationKey, grantApplicationKey},
		social.AccessEmail:          {member, schema.FamilyCredential, grantEmail},
		social.AccessPasskey:        {member, schema.FamilyPasskey, grantPasskey},
		social.AccessSingleSignOn:   {member, schema.FamilyIdentity, grantSingleSignOn},
	}
}

func grantApp(w *issuer) func() bool {
	app := registerOAuthApp(w.Simulation)
	reply := app.post(0, "", "/oauth/authorize", nil,
		"response_type", "code", "redirect_uri", oauthRedirect, "login_token", w.token)
	code := testenv.Must(url.Parse(reply.Header().Get("Location"))).Query().Get("code")
	token := app.token("", "/oauth/token", "grant_type", "authorization_code", "code", code, "redirect_uri", oauthRedirect)
	return func() bool { return w.works(w.app.holding(token, 2).CurrentSession(w.T.Context())) }
}

func grantPush(w *issuer) func() bool {
	const endpoint = "https://push.example/device"
	key := base64.RawURLEncoding.EncodeToString(testenv.Must(ecdh.P256().GenerateKey(rand.Reader)).PublicKey().Bytes())
	sendForm(w.Simulation, 0, w.token, "POST", "/api/v1/push/subscription", new(any),
		"subscription[endpoint]", endpoint, "subscription[keys][p256dh]", key,
		"subscription[keys][auth]", strings.Repeat("A", 22), "data[alerts][mention]", "true")
	return func() bool { return w.receives(endpoint) }
}

func grantWebhook(w *issuer) func() bool {
	wanted := client.NewWebhook{URL: "https://example.com/hook", Events: []string{"mention"}}
	if w.origin == operatorToken {
		wanted.Events = []string{social.PostCreated}
	}
	w.Succeeds(w.api().CreateWebhook(w.T.Context(), wanted))
	return func() bool { return w.receives(wanted.URL) }
}

func grantAccessKey(w *issuer) func() bool {
	key := testenv.Must(w.api().CreateAccessKey(w.T.Context(), client.NewAccessKey{}))
	return func() bool {
		_, _, err := w.Nodes[2].Objects().Authenticate(w.T.Context(), key.AccessKey)
		return social.KindOf(err) != social.NotFound && w.works(err)
	}
}

func grantWorkerToken(w *issuer) func() bool {
	token := testenv.Must(w.api().CreateWorkerToken(w.T.Context(), "work", client.NewWorkerToken{})).Token
	return func() bool {
		return w.works(w.app.holding(token, 2).LeaseJobs(w.T.Context(), "work", client.LeaseJobs{}))
	}
}

func grantScheduledPost(w *issuer) func() bool {
	due := time.Now().Add(5 * time.Minute)
	w.Succeeds(w.api().SchedulePost(w.T.Context(), client.NewPost{Text: "later"}, due))
	return func() bool {
		time.Sleep(time.Until(due))
		w.Settle()
		page, err := w.As("bob", 0).UserPosts(w.T.Context(), "@zoe", social.PageRequest{})
		return w.works(err) && page.Items[0].Text == "later"
	}
}

// grantAutoDelete is tried last, since that takes days.
func grantAutoDelete(w *issuer) func() bool {
	old := testenv.Must(w.api().Post(w.T.Context(), client.NewPost{Text: "old"})).ID
	w.Succeeds(w.api().SetAutoDelete(w.T.Context(), social.AutoDelete{Days: 1}))
	return func() bool {
		bob := w.As("bob", 0)
		w.SkipTime(72 * time.Hour)
		time.Sleep(5 * time.Minute)
		return w.works(bob.Account(w.T.Context(), "@zoe")) && !w.works(bob.GetPost(w.T.Context(), old))
	}
}

func grantInvitation(w *issuer) func() bool {
	code := testenv.Must(w.api().Invite(w.T.Context(), social.NewInvite{})).Code
	return func() bool {
		w.configure(social.SettingsPatch{SignUp: new(social.SignUpInvite)})
		guest := client.SignUp{Username: "guest", Password: simcluster.Password, Invite: code}
		return w.works(w.visitor.SignUp(w.T.Context(), guest))
	}
}

func grantResetCode(w *issuer) func() bool {
	code := testenv.Must(w.api().GiveResetCode(w.T.Context(), "@cy", social.StaffReset{})).Code
	return func() bool { return w.works(w.visitor.ResetPassword(w.T.Context(), code, "another password")) }
}

func grantApplicationKey(w *issuer) func() bool {
	return func() bool { return w.Ask(2, w.app.key.Key, "GET", "/v1/changes").Code == http.StatusOK }
}

func grantEmail(w *issuer) func() bool {
	for _, address := range []string{"zoe@example.org", "thief@example.org"} {
		w.Mailed()
		w.Succeeds(w.api().SetEmail(w.T.Context(), address, simcluster.Password))
		w.Succeeds(w.visitor.ConfirmEmail(w.T.Context(), w.Mailed()[0].Code))
	}
	return func() bool {
		w.Mailed()
		w.Succeeds(w.visitor.AskForReset(w.T.Context(), client.LostPassword{Username: "zoe"}))
		return len(w.Mailed()) > 0
	}
}

// grantPasskey comes after everything that logs in with the password alone.
func grantPasskey(w *issuer) func() bool {
	key := &signintest.Key{ID: "a key", Origin: site, VerifiesUser: true}
	options := testenv.Must(w.api().PasskeyOptions(w.T.Context(), simcluster.Password))
	w.Succeeds(w.api().AddPasskey(w.T.Context(), key.Create(options)))
	return func() bool { return w.works(useKey(w.Simulation, key, client.FirstFactor{})) }
}

func grantSingleSignOn(w *issuer) func() bool {
	w.Succeeds(w.link("2", "zoe", simcluster.Password))
	return func() bool { return w.signOn("2").Ticket != "" }
}

// event says to which issuers something can happen, and makes it happen.
type event struct {
	to     []origin
	happen func(w *issuer, keep ...string)
}

func events() map[social.AccessEvent]event {
	return map[social.AccessEvent]event{
		social.EventLogOut: {anyLogIn, func(w *issuer, _ ...string) { w.Succeeds(w.api().LogOut(w.T.Context())) }},
		social.EventLogInRevoked: {anyLogIn, func(w *issuer, keep ...string) {
			w.Succeeds(w.As("zoe", 2).EndLogIn(w.T.Context(), w.logInID(), keep...))
		}},
		social.EventLogOutEverywhere: {anyLogIn, func(w *issuer, keep ...string) {
			w.Succeeds(w.As("zoe", 2).LogOutEverywhere(w.T.Context(), keep...))
		}},
		social.EventPasswordChange: {anyLogIn, func(w *issuer, keep ...string) {
			change := client.NewPassword{Current: simcluster.Password, New: "another password", Keep: keep}
			w.Succeeds(w.As("zoe", 2).SetPassword(w.T.Context(), client.Me, change))
		}},
		social.EventReset: {anyLogIn, func(w *issuer, _ ...string) { w.app.setPassword("@zoe") }},
		social.EventSuspension: {anyLogIn, func(w *issuer, _ ...string) {
			for _, act := range []social.Act{social.ActSuspend, social.ActRestore} {
				w.Succeeds(w.Operator().Moderate(w.T.Context(), social.NewAction{Action: act, User: "@zoe", Reason: "a test"}))
			}
		}},
		social.EventDemotion: {anyLogIn, func(w *issuer, _ ...string) {
			for _, role := range []social.Role{social.RoleMember, social.RoleAdmin} {
				w.Succeeds(w.Operator().SetRole(w.T.Context(), "@zoe", role))
			}
		}},
		social.EventDeletion: {anyLogIn, func(w *issuer, _ ...string) {
			w.Succeeds(w.As("zoe", 2).DeleteUser(w.T.Context(), client.Me, simcluster.Password))
		}},
		social.EventKeyReplaced: {[]origin{applicationLogIn}, func(w *issuer, _ ...string) {
			w.app.revoke(client.KeyRevocation{ID: w.app.key.ID, KeepCreated: true})
		}},
		social.EventKeyRevoked: {[]origin{applicationLogIn}, func(w *issuer, _ ...string) {
			w.app.revoke(client.KeyRevocation{ID: w.app.key.ID})
		}},
		social.EventRotation: {[]origin{applicationLogIn, operatorToken}, (*issuer).rotate},
	}
}

func (w *issuer) logInID() string {
	all := testenv.Must(w.api().LogIns(w.T.Context(), social.PageRequest{})).Items
	return all[slices.IndexFunc(all, func(l social.LogIn) bool { return l.Current })].ID
}

func (w *issuer) rotate(keep ...string) {
	w.secret[1]++
	rotation := client.NewSecret{Secret: hex.EncodeToString(w.secret[:]), Keep: keep}
	w.Succeeds(w.Operator().RotateSecret(w.T.Context(), rotation))
	w.Tokens[simcluster.Operator] = w.secret.OperatorToken()
	w.Eventually("the rotation ends", func() error {
		if s, err := w.Operator().Secret(w.T.Context()); err != nil || s.Rotation != nil {
			return fmt.Errorf("%+v, %w", s.Rotation, err)
		}
		return nil
	})
}

func kindsEndingWith(last social.AccessKind) []social.AccessKind {
	return append(slices.DeleteFunc(social.AccessKinds(), func(k social.AccessKind) bool { return k == last }), last)
}

// createAll creates each kind that the issuer can.
func (w *issuer) createAll() map[social.AccessKind]func() bool {
	all, works := grants(), map[social.AccessKind]func() bool{}
	for _, kind := range kindsEndingWith(social.AccessPasskey) {
		if slices.Contains(all[kind].by, w.origin) {
			works[kind] = all[kind].create(w)
		}
	}
	w.Settle()
	return works
}

func (w *issuer) expect(all map[social.AccessKind]func() bool, shouldWork func(social.AccessKind) bool) {
	w.Settle()
	for _, kind := range kindsEndingWith(social.AccessAutoDelete) {
		if works := all[kind]; works != nil && works() != shouldWork(kind) {
			w.T.Errorf("%s: works is not %v", kind, shouldWork(kind))
		}
	}
}

func TestEachEventEndsExactlyWhatTheTableSays(t *testing.T) {
	t.Parallel()
	for name, e := range events() {
		for _, o := range anyIssuer {
			isHit := slices.Contains(e.to, o)
			if !isHit && !social.AccessApplicationKey.EndsWith(name) {
				continue // zoe has nothing to do with the operator token
			}
			t.Run(fmt.Sprint(name, " and ", o), func(t *testing.T) {
				withIssuer(t, o, func(w *issuer) {
					all := w.createAll()
					e.happen(w)
					w.expect(all, func(k social.AccessKind) bool {
						// The key is the one that is revoked, and a code is signed with the secret, whoever has issued it.
						isOwn := k == social.AccessApplicationKey || k == social.AccessResetCode && name == social.EventRotation
						return !k.EndsWith(name) || !isHit && !isOwn
					})
				})
			})
		}
	}
}

func TestWhatWouldEndIsListedAndCanBeKept(t *testing.T) {
	t.Parallel()
	for _, name := range []social.AccessEvent{
		social.EventLogInRevoked, social.EventLogOutEverywhere, social.EventPasswordChange, social.EventRotation,
	} {
		t.Run(string(name), func(t *testing.T) {
			o, owner, want := memberLogIn, "zoe", "[webhook access_key worker_token scheduled_post auto_delete invitation]"
			if name == social.EventRotation {
				o, owner, want = operatorToken, simcluster.Operator, "[webhook invitation application_key]"
			}
			withIssuer(t, o, func(w *issuer) {
				all, ending := w.createAll(), social.EndingAll
				if name == social.EventLogInRevoked {
					ending = w.logInID()
				}
				var keep []string
				var kinds []social.AccessKind
				for _, a := range testenv.Must(w.As(owner, 0).Access(w.T.Context(), ending, social.PageRequest{})).Items {
					keep, kinds = append(keep, a.ID), append(kinds, a.Kind)
				}
				w.Equal(want, kinds)
				events()[name].happen(w, keep...)
				w.expect(all, func(k social.AccessKind) bool { return slices.Contains(kinds, k) || !k.EndsWith(name) })
			})
		})
	}
}

func TestWhatWasKeptEndsWithTheNextRotation(t *testing.T) {
	withIssuer(t, operatorToken, func(w *issuer) {
		works, id := grantApplicationKey(w), "application_key~"+w.app.key.ID
		w.rotate(id)
		w.Equal("true", works())
		w.rotate()
		w.Equal("false", works())
		again := client.NewSecret{Secret: strings.Repeat("ab", 32), Keep: []string{id}}
		w.Refused(422, "keep")(w.Operator().RotateSecret(w.T.Context(), again))
		w.Refused(409, "create another")(w.Operator().EnableAccess(w.T.Context(), id))
	})
}

func TestNothingEndsIfAnIDToKeepIsWrong(t *testing.T) {
	withIssuer(t, memberLogIn, func(w *issuer) {
		works := grantAccessKey(w)
		others := testenv.Must(w.Operator().Invite(w.T.Context(), social.NewInvite{})).Code
		for _, id := range []string{"webhook~nothing", "email", "invitation~" + others, "no kind"} {
			w.Refused(422, "keep")(w.api().LogOutEverywhere(w.T.Context(), id))
		}
		w.Equal("true", works())
	})
}

func TestWhoChangesAWebhookBecomesItsIssuer(t *testing.T) {
	withIssuer(t, memberLogIn, func(w *issuer) {
		const thiefs = "https://example.com/thief"
		wanted := client.NewWebhook{URL: "https://example.com/own", Events: []string{"mention"}}
		hook := testenv.Must(w.As("zoe", 0).CreateWebhook(w.T.Context(), wanted))
		w.Succeeds(w.api().UpdateWebhook(w.T.Context(), hook.ID, social.WebhookPatch{URL: new(thiefs)}))
		w.Equal("true", w.receives(thiefs))
		events()[social.EventLogInRevoked].happen(w)
		w.Succeeds(w.As("zoe", 0).UpdateWebhook(w.T.Context(), hook.ID, social.WebhookPatch{Description: new("still off")}))
		w.Equal("false", w.receives(thiefs))
	})
}

func TestWhatARevokedKeyHasLeftStaysEndedAfterItsExpiry(t *testing.T) {
	withIssuer(t, applicationLogIn, func(w *issuer) {
		revoked := grantAccessKey(w)
		events()[social.EventKeyRevoked].happen(w)
		w.token = newBackend(w.Simulation, "runners").session(0, "7", "zoe").Token
		expired := grantAccessKey(w)
		w.SkipTime(400 * 24 * time.Hour)
		newBackend(w.Simulation, "runners") // which removes the expired keys
		w.Equal("false true", revoked(), expired())
	})
}

func TestRevokingAKeyEndsWhatReplacingItHasKeptAndIsNotUndone(t *testing.T) {
	withIssuer(t, applicationLogIn, func(w *issuer) {
		works := grantAccessKey(w)
		var after []bool
		for _, e := range []social.AccessEvent{social.EventKeyReplaced, social.EventKeyRevoked, social.EventKeyReplaced} {
			events()[e].happen(w)
			w.Settle()
			after = append(after, works())
		}
		w.Equal("[true false false]", after)
		all := client.KeyRevocation{Application: "runners", KeepCreated: true}
		w.Refused(422, "keep_created")(w.Operator().RevokeApplicationKeys(w.T.Context(), all))
	})
}

func TestAnInvitationOutlastsItsIssuerOnceOtherStaffHaveEnabledIt(t *testing.T) {
	withIssuer(t, memberLogIn, func(w *issuer) {
		ctx, works := w.T.Context(), grantInvitation(w)
		w.Succeeds(w.Operator().SetRole(ctx, "@zoe", social.RoleMember))
		listed := testenv.Must(w.Operator().Invites(ctx, social.PageRequest{})).Items[0]
		w.Equal("demotion false", listed.EndedBy, works())
		w.Refused(403, "role")(w.api().EnableAccess(ctx, "invitation~"+listed.Code))
		w.Succeeds(w.Operator().EnableAccess(ctx, "invitation~"+listed.Code))
		w.Equal("true", works())
	})
}

// dropIssuer leaves a row as the previous release would have written it.
func (w *issuer) dropIssuer(row store.Key) {
	drop := schema.Set(row, schema.Text(schema.FieldIssuer, ""))
	w.Succeeds(w.Nodes[0].Store().Write(w.T.Context(), store.Write{Mutations: []store.Mutation{drop}}))
	w.Settle()
}

func TestAKeyOfAnEarlierReleaseEndsOnlyWithALaterLogoutEverywhere(t *testing.T) {
	withIssuer(t, memberLogIn, func(w *issuer) { // whose account has had one
		works := grantAccessKey(w)
		user := testenv.Must(w.api().CurrentSession(w.T.Context())).User.ID
		id := testenv.Must(w.api().AccessKeys(w.T.Context())).Items[0].AccessKey
		w.dropIssuer(schema.AccessKey(user, strings.TrimPrefix(id, user)))
		w.Equal("true", works())
		events()[social.EventLogOutEverywhere].happen(w)
		w.Equal("false", works())
	})
}

func TestAnInvitationOfAnEarlierReleaseEndsWithTheModeratorInTheAuditLog(t *testing.T) {
	withIssuer(t, memberLogIn, func(w *issuer) {
		ctx, works := w.T.Context(), grantInvitation(w)
		made := testenv.Must(w.Operator().Invites(ctx, social.PageRequest{})).Items[0]
		w.dropIssuer(schema.Invite(made.Code))
		w.Equal(fmt.Sprint(made), testenv.Must(w.Operator().Invites(ctx, social.PageRequest{})).Items[0])
		w.Succeeds(w.Operator().SetRole(ctx, "@zoe", social.RoleMember))
		w.Equal("false", works())
	})
}

func TestEveryFamilyThatGrantsAccessHasARowInTheTable(t *testing.T) {
	t.Parallel()
	var covered []store.Family
	for _, kind := range social.AccessKinds() {
		g, isTried := grants()[kind]
		if covered = append(covered, g.family); !isTried {
			t.Errorf("add %s to grants", kind)
		}
	}
	for kind := range grants() {
		if !slices.Contains(social.AccessKinds(), kind) {
			t.Errorf("%s has no row in the table", kind)
		}
	}
	exempt := []string{
		"following", "friends", "members of channels", "accepted senders", // between accounts, who see them
		"buckets", "objects", "relays", // settings, which give access to no holder of a secret
		"recovery codes", // they need the password too
		"app",            // it has no account until it is authorized
		"foreign name",   // another name for a token
	}
	for f, k := range schema.Kinds() {
		if k.Access == schema.Grants && !slices.Contains(covered, f) && !slices.Contains(exempt, k.Name) {
			t.Errorf("%q grants access: give it a social.AccessKind, or say here why it has no issuer", k.Name)
		}
	}
}

func TestTheManualHasTheTable(t *testing.T) {
	t.Parallel()
	lines := strings.Split(string(testenv.Must(os.ReadFile("../../docs/access.md"))), "\n")
	lines = lines[slices.IndexFunc(lines, func(line string) bool { return strings.HasPrefix(line, "|") }):]
	names := func(text string) []string { return regexp.MustCompile(`[a-z_]+`).FindAllString(text, -1) }
	columns, rows := names(lines[0]), 0
	for _, line := range lines[2:slices.Index(lines, "")] {
		cells := strings.Split(line, "|")[1:]
		for _, kind := range names(cells[0]) {
			rows++
			for i, e := range columns {
				if social.AccessKind(kind).EndsWith(social.AccessEvent(e)) != strings.Contains(cells[i+1], "ends") {
					t.Errorf("the manual is wrong about %s and %s", kind, e)
				}
			}
		}
	}
	if rows != len(social.AccessKinds()) || len(columns) != len(events()) {
		t.Errorf("the manual has %d kinds and %d events", rows, len(columns))
	}
}
