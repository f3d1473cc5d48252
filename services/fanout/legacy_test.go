package fanout_test

import (
	"testing"
	"testing/synctest"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

func TestAnUndecidedPostOfAnEarlierReleaseGetsItsAuthorsDefaults(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, nil)
		ann := w.signUp("ann")
		defaults := social.PostingDefaultsPatch{Visibility: new(social.Unlisted), LocalOnly: new(true)}
		w.ok(w.users.SetPostingDefaults(t.Context(), ann, ann.User, defaults))
		slot, _ := social.SlotOf(ann.User)
		p := social.Post{ID: social.NewID(slot, time.Now()), Author: ann.User, Text: "x", Visibility: social.Direct}
		listed := schema.NewAuthorPost(p, "")
		listed.Fields = append(listed.Fields,
			schema.Text(schema.FieldUndecided, string(social.Public)), schema.Flag(schema.FieldMayBeLocal, true))
		w.write(store.Mutation{Key: schema.Post(p.ID), Op: store.Put, Value: schema.EncodePost(p)}, listed)
		synctest.Wait()
		got, err := w.posts.Get(t.Context(), ann, p.ID)
		if err != nil || got.Visibility != social.Unlisted || !got.LocalOnly {
			t.Errorf("%+v, %v", got, err)
		}
	})
}
