package bulkimport_test

import (
	"maps"
	"testing"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/servicetest"
	"grapevine/services/social"
	"grapevine/store"
)

// Fan-out does not run here, so nothing is listed at first.
func TestOnlyImportedRepliesAndLikesOfExistingPostsAreRelisted(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		w.importFile(sampleFile + `{"type":"post","id":"7","author":"17","text":"soon deleted"}
{"type":"post","id":"8","author":"18","text":"No","reply_to":"7"}
{"type":"like","user":"18","post":"7"}`)
		local := func(kind, id string) string {
			row, err := w.rows.Get(t.Context(), schema.Imported("", kind, id))
			w.must(err)
			id, _, err = schema.DecodeImported(row)
			w.must(err)
			return id
		}
		ada, post := social.Identity{User: local("user", "17")}, local("post", "5")
		w.must(w.posts.Delete(t.Context(), ada, local("post", "7")))
		w.must(w.posts.Like(t.Context(), ada, post))
		_, err := w.posts.Create(t.Context(), ada, social.NewPost{Text: "new", ReplyTo: post})
		w.must(err)

		want := w.all()
		quietly := func(k store.Key, c schema.Cause) { want[k.String()] = string(schema.EncodeCause(c)) }
		quietly(schema.Like(post, local("user", "18")), schema.Cause{})
		quietly(schema.Reply(post, local("post", "6")), schema.Cause{By: local("user", "18"), Answers: ada.User})
		var written uint64
		for run := range 2 {
			stop := servicetest.Host{Store: w.rows}.Run(t, w.Relist())
			time.Sleep(time.Hour)
			stop()
			if got := w.all(); !maps.Equal(got, want) {
				t.Errorf("the rows are %q, want %q", got, want)
			}
			if run > 0 && w.rows.Last() != written {
				t.Error("a second run has written rows")
			}
			written = w.rows.Last()
		}
	})
}
