package node_test

import (
	"testing"

	"grapevine/services/social"
)

func TestAnnouncementThatIsRemovedDuringASplitStaysRemoved(t *testing.T) {
	withCommunity(t, 3, func(w *community) {
		ctx := w.t.Context()
		w.succeeds(w.as(operator, 1).SetRole(ctx, "@mia", social.RoleAdmin))
		a := mustValue(w.as("mia", 1).CreateAnnouncement(ctx, social.NewAnnouncement{Text: "tea"}))
		heal := w.split()
		w.succeeds(w.as("mia", 1).RemoveAnnouncement(ctx, a.ID))
		w.succeeds(w.as("bob", 0).AddReaction(ctx, a.ID, "🍵"))
		w.succeeds(w.as("mia", 0).ReplaceAnnouncement(ctx, a.ID, social.NewAnnouncement{Text: "coffee"}))
		heal()
		for i := range w.nodes {
			w.equal("0", len(mustValue(w.as("bob", i).Announcements(ctx)).Items))
		}
	})
}
