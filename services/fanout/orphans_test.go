package fanout_test

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/servicetest"
	"grapevine/services/social"
	"grapevine/store"
)

// contactEveryWay makes a user write to bob in every possible way, and returns the derived rows
// whose values name that user.
func (w *fixture) contactEveryWay(who, bob social.Identity) (naming []store.Entry) {
	w.t.Helper()
	bobs := w.post(bob, social.NewPost{Text: "hello"})
	w.post(who, social.NewPost{Text: "for @bob", Visibility: social.Direct})
	w.post(who, social.NewPost{Text: "an answer", ReplyTo: bobs, Visibility: social.Followers})
	w.must(w.posts.Like(w.t.Context(), who, bobs))
	w.waitForReview()
	var families []store.Family
	for _, e := range w.entries(nil) {
		if last, _ := e.Row.Last(); bytes.Contains(last.Value, []byte(who.User)) && !schema.KindOf(e.Key.Family).IsSource() {
			naming, families = append(naming, e), append(families, e.Key.Family)
		}
	}
	for _, f := range []store.Family{schema.FamilyMentioned, schema.FamilyReply, schema.FamilyUncounted, schema.FamilyDirect, schema.FamilyNotification} {
		if !slices.Contains(families, f) {
			w.t.Fatalf("no row of %s names the account", schema.KindOf(f).Name)
		}
	}
	return naming
}

// rewriteConcurrently writes rows again, like a node whose writes the clean-up did not see.
func (w *fixture) rewriteConcurrently(rows []store.Entry) {
	for _, e := range rows {
		last, _ := e.Row.Last()
		w.rows.Concurrently(e.Key, last.Value)
	}
}

func (w *fixture) wantRows(what string, rows []store.Entry, exist bool) {
	w.t.Helper()
	for _, e := range rows {
		w.wantRow(what, e.Key, exist)
	}
}

func TestLateRowsNamingDeletedAccountAreRemoved(t *testing.T) {
	for when, unfinished := range map[string]bool{"during the clean-up": true, "after it": false} {
		t.Run(when, func(t *testing.T) {
			inBubble(t, func(w *fixture) {
				w.start(newLog(w), true, nil)
				ann, bob, eve := w.signUp("ann"), w.signUp("bob"), w.signUp("eve")
				anns, eves := w.contactEveryWay(ann, bob), w.contactEveryWay(eve, bob)
				w.rows.Fail(func(keys []store.Key, write bool) error {
					if unfinished && write && slices.Contains(keys, schema.Departed(ann.User)) {
						return store.ErrUnavailable
					}
					return nil
				})
				w.must(w.users.Delete(t.Context(), ann, ann.User))
				w.waitForReview()
				w.wantRow("the record of a finished clean-up", schema.Departed(ann.User), !unfinished)
				w.rewriteConcurrently(anns)
				w.waitForReview()
				w.wantRows("of the deleted account", anns, false)
				w.wantRows("of another", eves, true)
			})
		})
	}
}

// A restore writes derived rows before the accounts that they name.
func TestMissingAccountIsNotTreatedAsDeleted(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, nil)
		bob := w.signUp("bob")
		direct := schema.NewDirect(bob.User, w.post(bob, social.NewPost{Text: "x"}), "00VHNCZBXENPZA01M8GXV41JJJ", []string{bob.User})
		w.write(direct)
		w.waitForReview()
		w.wantRow("the direct post", direct.Key, true)
	})
}

func TestUnreadableAccountDoesNotBlockOthers(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, nil)
		ann, bob, eve := w.signUp("ann"), w.signUp("bob"), w.signUp("eve")
		for i := 0; partitionOf(eve) == partitionOf(ann); i++ {
			eve = w.signUp(fmt.Sprint("eve", i))
		}
		far, near := w.contactEveryWay(ann, bob), w.contactEveryWay(eve, bob)
		w.must(w.users.Delete(t.Context(), ann, ann.User))
		w.must(w.users.Delete(t.Context(), eve, eve.User))
		w.waitForReview()
		w.rows.Fail(func(keys []store.Key, _ bool) error {
			for _, k := range keys {
				if k.Family == schema.FamilyCredential && servicetest.PartitionOf(k.Slot) == partitionOf(ann) {
					return store.ErrUnavailable
				}
			}
			return nil
		})
		far = slices.DeleteFunc(far, func(e store.Entry) bool { return e.Key.Family != schema.FamilyDirect })
		w.rewriteConcurrently(slices.Concat(far, near))
		w.waitForReview()
		w.rows.Fail(nil)
		w.wantRows("the near ones", near, false)
		w.wantRows("the far ones", far, true)
		w.waitForReview()
		w.wantRows("the far ones", far, false)
	})
}
