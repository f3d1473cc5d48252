package httpapi

import (
	"bytes"
	"testing"

	"grapevine/services/platform/text"
	"grapevine/services/social"
)

func TestCachedJSONIsUsedOnlyForAnEqualPost(t *testing.T) {
	t.Parallel()
	c, err := NewPostEncoder()
	if err != nil {
		t.Fatal(err)
	}
	for i, change := range []func(*social.Post){
		func(*social.Post) {},
		func(p *social.Post) { p.Viewer = &social.PostViewer{Bookmarked: true} },
		func(p *social.Post) { p.Viewer = &social.PostViewer{} },
		func(p *social.Post) { p.Reposted = &social.Post{ReplyTo: postID} },
		func(p *social.Post) { p.Reposted = &social.Post{} },
		func(p *social.Post) { p.Poll = &social.Poll{Choices: []int{0}} },
		func(p *social.Post) { p.Poll = &social.Poll{Choices: []int{1}} },
	} {
		one, equal := hello, hello
		change(&one)
		change(&equal)
		want, _ := social.JSON(&one)
		first, _ := c.encode(&one)
		again, _ := c.encode(&equal)
		if !bytes.Equal(first, want) || &again[0] != &first[0] {
			t.Errorf("post %d: %s, cached: %v, want %s", i, first, &again[0] == &first[0], want)
		}
	}
}

// BenchmarkPostJSON compares encoding a typical post with finding an equal one in the cache.
func BenchmarkPostJSON(b *testing.B) {
	typical := func() *social.Post {
		p := hello
		p.Text, p.Tags = "a post of some length, about #grapes", []string{"grapes"}
		p.Entities, p.Counts, p.Viewer = text.Entities(p.Text), &social.PostCounts{Likes: 2}, &social.PostViewer{}
		return &p
	}
	c, err := NewPostEncoder()
	if err != nil {
		b.Fatal(err)
	}
	posts := []*social.Post{typical(), typical()}
	posts[1].Tags, posts[1].Entities = posts[0].Tags, posts[0].Entities // shared, as in the post cache
	for name, encode := range map[string]func(*social.Post) ([]byte, error){
		"encoded": func(p *social.Post) ([]byte, error) { return social.JSON(p) }, "cached": c.encode,
	} {
		b.Run(name, func(b *testing.B) {
			for i := 0; b.Loop(); i++ {
				encode(posts[i%2])
			}
		})
	}
}
