package fanout_test

import (
	"testing"
	"testing/synctest"
	"time"

	"grapevine/services/feeds/lists"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// listOf creates a list with members.
func (w *fixture) listOf(who social.Identity, members ...social.Identity) string {
	w.t.Helper()
	l, err := w.lists().Create(w.t.Context(), who, social.NewList{Title: "a list"})
	w.must(err)
	for _, m := range members {
		w.must(w.lists().Add(w.t.Context(), who, l.ID, m.User))
	}
	return l.ID
}

func (w *fixture) lists() *lists.Service {
	return lists.New(lists.Config{Rows: w.rows, Users: w.users, Relations: w.graph})
}

// wantRemaining checks the number of remaining lists, and of memberships and their reverse index
// rows.
func (w *fixture) wantRemaining(lists, members int) {
	w.t.Helper()
	synctest.Wait()
	for f, want := range map[store.Family]int{schema.FamilyList: lists, schema.FamilyListMember: members, schema.FamilyListed: members} {
		if keys := w.rows.Keys(f); len(keys) != want {
			w.t.Errorf("family %d: %v, want %d rows", f, keys, want)
		}
	}
}

func TestDeletingListRemovesMemberships(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, nil)
		ann, bob, eve := w.signUp("ann"), w.signUp("bob"), w.signUp("eve")
		gone, kept := w.listOf(ann, bob, eve), w.listOf(ann, bob)
		w.wantRemaining(2, 3)
		w.must(w.lists().Remove(t.Context(), ann, gone, "@eve"))
		w.wantRemaining(2, 2)
		w.must(w.lists().Delete(t.Context(), ann, gone))
		w.wantRemaining(1, 1)
		wantIDs(t, "bob is in", w.rowsOf(schema.FamilyListed, bob), []string{ann.User + "/" + kept})
	})
}

func TestDeletingAccountRemovesItsListsAndMemberships(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, nil)
		ann, bob, eve := w.signUp("ann"), w.signUp("bob"), w.signUp("eve")
		w.listOf(ann, bob, eve)
		w.listOf(bob, ann, eve)
		w.wantRemaining(2, 4)
		w.must(w.users.Delete(t.Context(), eve, "@eve"))
		w.wantRemaining(2, 2)
		w.must(w.users.Delete(t.Context(), ann, "@ann"))
		w.wantRemaining(1, 0)
	})
}

// TestMembershipAddedDuringDeletionIsRemoved: the membership was added on the other side of a
// network split.
func TestMembershipAddedDuringDeletionIsRemoved(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, nil)
		ann, bob, eve := w.signUp("ann"), w.signUp("bob"), w.signUp("eve")
		gone, kept := w.listOf(ann), w.listOf(ann)
		w.must(w.lists().Delete(t.Context(), ann, gone))
		w.must(w.users.Delete(t.Context(), eve, "@eve"))
		synctest.Wait()
		w.rows.Concurrently(schema.ListMember(ann.User, gone, bob.User), nil)
		w.rows.Concurrently(schema.ListMember(ann.User, kept, eve.User), nil)
		time.Sleep(time.Second)
		w.wantRemaining(1, 0)
	})
}

// TestMembershipArrivingBeforeListDeletionIsRemoved: the node that deleted the list did not know of
// the membership.
func TestMembershipArrivingBeforeListDeletionIsRemoved(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, nil)
		ann, bob, eve := w.signUp("ann"), w.signUp("bob"), w.signUp("eve")
		list := w.listOf(ann, bob, eve)
		synctest.Wait()
		remove := store.Mutation{Key: schema.UserList(ann.User, list), Op: store.Remove}
		_, err := w.rows.Write(t.Context(), store.Write{Mutations: []store.Mutation{remove}})
		w.must(err)
		w.wantRemaining(0, 0)
	})
}
