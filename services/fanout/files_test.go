package fanout_test

import (
	"bytes"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/services/platform/files"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/servicetest"
	"grapevine/services/social"
	"grapevine/store"
)

// The owners of a block keep it as long as one of these rows exists.
func TestBlockUsesAreIndexed(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, nil)
		s := files.New(files.Config{Rows: w.rows, Blocks: &servicetest.Blocks{}})
		create := func() string {
			f, err := s.Create(w.t.Context(), social.NewID(7, time.Now()), bytes.NewReader([]byte("hello")), 5)
			w.must(err)
			synctest.Wait()
			return f.ID
		}
		uses := func(want int) {
			t.Helper()
			if got := w.rows.Keys(schema.FamilyBlockUse); len(got) != want {
				t.Errorf("the block is used by %v, want %d files", got, want)
			}
		}
		first, second := create(), create()
		uses(2)
		w.write(files.Remove(first))
		synctest.Wait()
		uses(1)
		late := schema.Piece(first, 5, "00") // written by an upload that had not seen the removal
		w.write(store.Mutation{Key: late, Op: store.Put})
		synctest.Wait()
		uses(1)
		w.write(files.Remove(second))
		time.Sleep(time.Minute)
		synctest.Wait()
		uses(0)
		if left := w.rows.Keys(schema.FamilyPiece); len(left) > 0 {
			t.Errorf("pieces are left of files that are gone: %v", left)
		}
	})
}

// A leader running an earlier build finishes a deletion seconds before another owner takes over.
func TestMediaOfPostDeletedByEarlierBuildAreRemoved(t *testing.T) {
	inBubble(t, func(w *fixture) {
		ann := w.signUp("ann")
		post := w.post(ann, social.NewPost{Text: "listen"})
		slot, _ := social.SlotOf(post)
		s := files.New(files.Config{Rows: w.rows, Blocks: &servicetest.Blocks{}})
		sound, err := s.Create(w.t.Context(), social.NewID(slot, time.Now()), bytes.NewReader([]byte("hello")), 5)
		w.must(err)
		w.write(schema.UseMedia(schema.PostMedia(post, sound.ID))...)
		w.start(newLog(w), false, nil)
		time.Sleep(time.Minute)

		w.write(store.Mutation{Key: schema.Post(post), Op: store.Remove}, store.Mutation{Key: schema.AuthorPost(ann.User, post), Op: store.Remove})
		time.Sleep(time.Minute)
		synctest.Wait()
		for _, f := range []store.Family{schema.FamilyPostMedia, schema.FamilyFile, schema.FamilyPiece, schema.FamilyBlockUse} {
			if left := w.rows.Keys(f); len(left) > 0 {
				t.Errorf("left of the post: %v", left)
			}
		}
	})
}
