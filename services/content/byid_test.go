package content_test

import (
	"fmt"
	"net/http"
	"slices"
	"testing"

	"grapevine/node/client"
	"grapevine/services/social"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

func TestPostsByIDKeepTheOrderAndLeaveOutWhatTheReaderCannotSee(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx, ada := w.T.Context(), w.As("ada", 0)
		one, two, gone := w.PostText("ada", 0, "one"), w.PostText("mia", 0, "two"), w.PostText("ada", 0, "gone")
		hush := testenv.Must(ada.Post(ctx, client.NewPost{Text: "hush", Visibility: social.Followers})).ID
		w.Succeeds(ada.DeletePost(ctx, gone))
		read := func(name string) (texts []string) {
			w.Settle()
			for _, p := range testenv.Must(w.As(name, 0).PostsByID(ctx, two, gone, hush, "unknown", one, two)) {
				texts = append(texts, p.Text)
			}
			return texts
		}
		w.Equal("[two hush one] [two one] [two one]", read("ada"), read("bob"), read(""))
		w.Succeeds(ada.BlockUser(ctx, client.Me, "@bob"))
		w.Equal("[two]", read("bob"))

		w.Equal("[]", testenv.Must(ada.PostsByID(ctx)))
		w.Succeeds(ada.PostsByID(ctx, slices.Repeat([]string{one}, social.MaxPage)...))
		tooMany := slices.Repeat([]string{one}, social.MaxPage+1)
		w.Refused(http.StatusUnprocessableEntity, "ids")(ada.PostsByID(ctx, tooMany...))
	})
}

func TestPostsByIDFailRatherThanLeaveOutWhatCannotBeReached(t *testing.T) {
	for _, away := range []string{"author", "reader"} {
		t.Run("without the data of the "+away, func(t *testing.T) {
			simcluster.Scattered.WithCommunity(t, func(w *simcluster.Simulation) {
				ctx, people := w.T.Context(), map[string]string{"author": "ada"}
				for i := 0; people["reader"] == ""; i++ {
					name := fmt.Sprint("reader", i)
					if w.Join(name); !slices.Equal(w.OwnersOf(name), w.OwnersOf("ada")) {
						people["reader"] = name
					}
				}
				reader := people["reader"]
				direct := testenv.Must(w.As("ada", 0).Post(ctx, simcluster.DirectPost("psst", "@"+reader))).ID
				own := w.PostText(reader, 0, "mine")
				ids := map[string][]string{"author": {own, direct}, "reader": {direct}}[away]
				w.Settle()
				w.Crash(w.OwnersOf(people[away])[0])
				w.Settle()
				w.Refused(http.StatusServiceUnavailable, "")(w.As(reader, 0).PostsByID(ctx, ids...))
			})
		})
	}
}
