package federation_test

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"grapevine/node/client"
	"grapevine/services/social"
)

func (s twinStory) ok(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatalf("from %s: %v", s.ada.cluster.host, err)
	}
}

// is checks what has to be so already.
func (s twinStory) is(what string, got, want any) {
	s.t.Helper()
	if got != want {
		s.t.Errorf("from %s: %s:\n got %v\nwant %v", s.ada.cluster.host, what, got, want)
	}
}

// becomes waits until an answer is given as often in a row as there are nodes.
func (s twinStory) becomes(what string, want any, get func() any) {
	s.t.Helper()
	s.ada.cluster.Eventually("from "+s.ada.cluster.host+": "+what, func() error {
		for range sharded.Nodes {
			if got := get(); got != want {
				return fmt.Errorf("\n got %v\nwant %v", got, want)
			}
		}
		return nil
	})
}

type twinTimeline = func(context.Context, social.PageRequest, ...social.PostFilter) (social.Page[social.Post], error)

// arrives waits until a timeline in the other cluster lists a member's post, and returns its id there.
func (s twinStory) arrives(from *twinMember, p social.Post, in twinTimeline) (id string) {
	s.t.Helper()
	s.becomes(fmt.Sprintf("copies of %q", p.Text), 1, func() any {
		found, _ := in(s.ctx, social.PageRequest{Limit: 10})
		copies := slices.DeleteFunc(found.Items, func(c social.Post) bool { return c.Origin == nil || c.Origin.URI != from.uriOf(p) })
		if len(copies) > 0 {
			id = copies[0].ID
		}
		return len(copies)
	})
	return id
}

// readsTheSame waits until bob sees a post as ada does.
func (s twinStory) readsTheSame(hers, his string) {
	s.t.Helper()
	s.ada.cluster.Eventually("a post reads the same in both clusters", func() error {
		if a, b := s.ada.reads(hers), s.bob.reads(his); a != b || strings.HasPrefix(a, "status") {
			return fmt.Errorf("\nada reads %s\nbob reads %s", a, b)
		}
		return nil
	})
}

// shares makes a post of ada's that bob gets at home, and returns its ids in her cluster and in his.
func (s twinStory) shares(in client.NewPost) (hers, his string) {
	s.t.Helper()
	p := s.ada.posts(in)
	his = s.arrives(s.ada, p, s.bob.Home)
	s.readsTheSame(p.ID, his)
	return p.ID, his
}

// isGone waits until a member cannot see a post.
func (s twinStory) isGone(m *twinMember, id string) {
	s.t.Helper()
	s.becomes("what "+m.address+" sees of a post", "status 404", func() any { return m.reads(id) })
}

// follows waits until both clusters agree on whether a member of bob's cluster follows ada, or asks to.
func (s twinStory) follows(m *twinMember, following, asking bool) {
	s.t.Helper()
	want := [2]bool{following, asking}
	s.becomes("ada's view of "+m.address+" following and asking", want, func() any {
		r := mustValue(s.ada.Relation(s.ctx, s.ada.id, m.abroad))
		return [2]bool{r.FollowedBy, r.FollowAsked}
	})
	s.becomes(m.address+" follows and asks", want, func() any {
		r := mustValue(m.Relation(s.ctx, m.id, s.ada.abroad))
		return [2]bool{r.Following, r.FollowRequested}
	})
}
