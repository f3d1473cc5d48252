package e2e_test

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	"grapevine/node/client"
	"grapevine/services/social"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

func apply(w *simcluster.Simulation, node int, name, address string) {
	w.T.Helper()
	w.Succeeds(w.As(simcluster.Visitor, node).SignUp(w.T.Context(), client.SignUp{Username: name, Password: simcluster.Password, Email: address}))
}

// onlyMail returns the one message since the last call, which must be to an address and contain a text.
func onlyMail(w *simcluster.Simulation, to, text string) simcluster.MailMessage {
	w.T.Helper()
	sent := w.Mailed()
	if len(sent) != 1 || sent[0].To != to || !strings.Contains(sent[0].Text, text) {
		w.T.Fatalf("sent %+v, want one message to %s with %q", sent, to, text)
	}
	return sent[0]
}

func TestApplicantsAreToldOfTheDecisionOnce(t *testing.T) {
	simcluster.Scattered.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx, outside, mia := w.T.Context(), w.As(simcluster.Visitor, 0), w.As("mia", 0)
		w.Succeeds(w.As(simcluster.Operator, 0).ChangeSettings(ctx, social.SettingsPatch{SignUp: new(social.SignUpApproval)}))
		w.Settle()
		w.Refused(422, "email")(outside.SignUp(ctx, client.SignUp{Username: "eve", Password: simcluster.Password, Email: "a@example.org, b@example.org"}))
		for _, name := range []string{"eve", "rejected", "unconfirmed", "spammer"} {
			apply(w, 0, name, name+"@example.org")
			if code := onlyMail(w, name+"@example.org", "confirm it").Code; name == "eve" || name == "rejected" {
				w.Succeeds(w.As(simcluster.Visitor, 1).ConfirmEmail(ctx, code))
			}
		}
		apply(w, 0, "silent", "")
		eve := client.Login{Username: "eve", Password: simcluster.Password}
		w.Refused(403, "an email will go to eve@example.org")(outside.LogIn(ctx, eve))
		silent := client.Login{Username: "silent", Password: simcluster.Password}
		w.Refused(403, "no email address to notify")(outside.LogIn(ctx, silent))

		var moderators sync.WaitGroup
		for node := range w.Nodes {
			moderators.Go(func() {
				_, _ = w.As("mia", node).Moderate(ctx, social.NewAction{Action: social.ActApprove, User: "@eve"})
			}) // a late one gets a 409
		}
		moderators.Wait()
		w.Equal("", onlyMail(w, "eve@example.org", "approved your sign-up").Code)

		for range 2 {
			w.Succeeds(mia.Moderate(ctx, social.NewAction{Action: social.ActApprove, User: "@unconfirmed", Key: "repeated"}))
		}
		w.Succeeds(outside.ConfirmEmail(ctx, onlyMail(w, "unconfirmed@example.org", "approved your sign-up").Code))

		w.Succeeds(mia.Moderate(ctx, social.NewAction{Action: social.ActApprove, User: "@silent"}))
		for _, name := range []string{"@rejected", "@spammer"} {
			w.Equal("rejected the sign-up of "+name, testenv.Must(mia.Moderate(ctx, social.NewAction{Action: social.ActDelete, User: name, Reason: "We are full."})).Summary)
		}
		onlyMail(w, "rejected@example.org", "declined your sign-up. The account and your email address were deleted.\n\nWe are full.")
		w.Succeeds(outside.LogIn(ctx, client.Login{Username: "eve@example.org", Password: simcluster.Password}))
		w.Moderate(0, social.NewAction{Action: social.ActSuspend, User: "@eve"})
		w.Succeeds(outside.Appeal(ctx, client.Appeal{Username: "eve@example.org", Password: simcluster.Password, Text: "Sorry"}))
	})
}

func TestEmailsToStrangersAreLimitedForTheWholeCluster(t *testing.T) {
	simcluster.Scattered.WithCommunity(t, func(w *simcluster.Simulation) {
		for i := range 8 {
			apply(w, i%len(w.Nodes), fmt.Sprint("one", i), fmt.Sprintf("Vic.tim+%d@example.org", i))
		}
		w.Refused(429, "too many emails")(w.As("ada", 0).SetEmail(w.T.Context(), "victim@example.org", simcluster.Password))
		w.Equal("5", len(w.Mailed()))
		for i := range 25 {
			apply(w, i%len(w.Nodes), fmt.Sprint("many", i), fmt.Sprintf("stranger%d@example.org", i))
		}
		w.Equal("21", len(w.Mailed())) // what the nine requests above have left of the client's 30
	})
}

func TestModeratorsListMembersThroughANodeWithoutData(t *testing.T) {
	simcluster.Scattered.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx, mia := w.T.Context(), w.As("mia", 0)
		for _, name := range []string{"adam", "canada"} {
			w.Join(name) // one at a time, so that their ids are in order
		}
		w.Succeeds(w.As("bob", 1).UpdateUser(ctx, client.Me, social.UserPatch{DisplayName: new("Bob of Ádana"), Unsearchable: new(true)}))
		w.Moderate(0, social.NewAction{Action: social.ActSuspend, User: "@adam"})
		w.Moderate(0, social.NewAction{Action: social.ActSilence, User: "@canada"})
		w.Settle()
		for q, want := range map[client.MemberQuery]string{
			{Name: "@ADA"}: "[ada canada adam bob]", {Name: "ada", State: "suspended"}: "[adam]", {Name: "adam", State: "active"}: "[]",
			{State: "silenced"}: "[canada]", {Role: social.RoleModerator}: "[mia]", {Name: "no such name"}: "[]",
		} {
			for limit := 1; limit <= 3; limit++ {
				var names []string
				for pageReq := (social.PageRequest{Limit: limit}); ; {
					page := testenv.Must(mia.InspectUsers(ctx, q, pageReq))
					for _, u := range page.Items {
						names = append(names, u.Username)
					}
					if len(page.Items) > limit {
						w.T.Errorf("%+v: a page of %d has %d accounts", q, limit, len(page.Items))
					}
					if pageReq.Cursor = page.Next; page.Next == "" {
						break
					}
				}
				w.Equal(want, names)
			}
		}
		w.Refused(403, "role")(w.As("bob", 0).InspectUsers(ctx, client.MemberQuery{}, social.PageRequest{}))
		w.Refused(422, "state")(mia.InspectUsers(ctx, client.MemberQuery{State: "asleep"}, social.PageRequest{}))
	})
}
