package fanout_test

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/services/feeds/conversations"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

func (w *fixture) conversations() *conversations.Service {
	return conversations.New(w.rows, w.posts, w.users, nil)
}

// conversationsOf returns a user's conversations, newest first, as "name,name: text" followed by *
// if unread. It reads them in pages of two.
func (w *fixture) conversationsOf(who social.Identity) (all []string) {
	w.t.Helper()
	for pageReq := (social.PageRequest{Limit: 2}); ; {
		page, err := w.conversations().List(w.t.Context(), who, pageReq)
		w.must(err)
		for _, c := range page.Items {
			var names []string
			for _, u := range c.People {
				names = append(names, u.Username)
			}
			slices.Sort(names)
			line := strings.Join(names, ",") + ": " + c.LastPost.Text
			if c.Unread {
				line += " *"
			}
			all = append(all, line)
		}
		if pageReq.Cursor = page.Next; pageReq.Cursor == "" {
			return all
		}
	}
}

func (w *fixture) direct(who social.Identity, text, to string) string {
	w.t.Helper()
	id := w.post(who, social.NewPost{Text: text, ReplyTo: to, Visibility: social.Direct})
	synctest.Wait()
	return id
}

func TestDirectPostsAreGroupedByParticipants(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, nil)
		ann, bob, eve := w.signUp("ann"), w.signUp("bob"), w.signUp("eve")
		first := w.direct(ann, "hello @bob", "")
		w.direct(ann, "hello @eve", "")
		all := w.direct(eve, "@ann and @bob", "")
		w.direct(ann, "@bob again", "")
		w.direct(bob, "an answer", first)
		both := w.direct(bob, "to both", all)
		wantIDs(t, "ann's", w.conversationsOf(ann), []string{"bob,eve: to both *", "bob: an answer *", "eve: hello @eve"})
		wantIDs(t, "bob's", w.conversationsOf(bob), []string{"ann,eve: to both", "ann: an answer"})
		wantIDs(t, "eve's", w.conversationsOf(eve), []string{"ann,bob: to both *", "ann: hello @eve *"})
		if got := w.shown(bob); len(got) != 2 {
			t.Errorf("bob's home, who follows nobody, shows %d posts, want his own two", len(got))
		}
		w.must(w.graph.Block(w.t.Context(), eve, eve.User, bob.User))
		synctest.Wait()
		w.direct(bob, "without eve", both)
		wantIDs(t, "eve's, who blocks bob", w.conversationsOf(eve), []string{"ann,bob: @ann and @bob", "ann: hello @eve *"})
		wantIDs(t, "ann's", w.conversationsOf(ann), []string{"bob: without eve *", "bob,eve: to both *", "eve: hello @eve"})
	})
}

func TestAConversationIsReadUpToAPostOnAllDevices(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, nil)
		ann, bob := w.signUp("ann"), w.signUp("bob")
		ctx, conversationsOf := w.t.Context(), w.conversations()
		first, second := w.direct(ann, "one @bob", ""), w.direct(ann, "two @bob", "")
		id := schema.ConversationID(ann.User, []string{bob.User})
		page, err := conversationsOf.Posts(ctx, bob, id, social.PageRequest{Limit: 1})
		if err != nil || len(page.Items) != 1 || page.Items[0].ID != second || page.Next == "" {
			t.Errorf("the newest page is %v, %v", page.Items, err)
		}
		for _, c := range []struct {
			upTo string
			want string
		}{{first, "ann: two @bob *"}, {"", "ann: two @bob"}, {first, "ann: two @bob"}} {
			w.must(conversationsOf.Read(ctx, bob, id, c.upTo))
			if got := w.conversationsOf(bob); !slices.Equal(got, []string{c.want}) {
				t.Errorf("read up to %q it is %q, want %q", c.upTo, got, c.want)
			}
		}
		time.Sleep(time.Millisecond)
		w.direct(ann, "three @bob", "")
		wantIDs(t, "with a new post", w.conversationsOf(bob), []string{"ann: three @bob *"})
		for _, who := range []social.Identity{w.signUp("eve"), {}} {
			if _, err := conversationsOf.Posts(ctx, who, id, social.PageRequest{}); social.KindOf(err) != social.NotFound && who.User != "" {
				t.Errorf("a stranger gets %v", err)
			}
			if err := conversationsOf.Read(ctx, who, id, ""); err == nil {
				t.Error("a stranger marks the conversation")
			}
		}
		w.must(w.posts.Delete(ctx, ann, first))
		synctest.Wait()
		w.must(w.users.Delete(ctx, ann, ann.User))
		synctest.Wait()
		wantIDs(t, "after ann has gone", w.conversationsOf(bob), nil)
	})
}

func TestDirectPostsDeliveredByEarlierRulesAreInConversations(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, nil)
		ann, bob := w.signUp("ann"), w.signUp("bob")
		w.direct(ann, "hello @bob", "")
		w.post(ann, social.NewPost{Text: "all may read this, @bob"})
		w.direct(bob, "hello @ann", "")
		synctest.Wait()
		var gone []store.Mutation
		for _, e := range w.entries(nil) {
			if e.Key.Family == schema.FamilyDirect {
				gone = append(gone, store.Mutation{Key: e.Key, Op: store.Remove})
			}
		}
		for _, m := range gone {
			_, err := w.rows.Write(w.t.Context(), store.Write{Mutations: []store.Mutation{m}})
			w.must(err)
		}
		if len(gone) != 4 {
			t.Fatalf("%d rows list two direct posts", len(gone))
		}
		wantIDs(t, "ann's", w.conversationsOf(ann), []string{"bob: hello @ann *"})
		wantIDs(t, "bob's", w.conversationsOf(bob), []string{"ann: hello @ann"})
	})
}
