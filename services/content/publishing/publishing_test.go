package publishing_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"grapevine/services/accounts/graph"
	"grapevine/services/accounts/users"
	"grapevine/services/content/posts"
	"grapevine/services/content/publishing"
	"grapevine/services/platform/ratelimit"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/secrets"
	"grapevine/services/platform/servicetest"
	"grapevine/services/social"
	"grapevine/store"
)

// fixture has the accounts ann, bob, cyd and fan. Bob follows cyd, and fan follows ann and bob. It
// stores scheduled and held posts as jobs do, and holds posts that contain the word lottery.
type fixture struct {
	publishing.Service
	t       *testing.T
	rows    *servicetest.Store
	users   *users.Service
	graph   *graph.Service
	posts   *posts.Service
	who     map[string]social.Identity
	reports []social.NewReport
}

var names = []string{"ann", "bob", "cyd", "fan"}

func newFixture(t *testing.T, publicURL string) *fixture {
	t.Parallel()
	w := &fixture{t: t, rows: servicetest.New(nil), who: map[string]social.Identity{}}
	w.users = must(users.New(users.Config{Secrets: secrets.NewKeyring(secrets.Secret{1}), Rows: w.rows, HashCost: users.Cost{Memory: 8, Time: 1, Threads: 1}}))
	w.graph = graph.New(graph.Config{Rows: w.rows, Users: w.users})
	w.posts = posts.New(posts.Config{
		Rows: w.rows, Users: w.users, Relations: w.graph, Policy: w, PublicURL: publicURL,
	})
	w.Service = publishing.Service{Posts: w.posts, Scheduler: w, Moderation: w, Now: time.Now}
	for _, name := range names {
		w.who[name] = social.Identity{User: must(w.users.Create(t.Context(), social.NewUser{Username: name, Password: "correct horse"})).User.ID}
	}
	for _, pair := range [][2]string{{"bob", "cyd"}, {"fan", "ann"}, {"fan", "bob"}} {
		must(0, w.graph.Follow(t.Context(), w.who[pair[0]], w.who[pair[0]].User, w.who[pair[1]].User))
	}
	return w
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func (w *fixture) Vet(_ context.Context, p social.Post, _ bool) error {
	if strings.Contains(p.Text, "lottery") {
		return social.ErrReview
	}
	return nil
}

func (w *fixture) Schedule(ctx context.Context, who social.Identity, n social.NewPost, at time.Time) (social.Job, error) {
	n, err := w.posts.Check(ctx, who, n, at)
	return social.Job{ID: n.Text, Payload: schema.Document(schema.PendingPost(n))}, err
}

func (w *fixture) Hold(_ context.Context, _ social.Identity, n social.NewPost) (social.Job, error) {
	return social.Job{ID: n.Text, Payload: schema.Document(schema.PendingPost(n))}, nil
}

func (w *fixture) Report(_ context.Context, _ social.Identity, n social.NewReport) (social.Report, error) {
	w.reports = append(w.reports, n)
	return social.Report{}, nil
}

func (w *fixture) post(name string, n social.NewPost) social.Post {
	w.t.Helper()
	p, _, err := w.Post(w.t.Context(), w.who[name], n, nil)
	if err != nil {
		w.t.Fatalf("post %+v: %v", n, err)
	}
	return *p
}

func (w *fixture) refuses(name string, n social.NewPost, publish string) {
	w.t.Helper()
	if _, _, err := w.Post(w.t.Context(), w.who[name], n, nil); err == nil || !strings.Contains(err.Error(), publish) {
		w.t.Errorf("post %+v: %v, want an error with %q", n, err, publish)
	}
}

func (w *fixture) setDefaults(name string, patch social.PostingDefaultsPatch) {
	must(w.users.SetPostingDefaults(w.t.Context(), w.who[name], w.who[name].User, patch))
}

// wantAudience checks the visibility of a post and who sees it, given as "followers: ann fan".
func (w *fixture) wantAudience(p social.Post, want string) {
	w.t.Helper()
	got := string(p.Visibility) + ":"
	for _, name := range append(slices.Clone(names), "visitor") {
		if _, err := w.posts.Get(w.t.Context(), w.who[name], p.ID); err == nil {
			got += " " + name
		}
	}
	if got != want {
		w.t.Errorf("%q is %s, want %s", p.Text, got, want)
	}
}

const everyone = "ann bob cyd fan visitor"

func TestAPostGetsTheDefaultsThatItOmits(t *testing.T) {
	w := newFixture(t, "")
	w.wantAudience(w.post("ann", social.NewPost{Text: "before"}), "public: "+everyone)
	w.setDefaults("ann", social.PostingDefaultsPatch{Visibility: new(social.Followers), Language: new("de"), Sensitive: new(true)})
	for want, n := range map[string]social.NewPost{
		"followers de true":  {Text: "x"},
		"public en true":     {Text: "x", Visibility: social.Public, Language: "en"},
		"followers  false":   {Text: "x", NoLanguage: true, NotSensitive: true},
		"unlisted de false":  {Text: "x", Visibility: social.Unlisted, NotSensitive: true},
		"followers de false": {Text: "x", NotSensitive: true, ContentWarning: "no media"},
	} {
		if p := w.post("ann", n); fmt.Sprint(p.Visibility, " ", p.Language, " ", p.Sensitive) != want {
			t.Errorf("%+v became %+v, want %s", n, p, want)
		}
	}
	w.wantAudience(w.post("ann", social.NewPost{Text: "about @bob"}), "followers: ann fan")
	w.refuses("ann", social.NewPost{Text: "meant for bob alone?", To: []string{"@bob"}}, "set visibility")
}

// On a node that cannot cache the account, each read is a round trip.
func TestPostingReadsTheAuthorsAccountOnce(t *testing.T) {
	w, reads := newFixture(t, ""), 0
	w.rows.Fail(func(keys []store.Key, write bool) error {
		if !write && slices.Contains(keys, schema.User(w.who["ann"].User)) {
			reads++
		}
		return nil
	})
	if w.post("ann", social.NewPost{Text: "hello"}); reads != 1 {
		t.Errorf("the account was read %d times", reads)
	}
}

func TestAReplyWithoutAVisibilityIsNoMorePublicThanItsParent(t *testing.T) {
	w := newFixture(t, "")
	reply := func(parent social.Visibility, n social.NewPost) social.Post {
		n.ReplyTo = w.post("cyd", social.NewPost{Text: "@ann @bob", Visibility: parent}).ID
		return w.post("bob", n)
	}
	for parent, want := range map[social.Visibility]string{
		social.Public: "public: " + everyone, social.Unlisted: "unlisted: " + everyone,
		social.Followers: "followers: bob cyd fan", social.Direct: "direct: ann bob cyd",
	} {
		w.wantAudience(reply(parent, social.NewPost{Text: "about @fan"}), want)
		w.wantAudience(reply(parent, social.NewPost{Text: "on purpose", Visibility: social.Public}), "public: "+everyone)
	}
	w.setDefaults("bob", social.PostingDefaultsPatch{Visibility: new(social.Followers)})
	w.wantAudience(reply(social.Public, social.NewPost{Text: "the default is narrower"}), "followers: bob cyd fan")
	w.setDefaults("bob", social.PostingDefaultsPatch{Visibility: new(social.Direct)})
	w.wantAudience(reply(social.Public, social.NewPost{Text: "with @ann"}), "direct: ann bob cyd")

	note := w.post("ann", social.NewPost{Text: "to myself", Visibility: social.Direct})
	w.wantAudience(w.post("ann", social.NewPost{Text: "about @bob", ReplyTo: note.ID}), "direct: ann")
}

func TestAFollowersOnlyPostAlsoReachesItsRecipients(t *testing.T) {
	w := newFixture(t, "")
	hugs := social.NewPost{Text: "@cyd hugs", Visibility: social.Followers}
	w.wantAudience(w.post("bob", hugs), "followers: bob fan")
	hugs.To = []string{"@Ann"}
	w.wantAudience(w.post("bob", hugs), "followers: ann bob fan")
	hugs.To, hugs.ToMentions = nil, true
	p := w.post("bob", hugs)
	w.wantAudience(p, "followers: bob cyd fan")

	p = must(w.posts.Revise(t.Context(), w.who["bob"], p.ID, social.PostPatch{Text: new("@ann hugs")}))
	w.wantAudience(p, "followers: bob cyd fan")
	if !slices.Contains(p.Mentions, w.who["cyd"].User) {
		t.Errorf("an edit dropped a recipient from the mentions: %+v", p)
	}
	if err := w.Repost(t.Context(), w.who["cyd"], p.ID); social.KindOf(err) != social.Forbidden {
		t.Errorf("a recipient reposts it: %v", err)
	}
	w.refuses("cyd", social.NewPost{Text: "look", Quote: p.ID}, "must be a public post")
	must(0, w.graph.Block(t.Context(), w.who["cyd"], w.who["cyd"].User, w.who["bob"].User))
	w.wantAudience(p, "followers: bob fan")
}

func TestAnAddressOnThePublicHostIsAMention(t *testing.T) {
	w := newFixture(t, "https://social.example.org")
	direct := func(text string, to ...string) social.NewPost {
		return social.NewPost{Text: text, Visibility: social.Direct, To: to, Host: "node.example.org"}
	}
	p := w.post("ann", direct("hi @Bob@Social.example.org"))
	w.wantAudience(p, "direct: ann bob")
	if read := must(w.posts.Get(t.Context(), w.who["bob"], p.ID)); len(read.Entities) != 1 || !slices.Equal(read.Entities, p.Entities) {
		t.Errorf("it is read with the entities %+v, want %+v", read.Entities, p.Entities)
	}
	w.wantAudience(w.post("ann", direct("hi", "@bob@social.example.org", "cyd@social.example.org")), "direct: ann bob cyd")
	for _, address := range []string{"@nobody@social.example.org", "@bob@elsewhere.example", "@bob@node.example.org"} {
		w.refuses("ann", direct("hi "+address), "would reach nobody")
		w.refuses("ann", direct("hi", address), "there is no account")
	}
	open := w.post("ann", social.NewPost{Text: "hi"})
	if edited := must(w.posts.Revise(t.Context(), w.who["ann"], open.ID, social.PostPatch{Text: new("hi @bob@social.example.org")})); !slices.Equal(edited.Mentions, []string{w.who["bob"].User}) {
		t.Errorf("an edit mentions %v", edited.Mentions)
	}
}

func TestDelayedPostKeepsOriginalAudience(t *testing.T) {
	w := newFixture(t, "")
	ann, later := w.who["ann"], new(time.Now().Add(time.Hour))
	w.setDefaults("ann", social.PostingDefaultsPatch{Visibility: new(social.Followers)})
	cases := []struct {
		n    social.NewPost
		at   *time.Time
		want string
		job  *social.Job
	}{
		{n: social.NewPost{Text: "scheduled"}, at: later, want: "followers: ann fan"},
		{n: social.NewPost{Text: "@bob@here.example", Visibility: social.Direct, Host: "here.example"}, at: later, want: "direct: ann bob"},
		{n: social.NewPost{Text: "lottery"}, want: "followers: ann fan"},
		{n: social.NewPost{Text: "lottery, @bob", ToMentions: true}, want: "followers: ann bob fan"},
		{n: social.NewPost{Text: "lottery for one", Visibility: social.Followers, To: []string{"@bob"}}, want: "followers: ann bob fan"},
	}
	for i, c := range cases {
		var err error
		if _, cases[i].job, err = w.Post(t.Context(), ann, c.n, c.at); err != nil || cases[i].job == nil {
			t.Fatalf("%q does not wait: %v", c.n.Text, err)
		}
	}
	w.setDefaults("ann", social.PostingDefaultsPatch{Visibility: new(social.Public)})
	must(w.users.Update(t.Context(), w.who["bob"], w.who["bob"].User, social.UserPatch{Username: new("robert")}))
	for _, c := range cases {
		n := must(schema.DecodePendingPost(c.job.ID, c.job.Payload))
		w.wantAudience(must(w.posts.Approve(t.Context(), ann, n)), c.want)
	}
}

func TestNothingIsPostedWhileItsAuthorIsUnreachable(t *testing.T) {
	w := newFixture(t, "")
	w.rows.Fail(func(keys []store.Key, write bool) error {
		if !write && slices.Contains(keys, schema.User(w.who["ann"].User)) {
			return store.ErrUnavailable
		}
		return nil
	})
	for _, at := range []*time.Time{nil, new(time.Now().Add(time.Hour))} {
		for _, n := range []social.NewPost{{Text: "for whom?"}, {Text: "for all", Visibility: social.Public}} {
			if _, _, err := w.Post(t.Context(), w.who["ann"], n, at); !errors.Is(err, store.ErrUnavailable) {
				t.Errorf("%q at %v: %v", n.Text, at, err)
			}
		}
	}
}

func TestPostsRepostsAndReportsShareOneLimit(t *testing.T) {
	w := newFixture(t, "")
	w.Limit = publishing.NewLimit(2)
	p := w.post("ann", social.NewPost{Text: "one"})
	must(0, w.Repost(t.Context(), w.who["ann"], p.ID))
	var limited *ratelimit.Error
	if _, err := w.Service.Report(t.Context(), w.who["ann"], social.NewReport{}); !errors.As(err, &limited) {
		t.Errorf("the third: %v", err)
	}
	w.post("bob", social.NewPost{Text: "another account"})
}

// laggingNames knows no username unless a majority is asked.
type laggingNames struct{ *users.Service }

func (l laggingNames) IDs(ctx context.Context, names []string) ([]string, error) {
	if r := store.RequestOf(ctx); r == nil || r.Consistency != store.Quorum {
		return make([]string, len(names)), nil
	}
	return l.Service.IDs(ctx, names)
}

func TestANameThatOneOwnerLacksIsStillMentioned(t *testing.T) {
	w := newFixture(t, "")
	w.Posts = posts.New(posts.Config{Rows: w.rows, Users: laggingNames{w.users}})
	if p := w.post("ann", social.NewPost{Text: "welcome, @bob"}); !slices.Equal(p.Mentions, []string{w.who["bob"].User}) {
		t.Errorf("the post mentions %v", p.Mentions)
	}
}
