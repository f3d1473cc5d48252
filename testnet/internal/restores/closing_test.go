package restores

import (
	"strings"
	"testing"
	"time"

	"github.com/pquerna/otp/totp"

	"grapevine/node/client"
	"grapevine/services/integrations/objects"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// deleteAccount has the operator delete an account.
func (w *world) deleteAccount(m member) {
	must(w.operator(1).Moderate(w.ctx, social.NewAction{Action: social.ActDelete, User: m.id, Reason: "a mistake"}))
	w.settle()
}

func (w *world) notes(done social.RestoredAccount, want ...string) {
	w.t.Helper()
	for _, text := range want {
		if strings.Count(strings.Join(done.Notes, "\n"), text) != 1 {
			w.t.Errorf("the notes should say %q once: %q", text, done.Notes)
		}
	}
}

func (w *world) status(_ any, err error) int { return client.StatusOf(err) }

// resetPassword checks that the password no longer works, and has the operator reset it.
func (w *world) resetPassword(name string) member {
	w.t.Helper()
	w.equal("401", w.status(w.at(2, "").LogIn(w.ctx, client.Login{Username: name, Password: password})))
	given := must(w.operator(1).GiveResetCode(w.ctx, "@"+name, social.StaffReset{TwoFactor: true, ShowCode: true}))
	w.do(w.at(2, "").ResetPassword(w.ctx, given.Code, password))
	return w.logIn(name)
}

// hooked returns how many webhook requests a direct message to ada causes.
func (w *world) hooked(from member) int32 {
	before := w.hooks.Load()
	w.post(from, client.NewPost{Text: "@ada psst", Visibility: social.Direct})
	w.settle()
	return w.hooks.Load() - before
}

func TestWhatAnAccountHasClosedSinceTheBackupStaysClosed(t *testing.T) {
	simulate(t, func(w *world) {
		c := w.populate()
		ctx, ada, bob, cy := w.ctx, c.ada, c.bob, c.cy
		private, marked := w.post(ada, client.NewPost{Text: "private", Visibility: social.Followers}), w.post(ada, client.NewPost{Text: "gory"})
		quote := w.post(ada, client.NewPost{Text: "look", Quote: w.post(cy, client.NewPost{Text: "quotable"}).ID})
		channel := must(ada.CreateChannel(ctx, client.NewChannel{Title: "close"})).Name
		w.do(ada.AddChannelMember(ctx, channel, cy.id), ada.AddChannelMember(ctx, channel, w.signUp("dan").id))
		for _, name := range []string{"moved", "kept"} {
			must(ada.CreateWebhook(ctx, client.NewWebhook{URL: "https://hooks.example/" + name, Events: events}))
		}
		hooks, backup := must(ada.Webhooks(ctx, page)).Items, w.backUp()

		w.do(ada.BlockUser(ctx, client.Me, bob.id), ada.BlockDomain(ctx, client.Me, "rude.example"), ada.MuteUser(ctx, client.Me, "@dan"),
			ada.DeleteWebhook(ctx, hooks[0].ID), ada.RemoveChannelMember(ctx, channel, cy.id), ada.SetQuotePolicy(ctx, c.photo.ID, "nobody"),
			ada.DeleteJob(ctx, must(ada.Jobs(ctx, social.PostsQueue, social.JobWaiting, page)).Items[0].ID), cy.RevokeQuote(ctx, quote.Quote, quote.ID))
		must(ada.UpdateWebhook(ctx, hooks[1].ID, social.WebhookPatch{URL: new("https://hooks.example/elsewhere")}))
		must(ada.UpdateUser(ctx, client.Me, client.UserPatch{Locked: new(true), Unindexed: new(true)}))
		must(ada.SetPostingDefaults(ctx, social.PostingDefaultsPatch{Visibility: new(social.Followers)}))
		must(ada.EditPost(ctx, c.photo.ID, client.PostPatch{ContentWarning: new("food")}))
		must(w.operator(1).Moderate(ctx, social.NewAction{Action: social.ActMarkSensitive, Post: marked.ID, Reason: "gory"}))
		w.settle()
		w.deleteAccount(ada)

		w.notes(w.restore(backup, "ada"), "are disabled", "content warning")
		w.equal("0", w.restore(backup, "ada").Rows)
		ada = w.logIn("ada")
		w.equal("403 404 0", client.StatusOf(bob.Follow(ctx, client.Me, ada.id)), w.status(bob.GetPost(ctx, private.ID)), w.status(cy.GetPost(ctx, private.ID)))
		u := must(ada.Account(ctx, client.Me))
		w.equal("true true false followers", u.Locked, u.Unindexed, u.Unsearchable, must(ada.PostingDefaults(ctx)).Visibility)
		w.equal("[bob pest] [dan] 1", names(ada.Blocks(ctx, client.Me, page)), names(ada.Mutes(ctx, client.Me, page)), len(must(ada.BlockedDomains(ctx, client.Me)).Items))
		w.equal("2 1 0", len(must(ada.Webhooks(ctx, page)).Items), w.hooked(cy), len(must(ada.Jobs(ctx, social.PostsQueue, social.JobWaiting, page)).Items))
		w.equal("[ada dan]", names(ada.ChannelMembers(ctx, channel, page)))
		photo := must(cy.GetPost(ctx, c.photo.ID))
		w.equal("Content warning true nobody true", photo.ContentWarning, photo.Sensitive, photo.QuotePolicy, must(cy.GetPost(ctx, marked.ID)).Sensitive)
		w.equal("true 0", must(cy.GetPost(ctx, quote.ID)).Quote == "", must(cy.GetPost(ctx, quote.Quote)).Counts.Quotes)
	})
}

func TestCredentialsThatWereReplacedSinceTheBackupOpenNothing(t *testing.T) {
	simulate(t, func(w *world) {
		ctx, ada, bob, cy := w.ctx, w.signUp("ada"), w.signUp("bob"), w.signUp("cy")
		addFactor := func(m member) []string {
			secret := must(m.EnrolTwoFactor(ctx, password)).Secret
			return must(m.EnableTwoFactor(ctx, must(totp.GenerateCode(secret, time.Now())))).Codes
		}
		logInWith := func(code string) int {
			return w.status(w.at(2, "").LogIn(ctx, client.Login{Username: "cy", Password: password, Code: code}))
		}
		must(w.Node(1).Store().Write(ctx, store.Write{Mutations: []store.Mutation{schema.Set(schema.Credential(cy.id), schema.Text(schema.FieldEmail, "cy@example.org"))}}))
		codes, backup := addFactor(cy), w.backUp()

		w.do(ada.SetPassword(ctx, client.Me, client.NewPassword{Current: password, New: "another password"}), cy.SetEmail(ctx, "", password))
		addFactor(bob)
		w.equal("0", logInWith(codes[0]))
		for _, m := range []member{ada, bob, cy} {
			must(w.operator(1).SetRole(ctx, m.id, social.RoleAdmin))
			w.deleteAccount(m)
		}
		for _, name := range []string{"ada", "bob"} {
			w.notes(w.restore(backup, name), "grapevine user reset @"+name, "grapevine user role")
			w.equal("0", must(w.resetPassword(name).Account(ctx, client.Me)).Role.Rank())
		}
		w.notes(w.restore(backup, "cy"), "email address was removed")
		sent := w.mails.Load()
		w.do(w.at(2, "").AskForReset(ctx, client.LostPassword{Email: "cy@example.org"}))
		w.settle()
		w.equal("0 401 401 0 admin", w.mails.Load()-sent, logInWith(""), logInWith(codes[0]), logInWith(codes[1]), must(w.operator(1).InspectUser(ctx, cy.id)).Role)
	})
}

func TestAWebhookThatHasEndedSinceTheBackupComesBackDisabled(t *testing.T) {
	simulate(t, func(w *world) {
		ada := w.signUp("ada")
		hook := must(ada.CreateWebhook(w.ctx, client.NewWebhook{URL: "https://hooks.example/", Events: events}))
		backup := w.backUp()
		w.do(ada.LogOutEverywhere(w.ctx))
		w.deleteAccount(ada)
		w.restore(backup, "ada")
		again := must(w.at(2, "").LogIn(w.ctx, client.Login{Username: "ada", Password: password}))
		w.equal("false", must(w.at(2, again.Token).GetWebhook(w.ctx, hook.ID)).Enabled)
	})
}

func TestAnAccountWhoseLastStateHasExpiredComesBackClosed(t *testing.T) {
	simulate(t, func(w *world) {
		c := w.populate()
		ctx, backup := w.ctx, w.backUp()
		for _, act := range []social.Act{social.ActSilence, social.ActSuspend} {
			must(w.operator(1).Moderate(ctx, social.NewAction{Action: act, User: c.ada.id, Reason: "ads"}))
		}
		appeal := must(w.at(1, "").Appeal(ctx, client.Appeal{Username: "ada", Password: password, Text: "sorry"}))
		must(w.operator(1).Moderate(ctx, social.NewAction{Action: social.ActRestore, Report: appeal.ID}))
		w.deleteAccount(c.ada)
		must(w.Node(1).Store().Write(ctx, store.Write{Mutations: []store.Mutation{
			{Key: schema.TiesOf(c.ada.id), Op: store.Remove}, {Key: schema.LastStateOf(c.ada.id), Op: store.Remove},
		}}))
		w.settle()

		w.notes(w.restore(backup, "ada"), "no longer known", "grapevine user reset @ada", "blocks, mutes", "follow requests", "it is silenced")
		w.equal("0", w.hooked(c.cy))
		ada := w.resetPassword("ada")
		u := must(w.operator(1).InspectUser(ctx, ada.id))
		w.equal("true true silenced followers", u.Locked, u.Unsearchable, u.Standing, must(ada.PostingDefaults(ctx)).Visibility)
		w.equal("[] [bob cy]", names(ada.Followers(ctx, client.Me, page)), names(ada.FollowRequests(ctx, page)))
	})
}

func TestOnlyWhatWasStillPublicComesBackPublic(t *testing.T) {
	simulate(t, func(w *world) {
		ctx, ada, s3 := store.WithRequest(w.ctx, &store.Request{}), w.signUp("ada"), w.Node(1).Objects()
		bucket := func(name string) social.Bucket { return must(s3.Bucket(ctx, name)) }
		for _, name := range []string{"kept", "denied"} {
			w.do(s3.CreateBucket(ctx, ada.id, name, []store.FieldValue{schema.Flag(schema.FieldBucketPublic, true)}))
			for _, key := range []string{"kept", "hidden"} {
				var always objects.Condition
				must(s3.Put(ctx, bucket(name), social.Object{Key: key, Public: true}, strings.NewReader("x"), 1, func() social.Checksum { return social.Checksum{} }, always))
			}
		}
		backup := w.backUp()
		w.do(s3.SetBucket(ctx, bucket("denied"), schema.FieldBucketPolicy, []byte(`{"Statement":[{"Effect":"Deny"}]}`)),
			s3.SetObject(ctx, bucket("kept"), "hidden", schema.Flag(schema.FieldObjectPublic, false)))
		w.settle()
		w.deleteAccount(ada)

		w.notes(w.restore(backup, "ada"), "are private")
		isPublic := func(name, key string) bool { return must(s3.Get(ctx, bucket(name), key)).Public }
		w.equal("true true false false false", bucket("kept").Public, isPublic("kept", "kept"), isPublic("kept", "hidden"), bucket("denied").Public, isPublic("denied", "kept"))
	})
}
