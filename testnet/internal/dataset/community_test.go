package dataset

import (
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"
)

// degrees returns the numbers of follows, followers and posts by account.
func degrees(t *testing.T, d *Dataset) (follows, followers, posts []int) {
	t.Helper()
	follows, followers, posts = make([]int, len(d.Users)), make([]int, len(d.Users)), make([]int, len(d.Users))
	seen := map[Follow]bool{}
	for _, f := range d.Follows {
		if f.From == f.To || seen[f] {
			t.Fatalf("%v is repeated, or a follow of oneself", f)
		}
		seen[f] = true
		follows[f.From]++
		followers[f.To]++
	}
	for _, p := range d.Posts {
		posts[p.Author]++
	}
	return follows, followers, posts
}

func mean(xs []int) (m float64) {
	for _, x := range xs {
		m += float64(x) / float64(len(xs))
	}
	return m
}

func TestALargeCommunityIsHeavyTailedAndKeepsItsProportions(t *testing.T) {
	t.Parallel()
	shape := ShapeOf(10_000)
	d := Community(shape, InventedVocabulary())
	follows, followers, posts := degrees(t, d)
	for what, c := range map[string]struct {
		counts []int
		mean   float64
	}{"follows": {follows, 15}, "followers": {followers, 15}, "posts": {posts, 2.7}, "followers of readers": {followers[:shape.Readers], 45}} {
		if got, most := mean(c.counts), slices.Max(c.counts); math.Abs(got/c.mean-1) > 0.1 || float64(most) < 20*got {
			t.Errorf("%s: mean %.1f, maximum %d; want a mean of %g and a heavy tail", what, got, most, c.mean)
		}
	}
	if oldest, newest := d.Posts[0].Age, d.Posts[len(d.Posts)-1].Age; oldest < 14*24*time.Hour || oldest > d.Age || newest > time.Hour {
		t.Errorf("posts are %s to %s old, and accounts %s", newest, oldest, d.Age)
	}
}

func TestASmallCommunityIsAllReadersAndReproducible(t *testing.T) {
	t.Parallel()
	for accounts, want := range map[int]int{10: 9, 400: 45} {
		d := Community(ShapeOf(accounts), InventedVocabulary())
		follows, _, posts := degrees(t, d)
		if slices.Min(follows) != want || slices.Max(follows) != want || slices.Min(posts) != ReaderPosts {
			t.Errorf("follows %v, posts %v", follows, posts)
		}
		if !reflect.DeepEqual(d, Community(ShapeOf(accounts), InventedVocabulary())) {
			t.Error("the same arguments gave another community")
		}
	}
}

func TestTextsHaveTheWordFrequenciesOfTheirSource(t *testing.T) {
	t.Parallel()
	posts := []Post{{Text: strings.Repeat(`"The", a `, 100)}}
	if _, err := VocabularyOf(posts); err == nil {
		t.Error("one word was accepted as a vocabulary")
	}
	v, err := VocabularyOf(append(posts, Post{Text: strings.Join(InventedVocabulary().words[:100], " ")}))
	if err != nil {
		t.Fatal(err)
	}
	random, count := rand.New(rand.NewPCG(1, 1)), 0
	for range 100 {
		count += strings.Count(v.Text(random, ""), "the ")
	}
	if share := float64(count) / (100 * wordsPerPost); math.Abs(share-0.5) > 0.05 || v.words[0] != "the" {
		t.Errorf("the most frequent word is %q; the share of \"the\" is %.2f, want 0.5", v.words[0], share)
	}
}
