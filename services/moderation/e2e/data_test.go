package e2e_test

import (
	"errors"
	"net/http"
	"testing"

	"grapevine/node/client"
	"grapevine/services/social"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

const (
	rudeData = `{"id":9223372036854775807,"insult":"sour"}`
	mildData = `{"km":5.20}`
)

func TestAReportKeepsDataForModeratorsUntilItIsResolvedAndAnAppealHasItAgain(t *testing.T) {
	simcluster.WithCommunity(t, 3, func(w *simcluster.Simulation) {
		ctx, ada, bob := w.T.Context(), w.As("ada", 0), w.As("bob", 0)
		post := testenv.Must(ada.Post(ctx, client.NewPost{Text: "a run", Data: rudeData})).ID
		w.Converge()
		w.Succeeds(bob.Report(ctx, social.NewReport{Post: post, Reason: "other"}))
		w.Succeeds(ada.EditPost(ctx, post, client.PostPatch{Data: new(client.Data(mildData))}))
		w.Succeeds(ada.BlockUser(ctx, client.Me, "@bob"))
		w.Converge()
		acrossBlock := testenv.Must(bob.Report(ctx, social.NewReport{Post: post, Reason: "other"}))
		w.Equal("", acrossBlock.Data)
		reports := waitingReports(w, 2) // the edit makes it a new one
		w.Equal(mildData+" "+rudeData, reports[0].Data, reports[1].Data)

		removal := w.Moderate(0, social.NewAction{Action: social.ActRemove, Report: reports[1].ID, Post: post})
		waitingReports(w, 0)
		resolved := testenv.Must(w.As("mia", 0).Reports(ctx, social.ReportResolved, client.PageRequest{})).Items
		w.Equal("2", len(resolved), resolved[0].Data, resolved[1].Data)

		w.Equal("", testenv.Must(ada.Appeal(ctx, client.Appeal{Action: removal.ID, Text: "sorry"})).Data)
		appeal := waitingReports(w, 1)[0]
		w.Equal(rudeData+" a run\n\n"+mildData, appeal.Data, appeal.Text)
		w.Moderate(0, social.NewAction{Action: social.ActRestore, Report: appeal.ID})
		w.Converge()
		w.Equal(mildData, testenv.Must(ada.GetPost(ctx, post)).Data)
	})
}

func TestModeratorsSeeTheDataOfAHeldPostAndItIsPublishedWithIt(t *testing.T) {
	simcluster.WithCommunity(t, 3, func(w *simcluster.Simulation) {
		ctx, ada := w.T.Context(), w.As("ada", 0)
		w.Succeeds(w.As("mia", 0).AddFilter(ctx, social.NewFilter{Phrase: "grapes", Action: "hold"}))
		w.Converge()
		_, err := ada.Post(ctx, client.NewPost{Text: "grapes", Data: rudeData})
		held := waitingReports(w, 1)[0]
		w.Equal("true "+rudeData, errors.Is(err, client.ErrHeld), held.Data)
		w.Moderate(0, social.NewAction{Action: social.ActApprove, Report: held.ID})
		w.Converge()
		w.Equal(rudeData, testenv.Must(ada.UserPosts(ctx, client.Me, client.PageRequest{})).Items[0].Data)
	})
}

func TestTheRemovalOfAProfileIncludesItsDataAndAnAppealBringsItBack(t *testing.T) {
	simcluster.WithCommunity(t, 3, func(w *simcluster.Simulation) {
		ctx, ada, bob := w.T.Context(), w.As("ada", 0), w.As("bob", 0)
		w.Succeeds(ada.UpdateUser(ctx, client.Me, client.UserPatch{Data: new(client.Data(rudeData))}))
		w.Converge()
		w.Succeeds(bob.Report(ctx, social.NewReport{User: "@ada", Reason: "other"}))
		w.Equal(rudeData, waitingReports(w, 1)[0].Data)
		profile := social.Item{Profile: true}
		removal := w.Moderate(0, social.NewAction{Action: social.ActRemove, User: "@ada", Item: profile})
		waitingReports(w, 0)
		w.Equal("", testenv.Must(bob.Account(ctx, "@ada")).Data)

		w.Succeeds(ada.Appeal(ctx, client.Appeal{Action: removal.ID, Text: "sorry"}))
		w.Moderate(0, social.NewAction{Action: social.ActRestore, Report: waitingReports(w, 1)[0].ID})
		w.Converge()
		w.Equal(rudeData, testenv.Must(bob.Account(ctx, "@ada")).Data)
	})
}

func TestOnlyModeratorsSeeTheDataOfASuspendedAccount(t *testing.T) {
	simcluster.WithCommunity(t, 3, func(w *simcluster.Simulation) {
		ctx, ada, bob, mia := w.T.Context(), w.As("ada", 0), w.As("bob", 0), w.As("mia", 0)
		user := testenv.Must(ada.UpdateUser(ctx, client.Me, client.UserPatch{Data: new(client.Data(mildData))})).ID
		post := testenv.Must(ada.Post(ctx, client.NewPost{Text: "a run", Data: rudeData})).ID
		w.Moderate(0, social.NewAction{Action: social.ActSuspend, User: user})
		w.Converge()
		w.Refused(http.StatusNotFound, "")(bob.Account(ctx, user))
		w.Refused(http.StatusNotFound, "")(bob.GetPost(ctx, post))
		w.Equal("[]", testenv.Must(bob.UsersByID(ctx, user)))
		w.Equal(mildData, testenv.Must(mia.InspectUser(ctx, user)).Data)
		w.Equal(rudeData, testenv.Must(mia.GetPost(ctx, post)).Data)
	})
}
