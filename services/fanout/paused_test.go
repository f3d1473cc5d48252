package fanout_test

import (
	"testing"
	"testing/synctest"
	"time"

	"grapevine/services/fanout"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// setAway records that a reader is away or has returned, and waits for the consequences.
func (w *fixture) setAway(who social.Identity, away bool, floor string) {
	w.t.Helper()
	rows, err := w.rows.GetMany(w.t.Context(), []store.Key{schema.HomeState(who.User)})
	w.must(err)
	home, err := schema.DecodeStoredHome(rows[0])
	w.must(err)
	home.Away, home.Floor = away, floor
	w.write(home.Put(who.User))
	synctest.Wait()
}

func TestPostsSkipAReaderWhoIsAwayAndResumeAtTheFloor(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, nil)
		ann, bob, eve := w.signUp("ann"), w.signUp("bob"), w.signUp("eve")
		w.follow(bob, ann)
		w.follow(eve, ann)
		w.setAway(bob, true, "")
		old, recent := w.post(ann, social.NewPost{Text: "old"}), w.post(ann, social.NewPost{Text: "recent"})
		direct := w.post(ann, social.NewPost{Text: "@eve", Visibility: social.Direct})
		synctest.Wait()
		wantIDs(t, "away", w.home(bob), nil)
		wantIDs(t, "another follower", w.home(eve), []string{old, recent, direct})
		w.setAway(bob, false, old)
		next := w.post(ann, social.NewPost{Text: "next"})
		synctest.Wait()
		wantIDs(t, "after the return", w.home(bob), []string{recent, next})
	})
}

func TestAPauseThatArrivesAfterTheReturnIsRemoved(t *testing.T) {
	inBubble(t, func(w *fixture) {
		l := newLog(w)
		w.start(l, true, nil)
		ann, bob := w.signUp("ann"), w.signUp("bob")
		w.follow(bob, ann)
		w.setAway(bob, false, "")
		l.hold(true)
		w.rows.Concurrently(schema.PausedFollower(ann.User, bob.User), nil)
		post := w.post(ann, social.NewPost{Text: "skipped"})
		l.hold(false)
		w.rows.Concurrently(schema.Paused(bob.User, ann.User), nil)
		synctest.Wait()
		wantIDs(t, "home", w.home(bob), []string{post})
		wantIDs(t, "paused", append(w.rowsOf(schema.FamilyPaused, bob), w.rowsOf(schema.FamilyPausedFollower, ann)...), nil)
	})
}

func TestDeletingAReaderWhoIsAwayDeliversNothing(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, nil)
		ann, bob := w.signUp("ann"), w.signUp("bob")
		w.follow(bob, ann)
		w.setAway(bob, true, "")
		w.post(ann, social.NewPost{Text: "skipped"})
		synctest.Wait()
		// The clean-up of an account may end the pause before the follow.
		w.write(store.Mutation{Key: schema.User(bob.User), Op: store.Remove}, store.Mutation{Key: schema.HomeState(bob.User), Op: store.Remove})
		synctest.Wait()
		wantIDs(t, "paused", w.rowsOf(schema.FamilyPausedFollower, ann), nil)
		wantIDs(t, "home", w.home(bob), nil)
	})
}

func TestPostsOfASnapshotAddOnlyMissingEntriesAboveTheFloor(t *testing.T) {
	inBubble(t, func(w *fixture) {
		first := w.start(newLog(w), true, nil)
		ann, bob := w.signUp("ann"), w.signUp("bob")
		w.follow(bob, ann)
		trimmed, stored := w.post(ann, social.NewPost{Text: "trimmed"}), w.post(ann, social.NewPost{Text: "stored"})
		w.setAway(bob, false, trimmed)
		w.write(store.Mutation{Key: schema.Home(bob.User, trimmed), Op: store.Remove})
		time.Sleep(time.Minute)
		first.stop()
		before, err := w.rows.Get(t.Context(), schema.Home(bob.User, stored))
		w.must(err)
		missing := w.post(ann, social.NewPost{Text: "missing"})

		l := newLog(w)
		l.hold(true) // so that the changes do not count as replayed after a restart
		w.start(l, true, func(cfg *fanout.Config) { cfg.Log = movedLog{l, func(c *store.Change) { c.Dot = c.Inherited }} })
		synctest.Wait()
		l.hold(false)
		w.signUp("eve") // wakes the worker
		time.Sleep(time.Minute)
		wantIDs(t, "home", w.home(bob), []string{stored, missing})
		if after, err := w.rows.Get(t.Context(), schema.Home(bob.User, stored)); err != nil || after.Time() != before.Time() {
			t.Errorf("an entry was written again, so streams would repeat it: %v", err)
		}
	})
}
