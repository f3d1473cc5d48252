package httpapi

import (
	"bytes"
	"testing"

	"grapevine/services/platform/servicetest"
	"grapevine/services/platform/text"
	"grapevine/services/social"
)

func TestCachedJSONIsUsedOnlyForTheSamePost(t *testing.T) {
	t.Parallel()
	c := NewPostEncoder(servicetest.New(nil).NewCache())
	for i, change := range []func(*social.Post){
		func(*social.Post) {},
		func(p *social.Post) { p.Viewer = &social.PostViewer{Bookmarked: true} },
		func(p *social.Post) { p.Viewer = &social.PostViewer{} },
		func(p *social.Post) { p.Reposted = &social.Post{ReplyTo: postID} },
		func(p *social.Post) { p.Reposted = &social.Post{} },
		func(p *social.Post) { p.Poll = &social.Poll{Choices: []int{0}} },
		func(p *social.Post) { p.Poll = &social.Poll{Choices: []int{1}} },
	} {
		one := hello
		change(&one)
		want, _ := social.JSON(&one)
		first, _ := c.encode(&one)
		again, _ := c.encode(&one)
		if !bytes.Equal(first, want) || &again[0] != &first[0] {
			t.Errorf("post %d: %s, cached: %v, want %s", i, first, &again[0] == &first[0], want)
		}
	}
}

// BenchmarkPostJSON compares encoding a typical post with finding it in the cache.
func BenchmarkPostJSON(b *testing.B) {
	p := hello
	p.Text, p.Tags = "a post of some length, about #grapes", []string{"grapes"}
	p.Entities, p.Counts, p.Viewer = text.Entities(p.Text), &social.PostCounts{Likes: 2}, &social.PostViewer{}
	c := NewPostEncoder(servicetest.New(nil).NewCache())
	for name, encode := range map[string]func(*social.Post) ([]byte, error){
		"encoded": func(p *social.Post) ([]byte, error) { return social.JSON(p) }, "cached": c.encode,
	} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				encode(&p)
			}
		})
	}
}
