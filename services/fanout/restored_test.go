package fanout_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// restore returns a new fixture with the rows of a backup, which arrive as a restore sends them:
// first those without consequences, then the others one by one, in any order.
func (w *fixture) restore(backup []store.Entry, random *rand.Rand) *fixture {
	time.Sleep(time.Hour)
	fresh := newFixture(w.t)
	fresh.start(newLog(fresh), true, nil)
	fresh.rows.Restore(schema.RestoreMarks(backup, time.Now())...)
	var causes []store.Entry
	for _, e := range backup {
		if !schema.KindOf(e.Key.Family).HasConsequences() {
			fresh.rows.Restore(e)
		} else if e.Key.Family != schema.FamilyFollower {
			causes = append(causes, e)
		}
	}
	for _, i := range random.Perm(len(causes)) {
		fresh.rows.Restore(causes[i])
		time.Sleep(time.Millisecond)
		synctest.Wait()
	}
	time.Sleep(time.Minute)
	return fresh
}

func TestRestoreIsIndependentOfRowOrder(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, nil)
		ann, bob, cy := w.signUp("ann"), w.signUp("bob"), w.signUp("cy")
		then := func(err error) {
			w.must(err)
			time.Sleep(time.Second)
		}
		// An accepted friend request.
		for _, pair := range [][2]social.Identity{{ann, bob}, {bob, ann}} {
			_, err := w.graph.Befriend(t.Context(), pair[0], pair[0].User, pair[1].User)
			then(err)
		}
		// A follow with options, between two posts.
		w.post(ann, social.NewPost{Text: "before"})
		then(nil)
		then(w.graph.Follow(t.Context(), cy, cy.User, ann.User))
		w.setAllOptions(cy, ann)
		then(nil)
		w.post(ann, social.NewPost{Text: "after"})
		// Rows that are removed if their parent is missing.
		_, err := w.rows.Write(t.Context(), store.Write{Mutations: []store.Mutation{
			{Key: schema.UserList(ann.User, "list"), Op: store.Put}, {Key: schema.ListMember(ann.User, "list", bob.User), Op: store.Put},
		}})
		then(err)
		time.Sleep(time.Minute)

		backup := w.entries(nil)
		for seed := range uint64(12) {
			fresh := w.restore(backup, rand.New(rand.NewPCG(seed, 0)))
			for f, kind := range schema.Kinds() {
				if got, want := fresh.rows.Keys(f), w.rows.Keys(f); f != schema.FamilyRestored && !slices.Equal(got, want) {
					t.Errorf("seed %d: %d rows of %q, want %d", seed, len(got), kind.Name, len(want))
				}
			}
		}
	})
}

func TestRestoreDerivesRowsMissingFromBackup(t *testing.T) {
	inBubble(t, func(w *fixture) {
		l := newLog(w)
		w.start(l, true, nil)
		ann, bob := w.signUp("ann"), w.signUp("bob")
		old := w.post(ann, social.NewPost{Text: "#x"})
		time.Sleep(time.Second)
		l.hold(true)
		late := w.post(ann, social.NewPost{Text: "#x for @bob"})

		for seed := range uint64(8) {
			fresh := w.restore(w.entries(nil), rand.New(rand.NewPCG(seed, 0)))
			if tagged := fresh.tagged("x"); !slices.Equal(tagged, []string{old, late}) {
				t.Errorf("seed %d: the hashtag has %v, want %s and %s", seed, tagged, old, late)
			}
			if n := len(fresh.rowsOf(schema.FamilyNotification, bob)); n != 1 {
				t.Errorf("seed %d: %d notifications, want that of the mention", seed, n)
			}
		}
	})
}

func TestRestoreDoesNotRecreateTrimmedNotifications(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, nil)
		ann, bob := w.signUp("ann"), w.signUp("bob")
		for i := range social.MaxNotifications + 150 {
			w.post(ann, social.NewPost{Text: fmt.Sprint("@bob ", i)})
			synctest.Wait()
		}
		time.Sleep(time.Minute)
		want := w.rowsOf(schema.FamilyNotification, bob)
		got := w.restore(w.entries(nil), rand.New(rand.NewPCG(1, 0))).rowsOf(schema.FamilyNotification, bob)
		if !slices.Equal(got, want) {
			t.Errorf("%d notifications from %s on, want %d from %s on", len(got), got[0], len(want), want[0])
		}
	})
}
