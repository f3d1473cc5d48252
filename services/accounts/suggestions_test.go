package accounts_test

import (
	"strings"
	"testing"

	"grapevine/node/client"
	"grapevine/services/social"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

// suggested returns the names that are suggested to an account, as a viewer sees them. It reads pages of one.
func suggested(w *simcluster.Simulation, viewer, to string) string {
	w.T.Helper()
	w.Settle()
	var names []string
	for pageReq := (social.PageRequest{Limit: 1}); ; {
		page := testenv.Must(w.As(viewer, 0).Suggestions(w.T.Context(), "@"+to, pageReq))
		for _, s := range page.Items {
			names = append(names, s.User.Username)
		}
		if pageReq.Cursor = page.Next; page.Next == "" {
			return strings.Join(names, " ")
		}
	}
}

func TestSuggestionsContinueWithActiveMembersMostFollowedFirst(t *testing.T) {
	simcluster.Scattered.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx := w.T.Context()
		w.Join("eve", "loud", "shy", "whisperer")
		for _, name := range []string{"ada", "bob", "eve", "shy", "loud", "loud", "loud"} {
			w.Succeeds(w.As(name, 1).Post(ctx, client.NewPost{Text: "hello"}))
		}
		w.Succeeds(w.As("whisperer", 1).Post(ctx, client.NewPost{Text: "psst", Visibility: social.Followers}))
		w.Succeeds(w.As("shy", 1).UpdateUser(ctx, client.Me, social.UserPatch{Unsearchable: new(true)}))
		for _, pair := range [][2]string{{"ada", "bob"}, {"mia", "bob"}, {"mia", "ada"}, {"loud", "mia"}} {
			w.Succeeds(w.As(pair[0], 1).Follow(ctx, client.Me, "@"+pair[1]))
		}
		w.Equal("bob ada loud", suggested(w, "eve", "eve"))
		w.Equal("", suggested(w, "ada", "eve"))

		w.Succeeds(w.As("eve", 1).Follow(ctx, client.Me, "@loud"))
		w.Equal("mia bob ada", suggested(w, "eve", "eve"))
		w.Succeeds(w.As("bob", 1).UpdateUser(ctx, client.Me, social.UserPatch{Locked: new(true)}))
		w.Settle()
		w.Succeeds(w.As("eve", 1).Follow(ctx, client.Me, "@bob"))
		w.Moderate(1, social.NewAction{Action: social.ActSilence, User: "@ada"})
		w.Equal("mia", suggested(w, "eve", "eve"))
	})
}

func TestAnAccountThatSeveralHaveReportedIsNotSuggestedUntilThatIsResolved(t *testing.T) {
	simcluster.Scattered.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx := w.T.Context()
		w.Join("eve", "newcomer")
		post := testenv.Must(w.As("bob", 1).Post(ctx, client.NewPost{Text: "cheap watches"})).ID
		w.Succeeds(w.As("eve", 1).Follow(ctx, client.Me, "@ada"))
		w.Succeeds(w.As("ada", 1).Follow(ctx, client.Me, "@bob"))
		w.Equal("bob bob", suggested(w, "eve", "eve"), suggested(w, "newcomer", "newcomer"))

		// One member's reports affect only that member's suggestions.
		w.Succeeds(w.As("eve", 2).Report(ctx, social.NewReport{Post: post, Reason: "spam"}))
		w.Succeeds(w.As("eve", 2).Report(ctx, social.NewReport{User: "@bob", Reason: "spam"}))
		w.Equal("", suggested(w, "eve", "eve"))
		w.Equal("bob", suggested(w, "newcomer", "newcomer"))

		report := testenv.Must(w.As("ada", 2).Report(ctx, social.NewReport{Post: post, Reason: "spam"}))
		w.Equal("", suggested(w, "eve", "eve")+suggested(w, "newcomer", "newcomer"))
		// The reported account cannot find out from the suggestions of others.
		w.Equal("bob bob", suggested(w, "bob", "eve"), suggested(w, simcluster.Visitor, "eve"))

		w.Moderate(1, social.NewAction{Action: social.ActDismiss, Report: report.ID})
		w.Equal("bob", suggested(w, "newcomer", "newcomer"))
	})
}
