package node_test

import (
	"testing"

	"grapevine/services/social"
)

func TestAnnouncementThatIsRemovedDuringASplitStaysRemoved(t *testing.T) {
	withCommunity(t, 3, func(w *community) {
		ctx := w.T.Context()
		w.Succeeds(w.As(operator, 1).SetRole(ctx, "@mia", social.RoleAdmin))
		a := mustValue(w.As("mia", 1).CreateAnnouncement(ctx, social.NewAnnouncement{Text: "tea"}))
		heal := w.split()
		w.Succeeds(w.As("mia", 1).RemoveAnnouncement(ctx, a.ID))
		w.Succeeds(w.As("bob", 0).AddReaction(ctx, a.ID, "🍵"))
		w.Succeeds(w.As("mia", 0).ReplaceAnnouncement(ctx, a.ID, social.NewAnnouncement{Text: "coffee"}))
		heal()
		for i := range w.Nodes {
			w.Equal("0", len(mustValue(w.As("bob", i).Announcements(ctx)).Items))
		}
	})
}
