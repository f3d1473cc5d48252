package filters_test

import (
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"grapevine/services/accounts/users"
	"grapevine/services/content/posts"
	"grapevine/services/feeds/filters"
	"grapevine/services/platform/secrets"
	"grapevine/services/platform/servicetest"
	"grapevine/services/social"
)

type world struct {
	*filters.Service
	posts    *posts.Service
	at       time.Time
	ann, bob social.Identity
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func newWorld(t *testing.T) *world {
	w := &world{at: time.Date(2026, 11, 23, 12, 0, 0, 0, time.UTC)}
	now := func() time.Time { return w.at }
	rows := servicetest.New(now)
	accounts := must(users.New(users.Config{Secrets: secrets.NewKeyring(secrets.Secret{1}), Rows: rows, Now: now, HashCost: users.Cost{Memory: 8, Time: 1, Threads: 1}}))
	w.Service, w.posts = &filters.Service{Rows: rows, Now: now}, posts.New(posts.Config{Rows: rows, Users: accounts, Now: now})
	for name, who := range map[string]*social.Identity{"ann": &w.ann, "bob": &w.bob} {
		who.User = must(accounts.Create(t.Context(), social.NewUser{Username: name, Password: "correct horse"})).User.ID
	}
	return w
}

func TestAFilterMatchesEveryTextOfAPostUntilItExpires(t *testing.T) {
	t.Parallel()
	w, ctx := newWorld(t), t.Context()
	post := func(who social.Identity, n social.NewPost) string { return must(w.posts.Create(ctx, who, n)).ID }
	wine := post(w.bob, social.NewPost{Text: "Red\nWINE!"})
	hidden := []string{
		wine, post(w.bob, social.NewPost{Text: "look", Quote: wine}), post(w.bob, social.NewPost{Text: "x", ContentWarning: "gingerbeer"}),
	}
	shown := []string{
		post(w.bob, social.NewPost{Text: "red winery"}), post(w.bob, social.NewPost{ContentWarning: "red", Text: "wine"}), post(w.ann, social.NewPost{Text: "red wine"}),
	}
	must(w.Create(ctx, w.ann, social.NewContentFilter{
		Title: "drink", Contexts: []social.FilterContext{social.InPublic}, Action: social.FilterHide, ExpiresIn: 60,
		Keywords: []social.FilterKeyword{{Keyword: "red wine", WholeWord: true}, {Keyword: "Beer"}},
	}))
	seen := func() []bool {
		return must(w.posts.Seen(ctx, w.ann, slices.Concat(hidden, shown), social.PostFilter{Unmuted: true}))
	}
	if got := seen(); !slices.Equal(got, []bool{false, false, false, true, true, true}) {
		t.Errorf("seen: %v", got)
	}
	w.at = w.at.Add(time.Minute)
	if got := seen(); slices.Contains(got, false) {
		t.Errorf("seen after the expiry: %v", got)
	}
}

func TestConcurrentChangesMergeAndDeletionWins(t *testing.T) {
	t.Parallel()
	w, ctx := newWorld(t), t.Context()
	id := must(w.Create(ctx, w.ann, social.NewContentFilter{Title: "drink", Contexts: social.FilterContexts()})).ID
	add := func(word string, meanwhile func()) error {
		_, err := w.Edit(ctx, w.ann, id, func(f *social.ContentFilter) error {
			meanwhile()
			f.Keywords = append(f.Keywords, social.FilterKeyword{Keyword: word})
			return nil
		})
		return err
	}
	err := add("wine", sync.OnceFunc(func() { _ = add("beer", func() {}) }))
	if f := must(w.Get(ctx, w.ann, id)); err != nil || len(f.Keywords) != 2 {
		t.Errorf("keywords %v, %v", f.Keywords, err)
	}
	err = add("cider", func() { _ = w.Delete(ctx, w.ann, id) })
	if left := must(w.List(ctx, w.ann)); err == nil || len(left) > 0 {
		t.Errorf("after the deletion: %v, %v", left, err)
	}
}

func TestFiltersAreLimitedAndRepeatable(t *testing.T) {
	t.Parallel()
	w, ctx := newWorld(t), t.Context()
	n := social.NewContentFilter{Title: "many", Contexts: social.FilterContexts(), Key: "once"}
	for i := range social.MaxFilterEntries {
		n.Keywords = append(n.Keywords, social.FilterKeyword{Keyword: strconv.Itoa(i)})
	}
	if first, again := must(w.Create(ctx, w.ann, n)), must(w.Create(ctx, w.ann, n)); !slices.Equal(first.Keywords, again.Keywords) || first.Keywords[0].ID == "" {
		t.Error("the repeated request returned other keywords")
	}
	n.Key, n.Keywords = "", n.Keywords[:1]
	if _, err := w.Create(ctx, w.ann, n); social.KindOf(err) != social.Conflict {
		t.Errorf("one keyword too many: %v", err)
	}
}
