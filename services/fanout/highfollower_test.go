package fanout_test

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/services/fanout"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// pushTo sets the push limit of workers. 0 means the default.
func pushTo(limit int) func(*fanout.Config) {
	return func(c *fanout.Config) { c.PushLimit = limit }
}

// authorWithFollowers signs up an author and followers.
func (w *fixture) authorWithFollowers(names ...string) (author social.Identity, followers []social.Identity) {
	w.t.Helper()
	author = w.signUp("author")
	for _, name := range names {
		follower := w.signUp(name)
		w.follow(follower, author)
		followers = append(followers, follower)
	}
	synctest.Wait()
	return author, followers
}

func (w *fixture) postText(who social.Identity) string {
	w.t.Helper()
	id := w.post(who, social.NewPost{Text: "x"})
	synctest.Wait()
	return id
}

// wantHomePage checks the first page of a home timeline. Posts are given oldest first.
func (w *fixture) wantHomePage(who social.Identity, posts ...string) {
	w.t.Helper()
	slices.Reverse(posts)
	wantIDs(w.t, "home shows", w.shown(who), posts)
}

func TestBeyondThePushLimitPostsAreMergedAndNotWritten(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, pushTo(2))
		author, readers := w.authorWithFollowers("ann", "bob")
		first := w.postText(author)
		wantIDs(t, "home at the limit", w.home(readers[0]), []string{first})
		wantIDs(t, "merged at the limit", w.rowsOf(schema.FamilyMerged, readers[0]), nil)
		eve := w.signUp("eve")
		w.follow(eve, author)
		synctest.Wait()
		second := w.postText(author)
		third := w.postText(author)
		own := w.postText(readers[0])
		if homes := w.rows.Keys(schema.FamilyHome); slices.ContainsFunc(homes, func(k store.Key) bool {
			owner, id, _ := schema.Split(k)
			return id == third && owner != author.User
		}) {
			t.Errorf("a post of a high-follower author was written to homes: %v", homes)
		}
		w.wantHomePage(readers[0], first, second, third, own)
		w.wantHomePage(readers[1], first, second, third)
		w.wantHomePage(eve, first, second, third)
	})
}

func TestNewFollowerOfHighFollowerAuthorSeesOldAndNewPosts(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, pushTo(1))
		author, _ := w.authorWithFollowers("ann", "bob")
		first := w.postText(author)
		eve := w.signUp("eve")
		w.follow(eve, author)
		synctest.Wait()
		wantIDs(t, "written", w.home(eve), nil)
		w.wantHomePage(eve, first)
		second := w.postText(author)
		w.wantHomePage(eve, first, second)
	})
}

func TestUnfollowingHighFollowerAuthorHidesPostsImmediately(t *testing.T) {
	inBubble(t, func(w *fixture) {
		n := w.start(newLog(w), true, pushTo(1))
		author, readers := w.authorWithFollowers("ann", "bob")
		w.wantHomePage(readers[1], w.postText(author), w.postText(author)) // the first post may have been pushed to this home
		n.stop()
		w.unfollow(readers[1], author) // no worker processes it
		if got := w.shown(readers[1]); len(got) > 1 {
			t.Errorf("home still shows %v", got)
		}
		w.start(n.log, true, pushTo(1))
		time.Sleep(time.Minute)
		synctest.Wait()
		wantIDs(t, "merged", w.rowsOf(schema.FamilyMerged, readers[1]), nil)
		w.wantHomePage(readers[1])
		w.follow(readers[1], author)
		synctest.Wait()
		if got := w.shown(readers[1]); len(got) != 2 {
			t.Errorf("after another follow home shows %v", got)
		}
	})
}

