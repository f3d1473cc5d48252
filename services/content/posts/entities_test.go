package posts_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"grapevine/services/content/posts"
	"grapevine/services/platform/text"
	"grapevine/services/social"
)

// newNames returns a service, and the names of its accounts, which may change.
func newNames(t *testing.T) (fixture, directory) {
	t.Helper()
	f := newFixture(t)
	names := directory{"ann": f.ann.User, "bob": f.bob.User, "eve": f.eve.User}
	s := posts.New(posts.Config{Rows: f.rows, Users: names, Now: func() time.Time { return time.UnixMilli(f.at.Load()) }, Cache: f.rows.NewCache()})
	f.Service = s
	return f, names
}

// linkTargets formats the entities of a post's text and their targets.
func linkTargets(p social.Post) string {
	chars := []rune(p.Text)
	var all []string
	for _, e := range p.Entities {
		all = append(all, fmt.Sprintf("%s:%s>%s", e.Type, string(chars[e.Start:e.End]), e.User+"/"+e.Username+e.Tag+e.URL))
	}
	return strings.Join(all, " ")
}

// page returns a post as pages show it.
func (f fixture) page(t *testing.T, id string) social.Post {
	t.Helper()
	raw, err := f.View(t.Context(), f.eve, id)
	var p social.Post
	if err == nil {
		p = *raw
	}
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func TestMentionSurvivesRename(t *testing.T) {
	t.Parallel()
	f, names := newNames(t)
	p := f.post(t, f.ann, social.NewPost{Text: "👩‍👩‍👧 thanks @Bob, see #Wine at https://a.example/@eve"})
	tail := " tag:#Wine>/wine link:https://a.example/@eve>/https://a.example/@eve"
	if got, want := linkTargets(p), "mention:@Bob>"+f.bob.User+"/bob"+tail; got != want {
		t.Errorf("the reply to the post has %s, want %s", got, want)
	}
	if !slices.Equal(p.Mentions, []string{f.bob.User}) {
		t.Errorf("it mentions %v", p.Mentions)
	}
	if err := f.Repost(t.Context(), f.bob, p.ID); err != nil {
		t.Fatal(err)
	}
	delete(names, "bob")
	names["robert"], names["bob"] = f.bob.User, "another"
	for range 2 { // from the store, and from the cache
		if got, want := linkTargets(f.page(t, p.ID)), "mention:@Bob>"+f.bob.User+"/robert"+tail; got != want {
			t.Errorf("after the rename: %s, want %s", got, want)
		}
	}
	page, err := f.ByAuthor(t.Context(), f.ann, "@robert", social.PostFilter{}, social.PageRequest{})
	if err != nil || len(page.Items) != 1 || page.Items[0].Entities != nil ||
		linkTargets(*page.Items[0].Reposted) != linkTargets(f.page(t, p.ID)) {
		t.Errorf("reposted: %v, %v", page.Items, err)
	}
	archive, _, err := f.Archive(t.Context(), f.ann.User, "", 10)
	if err != nil || len(archive) != 1 || linkTargets(archive[0].Post) != linkTargets(f.page(t, p.ID)) {
		t.Errorf("exported: %+v, %v", archive, err)
	}
	delete(names, "robert")
	if got := linkTargets(f.page(t, p.ID)); got != tail[1:] {
		t.Errorf("after the account was deleted: %s", got)
	}
}

func TestEditUpdatesEntities(t *testing.T) {
	t.Parallel()
	f, _ := newNames(t)
	for _, v := range []social.Visibility{social.Public, social.Direct} {
		p := f.post(t, f.ann, social.NewPost{Text: "@eve", Visibility: v})
		f.at.Add(1000)
		edited, err := f.Revise(t.Context(), f.ann, p.ID, social.PostPatch{Text: new("@bob, not @eve or @nobody")})
		if err != nil {
			t.Fatal(err)
		}
		want := "mention:@bob>" + f.bob.User + "/bob mention:@eve>" + f.eve.User + "/eve"
		if got, later := linkTargets(edited), linkTargets(f.page(t, p.ID)); got != want || later != want {
			t.Errorf("%s: %s, later %s, want %s", v, got, later, want)
		}
	}
}

// TestNobodyIsMentionedByMistake uses texts that contain an address, or a name other than an
// account's.
func TestNobodyIsMentionedByMistake(t *testing.T) {
	t.Parallel()
	f, names := newNames(t)
	for _, name := range []string{"tibor01", "ada02", "jos", "m", "josé"} {
		names[name] = f.bob.User
	}
	for _, s := range []string{
		"https://video.example/@tibor01", "https://video.example/?by=@tibor01", "@ada02@social.example", "ada02@mail.example",
		"Gracias @josé, danke @müller",
	} {
		if p := f.post(t, f.ann, social.NewPost{Text: s}); p.Mentions != nil || slices.ContainsFunc(p.Entities, func(e text.Entity) bool { return e.Type == text.Mention }) {
			t.Errorf("%q mentions %v, and has %s", s, p.Mentions, linkTargets(p))
		}
	}
}

func TestPostIsShownWhileMentionedUsersAreUnreadable(t *testing.T) {
	t.Parallel()
	f, _ := newNames(t)
	p := f.post(t, f.ann, social.NewPost{Text: "@bob #x"})
	f.Service = posts.New(posts.Config{Rows: f.rows, Users: unreachable{}})
	if got, want := linkTargets(f.page(t, p.ID)), "mention:@bob>"+f.bob.User+"/ tag:#x>/x"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
}
