package fanout_test

import (
	"testing"
	"testing/synctest"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/servicetest"
	"grapevine/services/social"
	"grapevine/store"
)

func TestAQuoteCountsWhileAnyoneMayReadIt(t *testing.T) {
	inBubble(t, func(w *fixture) {
		l, ctx := newLog(w), w.t.Context()
		w.start(l, true, nil)
		ann, bob := w.signUp("ann"), w.signUp("bob")
		post := w.post(ann, social.NewPost{Text: "hello"})
		want := func(when string, n int) {
			t.Helper()
			synctest.Wait()
			p, err := w.posts.View(ctx, ann, post)
			if w.must(err); p.Counts.Quotes != n {
				t.Errorf("%s: %d quotes, want %d", when, p.Counts.Quotes, n)
			}
		}
		l.hold(true) // so that it is revoked before its rows are derived
		w.must(w.posts.RevokeQuote(ctx, ann, post, w.post(bob, social.NewPost{Text: "rude", Quote: post})))
		l.hold(false)
		w.wantNone(schema.FamilyQuote, schema.FamilyNotification)
		w.post(bob, social.NewPost{Text: "hidden", Quote: post, Visibility: social.Followers})
		quote := w.post(bob, social.NewPost{Text: "look", Quote: post})
		want("quoted", 1)
		for n, silenced := range []bool{true, false} {
			w.write(schema.Set(schema.User(bob.User), schema.Flag(schema.FieldSilenced, silenced)), schema.ReachChanged(bob.User, schema.ReachStanding))
			want("after a change of standing", n)
		}
		w.must(w.posts.Delete(ctx, bob, quote))
		want("deleted", 0)
	})
}

func TestAFollowersOnlyRepostIsDeletedWithItsOriginal(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, nil)
		ann, bob := w.signUp("ann"), w.signUp("bob")
		post := w.post(ann, social.NewPost{Text: "hello"})
		w.must(w.posts.RepostAs(w.t.Context(), bob, post, social.Followers))
		w.wantNone(schema.FamilyRepost, schema.FamilyNotification)
		w.must(w.posts.Delete(w.t.Context(), ann, post))
		w.wantNone(schema.FamilyPost, schema.FamilyPrivatelyReposted, schema.FamilyPrivateRepost)
	})
}

func TestAnEditedPollEndsOnceAndWithoutVotesForItsFormerOptions(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, nil)
		ctx := w.t.Context()
		servicetest.Host{Store: w.rows}.Run(w.t, w.posts.ClosePolls())
		ann, bob, eve := w.signUp("ann"), w.signUp("bob"), w.signUp("eve")
		post := w.post(ann, social.NewPost{Text: "which?", Poll: &social.NewPoll{Options: []string{"a", "b"}, Duration: time.Minute}})
		edit := func() {
			_, err := w.posts.Revise(ctx, ann, post, social.PostPatch{Poll: &social.NewPoll{Options: []string{"c", "d"}, Duration: 2 * time.Minute, HideTotals: true}})
			w.must(err)
		}
		edit()
		w.write(store.Mutation{Key: schema.Vote(post, eve.User), Op: store.Put, Value: []byte{0}}) // from the other side of a split
		w.must(w.posts.VoteOnce(ctx, bob, post, []int{1}))
		time.Sleep(90 * time.Second)
		w.wantNotifications(ann, "after the former end")
		time.Sleep(time.Minute)
		w.wantNotifications(bob, "a voter", "poll by ann*")
		w.wantNotifications(eve, "a former voter")
		p, err := w.posts.View(ctx, ann, post)
		if w.must(err); p.Poll.Voters != 1 || p.Poll.Options[0].Votes != 0 || p.Poll.Options[1].Votes != 1 {
			t.Errorf("the poll ended as %+v", p.Poll)
		}
		edit()
		w.must(w.posts.Delete(ctx, ann, post))
		w.wantNone(schema.FamilyPollDeadline)
	})
}