// TestFollowersOfTheOtherSideOfASplitAreMergedWhenItHeals: one node made the author high-follower
// while another processed a follower unknown to the first.
func TestFollowersOfTheOtherSideOfASplitAreMergedWhenItHeals(t *testing.T) {
	inBubble(t, func(w *fixture) {
		author, eve := w.signUp("author"), w.signUp("eve")
		// The side that does not know eve wrote the mark, and a post that was not pushed.
		id := w.post(author, social.NewPost{Text: "x"})
		w.rows.Concurrently(schema.Follower(author.User, eve.User), nil)
		w.rows.Concurrently(schema.Following(eve.User, author.User), nil)
		w.rows.Concurrently(schema.HighFollower(author.User), nil)
		other := newLog(w)
		other.hold(true)
		n := w.start(other, false, nil)
		changes, err := w.rows.Changes(t.Context(), 0, 100)
		w.must(err)
		synctest.Wait()
		other.hold(false)
		w.signUp("bob")
		synctest.Wait()
		for _, c := range changes { // another node announces all changes without knowing the mark
			n.Done([]store.Seen{{Partition: c.Partition, Dot: c.Dot}})
		}
		time.Sleep(time.Second)
		synctest.Wait()
		wantIDs(t, "merged", w.rowsOf(schema.FamilyMerged, eve), []string{author.User})
		w.wantHomePage(eve, id)
	})
}

func TestLateMergedRowOfFormerFollowerIsRemoved(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, nil)
		ann, bob := w.signUp("ann"), w.signUp("bob")
		w.rows.Concurrently(schema.Merged(ann.User, bob.User), nil)
		time.Sleep(time.Second)
		synctest.Wait()
		wantIDs(t, "merged", w.rowsOf(schema.FamilyMerged, ann), nil)
	})
}

// TestDelayedRemovalKeepsPostsOfLaterFollow: another node removes the posts of an earlier follow
// after the reader has followed again.
func TestDelayedRemovalKeepsPostsOfLaterFollow(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, pushTo(1))
		author, readers := w.authorWithFollowers("ann", "bob")
		w.postText(author)
		_, err := w.rows.Write(t.Context(), store.Write{Mutations: []store.Mutation{
			{Key: schema.Merged(readers[0].User, author.User), Op: store.Remove},
		}})
		w.must(err)
		synctest.Wait()
		wantIDs(t, "merged", w.rowsOf(schema.FamilyMerged, readers[0]), []string{author.User})
	})
}

func TestPushedPostOfHighFollowerAuthorIsRemovedFromHomes(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, pushTo(1))
		author, readers := w.authorWithFollowers("ann")
		pushed := w.postText(author)
		eve := w.signUp("eve")
		w.follow(eve, author)
		synctest.Wait()
		merged := w.postText(author)
		w.must(w.posts.Delete(t.Context(), author, pushed))
		w.must(w.posts.Delete(t.Context(), author, merged))
		w.waitForTombstones()
		if slices.Contains(w.home(readers[0]), pushed) {
			t.Error("the entry of a deleted post stays")
		}
		w.wantHomePage(readers[0])
		wantIDs(t, "author's posts", w.rowsOf(schema.FamilyAuthorPost, author), nil)
	})
}

func TestAHighFollowerAccountThatIsDeletedLeavesNothing(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, pushTo(1))
		author, readers := w.authorWithFollowers("ann", "bob")
		w.postText(author)
		w.must(w.users.Delete(t.Context(), author, "@author"))
		synctest.Wait()
		for _, f := range []store.Family{schema.FamilyHighFollower, schema.FamilyMerged, schema.FamilyFollower, schema.FamilyAuthorPost} {
			if keys := w.rows.Keys(f); len(keys) > 0 {
				t.Errorf("left: %v", keys)
			}
		}
		w.wantHomePage(readers[0])
		w.rows.Concurrently(schema.HighFollower(author.User), nil) // by a node that did not know of the deletion
		synctest.Wait()
		if keys := w.rows.Keys(schema.FamilyHighFollower); len(keys) > 0 {
			t.Errorf("the mark of nobody stays: %v", keys)
		}
	})
}

func TestDeletedReaderHasNoMergedRows(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, pushTo(1))
		author, readers := w.authorWithFollowers("ann", "bob")
		w.postText(author)
		w.must(w.users.Delete(t.Context(), readers[0], "@ann"))
		synctest.Wait()
		wantIDs(t, "merged for ann", w.rowsOf(schema.FamilyMerged, readers[0]), nil)
		wantIDs(t, "merged for bob", w.rowsOf(schema.FamilyMerged, readers[1]), []string{author.User})
	})
}
