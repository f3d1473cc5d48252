package posts_test

import (
	"slices"
	"strings"
	"testing"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

func TestSavedPostsAreListedInTheOrderOfSaving(t *testing.T) {
	t.Parallel()
	f, ctx := newFixture(t), t.Context()
	ids := map[string]string{}
	for _, text := range strings.Fields("a b c d e") {
		ids[text] = f.post(t, f.ann, social.NewPost{Text: text}).ID
	}
	// The clock is stopped, and repeating an action keeps its position.
	for _, text := range strings.Fields("c a e b d c") {
		if err := f.Bookmark(ctx, f.bob, ids[text]); err != nil {
			t.Fatal(err)
		}
	}
	if err := f.Delete(ctx, f.ann, ids["e"]); err != nil {
		t.Fatal(err)
	}
	list := func(want string, mark social.MarkKind, since, cursor string, limit int) social.Page[*social.Post] {
		t.Helper()
		page, err := f.Saved(ctx, f.bob, mark, since, social.PageRequest{Cursor: cursor, Limit: limit})
		got := ""
		for _, p := range page.Items {
			got += p.Text
		}
		if err != nil || got != want {
			t.Errorf("%ss since %q from %q: %q, %v, want %q", mark, since, cursor, got, err, want)
		}
		return page
	}
	first := list("db", social.MarkBookmark, "", "", 2)
	second := list("ac", social.MarkBookmark, "", first.Next, 2)
	list("b", social.MarkBookmark, "", second.Prev, 1)
	list("d", social.MarkBookmark, first.Next, "", 10)

	// An imported like keeps its original time.
	if err := f.Like(ctx, f.bob, ids["a"]); err != nil {
		t.Fatal(err)
	}
	imported := store.Mutation{Key: schema.Liked(f.bob.User, ids["d"]), Op: store.Put, Fields: []store.FieldValue{schema.Time(schema.FieldSince, social.TimeOf(ids["a"]))}}
	if _, err := f.rows.Write(ctx, store.Write{Mutations: []store.Mutation{imported}}); err != nil {
		t.Fatal(err)
	}
	list("ad", social.MarkLike, "", "", 10)
}

func TestUnlistedPostIsReadableButNotInPublicLists(t *testing.T) {
	t.Parallel()
	f, ctx := newFixture(t), t.Context()
	p := f.post(t, f.ann, social.NewPost{Text: "#quiet", Visibility: social.Unlisted, Language: "PT-br"})
	if got, err := f.Get(ctx, social.Identity{}, p.ID); err != nil || got.Visibility != social.Unlisted || got.Language != "pt-BR" {
		t.Errorf("a visitor gets %+v, %v", got, err)
	}
	for _, only := range []social.PostFilter{{Public: true}, {Searchable: true}} {
		if seen, err := f.Seen(ctx, f.ann, []string{p.ID}, only); err != nil || seen[0] {
			t.Errorf("with %+v: %v, %v", only, seen, err)
		}
	}
	_, err := f.Create(ctx, f.bob, social.NewPost{Text: "look", Quote: p.ID})
	wantKind(t, "a public quote", err, social.Invalid, "quote")
	f.post(t, f.bob, social.NewPost{Text: "look", Quote: p.ID, Visibility: social.Unlisted})
	_, err = f.Create(ctx, f.bob, social.NewPost{Text: "hi", Language: "not a language"})
	wantKind(t, "a wrong language", err, social.Invalid, "language")

	// A release that ignores the field sees a followers-only post.
	row, err := f.rows.Get(ctx, schema.Post(p.ID))
	if err != nil {
		t.Fatal(err)
	}
	row.Fields = slices.DeleteFunc(slices.Clone(row.Fields), func(field crdt.Field) bool { return field.ID == schema.FieldUnlisted })
	if old, err := schema.DecodePost(p.ID, row); err != nil || old.Visibility != social.Followers {
		t.Errorf("without the field: %+v, %v", old, err)
	}
}
