package posts_test

import (
	"reflect"
	"testing"
	"time"

	"grapevine/services/content/posts"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

var home = social.PostFilter{Followed: true, Unmuted: true}

func TestPostKeepsItsPointerUntilItLooksDifferent(t *testing.T) {
	t.Parallel()
	f, names := newNames(t)
	ctx, far := t.Context(), social.Identity{User: social.NewID(50_000, time.UnixMilli(f.at.Load()))}
	names["zoe"] = social.NewID(60_000, time.UnixMilli(f.at.Load()))
	quoted := f.post(t, far, social.NewPost{Text: "ask @zoe"})
	original := f.post(t, f.eve, social.NewPost{Text: "look", Quote: quoted.ID})
	if err := f.Repost(ctx, f.bob, original.ID); err != nil {
		t.Fatal(err)
	}
	listed, _ := f.rows.Scan(ctx, schema.Of(schema.FamilyAuthorPost, f.bob.User, "", true, 1))
	ids := schema.Others(listed)
	read := func() []*social.Post {
		raw, err := f.Select(ctx, f.ann, ids, home)
		if err != nil {
			t.Fatal(err)
		}
		return raw
	}
	uncached := posts.New(posts.Config{Rows: f.rows, Users: names})
	for i, change := range []func() error{
		func() error { f.put(t, schema.Liked(f.ann.User, original.ID)); return nil },
		func() error { f.put(t, schema.Like(original.ID, f.ann.User)); return nil },
		func() error {
			names["zed"] = names["zoe"]
			delete(names, "zoe")
			f.put(t, schema.User(names["zed"]))
			return nil
		},
		func() error {
			_, err := f.Revise(ctx, far, quoted.ID, social.PostPatch{Text: new("ask nobody")})
			return err
		},
		func() error { return f.Delete(ctx, f.eve, original.ID) },
	} {
		before := read()
		if f.put(t, schema.Mentioned(f.bob.User, quoted.ID)); read()[0] != before[0] {
			t.Errorf("before change %d, the post is made anew", i)
		}
		if err := change(); err != nil {
			t.Fatal(err)
		}
		if want, _ := uncached.Select(ctx, f.ann, ids, home); !reflect.DeepEqual(read(), want) || reflect.DeepEqual(before, want) {
			t.Errorf("after change %d: %v, want %v, was %v", i, read(), want, before)
		}
	}
}

func TestPageWithPollIsNotCachedPastPollEnd(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	poll := &social.NewPoll{Options: []string{"red", "white"}, EndsAt: time.UnixMilli(f.at.Load()).Add(time.Hour)}
	ids := []string{f.post(t, f.bob, social.NewPost{Text: "which?", Poll: poll}).ID}
	var open []*social.Post
	for range 3 {
		open, _ = f.Select(t.Context(), f.ann, ids, home)
	}
	f.at.Add(2 * time.Hour.Milliseconds())
	if ended, err := f.Select(t.Context(), f.ann, ids, home); err != nil || reflect.DeepEqual(open, ended) {
		t.Errorf("%v, %v", ended, err)
	}
}
