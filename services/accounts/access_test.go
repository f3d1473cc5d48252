package accounts_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/pquerna/otp/totp"

	"grapevine/node/client"
	"grapevine/services/social"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

// resetPassword recovers ada's account with the operator's code, and logs her in.
func resetPassword(w *simcluster.Simulation, node int) {
	ctx := w.T.Context()
	given := testenv.Must(w.As(simcluster.Operator, node).GiveResetCode(ctx, "@ada", social.StaffReset{ShowCode: true}))
	w.Succeeds(w.As(simcluster.Visitor, node).ResetPassword(ctx, given.Code, simcluster.Password))
	w.Tokens["ada"] = testenv.Must(w.OpenSession(node, "ada", simcluster.Password)).Token
}

// accessOf reads ada's list one entry at a time.
func accessOf(w *simcluster.Simulation) (all []social.Access, states []string) {
	for pageReq := (social.PageRequest{Limit: 1}); ; {
		page := testenv.Must(w.As("ada", 0).Access(w.T.Context(), "", pageReq))
		for _, a := range page.Items {
			all, states = append(all, a), append(states, fmt.Sprint(a.Kind, ":", a.Enabled))
		}
		if pageReq.Cursor = page.Next; page.Next == "" {
			return all, states
		}
	}
}

// giveAccess creates a webhook, an access key and a worker token for ada. It returns a function that tries them.
func giveAccess(w *simcluster.Simulation, ada *client.Client, name string) (works func() string) {
	ctx := w.T.Context()
	hook := testenv.Must(ada.CreateWebhook(ctx, client.NewWebhook{URL: "https://example.com/" + name, Events: []string{"*"}}))
	key := testenv.Must(ada.CreateAccessKey(ctx, client.NewAccessKey{}))
	w.Tokens[name] = testenv.Must(ada.CreateWorkerToken(ctx, "a.queue", client.NewWorkerToken{})).Token
	return func() string {
		_, _, keyErr := w.Nodes[0].Objects().Authenticate(ctx, key.AccessKey)
		_, workerErr := w.As(name, 0).LeaseJobs(ctx, "a.queue", client.LeaseJobs{})
		before := len(w.Hooks.Of(hook.URL))
		w.Succeeds(w.As("bob", 0).Post(ctx, client.NewPost{Text: "@ada psst", Visibility: social.Direct}))
		w.Settle()
		isSent := len(w.Hooks.Of(hook.URL)) > before
		w.Equal(fmt.Sprint(isSent), testenv.Must(w.As("ada", 0).GetWebhook(ctx, hook.ID)).Enabled)
		return fmt.Sprint(isSent, keyErr == nil, workerErr == nil)
	}
}

func TestAResetDisablesAllAccessUntilTheOwnerEnablesIt(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx := w.T.Context()
		schedule := func(text string, in time.Duration) social.Job {
			return testenv.Must(w.As("ada", 0).SchedulePost(ctx, client.NewPost{Text: text}, time.Now().Add(in)))
		}
		published := func() int {
			return len(testenv.Must(w.As("bob", 0).UserPosts(ctx, "@ada", social.PageRequest{})).Items)
		}
		earlier, soon := giveAccess(w, w.As("ada", 0), "earlier"), schedule("soon", 20*time.Second)
		schedule("later", 50*time.Second)
		w.Equal("true true true", earlier())

		resetPassword(w, 0)
		w.Equal("false false false 0", earlier(), published())
		w.Equal("true true", testenv.Must(w.As("ada", 0).AccessKeys(ctx)).Items[0].Disabled, testenv.Must(w.As("ada", 0).WorkerTokens(ctx, "a.queue")).Items[0].Disabled)
		all, states := accessOf(w)
		w.Equal("[webhook:false access_key:false worker_token:false scheduled_post:false]", states)
		for _, a := range all {
			w.Refused(404, "")(w.As("bob", 0).EnableAccess(ctx, a.ID))
			w.Succeeds(w.As("ada", 0).EnableAccess(ctx, a.ID))
		}
		w.Succeeds(w.As("ada", 0).RetryJob(ctx, soon.ID))
		schedule("new", time.Second)
		later := giveAccess(w, w.As("ada", 0), "later")
		w.Equal("true true true true true true 3", earlier(), later(), published())

		resetPassword(w, 2)
		w.Succeeds(w.As("ada", 0).UpdateWebhook(ctx, all[0].Target, social.WebhookPatch{Enabled: new(true)}))
		w.Equal("true false false false false false", earlier(), later())
	})
}

