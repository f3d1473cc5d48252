package fanout_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/services/fanout"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

func wantIDs(t *testing.T, what string, got, want []string) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Errorf("%s: %v, want %v", what, got, want)
	}
}

func TestFollowGetsReverseRow(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, nil)
		ann, bob := w.signUp("ann"), w.signUp("bob")
		w.follow(ann, bob)
		synctest.Wait()
		wantIDs(t, "followers", w.rowsOf(schema.FamilyFollower, bob), []string{ann.User})
		w.unfollow(ann, bob)
		synctest.Wait()
		wantIDs(t, "followers after the unfollow", w.rowsOf(schema.FamilyFollower, bob), nil)
	})
}

func TestPostReachesOnlyItsAudience(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, nil)
		ann, bob, eve := w.signUp("ann"), w.signUp("bob"), w.signUp("eve")
		w.follow(bob, ann)
		synctest.Wait()
		public := w.post(ann, social.NewPost{Text: "x"})
		followers := w.post(ann, social.NewPost{Text: "@eve", Visibility: social.Followers})
		direct := w.post(ann, social.NewPost{Text: "@eve", Visibility: social.Direct})
		synctest.Wait()
		wantIDs(t, "author", w.shown(ann), []string{direct, followers, public})
		wantIDs(t, "mentioned", w.rowsOf(schema.FamilyDirect, eve), []string{direct})
		wantIDs(t, "shown", w.shown(bob), []string{followers, public})
	})
}

func TestDeletedPostIsRemovedEverywhere(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, nil)
		ann, bob, eve := w.signUp("ann"), w.signUp("bob"), w.signUp("eve")
		w.follow(bob, ann)
		synctest.Wait()
		kept := w.post(ann, social.NewPost{Text: "x"})
		for _, v := range []social.Visibility{social.Public, social.Direct} {
			id := w.post(ann, social.NewPost{Text: "@eve", Visibility: v})
			synctest.Wait()
			w.must(w.posts.Delete(t.Context(), ann, id))
		}
		w.waitForTombstones()
		wantIDs(t, "follower", w.shown(bob), []string{kept})
		wantIDs(t, "mentions", w.rowsOf(schema.FamilyMentioned, eve), nil)
		wantIDs(t, "conversations", w.rowsOf(schema.FamilyDirect, eve), nil)
		wantIDs(t, "author's list", w.rowsOf(schema.FamilyAuthorPost, ann), []string{kept})
	})
}

func TestTombstoneIsKeptUntilDerivedRowsAreRemoved(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, nil)
		ann, bob := w.signUp("ann"), w.signUp("bob")
		w.follow(bob, ann)
		synctest.Wait()
		id := w.post(ann, social.NewPost{Text: "@bob"})
		synctest.Wait()
		w.rows.Fail(func(keys []store.Key, write bool) error {
			if owner, _, _ := schema.Split(keys[0]); write && owner == bob.User {
				return store.ErrUnavailable
			}
			return nil
		})
		w.must(w.posts.Delete(t.Context(), ann, id))
		time.Sleep(time.Minute)
		wantIDs(t, "author's list while a mention is out of reach", w.rowsOf(schema.FamilyAuthorPost, ann), []string{id})
		w.rows.Fail(nil)
		time.Sleep(time.Minute)
		wantIDs(t, "author's list", w.rowsOf(schema.FamilyAuthorPost, ann), nil)
		wantIDs(t, "mentions", w.rowsOf(schema.FamilyMentioned, bob), nil)
	})
}

func TestADeletionThatWasLostIsRepeatedIfTheRemovalOfItsTombstoneSurvives(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, nil)
		ann := w.signUp("ann")
		id := w.post(ann, social.NewPost{Text: "deleted"})
		synctest.Wait()
		removal := store.Mutation{Key: schema.AuthorPost(ann.User, id), Op: store.Remove}
		_, err := w.rows.Write(t.Context(), store.Write{Mutations: []store.Mutation{removal}})
		w.must(err)
		synctest.Wait()
		if _, err := w.rows.Get(t.Context(), schema.Post(id)); !errors.Is(err, store.ErrNotFound) {
			t.Errorf("reading the post gives %v", err)
		}
	})
}

func TestDeletedPostAudienceIsKeptBrieflyAcrossRestart(t *testing.T) {
	inBubble(t, func(w *fixture) {
		l := newLog(w)
		n := w.start(l, true, nil)
		ann, bob := w.signUp("ann"), w.signUp("bob")
		w.follow(bob, ann)
		id := w.post(ann, social.NewPost{Text: "@bob"})
		w.must(w.posts.Delete(t.Context(), ann, id))
		for range 2 {
			time.Sleep(2 * time.Second)
			synctest.Wait()
			wantIDs(t, "mentions", w.rowsOf(schema.FamilyMentioned, bob), nil)
			wantIDs(t, "author's list", w.rowsOf(schema.FamilyAuthorPost, ann), []string{id})
			n.stop()
			n = w.start(l, true, nil)
		}
		w.waitForTombstones()
		wantIDs(t, "author's list after a while", w.rowsOf(schema.FamilyAuthorPost, ann), nil)
		time.Sleep(time.Second)
		if l.saved() != l.Last() {
			t.Errorf("the cursor is at %d of %d", l.saved(), l.Last())
		}
	})
}

