package live_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/services/feeds/live"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// Withdrawn reports the posts that Fresh would have returned.
func (w *world) Withdrawn(_ context.Context, _ social.Identity, gone []social.Post, _ social.PostFilter) ([]bool, error) {
	all := make([]bool, len(gone))
	for i, p := range gone {
		all[i] = !w.hidden[p.ID] && p.Author == ann && p.Visibility == social.Followers
	}
	return all, nil
}

var ann = social.NewID(7, time.UnixMilli(1))

func (w *world) write(ms ...store.Mutation) {
	w.t.Helper()
	if _, err := w.Write(context.Background(), store.Write{Mutations: ms}); err != nil {
		w.t.Fatal(err)
	}
}

// post writes a post as the posts service does.
func (w *world) post() string {
	w.t.Helper()
	p := social.Post{ID: social.NewID(7, time.Now()), Author: ann, Text: "hello", Visibility: social.Followers}
	w.write(store.Mutation{Key: schema.Post(p.ID), Op: store.Put, Value: schema.EncodePost(p)}, schema.NewAuthorPost(p, ""))
	return p.ID
}

func (w *world) edit(post string) {
	w.t.Helper()
	text := schema.EncodeEdit(time.Now(), "hello again")
	w.write(store.Mutation{Key: schema.Edit(post, social.NewID(7, time.Now())), Op: store.Put, Value: text})
}

func describe(events []live.Event) (all []string) {
	for _, e := range events {
		all = append(all, fmt.Sprintf("%s %s %s", e.Channel, e.Kind, dataOf(e)))
	}
	return all
}

func TestSubscribedStreamsGetPostChangesOnAnyNode(t *testing.T) {
	for node := range 2 {
		t.Run(fmt.Sprint("node ", node), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t, 2, nil)
				defer w.close()
				w.hidden = map[string]bool{}
				old, secret := w.post(), w.post()
				w.hidden[secret] = true
				s, err := w.nodes[node].Open(context.Background(), bob, []string{"tag:t", "notifications"}, "", "post.updated", "post.deleted", "post.counts")
				if err != nil {
					t.Fatal(err)
				}
				defer s.Close()
				usual := w.open(node, "tag:t")
				defer usual.Close()
				next(t, s)
				time.Sleep(time.Second)
				for _, c := range []struct {
					action func(post string)
					want   string
				}{
					{w.edit, `tag:t post.updated {"id":"` + old + `"}`},
					{func(post string) { w.put(schema.Like(post, bob.User)) }, `tag:t post.counts {"id":"` + old + `","counts":{"likes":0,"reposts":0,"replies":0}}`},
					{func(post string) { w.write(schema.PostRemoval(ann, post)...) }, `tag:t post.deleted {"id":"` + old + `"}`},
				} {
					c.action(secret)
					c.action(old)
					if got := describe(next(t, s)); !slices.Equal(got, []string{c.want}) {
						t.Errorf("got %q, want %q", got, c.want)
					}
				}
				post := w.tag("t")
				wantPost(t, usual, post) // and nothing before it
			})
		})
	}
}

func TestADeletionThatAnUnnoticedOutageHasDelayedIsSent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 1, func(c *live.Config) {
			c.StableFor, c.Steady = func() time.Duration { return time.Hour }, func() bool { return true }
		})
		defer w.close()
		post := w.post()
		s, err := w.nodes[0].Open(context.Background(), bob, []string{"tag:t"}, "", "post", "post.deleted")
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		next(t, s)
		w.put(schema.Tagged("t", post))
		wantPost(t, s, post)
		time.Sleep(time.Minute)
		w.early, w.arrival = post, time.Now().Add(time.Hour) // no owner has it
		// This is how it looks once the removal of its tombstone has arrived too.
		w.write(
			store.Mutation{Key: schema.Post(post), Op: store.Remove},
			store.Mutation{Key: schema.AuthorPost(ann, post), Op: store.Remove})
		if got := next(t, s); got[0].Kind != live.KindDeleted {
			t.Errorf("told %q", describe(got))
		}
	})
}

func TestAReplyThatIsNotPublicChangesNoCounts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 1, nil)
		defer w.close()
		post, reply := w.post(), social.NewID(7, time.Now())
		s, err := w.nodes[0].Open(context.Background(), bob, []string{"tag:t"}, "", "post.counts", "post.updated")
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		next(t, s)
		w.write(store.Mutation{Key: schema.Reply(post, reply), Op: store.Put}, store.Mutation{Key: schema.Uncounted(post, reply), Op: store.Put})
		time.Sleep(time.Minute)
		synctest.Wait()
		w.edit(post)
		if got := describe(next(t, s)); len(got) != 1 || got[0] != `tag:t post.updated {"id":"`+post+`"}` {
			t.Errorf("told %q", got)
		}
	})
}

func TestRepeatedActionIsNotifiedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 1, nil)
		defer w.close()
		s := w.open(0, "notifications")
		defer s.Close()
		signal := func(kind string) {
			id := social.NewID(3, time.Now())
			w.actions.Store(id, kind)
			w.put(schema.Notification(bob.User, id))
			time.Sleep(time.Minute)
			synctest.Wait()
		}
		for _, kind := range []string{"like", "like", "repost", "like"} {
			signal(kind)
		}
		if got := next(t, s); len(got) != 2 {
			t.Errorf("told %q, want one like and one repost", describe(got))
		}
		time.Sleep(social.NotificationDedupWindow)
		signal("like")
		if got := next(t, s); len(got) != 1 {
			t.Errorf("a day later told %q", describe(got))
		}
	})
}

func TestUnknownEventTypeIsRejected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 1, nil)
		defer w.close()
		if _, err := w.nodes[0].Open(t.Context(), bob, []string{"home"}, "", "post", "posts"); social.KindOf(err) != social.Invalid {
			t.Errorf("got %v", err)
		}
	})
}