func TestAResetAlsoDisablesWhatTheOtherSideOfASplitCreatesLater(t *testing.T) {
	simcluster.WithCommunity(t, 3, func(w *simcluster.Simulation) {
		w.AllowOneCopy()
		thief, heal := w.As("ada", 0), w.Split()
		resetPassword(w, 1)
		w.Nodes[0].Ahead.Store(int64(time.Minute))
		works := giveAccess(w, thief, "thief")
		heal()
		w.Equal("false false false", works())
	})
}

func setAddress(w *simcluster.Simulation, address string) {
	w.Succeeds(w.As("ada", 0).SetEmail(w.T.Context(), address, simcluster.Password))
	w.Succeeds(w.As(simcluster.Visitor, 0).ConfirmEmail(w.T.Context(), w.Mailed()[0].Code))
}

func TestAnIntrudersAddressCannotTakeARecoveredAccountBack(t *testing.T) {
	simcluster.Scattered.WithCommunity(t, func(w *simcluster.Simulation) {
		codes := func() int {
			w.Mailed()
			w.Succeeds(w.As(simcluster.Visitor, 0).AskForReset(w.T.Context(), client.LostPassword{Username: "ada"}))
			return len(w.Mailed())
		}
		setAddress(w, "ada@example.org")
		resetPassword(w, 0)
		w.Equal("1", codes())
		setAddress(w, "thief@example.org")
		resetPassword(w, 0)
		all, states := accessOf(w)
		w.Equal("0 [email:false]", codes(), states)
		w.Succeeds(w.As("ada", 0).EnableAccess(w.T.Context(), all[0].ID))
		w.Equal("1", codes())
	})
}

func TestEveryChangeOfCredentialsIsMailedToThePreviousAddress(t *testing.T) {
	simcluster.Scattered.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx := w.T.Context()
		told := func(address, text string) {
			w.T.Helper()
			if got := w.Mailed(); len(got) != 1 || got[0].To != address || !strings.Contains(got[0].Text, text) || got[0].Code != "" {
				w.T.Errorf("got %+v, want %q for %s", got, text, address)
			}
		}
		setAddress(w, "old@example.org")
		setAddress(w, "new@example.org")
		told("old@example.org", "address was changed")
		secret := testenv.Must(w.As("ada", 0).EnrolTwoFactor(ctx, simcluster.Password)).Secret
		w.Succeeds(w.As("ada", 0).EnableTwoFactor(ctx, testenv.Must(totp.GenerateCode(secret, time.Now()))))
		told("new@example.org", "new authenticator")
		w.Succeeds(w.As("ada", 0).DisableTwoFactor(ctx, simcluster.Password))
		told("new@example.org", "turned off")
		w.Refused(403, "")(w.As("ada", 0).SetPassword(ctx, client.Me, client.NewPassword{Current: "a wrong password", New: simcluster.Password}))
		w.Succeeds(w.As("ada", 0).SetPassword(ctx, client.Me, client.NewPassword{Current: simcluster.Password, New: "another password"}))
		told("new@example.org", "password was changed")
		code := testenv.Must(w.Operator().GiveResetCode(ctx, "@ada", social.StaffReset{ShowCode: true})).Code
		told("new@example.org", "An admin has created a link")
		w.Succeeds(w.As(simcluster.Visitor, 0).ResetPassword(ctx, code, simcluster.Password))
		told("new@example.org", "password was reset")
		w.Tokens["ada"] = testenv.Must(w.OpenSession(0, "ada", simcluster.Password)).Token
		w.Succeeds(w.As("ada", 0).SetEmail(ctx, "", simcluster.Password))
		told("new@example.org", "was removed")
	})
}

func TestAutomaticDeletionIsAnnouncedListedAndEndedByAReset(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx := w.T.Context()
		setAddress(w, "ada@example.org")
		post := w.PostText("ada", 0, "old")
		w.SkipTime(48 * time.Hour)
		w.Succeeds(w.As("ada", 0).SetAutoDelete(ctx, social.AutoDelete{Days: 1, KeepLikes: 2}))
		mail := w.Mailed()
		w.Equal("1 true", len(mail), strings.Contains(fmt.Sprint(mail), "Automatic deletion"))
		_, states := accessOf(w)
		w.Equal("[email:true auto_delete:true]", states)

		resetPassword(w, 0)
		time.Sleep(4 * time.Minute)
		w.Succeeds(w.As("bob", 0).GetPost(ctx, post))
		all, states := accessOf(w)
		disabled := testenv.Must(w.As("ada", 0).AutoDelete(ctx))
		w.Equal("auto_delete:false 0 2", states[1], disabled.Days, disabled.KeepLikes)
		w.Mailed()
		w.Succeeds(w.As("ada", 0).EnableAccess(ctx, all[1].ID))
		w.Equal("true", strings.Contains(fmt.Sprint(w.Mailed()), "Automatic deletion"))
		time.Sleep(3 * time.Minute)
		w.Refused(404, "")(w.As("bob", 0).GetPost(ctx, post))
	})
}

