package fanout_test

import (
	"testing"
	"testing/synctest"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

const newPostByAnn = "new_post by ann*"

func (w *fixture) subscribe(who, whom social.Identity, on bool) {
	w.t.Helper()
	tick()
	w.must(w.graph.FollowWith(w.t.Context(), who, who.User, whom.User, social.FollowPatch{Notify: &on}))
}

// setAllOptions follows an account with every option.
func (w *fixture) setAllOptions(who, whom social.Identity) {
	w.t.Helper()
	patch := social.FollowPatch{Notify: new(true), HideReposts: new(true), Languages: &[]string{"en"}}
	w.must(w.graph.FollowWith(w.t.Context(), who, who.User, whom.User, patch))
	if w.relation(who, whom).Following {
		w.must(w.graph.Feature(w.t.Context(), who, who.User, whom.User))
	}
}

func (w *fixture) relation(who, whom social.Identity) social.Relation {
	w.t.Helper()
	r, err := w.graph.Relation(w.t.Context(), who, who.User, whom.User)
	w.must(err)
	return r
}

func (w *fixture) setLocked(who social.Identity, locked bool) {
	w.t.Helper()
	_, err := w.users.Update(w.t.Context(), who, who.User, social.UserPatch{Locked: &locked})
	w.must(err)
	synctest.Wait()
}

func TestASubscriberIsNotifiedOfNewPostsAndThreadsOnly(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, nil)
		ann, bob, eve := w.signUp("ann"), w.signUp("bob"), w.signUp("eve")
		w.post(ann, social.NewPost{Text: "before"})
		w.subscribe(bob, ann, true)
		eves := w.post(eve, social.NewPost{Text: "hello"})
		w.post(ann, social.NewPost{Text: "an answer", ReplyTo: eves})
		w.post(ann, social.NewPost{Text: "@eve", Visibility: social.Direct})
		w.must(w.posts.Repost(t.Context(), ann, eves))
		old := social.Post{ID: social.NewID(1, time.Now().Add(-time.Hour)), Text: "imported", Visibility: social.Public, CreatedAt: time.Now().Add(-time.Hour)}
		done, err := w.posts.Import(t.Context(), ann, []social.ArchivedPost{{Post: old}})
		if w.must(err); done[0].Skipped != "" {
			t.Fatalf("the import was skipped: %s", done[0].Skipped)
		}
		w.wantNotifications(bob, "other kinds of post")

		first := w.post(ann, social.NewPost{Text: "first"})
		w.post(ann, social.NewPost{Text: "second", ReplyTo: first, Visibility: social.Followers})
		w.wantNotifications(bob, "a thread", newPostByAnn, newPostByAnn)
		w.subscribe(bob, ann, true)
		w.must(w.posts.Delete(t.Context(), ann, first))
		w.wantNotifications(bob, "a repeated follow and a deletion", newPostByAnn)
		if rows := w.rowsOf(schema.FamilyNotification, bob); len(rows) != 1 {
			t.Errorf("the notifications %v are stored", rows)
		}
		w.subscribe(bob, ann, false)
		w.post(ann, social.NewPost{Text: "after"})
		w.wantNone(schema.FamilySubscriber, schema.FamilyPosted)
	})
}

func TestAPostThatOvertakesASubscriptionNotifies(t *testing.T) {
	inBubble(t, func(w *fixture) {
		l := newLog(w)
		l.hold(true)
		w.start(l, true, nil)
		ann, bob := w.signUp("ann"), w.signUp("bob")
		w.subscribe(bob, ann, true)
		w.post(ann, social.NewPost{Text: "at once"})
		l.hold(false)
		w.signUp("eve") // wakes the worker
		time.Sleep(time.Minute)
		w.wantNotifications(bob, "both were waiting", newPostByAnn)
	})
}

