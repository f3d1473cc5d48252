package node_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/pquerna/otp/totp"

	"grapevine/node/client"
	"grapevine/services/social"
)

// reset recovers ada's account with a moderator's code, and logs her in.
func (w *community) reset(node int) {
	ctx := w.T.Context()
	w.Succeeds(w.As(visitor, node).ResetPassword(ctx, mustValue(w.As("mia", node).GiveResetCode(ctx, "@ada", false)).Code, testPassword))
	w.Tokens["ada"] = mustValue(w.As(visitor, node).LogIn(ctx, "ada", testPassword)).Token
}

// access reads ada's list one entry at a time.
func (w *community) access() (all []social.Access, states []string) {
	for pageReq := (social.PageRequest{Limit: 1}); ; {
		page := mustValue(w.As("ada", 0).Access(w.T.Context(), pageReq))
		for _, a := range page.Items {
			all, states = append(all, a), append(states, fmt.Sprint(a.Kind, ":", a.Enabled))
		}
		if pageReq.Cursor = page.Next; page.Next == "" {
			return all, states
		}
	}
}

// giveAccess creates a webhook, an access key and a worker token for ada. It returns a function that tries them.
func (w *community) giveAccess(ada *client.Client, name string) (works func() string) {
	ctx := w.T.Context()
	hook := mustValue(ada.CreateWebhook(ctx, client.NewWebhook{URL: "https://example.com/" + name, Events: []string{"*"}}))
	key := mustValue(ada.CreateAccessKey(ctx, client.NewAccessKey{}))
	w.Tokens[name] = mustValue(ada.CreateWorkerToken(ctx, "a.queue", client.NewWorkerToken{})).Token
	return func() string {
		_, _, keyErr := w.Nodes[0].Objects().Authenticate(ctx, key.AccessKey)
		_, workerErr := w.As(name, 0).LeaseJobs(ctx, "a.queue", client.LeaseJobs{})
		before := len(w.hooks.of(hook.URL))
		w.Succeeds(w.As("bob", 0).Post(ctx, client.NewPost{Text: "@ada psst", Visibility: social.Direct}))
		w.Settle()
		isSent := len(w.hooks.of(hook.URL)) > before
		w.Equal(fmt.Sprint(isSent), mustValue(w.As("ada", 0).GetWebhook(ctx, hook.ID)).Enabled)
		return fmt.Sprint(isSent, keyErr == nil, workerErr == nil)
	}
}

func TestAResetDisablesAllAccessUntilTheOwnerEnablesIt(t *testing.T) {
	sharded.withCommunity(t, func(w *community) {
		ctx := w.T.Context()
		schedule := func(text string, in time.Duration) social.Job {
			return mustValue(w.As("ada", 0).SchedulePost(ctx, client.NewPost{Text: text}, time.Now().Add(in)))
		}
		published := func() int { return len(mustValue(w.As("bob", 0).UserPosts(ctx, "@ada", firstPage)).Items) }
		earlier, soon := w.giveAccess(w.As("ada", 0), "earlier"), schedule("soon", 20*time.Second)
		schedule("later", 50*time.Second)
		w.Equal("true true true", earlier())

		w.reset(0)
		w.Equal("false false false 0", earlier(), published())
		w.Equal("true true", mustValue(w.As("ada", 0).AccessKeys(ctx)).Items[0].Disabled, mustValue(w.As("ada", 0).WorkerTokens(ctx, "a.queue")).Items[0].Disabled)
		all, states := w.access()
		w.Equal("[webhook:false access_key:false worker_token:false scheduled_post:false]", states)
		for _, a := range all {
			w.Refused(404, "")(w.As("bob", 0).EnableAccess(ctx, a.ID))
			w.Succeeds(w.As("ada", 0).EnableAccess(ctx, a.ID))
		}
		w.Succeeds(w.As("ada", 0).RetryJob(ctx, soon.ID))
		schedule("new", time.Second)
		later := w.giveAccess(w.As("ada", 0), "later")
		w.Equal("true true true true true true 3", earlier(), later(), published())

		w.reset(2)
		w.Succeeds(w.As("ada", 0).UpdateWebhook(ctx, all[0].Target, social.WebhookPatch{Enabled: new(true)}))
		w.Equal("true false false false false false", earlier(), later())
	})
}

func TestAResetAlsoDisablesWhatTheOtherSideOfASplitCreatesLater(t *testing.T) {
	withCommunity(t, 3, func(w *community) {
		thief, heal := w.As("ada", 0), w.split()
		w.reset(1)
		w.Nodes[0].Ahead.Store(int64(time.Minute))
		works := w.giveAccess(thief, "thief")
		heal()
		w.Equal("false false false", works())
	})
}

func (w *community) setAddress(address string) {
	w.Succeeds(w.As("ada", 0).SetEmail(w.T.Context(), address, testPassword))
	w.Succeeds(w.As(visitor, 0).ConfirmEmail(w.T.Context(), w.mailed()[0].Code))
}

func TestAnIntrudersAddressCannotTakeARecoveredAccountBack(t *testing.T) {
	scattered.withCommunity(t, func(w *community) {
		codes := func() int {
			w.mailed()
			w.Succeeds(w.As(visitor, 0).AskForReset(w.T.Context(), client.LostPassword{Username: "ada"}))
			return len(w.mailed())
		}
		w.setAddress("ada@example.org")
		w.reset(0)
		w.Equal("1", codes())
		w.setAddress("thief@example.org")
		w.reset(0)
		all, states := w.access()
		w.Equal("0 [email:false]", codes(), states)
		w.Succeeds(w.As("ada", 0).EnableAccess(w.T.Context(), all[0].ID))
		w.Equal("1", codes())
	})
}

func TestEveryChangeOfCredentialsIsMailedToThePreviousAddress(t *testing.T) {
	scattered.withCommunity(t, func(w *community) {
		ctx := w.T.Context()
		told := func(address, text string) {
			w.T.Helper()
			if got := w.mailed(); len(got) != 1 || got[0].To != address || !strings.Contains(got[0].Text, text) || got[0].Code != "" {
				w.T.Errorf("got %+v, want %q for %s", got, text, address)
			}
		}
		w.setAddress("old@example.org")
		w.setAddress("new@example.org")
		told("old@example.org", "address was changed")
		secret := mustValue(w.As("ada", 0).EnrolTwoFactor(ctx, testPassword)).Secret
		w.Succeeds(w.As("ada", 0).EnableTwoFactor(ctx, mustValue(totp.GenerateCode(secret, time.Now()))))
		told("new@example.org", "new authenticator")
		w.Succeeds(w.As("ada", 0).DisableTwoFactor(ctx, testPassword))
		told("new@example.org", "turned off")
		w.Refused(403, "")(w.As("ada", 0).SetPassword(ctx, client.Me, client.NewPassword{Current: "a wrong password", New: testPassword}))
		w.Succeeds(w.As("ada", 0).SetPassword(ctx, client.Me, client.NewPassword{Current: testPassword, New: "another password"}))
		told("new@example.org", "password was changed")
		code := mustValue(w.As("mia", 0).GiveResetCode(ctx, "@ada", false)).Code
		told("new@example.org", "A moderator has created a link")
		w.Succeeds(w.As(visitor, 0).ResetPassword(ctx, code, testPassword))
		told("new@example.org", "password was reset")
		w.Tokens["ada"] = mustValue(w.As(visitor, 0).LogIn(ctx, "ada", testPassword)).Token
		w.Succeeds(w.As("ada", 0).SetEmail(ctx, "", testPassword))
		told("new@example.org", "was removed")
	})
}
