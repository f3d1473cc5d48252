package fanout_test

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/services/fanout"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/servicetest"
	"grapevine/services/social"
	"grapevine/store"
)

func (w *fixture) wantNone(families ...store.Family) {
	w.t.Helper()
	synctest.Wait()
	for _, f := range families {
		if left := w.rows.Keys(f); len(left) > 0 {
			w.t.Errorf("%s are left: %v", schema.KindOf(f).Name, left)
		}
	}
}

func TestAQuoteNotifiesTheAuthorWhoMaySeeIt(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, nil)
		ann, bob := w.signUp("ann"), w.signUp("bob")
		post := w.post(ann, social.NewPost{Text: "hello"})
		w.post(ann, social.NewPost{Text: "own", Quote: post})
		w.post(bob, social.NewPost{Text: "hidden", Quote: post, Visibility: social.Followers})
		quote := w.post(bob, social.NewPost{Text: "look", Quote: post})
		w.wantNotifications(ann, "quoted", "quote by bob*")
		if n, err := w.notify().Unread(w.t.Context(), ann); n != 1 {
			t.Errorf("%d are unread, %v", n, err)
		}
		w.must(w.posts.Delete(w.t.Context(), bob, quote))
		w.wantNotifications(ann, "after the quote was deleted")
		w.must(w.posts.Delete(w.t.Context(), ann, post))
		w.wantNone(schema.FamilyQuote, schema.FamilyNotification)
	})
}

func TestTheLatestEditNotifiesThoseWhoHadReposted(t *testing.T) {
	inBubble(t, func(w *fixture) {
		l, ctx := newLog(w), w.t.Context()
		w.start(l, true, nil)
		ann, bob, eve := w.signUp("ann"), w.signUp("bob"), w.signUp("eve")
		post := w.post(ann, social.NewPost{Text: "hello"})
		edit := func(to string) {
			tick()
			_, err := w.posts.Revise(ctx, ann, post, social.PostPatch{Text: new(to)})
			w.must(err)
			tick()
		}
		l.hold(true) // so that the edit arrives before the repost's reverse index row
		w.must(w.posts.Repost(ctx, bob, post))
		edit("one")
		w.must(w.posts.Repost(ctx, eve, post))
		l.hold(false)
		w.waitForReview()
		w.wantNotifications(bob, "reposted before", "edit by ann*")
		w.wantNotifications(eve, "reposted afterwards")
		first := w.rowsOf(schema.FamilyNotification, bob)
		edit("two")
		w.wantNotifications(eve, "edited again", "edit by ann*")
		if now := w.rowsOf(schema.FamilyNotification, bob); len(now) != 1 || now[0] == first[0] {
			t.Errorf("bob has %v after %v, want a new one", now, first)
		}
		w.must(w.posts.Unrepost(ctx, bob, post))
		w.wantNotifications(bob, "after the repost was taken back")
		w.must(w.posts.Delete(ctx, ann, post))
		w.wantNone(schema.FamilyEdited, schema.FamilyNotification)
	})
}

func TestTheEndOfAPollNotifiesAuthorAndVotersEvenWithoutItsLeader(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, nil)
		ctx, stop := context.WithCancel(w.t.Context())
		defer stop()
		servicetest.Host{Store: w.rows, Follows: true}.Run(w.t, w.posts.ClosePolls())
		ann, bob, eve := w.signUp("ann"), w.signUp("bob"), w.signUp("eve")
		ask := func(open time.Duration) string {
			id := w.post(ann, social.NewPost{Text: "which?", Poll: &social.NewPoll{Options: []string{"a", "b"}, EndsAt: time.Now().Add(open)}})
			w.must(w.posts.Vote(ctx, bob, id, []int{0}))
			return id
		}
		later, soon := ask(time.Hour), ask(time.Minute)
		time.Sleep(59 * time.Second)
		w.wantNotifications(bob, "before the end")
		time.Sleep(15 * time.Second)
		w.wantNotifications(ann, "the author", "poll by ann*")
		w.wantNotifications(bob, "a voter", "poll by ann*")
		w.wantNotifications(eve, "another")
		w.must(w.posts.Delete(ctx, ann, soon))
		w.must(w.posts.Delete(ctx, ann, later))
		w.waitForReview()
		w.waitForTombstones()
		w.wantNone(schema.FamilyPollDeadline, schema.FamilyPollEnded, schema.FamilyNotification)
	})
}

func TestARetryKeepsANotificationOfAnEditThatArrivesMeanwhile(t *testing.T) {
	inBubble(t, func(w *fixture) {
		first := w.start(newLog(w), true, nil)
		ann, bob := w.signUp("ann"), w.signUp("bob")
		post := w.post(ann, social.NewPost{Text: "hello"})
		w.must(w.posts.Repost(t.Context(), bob, post))
		time.Sleep(time.Second)
		_, err := w.posts.Revise(t.Context(), ann, post, social.PostPatch{Text: new("edited")})
		w.must(err)
		time.Sleep(time.Minute)
		first.stop()
		key := schema.Notification(bob.User, w.rowsOf(schema.FamilyNotification, bob)[0])
		row, err := w.rows.Get(t.Context(), key)
		w.must(err)
		w.write(store.Mutation{Key: key, Op: store.Remove})

		arrive := sync.OnceFunc(func() { w.rows.Restore(store.Entry{Key: key, Row: row}) })
		w.start(newLog(w), true, func(c *fanout.Config) {
			c.Rows = beforeScan{c.Rows, func(r store.Range) {
				if r.Family == schema.FamilyNotification && r.Slot == key.Slot { // for earlier edits
					arrive()
				}
			}}
		})
		time.Sleep(time.Minute)
		if got := w.rowsOf(schema.FamilyNotification, bob); len(got) != 1 {
			t.Errorf("notifications: %v", got)
		}
	})
}
