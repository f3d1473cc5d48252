package fanout_test

import (
	"testing"
	"testing/synctest"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

func TestHomesAreStoredOnlyDuringAnUpgrade(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, nil)
		ann, bob, eve, star := w.signUp("ann"), w.signUp("bob"), w.signUp("eve"), w.signUp("star")
		stored := func(who social.Identity) []string {
			synctest.Wait()
			return w.rowsOf(schema.FamilyHome, who)
		}
		w.upgrading.Store(true)
		w.write(store.Mutation{Key: schema.HighFollower(star.User), Op: store.Put})
		earlier := w.post(ann, social.NewPost{Text: "before the follow"})
		w.follow(bob, ann)
		w.follow(bob, star)
		synctest.Wait()
		later, direct := w.post(ann, social.NewPost{Text: "x"}), w.post(ann, social.NewPost{Text: "@eve", Visibility: social.Direct})
		w.post(star, social.NewPost{Text: "merged"})
		wantIDs(t, "the author's", stored(ann), []string{earlier, later, direct})
		wantIDs(t, "the follower's", stored(bob), []string{earlier, later})
		wantIDs(t, "the recipient's", stored(eve), []string{direct})
		wantIDs(t, "merged authors", w.rowsOf(schema.FamilyMerged, bob), []string{star.User})

		w.upgrading.Store(false)
		w.post(ann, social.NewPost{Text: "after the upgrade"})
		wantIDs(t, "afterwards", stored(bob), []string{earlier, later})
	})
}

func TestAReaderWhoReturnsToThePreviousReleaseGetsPostsAgain(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, nil)
		ann, bob := w.signUp("ann"), w.signUp("bob")
		w.follow(bob, ann)
		slot := schema.User(bob.User).Slot
		w.write(store.Mutation{Key: store.Key{Slot: slot, Family: schema.FamilyPaused, Sort: bob.User + "/" + ann.User}, Op: store.Put})
		skipped := w.post(ann, social.NewPost{Text: "x"})
		synctest.Wait()
		w.upgrading.Store(true)
		w.write(store.Mutation{Key: store.Key{Slot: slot, Family: schema.FamilyHomeState, Sort: bob.User + "/state"}, Op: store.Put, Value: make([]byte, 9)})
		synctest.Wait()
		wantIDs(t, "paused followers", w.rowsOf(schema.FamilyPausedFollower, ann), nil)
		wantIDs(t, "home", w.rowsOf(schema.FamilyHome, bob), []string{skipped})
	})
}
