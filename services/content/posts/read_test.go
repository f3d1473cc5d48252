package posts_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"grapevine/services/content/posts"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/servicetest"
	"grapevine/services/social"
	"grapevine/store"
)

func TestVisibilityIsEnforcedOnEveryReadPath(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	// Bob follows Ann; Eve does not.
	follow := store.Mutation{Key: schema.Following(f.bob.User, f.ann.User), Op: store.Put}
	if _, err := f.rows.Write(t.Context(), store.Write{Mutations: []store.Mutation{follow}}); err != nil {
		t.Fatal(err)
	}
	public := f.post(t, f.ann, social.NewPost{Text: "x"})
	followers := f.post(t, f.ann, social.NewPost{Text: "x", Visibility: social.Followers})
	direct := f.post(t, f.ann, social.NewPost{Text: "@eve", Visibility: social.Direct})
	ids := []string{direct.ID, followers.ID, public.ID}
	for name, c := range map[string]struct {
		viewer social.Identity
		sees   []string
	}{
		"author":    {f.ann, ids},
		"follower":  {f.bob, []string{followers.ID, public.ID}},
		"mentioned": {f.eve, []string{direct.ID, public.ID}},
		"anonymous": {social.Identity{}, []string{public.ID}},
	} {
		raw, err := f.Views(t.Context(), c.viewer, ids)
		if err != nil {
			t.Fatal(err)
		}
		for i, id := range ids {
			seen := slices.Contains(c.sees, id)
			_, getErr := f.Get(t.Context(), c.viewer, id)
			_, oneErr := f.View(t.Context(), c.viewer, id)
			if (raw[i] != nil) != seen || (getErr == nil) != seen || (oneErr == nil) != seen {
				t.Errorf("%s sees post %d: %v, %v, %v, want %v", name, i, raw[i] != nil, getErr, oneErr, seen)
			}
			if !seen {
				wantKind(t, name, getErr, social.NotFound, "")
				_, err := f.Revise(t.Context(), c.viewer, id, social.PostPatch{Text: new("y")})
				if k := social.KindOf(err); k != social.NotFound && k != social.Unauthenticated {
					t.Errorf("%s edits what it cannot see: %v", name, err)
				}
			}
		}
		if page, err := f.ByAuthor(t.Context(), c.viewer, "@ann", social.PostFilter{}, social.PageRequest{}); err != nil || len(page.Items) != len(c.sees) {
			t.Errorf("%s sees %d of the author's posts, %v, want %d", name, len(page.Items), err, len(c.sees))
		}
	}
}

func TestReplyParentIsShownOnlyIfVisible(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.put(t, schema.Following(f.bob.User, f.ann.User))
	secret := f.post(t, f.ann, social.NewPost{Text: "x", Visibility: social.Followers})
	reply := f.post(t, f.bob, social.NewPost{Text: "y", Visibility: social.Public, ReplyTo: secret.ID, Key: "k"})
	if err := f.Repost(t.Context(), f.bob, reply.ID); err != nil {
		t.Fatal(err)
	}
	yes, no := true, false
	tracked := func(viewer social.Identity, want string) {
		t.Helper()
		author := ""
		if want != "" {
			author = f.ann.User
		}
		thread, err := f.Thread(t.Context(), viewer, reply.ID, social.PageRequest{})
		if err != nil {
			t.Fatal(err)
		}
		all := []*social.Post{thread.Post}
		for replies, n := range map[*bool]int{nil: 2, &yes: 1, &no: 1} {
			if want == "" && replies == &yes {
				n = 0
			}
			if want == "" && replies == &no {
				n = 2
			}
			page, err := f.ByAuthor(t.Context(), viewer, "@bob", social.PostFilter{Replies: replies}, social.PageRequest{})
			if err != nil || len(page.Items) != n {
				t.Errorf("with the filter %v there are %d posts, %v, want %d", replies, len(page.Items), err, n)
			}
			all = append(all, page.Items...)
		}
		for _, p := range all {
			if p.Reposted != nil {
				p = p.Reposted
			}
			raw, _ := social.JSON(p)
			if p.ReplyTo != want || p.ReplyToAuthor != author || want == "" && strings.Contains(string(raw), secret.ID) {
				t.Errorf("shown is %s, want a reply to %q", raw, want)
			}
		}
	}
	tracked(f.bob, secret.ID)
	tracked(f.eve, "")
	tracked(social.Identity{}, "")
	if err := f.Delete(t.Context(), f.ann, secret.ID); err != nil {
		t.Fatal(err)
	}
	tracked(f.bob, "")
	again, err := f.Create(t.Context(), f.bob, social.NewPost{Text: "y", Visibility: social.Public, ReplyTo: secret.ID, Key: "k"})
	if err != nil || again.ID != reply.ID || again.ReplyTo+again.ReplyToAuthor != "" {
		t.Errorf("posted again it is %+v, %v", again, err)
	}
	edited, err := f.Revise(t.Context(), f.bob, reply.ID, social.PostPatch{Text: new("z")})
	if err != nil || edited.ReplyTo+edited.ReplyToAuthor != "" {
		t.Errorf("edited it is %+v, %v", edited, err)
	}
}