func TestStaffGetAResetCodeOnlyIfItCannotGoToTheMember(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx, mia, admin := w.T.Context(), w.As("mia", 0), w.As("bob", 0)
		w.Succeeds(w.Operator().SetRole(ctx, "@bob", social.RoleAdmin))
		w.Refused(403, "only an admin")(mia.GiveResetCode(ctx, "@ada", social.StaffReset{}))
		w.Equal("true", testenv.Must(admin.GiveResetCode(ctx, "@ada", social.StaffReset{})).Code != "")
		w.Equal("1", len(testenv.Must(w.As("ada", 0).Account(ctx, client.Me)).Notices))

		setAddress(w, "ada@example.org")
		for _, staff := range []*client.Client{w.Operator(), admin, mia} {
			given := testenv.Must(staff.GiveResetCode(ctx, "@ada", social.StaffReset{}))
			w.Equal("true true", given.Mailed, given.Code+given.URL == "")
		}
		w.Refused(403, "by email")(admin.GiveResetCode(ctx, "@ada", social.StaffReset{ShowCode: true}))
		mailed := w.Mailed()
		w.Equal("3 ada@example.org", len(mailed), mailed[0].To)

		w.Succeeds(mia.GiveResetCode(ctx, "@ada", social.StaffReset{}))
		w.Succeeds(w.As(simcluster.Visitor, 0).ResetPassword(ctx, w.Mailed()[0].Code, "another password"))
	})
}

func TestATokenAloneDeletesNoAccount(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		w.Equal("422", w.Ask(0, w.Tokens["ada"], "DELETE", "/v1/users/me").Code)
		w.Refused(403, "password")(w.As("ada", 0).DeleteUser(w.T.Context(), client.Me, "a wrong password"))
		w.Succeeds(w.As("ada", 0).DeleteUser(w.T.Context(), client.Me, simcluster.Password))
	})
}

func TestTheOtherSideOfASplitCannotKeepWhatTheOwnerHasEnded(t *testing.T) {
	simcluster.WithCommunity(t, 5, func(w *simcluster.Simulation) {
		ctx := w.T.Context()
		key := testenv.Must(w.As("ada", 0).CreateAccessKey(ctx, client.NewAccessKey{}))
		all, _ := accessOf(w)
		minority, majority := cutOffOneOwner(w)
		w.Succeeds(w.As("ada", majority).LogOutEverywhere(ctx))
		later := testenv.Must(w.As("ada", minority).CreateAccessKey(ctx, client.NewAccessKey{}))
		w.Refused(503, "")(w.As("ada", minority).LogOutEverywhere(ctx, all[0].ID))
		w.Succeeds(w.As("ada", minority).LogOutEverywhere(ctx))
		w.Heal()
		for _, k := range []social.AccessKey{key, later} {
			_, _, err := w.Nodes[0].Objects().Authenticate(ctx, k.AccessKey)
			w.Equal("true", social.KindOf(err) == social.NotFound)
		}
	})
}

func TestAMajorityCannotKeepWhatTheOwnerHasEndedOnTheOtherSideOfASplit(t *testing.T) {
	simcluster.WithCommunity(t, 5, func(w *simcluster.Simulation) {
		ctx := w.T.Context()
		key := testenv.Must(w.As("ada", 0).CreateAccessKey(ctx, client.NewAccessKey{}))
		all, _ := accessOf(w)
		minority, majority := cutOffOneOwner(w)
		w.Succeeds(w.As("ada", minority).LogOutEverywhere(ctx))
		time.Sleep(time.Second) // so that the intruder's logout is the later one
		w.Succeeds(w.As("ada", majority).LogOutEverywhere(ctx, all[0].ID))
		w.Heal()
		_, _, err := w.Nodes[0].Objects().Authenticate(ctx, key.AccessKey)
		w.Equal("true", social.KindOf(err) == social.NotFound)
	})
}

func TestAnApplicationKeyReadsPrivateDataOnlyIfThatWasAskedFor(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx := w.T.Context()
		w.Succeeds(w.As("bob", 0).Post(ctx, client.NewPost{Text: "@ada psst", Visibility: social.Direct}))
		w.Settle()
		for _, isPrivate := range []bool{false, true} {
			wanted := client.NewApplicationKey{Application: "warehouse", Private: isPrivate}
			key := testenv.Must(w.Operator().CreateApplicationKey(ctx, wanted)).Key
			feed := w.Ask(1, key, "GET", "/v1/changes?after=beginning&direct=true").Body.String()
			w.Equal(fmt.Sprint(true, isPrivate), strings.Contains(feed, "bob"), strings.Contains(feed, "psst"))
		}
	})
}
