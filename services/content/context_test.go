package content_test

import (
	"testing"

	"grapevine/node/client"
	"grapevine/services/social"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

func TestTheContextOfATimelineEndsAtWhatTheReaderMustNotSee(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx, id := w.T.Context(), ""
		for _, p := range [][3]string{{"ada", "one", "public"}, {"ada", "two", "followers"}, {"ada", "three", "public"}, {"mia", "four", "public"}} {
			id = testenv.Must(w.As(p[0], 0).Post(ctx, client.NewPost{Text: p[1], ReplyTo: id, Visibility: social.Visibility(p[2])})).ID
		}
		read := func(name string) (texts []string) {
			w.Settle()
			for _, p := range testenv.Must(w.As(name, 0).WithAncestors(ctx, id, id, "unknown")).Items {
				texts = append(texts, p.Text)
			}
			return texts
		}
		w.Equal("[four three two one] [four three]", read("ada"), read("bob"))
		w.Equal("204", w.Ask(0, w.Tokens["bob"], "PUT", "/v1/users/me/mutes/@ada").Code)
		w.Equal("[four]", read("bob"))
	})
}
