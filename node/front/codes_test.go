package front_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/services/social"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

// failsWith returns a function that checks the code of a call's error, and returns its params.
func failsWith(w *simcluster.Simulation, code client.Code) func(results ...any) client.ErrorParams {
	return func(results ...any) client.ErrorParams {
		w.T.Helper()
		err := simcluster.ErrorOf(results...)
		p, ok := errors.AsType[*client.Problem](err)
		if !ok || p.Code != code {
			w.T.Fatalf("got %v with the code %q, want %s", err, client.CodeOf(err), code)
		}
		return p.Params
	}
}

func TestCodesTellRefusedSignUpsAndLoginsApart(t *testing.T) {
	simcluster.Scattered.WithCommunity(t, func(w *simcluster.Simulation) {
		const password = "a long password"
		ctx, visitor := w.T.Context(), w.As("", 0)
		signUp := func(name string) (client.SignedUp, error) {
			return visitor.SignUp(ctx, client.SignUp{Username: name, Password: password, Reason: "to talk"})
		}
		setMode := func(mode social.SignUpMode) {
			w.Succeeds(w.As(simcluster.Operator, 0).ChangeSettings(ctx, social.SettingsPatch{SignUp: &mode}))
			w.Settle()
		}
		eve := visitor.With(client.WithToken(testenv.Must(signUp("eve")).Session.Token))
		failsWith(w, client.CodeUsernameTaken)(signUp("ada"))
		failsWith(w, client.CodeUsernameReserved)(signUp("admin"))
		wrong := client.Login{Username: "eve", Password: "another password"}
		failsWith(w, client.CodeWrongCredentials)(visitor.LogIn(ctx, wrong))
		failsWith(w, client.CodeWrongCredentials)(visitor.LogIn(ctx, client.Login{Username: "nobody", Password: password}))
		failsWith(w, client.CodeWrongPassword)(eve.ConfirmDeletion(ctx, "another password"))
		failsWith(w, client.CodeTokenInvalid)(visitor.With(client.WithToken("nonsense")).Account(ctx, client.Me))
		failsWith(w, client.CodeRoleRequired)(eve.Filters(ctx))

		end := time.Now().Add(48 * time.Hour).Truncate(time.Second)
		w.Moderate(0, social.NewAction{Action: social.ActSuspend, User: "@eve", EndsAt: end})
		w.Settle()
		failsWith(w, client.CodeAccountSuspended)(eve.Account(ctx, client.Me))
		right := client.Login{Username: "eve", Password: password}
		params := failsWith(w, client.CodeAccountSuspended)(visitor.LogIn(ctx, right))
		w.Equal("the rules true", params.Reason, params.Until.Equal(end))
		failsWith(w, client.CodeWrongCredentials)(visitor.LogIn(ctx, wrong))

		setMode(social.SignUpApproval)
		w.Succeeds(signUp("joe"))
		failsWith(w, client.CodeApprovalPending)(visitor.LogIn(ctx, client.Login{Username: "joe", Password: password}))
		setMode(social.SignUpInvite)
		failsWith(w, client.CodeInviteRequired)(signUp("kim"))
		setMode(social.SignUpClosed)
		failsWith(w, client.CodeSignUpClosed)(signUp("kim"))

		w.Succeeds(w.As(simcluster.Operator, 0).ChangeSettings(ctx, social.SettingsPatch{MembersOnly: new(true)}))
		w.Settle()
		failsWith(w, client.CodeMembersOnly)(visitor.Account(ctx, "@ada"))
	})
}

func TestCodesTellRefusedActionsApart(t *testing.T) {
	simcluster.Scattered.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx, ada, bob := w.T.Context(), w.As("ada", 0), w.As("bob", 0)
		params := failsWith(w, client.CodeTooLong)(ada.Post(ctx, client.NewPost{Text: strings.Repeat("a", 5001)}))
		w.Equal("5000", params.Limit)

		once := client.NewPost{Text: "once", Key: "k"}
		w.Succeeds(ada.DeletePost(ctx, testenv.Must(ada.Post(ctx, once)).ID))
		failsWith(w, client.CodeIdempotencyKeyDeleted)(ada.Post(ctx, once))

		poll := &social.NewPoll{Options: []string{"tea", "coffee"}, EndsAt: time.Now().Add(10 * time.Second)}
		question := testenv.Must(ada.Post(ctx, client.NewPost{Text: "Which?", Poll: poll}))
		w.Settle()
		failsWith(w, client.CodePollEnded)(bob.Vote(ctx, question.ID, 0))

		w.Succeeds(ada.BlockUser(ctx, client.Me, "@bob"))
		w.Settle()
		failsWith(w, client.CodeBlocked)(bob.Follow(ctx, client.Me, "@ada"))
		failsWith(w, client.CodeBlocked)(ada.Follow(ctx, client.Me, "@bob"))
	})
}

func TestHiddenAndDeletedThingsHaveTheSameCode(t *testing.T) {
	simcluster.Scattered.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx, ada, bob := w.T.Context(), w.As("ada", 0), w.As("bob", 0)
		hidden := testenv.Must(ada.Post(ctx, client.NewPost{Text: "hush", Visibility: client.Followers})).ID
		deleted := w.PostText("ada", 0, "oops")
		w.Succeeds(ada.DeletePost(ctx, deleted))
		for _, id := range []string{hidden, deleted, "unknown"} {
			failsWith(w, client.CodePostNotFound)(bob.GetPost(ctx, id))
			failsWith(w, client.CodePostNotFound)(bob.Post(ctx, client.NewPost{Text: "so?", ReplyTo: id}))
		}
		w.Moderate(0, social.NewAction{Action: social.ActSuspend, User: "@ada"})
		w.Settle()
		failsWith(w, client.CodeUserNotFound)(bob.Account(ctx, "@ada"))
		failsWith(w, client.CodeUserNotFound)(bob.Account(ctx, "@nobody"))
	})
}