func TestPostsThatHomeHidesDoNotNotify(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, nil)
		ann, bob := w.signUp("ann"), w.signUp("bob")
		w.setAllOptions(bob, ann)
		w.post(ann, social.NewPost{Text: "hallo", Language: "de"})
		w.post(ann, social.NewPost{Text: "hello", Language: "en-GB"})
		w.wantNotifications(bob, "languages", newPostByAnn)
		w.must(w.graph.MuteWith(t.Context(), bob, bob.User, ann.User, social.MuteOptions{KeepNotifications: true}))
		w.post(ann, social.NewPost{Text: "muted"})
		w.wantNotifications(bob, "a mute that keeps notifications", newPostByAnn)
	})
}

func TestRowsOfSubscribedPostsAreBounded(t *testing.T) {
	inBubble(t, func(w *fixture) {
		ann, bob := w.signUp("ann"), w.signUp("bob")
		w.subscribe(bob, ann, true)
		var ms []store.Mutation
		for i := range social.MaxNotifications + 9 {
			id := social.NewID(1, time.UnixMilli(int64(i)))
			ms = append(ms, store.Mutation{Key: schema.Posted(bob.User, id[:len(id)-1]+string("01"[min(i, 1)])), Op: store.Put, Value: schema.EncodeCause(schema.Cause{By: ann.User})})
		}
		w.write(ms...)
		w.start(newLog(w), true, nil)
		synctest.Wait()
		if n := len(w.rows.Keys(schema.FamilyPosted)); n != social.MaxNotifications {
			t.Errorf("%d rows are left", n)
		}
	})
}

func TestOptionsOfARequestApplyOnceItIsApproved(t *testing.T) {
	for how, approve := range map[string]func(w *fixture, ann, bob social.Identity){
		"by hand": func(w *fixture, ann, bob social.Identity) {
			w.must(w.graph.Approve(w.t.Context(), ann, ann.User, bob.User))
		},
		"by unlocking": func(w *fixture, ann, _ social.Identity) { w.setLocked(ann, false) },
	} {
		t.Run(how, func(t *testing.T) {
			inBubble(t, func(w *fixture) {
				w.start(newLog(w), true, nil)
				ann, bob := w.signUp("ann"), w.signUp("bob")
				w.setLocked(ann, true)
				w.setAllOptions(bob, ann)
				w.post(ann, social.NewPost{Text: "before"})
				w.wantNotifications(bob, "while the request waits")
				approve(w, ann, bob)
				w.post(ann, social.NewPost{Text: "after"})
				w.wantNotifications(bob, "after the approval", newPostByAnn)
				if r := w.relation(bob, ann); !r.Following || !r.Notify || !r.HideReposts || r.Languages == nil {
					t.Errorf("the relation is %+v", r)
				}
			})
		})
	}
}

func TestOptionsEndWithTheFollow(t *testing.T) {
	for how, end := range map[string]func(w *fixture, ann, bob social.Identity){
		"unfollow": func(w *fixture, ann, bob social.Identity) { w.unfollow(bob, ann) },
		"removed follower": func(w *fixture, ann, bob social.Identity) {
			w.must(w.graph.RemoveFollower(w.t.Context(), ann, ann.User, bob.User))
		},
		"block": func(w *fixture, ann, bob social.Identity) { w.must(w.do("block", edge{ann.User, bob.User})) },
		"a new follow before fan-out": func(w *fixture, ann, bob social.Identity) {
			w.unfollow(bob, ann)
			w.follow(bob, ann)
		},
	} {
		t.Run(how, func(t *testing.T) {
			inBubble(t, func(w *fixture) {
				l := newLog(w)
				worker := w.start(l, true, nil)
				ann, bob := w.signUp("ann"), w.signUp("bob")
				w.setAllOptions(bob, ann)
				w.post(ann, social.NewPost{Text: "hello"})
				w.wantNotifications(bob, "before", newPostByAnn)
				worker.stop()
				tick()
				end(w, ann, bob)
				w.start(l, true, nil)
				w.wantNone(schema.FamilySubscribed, schema.FamilySubscriber, schema.FamilyPosted,
					schema.FamilyHiddenReposts, schema.FamilyFollowedLanguages, schema.FamilyFeaturedAccount)
			})
		})
	}
}
