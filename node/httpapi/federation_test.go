package httpapi

import (
	"context"
	"errors"
	"slices"
	"testing"

	"grapevine/node/client"
	"grapevine/services/social"
)

type fakeFederation struct{ *fakeBackend }

func (f fakeFederation) Resolve(ctx context.Context, who social.Identity, query string) (social.Resolved, error) {
	return social.Resolved{User: &social.User{ID: aliceID, Username: query}}, f.do(ctx, who, social.PageRequest{})
}

func (f fakeModeration) DomainRules(ctx context.Context, who social.Identity) ([]social.DomainRule, error) {
	return []social.DomainRule{{Domain: "spam.example", Action: social.DomainBlock}}, f.do(ctx, who, social.PageRequest{})
}

func (f fakeModeration) SetDomainRule(ctx context.Context, who social.Identity, domain string, in social.NewDomainRule) (social.DomainRule, error) {
	return social.DomainRule{Domain: domain, Action: in.Action, Comment: in.Comment}, f.recordRefs(domain).write(ctx, who)
}

func (f fakeModeration) RemoveDomainRule(ctx context.Context, who social.Identity, domain string) error {
	return f.recordRefs(domain).write(ctx, who)
}

func TestClientResolvesAndManagesDomains(t *testing.T) {
	t.Parallel()
	c, w := serve(t, nil)
	const link = "https://example.org/@ada/1?a=b&c#d"
	found, err1 := c.Resolve(t.Context(), link)
	all, err2 := c.DomainRules(t.Context())
	rule, err3 := c.SetDomainRule(t.Context(), "example.org:8443", client.NewDomainRule{Action: client.DomainAllow, Comment: "friends"})
	if err := errors.Join(err1, err2, err3, c.RemoveDomainRule(t.Context(), "spam.example")); err != nil {
		t.Fatal(err)
	}
	if found.User.Username != link || len(all.Items) != 1 || !slices.Contains(w.refs, "spam.example") ||
		rule != (social.DomainRule{Domain: "example.org:8443", Action: social.DomainAllow, Comment: "friends"}) {
		t.Errorf("found %+v, listed %+v, set %+v, removed %q", found.User, all.Items, rule, w.refs)
	}
}

func TestPublicAndHashtagTimelinesSelectByOrigin(t *testing.T) {
	t.Parallel()
	c, w := serve(t, nil)
	for _, only := range []social.PostFilter{{}, {Local: true}, {Remote: true}} {
		if _, err := c.Public(t.Context(), social.PageRequest{}, only); err != nil || w.only != only {
			t.Errorf("the public timeline was asked for %+v instead of %+v: %v", w.only, only, err)
		}
		w.only = social.PostFilter{Tag: "stale"}
		if _, err := c.Tagged(t.Context(), "go", social.PageRequest{}, only); err != nil || w.only != only {
			t.Errorf("a hashtag was asked for %+v instead of %+v: %v", w.only, only, err)
		}
	}
}