func TestParentsOfAPageAreReadInOneBatch(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	uncached := posts.New(posts.Config{Rows: f.rows, Users: directory{"ann": f.ann.User, "bob": f.bob.User}})
	for range 40 {
		f.post(t, f.bob, social.NewPost{Text: "y", ReplyTo: f.post(t, f.ann, social.NewPost{Text: "x"}).ID})
	}
	reads := func(author string) int {
		before, _ := f.rows.Counts()
		page, err := uncached.ByAuthor(t.Context(), f.eve, author, social.PostFilter{}, social.PageRequest{})
		if err != nil || len(page.Items) != 40 {
			t.Fatalf("%d posts, %v", len(page.Items), err)
		}
		after, _ := f.rows.Counts()
		return after - before
	}
	if plain, replies := reads("@ann"), reads("@bob"); replies != plain+2 { // the posts, and their authors
		t.Errorf("a page costs %d reads, and one of replies %d", plain, replies)
	}
}

func TestByAuthorGivesEveryPostOnceNewestFirst(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	var want []string
	for i := range 25 {
		p := f.post(t, f.ann, social.NewPost{Text: fmt.Sprint(i)})
		want = append([]string{p.ID}, want...)
	}
	var got []string
	pageReq := social.PageRequest{Limit: 10}
	for {
		page, err := f.ByAuthor(t.Context(), f.bob, "@ann", social.PostFilter{}, pageReq)
		if err != nil {
			t.Fatal(err)
		}
		for _, p := range page.Items {
			got = append(got, p.ID)
		}
		if pageReq.Cursor = page.Next; page.Next == "" {
			break
		}
	}
	if !slices.Equal(got, want) {
		t.Errorf("%d posts, want %d", len(got), len(want))
	}
	_, err := f.ByAuthor(t.Context(), f.bob, "@nobody", social.PostFilter{}, pageReq)
	wantKind(t, "posts of nobody", err, social.NotFound, "")
}

func TestCachedPostsAreNotReadAgainAndOthersInOneRead(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	var ids []string
	for range 40 {
		ids = append(ids, f.post(t, f.ann, social.NewPost{Text: "x"}).ID)
	}
	// The posts, their counts and bob's account are read once. His marks are read each
	// time, which on a node the row cache answers.
	for round, want := range []int{3 + 1, 1} {
		before, _ := f.rows.Counts()
		if _, err := f.Views(t.Context(), f.bob, ids); err != nil {
			t.Fatal(err)
		}
		if after, _ := f.rows.Counts(); after-before != want {
			t.Errorf("round %d: %d reads, want %d", round, after-before, want)
		}
	}
}

// TestNoReaderSeesATextOlderThanAnAcknowledgedEdit reads while a post is edited:
// a view that was read before an edit must never be cached after it.
func TestNoReaderSeesATextOlderThanAnAcknowledgedEdit(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	p := f.post(t, f.ann, social.NewPost{Text: "0"})
	var acknowledged atomic.Int64
	done := make(chan struct{})
	var readers sync.WaitGroup
	for range 4 {
		readers.Go(func() {
			for {
				select {
				case <-done:
					return
				default:
				}
				floor := acknowledged.Load()
				got, err := f.Get(t.Context(), f.bob, p.ID)
				var n int64
				if _, scanErr := fmt.Sscan(got.Text, &n); err != nil || scanErr != nil || n < floor {
					t.Errorf("read %q after edit %d was acknowledged: %v", got.Text, floor, err)
					return
				}
			}
		})
	}
	for i := range int64(300) {
		if _, err := f.Revise(t.Context(), f.ann, p.ID, social.PostPatch{Text: new(fmt.Sprint(i))}); err != nil {
			t.Error(err)
		}
		acknowledged.Store(i)
	}
	close(done)
	readers.Wait()
}

// ownership is a store that owns either all slots or none, and has no subscriptions.
type ownership struct{ owned *bool }

func (o ownership) Versions(_ context.Context, slots []store.Slot) []uint64 {
	if *o.owned {
		return slices.Repeat([]uint64{1}, len(slots))
	}
	return make([]uint64, len(slots))
}

func TestAPostOfAPartitionThatIsNotOwnedIsNotCached(t *testing.T) {
	t.Parallel()
	rows := servicetest.New(nil)
	owned := false
	cache, err := schema.NewCache(ownership{&owned}, 1<<20)
	if err != nil {
		t.Fatal(err)
	}
	s := posts.New(posts.Config{Rows: rows, Users: directory{}, Cache: cache})
	who := social.Identity{User: social.NewID(1, time.Now())}
	p, err := s.Create(t.Context(), who, social.NewPost{Text: "old"})
	if err != nil {
		t.Fatal(err)
	}
	if got, err := s.Get(t.Context(), who, p.ID); err != nil || got.Text != "old" {
		t.Errorf("%q, %v", got.Text, err)
	}
	// This node is not notified of an edit made before it becomes an owner.
	if _, err := s.Revise(t.Context(), who, p.ID, social.PostPatch{Text: new("new")}); err != nil {
		t.Fatal(err)
	}
	owned = true
	if got, err := s.Get(t.Context(), who, p.ID); err != nil || got.Text != "new" {
		t.Errorf("%q, %v, want the edit", got.Text, err)
	}
}

func BenchmarkViews40(b *testing.B) {
	b.ReportAllocs()
	f := newFixture(b)
	var ids []string
	for range 40 {
		ids = append(ids, f.post(b, f.ann, social.NewPost{Text: strings.Repeat("some words ", 15)}).ID)
	}
	for b.Loop() {
		if _, err := f.Views(b.Context(), f.bob, ids); err != nil {
			b.Fatal(err)
		}
	}
}
