package conversations_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/services/conversations"
	"grapevine/services/graph"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/servicetest"
	"grapevine/services/posts"
	"grapevine/services/social"
	"grapevine/services/users"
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
		accounts := sure(users.New(users.Config{Rows: w.rows, HashCost: users.Cost{Memory: 8, Time: 1, Threads: 1}}))
		w.graph = sure(graph.New(graph.Config{Rows: w.rows, Users: accounts}))
		w.posts = sure(posts.New(posts.Config{Rows: w.rows, Users: accounts, Relations: w.graph}))
		w.Service = conversations.New(w.rows, w.posts, accounts)
		for name, who := range map[string]*social.Identity{"ann": &w.ann, "bob": &w.bob, "eve": &w.eve} {
			who.User = sure(accounts.Create(w.ctx, social.NewUser{Username: name, Password: "a long password"})).User.ID
		}
		test(w)
	})
}

// sure returns the result of a call that must succeed.
func sure[T any](v T, err error) T {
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
	sure(w.rows.Write(w.ctx, store.Write{Mutations: []store.Mutation{m}}))
}

// sendDirect writes a direct post, and returns its id and its conversation's id.
func (w *world) say(who social.Identity, text string, to ...string) (post, conversation string) {
	time.Sleep(time.Second)
	p := sure(w.posts.Create(w.ctx, who, social.NewPost{Text: text, Visibility: social.Direct, To: to}))
	for _, reader := range p.Mentions {
		w.put(schema.NewDirect(reader, p.ID, p.Author, p.Mentions))
	}
	return p.ID, schema.ConversationID(p.Author, p.Mentions)
}

// wantList checks the user's conversations, each as "people: last text", with * if it is unread. It
// reads them one by one.
func (w *world) has(who social.Identity, want ...string) {
	w.t.Helper()
	var got []string
	for cut, more := (social.PageRequest{Limit: 1}), true; more; more = cut.Cursor != "" {
		page := sure(w.List(w.ctx, who, cut))
		for _, c := range page.Items {
			var names []string
			for _, u := range c.People {
				names = append(names, u.Username)
			}
			slices.Sort(names)
			got = append(got, strings.Join(names, ",")+": "+c.LastPost.Text+map[bool]string{true: " *"}[c.Unread])
		}
		cut.Cursor = page.Next
	}
	if !slices.Equal(got, want) {
		w.t.Errorf("the conversations are %q, want %q", got, want)
	}
}

func TestAConversationIsAllThatTheSamePeopleWriteAndTheLatestComesFirst(t *testing.T) {
	inWorld(t, func(w *world) {
		w.say(w.ann, "hello", "@bob")
		w.say(w.ann, "hello both", "@bob", "@eve")
		w.say(w.ann, "a note", "@ann")
		w.say(w.eve, "hello @bob and @ann")
		w.say(w.bob, "what about @eve?", "@ann")
		w.has(w.ann, "bob: what about @eve? *", "bob,eve: hello @bob and @ann *", "ann: a note")
		w.has(w.bob, "ann: what about @eve?", "ann,eve: hello @bob and @ann *")
		w.has(w.eve, "ann,bob: hello @bob and @ann")
	})
}

func TestAConversationIsFoundBehindManyPostsOfAnother(t *testing.T) {
	inWorld(t, func(w *world) {
		var old string
		for i := range 3 {
			_, old = w.say(w.bob, fmt.Sprint("old ", i), "@ann")
		}
		for range 250 {
			w.say(w.eve, "chatter", "@ann")
		}
		w.has(w.ann, "eve: chatter *", "bob: old 2 *")
		first := sure(w.Posts(w.ctx, w.ann, old, social.PageRequest{Limit: 2}))
		second := sure(w.Posts(w.ctx, w.ann, old, social.PageRequest{Limit: 2, Cursor: first.Next}))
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
		first, id := w.say(w.ann, "one", "@bob")
		w.say(w.ann, "two", "@bob")
		w.must(w.Read(w.ctx, w.bob, id, first))
		w.has(w.bob, "ann: two *")
		w.must(w.Read(w.ctx, w.bob, id, social.NewID(1, time.Now().Add(time.Hour))))
		w.must(w.Read(w.ctx, w.bob, id, first))
		w.rows.Concurrently(schema.ConversationRead(w.bob.User, id), []byte(first)) // by another device
		w.has(w.bob, "ann: two")
		w.say(w.ann, "three", "@bob")
		w.has(w.bob, "ann: three *")
		if err := w.Read(w.ctx, w.bob, id, "the end"); social.KindOf(err) != social.Invalid {
			w.t.Errorf("a mark that is no post: %v", err)
		}
	})
}

func TestDeletedMutedAndBlockedPostsAreInNoConversation(t *testing.T) {
	inWorld(t, func(w *world) {
		w.say(w.bob, "first", "@ann")
		regretted, _ := w.say(w.bob, "regretted", "@ann")
		w.say(w.eve, "hello", "@ann")
		w.must(w.posts.Delete(w.ctx, w.bob, regretted))
		w.has(w.ann, "eve: hello *", "bob: first *")
		w.must(w.graph.Mute(w.ctx, w.ann, w.ann.User, "@eve"))
		w.has(w.ann, "bob: first *")
		w.must(w.graph.Block(w.ctx, w.ann, w.ann.User, "@bob"))
		w.has(w.ann)
	})
}

func TestTheConversationOfOthersIsLikeOneThatNeverWas(t *testing.T) {
	inWorld(t, func(w *world) {
		_, id := w.say(w.ann, "about @eve", "@bob")
		w.has(w.eve)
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
			p := sure(w.posts.Create(w.ctx, w.ann, social.NewPost{Text: string(visibility) + " @bob", Visibility: visibility}))
			w.put(store.Mutation{Key: schema.Direct(w.ann.User, p.ID), Op: store.Remove})
			w.put(store.Mutation{Key: schema.Mentioned(w.bob.User, p.ID), Op: store.Put})
		}
		w.has(w.ann, "bob: direct @bob")
		w.has(w.bob, "ann: direct @bob *")
		_, before := w.rows.Counts()
		w.has(w.bob, "ann: direct @bob *")
		if _, after := w.rows.Counts(); after != before {
			w.t.Errorf("the second list wrote %d times", after-before)
		}
	})
}
