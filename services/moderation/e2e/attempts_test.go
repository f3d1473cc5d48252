package e2e_test

import (
	"errors"
	"net/http"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/services/social"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

// withHeldAttempts has each side of a split hold an attempt of one post by ada.
func withHeldAttempts(t *testing.T, test func(w *simcluster.Simulation, heal func())) {
	t.Helper()
	simcluster.WithCommunity(t, 3, func(w *simcluster.Simulation) {
		w.AllowOneCopy()
		w.Succeeds(w.As("mia", 0).AddFilter(w.T.Context(), social.NewFilter{Phrase: "grapes", Action: "hold"}))
		heal := w.Split()
		for node := range 2 {
			_, err := w.As("ada", node).Post(w.T.Context(), client.NewPost{Text: "grapes", Key: "k"})
			w.Equal("true", errors.Is(err, client.ErrHeld))
			time.Sleep(time.Second)
		}
		test(w, heal)
	})
}

func heldPosts(w *simcluster.Simulation, node int) []client.Job {
	ada := w.As("ada", node)
	return testenv.Must(ada.Jobs(w.T.Context(), social.HeldQueue, social.JobWaiting, social.PageRequest{})).Items
}

func TestTwoHeldAttemptsAreOneEntryForModerators(t *testing.T) {
	withHeldAttempts(t, func(w *simcluster.Simulation, heal func()) {
		heal()
		open := waitingReports(w, 1)
		w.Equal("1 1", len(open), len(heldPosts(w, 2)))
		w.Moderate(2, social.NewAction{Action: social.ActApprove, Report: open[0].ID})
		w.Equal("0", len(waitingReports(w, 0)))
		w.Reads(2, nil, "/v1/users/@ada/posts", "grapes")
	})
}

func TestWithdrawingEitherHeldAttemptWithdrawsBoth(t *testing.T) {
	for node, name := range []string{"the first", "the second"} {
		t.Run(name, func(t *testing.T) {
			withHeldAttempts(t, func(w *simcluster.Simulation, heal func()) {
				w.Succeeds(w.As("ada", node).DeleteJob(w.T.Context(), heldPosts(w, node)[0].ID))
				heal()
				w.Equal("0", len(heldPosts(w, 2)))
				approval := social.NewAction{Action: social.ActApprove, Report: waitingReports(w, 1)[0].ID}
				w.Refused(http.StatusConflict, "withdrawn")(w.As("mia", 2).Moderate(w.T.Context(), approval))
			})
		})
	}
}

func TestRejectingAHeldAttemptRejectsBoth(t *testing.T) {
	withHeldAttempts(t, func(w *simcluster.Simulation, heal func()) {
		w.Moderate(0, social.NewAction{Action: social.ActDismiss, Report: waitingReports(w, 0)[0].ID})
		heal()
		w.Equal("0 0", len(waitingReports(w, 0)), len(heldPosts(w, 2)))
	})
}

func TestAPostThatIsRemovedForAReportOnItsAttemptComesBackOnAppeal(t *testing.T) {
	simcluster.WithCommunity(t, 3, func(w *simcluster.Simulation) {
		w.AllowOneCopy()
		ctx, heal := w.T.Context(), w.Split()
		first := testenv.Must(w.As("ada", 0).Post(ctx, client.NewPost{Text: "rude", Key: "k"}))
		w.Succeeds(w.As("bob", 0).Report(ctx, social.NewReport{Post: first.ID, Reason: "other"}))
		time.Sleep(time.Second)
		second := testenv.Must(w.As("ada", 1).Post(ctx, client.NewPost{Text: "rude", Key: "k"}))
		heal()
		removal := w.Moderate(2, social.NewAction{Action: social.ActRemove, Report: waitingReports(w, 2)[0].ID})
		w.Equal(second.ID, removal.Post)
		w.Reads(2, nil, "/v1/users/@ada/posts")
		w.Succeeds(w.As("ada", 2).Appeal(ctx, client.Appeal{Action: removal.ID, Text: "sorry"}))
		w.Moderate(2, social.NewAction{Action: social.ActRestore, Report: waitingReports(w, 2)[0].ID})
		w.Reads(2, nil, "/v1/users/@ada/posts", "rude")
	})
}
