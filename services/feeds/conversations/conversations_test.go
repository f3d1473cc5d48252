package conversations_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/services/accounts/graph"
	"grapevine/services/accounts/users"
	"grapevine/services/content/posts"
	"grapevine/services/feeds/conversations"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/secrets"
	"grapevine/services/platform/servicetest"
	"grapevine/services/social"
	"grapevine/store"
)

// world has ann, bob and eve. It writes what fan-out would deliver to the readers of a post.
type world struct {
	*conversations.Service
	t             *testing.T
	ctx           context.Context
	rows          *servicetest.Store
	graph         *graph.Service
	posts         *posts.Service
	ann, bob, eve social.Identity
}

func inWorld(t *testing.T, test func(*world)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := &world{t: t, ctx: t.Context(), rows: servicetest.New(nil)}
		accounts := mustGet(users.New(users.Config{Secrets: secrets.NewKeyring(secrets.Secret{1}), Rows: w.rows, HashCost: users.Cost{Memory: 8, Time: 1, Threads: 1}}))
		w.graph = graph.New(graph.Config{Rows: w.rows, Users: accounts})
		w.posts = posts.New(posts.Config{Rows: w.rows, Users: accounts, Relations: w.graph})
		w.Service = conversations.New(w.rows, w.posts, accounts, nil)
		for name, who := range map[string]*social.Identity{"ann": &w.ann, "bob": &w.bob, "eve": &w.eve} {
			who.User = mustGet(accounts.Create(w.ctx, social.NewUser{Username: name, Password: "a long password"})).User.ID
		}
		test(w)
	})
}

// mustGet returns the result of a call that must succeed.
func mustGet[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func (w *world) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) put(m store.Mutation) {
	mustGet(w.rows.Write(w.ctx, store.Write{Mutations: []store.Mutation{m}}))
}

// sendDirect writes a direct post, and returns its id and its conversation's id.
func (w *world) sendDirect(who social.Identity, text string, to ...string) (post, conversation string) {
	time.Sleep(time.Second)
	p := mustGet(w.posts.Create(w.ctx, who, social.NewPost{Text: text, Visibility: social.Direct, To: to}))
	for _, reader := range p.Mentions {
		w.put(schema.NewDirect(reader, p.ID, p.Author, p.Mentions))
	}
	return p.ID, schema.ConversationID(p.Author, p.Mentions)
}

// wantList checks the user's conversations, each as "people: last text", with * if it is unread. It
// reads them one by one.
func (w *world) wantList(who social.Identity, want ...string) {
	w.t.Helper()
	var got []string
	for pageReq, more := (social.PageRequest{Limit: 1}), true; more; more = pageReq.Cursor != "" {
		page := mustGet(w.List(w.ctx, who, pageReq))
		for _, c := range page.Items {
			var names []string
			for _, u := range c.People {
				names = append(names, u.Username)
			}
			slices.Sort(names)
			got = append(got, strings.Join(names, ",")+": "+c.LastPost.Text+map[bool]string{true: " *"}[c.Unread])
		}
		pageReq.Cursor = page.Next
	}
	if !slices.Equal(got, want) {
		w.t.Errorf("the conversations are %q, want %q", got, want)
	}
}

func TestConversationsAreGroupedByParticipantsNewestFirst(t *testing.T) {
	inWorld(t, func(w *world) {
		w.sendDirect(w.ann, "hello", "@bob")
		w.sendDirect(w.ann, "hello both", "@bob", "@eve")
		w.sendDirect(w.ann, "a note", "@ann")
		w.sendDirect(w.eve, "hello @bob and @ann")
		w.sendDirect(w.bob, "what about @eve?", "@ann")
		w.wantList(w.ann, "bob: what about @eve? *", "bob,eve: hello @bob and @ann *", "ann: a note")
		w.wantList(w.bob, "ann: what about @eve?", "ann,eve: hello @bob and @ann *")
		w.wantList(w.eve, "ann,bob: hello @bob and @ann")
	})
}