func TestAnEditCostsNoWrite(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, nil)
		ann, bob := w.signUp("ann"), w.signUp("bob")
		w.follow(bob, ann)
		id := w.post(ann, social.NewPost{Text: "x"})
		synctest.Wait()
		_, before := w.rows.Counts()
		_, err := w.posts.Revise(t.Context(), ann, id, social.PostPatch{Text: new("y")})
		w.must(err)
		synctest.Wait()
		if _, after := w.rows.Counts(); after != before+1 {
			t.Errorf("%d writes, want that of the edit", after-before)
		}
	})
}

func TestDeletingAccountRemovesAllItsData(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, nil)
		ann, bob, eve := w.signUp("ann"), w.signUp("bob"), w.signUp("eve")
		w.follow(ann, bob)
		w.follow(bob, ann)
		w.follow(eve, bob)
		synctest.Wait()
		for range 120 {
			w.post(ann, social.NewPost{Text: "x", Key: time.Now().String()})
		}
		w.post(ann, social.NewPost{Text: "@eve", Visibility: social.Direct})
		bobs := w.post(bob, social.NewPost{Text: "x"})
		w.must(w.users.LogOut(t.Context(), ann))
		synctest.Wait()
		w.must(w.users.Delete(t.Context(), ann, "@ann"))
		synctest.Wait()
		wantIDs(t, "bob's home", w.shown(bob), []string{bobs})
		wantIDs(t, "eve's home", w.shown(eve), []string{bobs})
		wantIDs(t, "bob's followers", w.rowsOf(schema.FamilyFollower, bob), []string{eve.User})
		wantIDs(t, "bob's following", w.rowsOf(schema.FamilyFollowing, bob), nil)
		for f := schema.FamilyUser; f <= schema.FamilyFormerName; f++ {
			for _, k := range w.rows.Keys(f) {
				if owner, other, _ := schema.Split(k); owner == ann.User || other == ann.User {
					t.Errorf("family %d: %v is left", f, k)
				}
			}
		}
		if got := len(w.rows.Keys(schema.FamilyPost)); got != 1 {
			t.Errorf("%d posts are left, want bob's", got)
		}
		w.wantTaken("ann")
	})
}

func TestInterruptedAccountDeletionCompletes(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, nil)
		ann, bob := w.signUp("ann"), w.signUp("bob")
		w.follow(bob, ann)
		w.follow(ann, bob)
		synctest.Wait()
		for range 5 {
			w.post(ann, social.NewPost{Text: "x"})
		}
		synctest.Wait()
		w.must(w.users.Delete(t.Context(), ann, "@ann"))
		calls := 0
		w.rows.Fail(func([]store.Key, bool) error {
			if calls++; calls%3 == 0 { // fail every third call
				return store.ErrUnavailable
			}
			return nil
		})
		time.Sleep(time.Hour)
		w.rows.Fail(nil)
		time.Sleep(time.Minute)
		synctest.Wait()
		wantIDs(t, "bob's home", w.shown(bob), nil)
		if keys := w.rows.Keys(schema.FamilyCredential); len(keys) != 1 {
			t.Errorf("credentials %v, want bob's", keys)
		}
		w.wantTaken("ann")
	})
}

func TestAnIdleWorkerDoesNothing(t *testing.T) {
	inBubble(t, func(w *fixture) {
		n := w.start(newLog(w), true, nil)
		ann, bob := w.signUp("ann"), w.signUp("bob")
		w.follow(ann, bob)
		time.Sleep(30 * time.Second)
		synctest.Wait()
		n.log.mu.Lock()
		logReads := n.log.reads
		n.log.mu.Unlock()
		reads, writes := w.rows.Counts()
		time.Sleep(time.Hour)
		synctest.Wait()
		n.log.mu.Lock()
		defer n.log.mu.Unlock()
		if r, wr := w.rows.Counts(); n.log.reads != logReads || r != reads || wr != writes {
			t.Errorf("%d log reads, %d reads, %d writes in an idle hour", n.log.reads-logReads, r-reads, wr-writes)
		}
	})
}

func TestOnlyBusyWorkerBatchesChanges(t *testing.T) {
	inBubble(t, func(w *fixture) {
		const gather, slow, posts = 50 * time.Millisecond, 100, 600
		w.start(newLog(w), true, func(c *fanout.Config) { c.Gather = true })
		ada := w.signUp("ada")
		time.Sleep(time.Second)
		deliveries, had := 0, 0
		for i := range posts {
			w.post(ada, social.NewPost{Text: "a #grape"})
			synctest.Wait()
			if has := len(w.tagged("grape")); has > had {
				deliveries, had = deliveries+1, has
			} else if i < slow {
				t.Fatalf("post %d waits", i)
			}
			if i < slow { // the others take a millisecond each
				time.Sleep(gather)
			}
		}
		time.Sleep(4 * gather)
		synctest.Wait()
		if has := len(w.tagged("grape")); has != posts || deliveries-slow > (posts-slow)/2 {
			t.Errorf("%d of %d posts came in %d deliveries", has, posts, deliveries)
		}
	})
}

func TestAPostCostsTheSameWithAnyNumberOfFollowers(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, nil)
		ann := w.signUp("ann")
		cost := func() [2]int {
			w.post(ann, social.NewPost{Text: "fills the cache"})
			w.waitForReview()
			reads, writes := w.rows.Counts()
			w.post(ann, social.NewPost{Text: "x"})
			w.waitForReview()
			r, wr := w.rows.Counts()
			return [2]int{r - reads, wr - writes}
		}
		alone := cost()
		for i := range 100 {
			w.follow(w.signUp(fmt.Sprint("reader", i)), ann)
		}
		if followed := cost(); followed != alone || alone[1] != 1 {
			t.Errorf("%v reads and writes with 100 followers, %v with none", followed, alone)
		}
	})
}
