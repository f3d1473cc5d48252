package content_test

import (
	"testing"

	"grapevine/services/social"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

func TestAnnouncementThatIsRemovedDuringASplitStaysRemoved(t *testing.T) {
	simcluster.WithCommunity(t, 3, func(w *simcluster.Simulation) {
		w.AllowOneCopy()
		ctx := w.T.Context()
		w.Succeeds(w.As(simcluster.Operator, 1).SetRole(ctx, "@mia", social.RoleAdmin))
		a := testenv.Must(w.As("mia", 1).CreateAnnouncement(ctx, social.NewAnnouncement{Text: "tea"}))
		heal := w.Split()
		w.Succeeds(w.As("mia", 1).RemoveAnnouncement(ctx, a.ID))
		w.Succeeds(w.As("bob", 0).AddReaction(ctx, a.ID, "🍵"))
		w.Succeeds(w.As("mia", 0).ReplaceAnnouncement(ctx, a.ID, social.NewAnnouncement{Text: "coffee"}))
		heal()
		for i := range w.Nodes {
			w.Equal("0", len(testenv.Must(w.As("bob", i).Announcements(ctx)).Items))
		}
	})
}