func TestAConversationIsFoundBehindManyPostsOfAnother(t *testing.T) {
	inWorld(t, func(w *world) {
		var old string
		for i := range 3 {
			_, old = w.sendDirect(w.bob, fmt.Sprint("old ", i), "@ann")
		}
		for range 250 {
			w.sendDirect(w.eve, "chatter", "@ann")
		}
		w.wantList(w.ann, "eve: chatter *", "bob: old 2 *")
		first := mustGet(w.Posts(w.ctx, w.ann, old, social.PageRequest{Limit: 2}))
		second := mustGet(w.Posts(w.ctx, w.ann, old, social.PageRequest{Limit: 2, Cursor: first.Next}))
		var texts []string
		for _, p := range append(first.Items, second.Items...) {
			texts = append(texts, p.Text)
		}
		if !slices.Equal(texts, []string{"old 2", "old 1", "old 0"}) || second.Next != "" {
			w.t.Errorf("two pages have %q, and the next is %q", texts, second.Next)
		}
	})
}

func TestTheReadMarkMovesOnlyForwardAndNeverBeyondTheNewestPost(t *testing.T) {
	inWorld(t, func(w *world) {
		first, id := w.sendDirect(w.ann, "one", "@bob")
		w.sendDirect(w.ann, "two", "@bob")
		w.must(w.Read(w.ctx, w.bob, id, first))
		w.wantList(w.bob, "ann: two *")
		w.must(w.Read(w.ctx, w.bob, id, social.NewID(1, time.Now().Add(time.Hour))))
		w.must(w.Read(w.ctx, w.bob, id, first))
		w.rows.Concurrently(schema.ConversationRead(w.bob.User, id), []byte(first)) // by another device
		w.wantList(w.bob, "ann: two")
		w.sendDirect(w.ann, "three", "@bob")
		w.wantList(w.bob, "ann: three *")
		if err := w.Read(w.ctx, w.bob, id, "the end"); social.KindOf(err) != social.Invalid {
			w.t.Errorf("a mark that is no post: %v", err)
		}
	})
}

func TestDeletedMutedAndBlockedPostsAreInNoConversation(t *testing.T) {
	inWorld(t, func(w *world) {
		w.sendDirect(w.bob, "first", "@ann")
		regretted, _ := w.sendDirect(w.bob, "regretted", "@ann")
		w.sendDirect(w.eve, "hello", "@ann")
		w.must(w.posts.Delete(w.ctx, w.bob, regretted))
		w.wantList(w.ann, "eve: hello *", "bob: first *")
		w.must(w.graph.Mute(w.ctx, w.ann, w.ann.User, "@eve"))
		w.wantList(w.ann, "bob: first *")
		w.must(w.graph.Block(w.ctx, w.ann, w.ann.User, "@bob"))
		w.wantList(w.ann)
	})
}

func TestOtherUsersConversationIsNotFound(t *testing.T) {
	inWorld(t, func(w *world) {
		_, id := w.sendDirect(w.ann, "about @eve", "@bob")
		w.wantList(w.eve)
		for who, want := range map[social.Identity]social.Kind{w.eve: social.NotFound, {}: social.Unauthenticated} {
			_, err := w.Posts(w.ctx, who, id, social.PageRequest{})
			if marked := w.Read(w.ctx, who, id, ""); social.KindOf(err) != want || social.KindOf(marked) != want {
				w.t.Errorf("reading is %v and marking %v, want kind %d", err, marked, want)
			}
		}
	})
}

func TestDirectPostsThatTheFirstReleaseDeliveredAreListedOnce(t *testing.T) {
	inWorld(t, func(w *world) {
		for _, visibility := range []social.Visibility{social.Direct, social.Public} {
			time.Sleep(time.Second)
			p := mustGet(w.posts.Create(w.ctx, w.ann, social.NewPost{Text: string(visibility) + " @bob", Visibility: visibility}))
			w.put(store.Mutation{Key: schema.Direct(w.ann.User, p.ID), Op: store.Remove})
			w.put(store.Mutation{Key: schema.Mentioned(w.bob.User, p.ID), Op: store.Put})
		}
		w.wantList(w.ann, "bob: direct @bob")
		w.wantList(w.bob, "ann: direct @bob *")
		_, before := w.rows.Counts()
		w.wantList(w.bob, "ann: direct @bob *")
		if _, after := w.rows.Counts(); after != before {
			w.t.Errorf("the second list wrote %d times", after-before)
		}
	})
}
