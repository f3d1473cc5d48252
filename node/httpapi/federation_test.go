package httpapi

import (
	"context"
	"errors"
	"io"
	"slices"
	"testing"

	"grapevine/node/client"
	"grapevine/services/social"
	"grapevine/store"
)

type fakeFederation struct{ *fakeBackend }

func (f fakeFederation) Resolve(ctx context.Context, who social.Identity, query string) (social.Resolved, error) {
	return social.Resolved{User: &social.User{ID: aliceID, Username: query}}, f.do(ctx, who, social.PageRequest{})
}

func (f fakeModeration) DomainRules(ctx context.Context, who social.Identity) ([]social.DomainRule, error) {
	return []social.DomainRule{{Domain: "spam.example", NewDomainRule: social.NewDomainRule{Action: social.DomainSuspend}}}, f.do(ctx, who, social.PageRequest{})
}

func (f fakeModeration) SetDomainRule(ctx context.Context, who social.Identity, domain string, in social.NewDomainRule) (social.DomainRule, error) {
	return social.DomainRule{Domain: domain, NewDomainRule: in}, f.recordRefs(domain).write(ctx, who)
}

func (f fakeModeration) RemoveDomainRule(ctx context.Context, who social.Identity, domain string) error {
	return f.recordRefs(domain).write(ctx, who)
}

func (f fakeFederation) RefreshAccount(social.Identity, social.User) {}

func (f fakeFederation) SetAliases(ctx context.Context, who social.Identity, ref string, _ []string) (social.User, error) {
	return alice, f.recordRefs(ref).write(ctx, who)
}

func (f fakeFederation) Move(ctx context.Context, who social.Identity, ref string, _ social.Move) (social.User, error) {
	return f.SetAliases(ctx, who, ref, nil)
}

func (f fakeFederation) CancelMove(ctx context.Context, who social.Identity, ref string) (social.User, error) {
	return f.SetAliases(ctx, who, ref, nil)
}

func (f fakeModeration) Servers(ctx context.Context, who social.Identity, _ social.ServerQuery, pageReq social.PageRequest) (social.Page[social.Server], store.Coverage, error) {
	return social.Page[social.Server]{Items: []social.Server{{Host: "example.org", State: social.ServerUp}}, Next: "more"}, store.Coverage{}, f.do(ctx, who, pageReq)
}

func (f fakeModeration) DomainImpact(ctx context.Context, who social.Identity, domain string) (social.DomainImpact, error) {
	return social.DomainImpact{}, f.recordRefs(domain).do(ctx, who, social.PageRequest{})
}

func (f fakeModeration) ExportDomainRules(ctx context.Context, who social.Identity) ([]byte, error) {
	return []byte("#domain\n"), f.do(ctx, who, social.PageRequest{})
}

func (f fakeModeration) ImportDomainRules(ctx context.Context, who social.Identity, file io.Reader, _ bool) (social.ImportedDomainRules, error) {
	_, err := io.Copy(io.Discard, file)
	return social.ImportedDomainRules{Failed: []social.FailedRow{}}, errors.Join(err, f.write(ctx, who))
}

func (f fakeGraph) BlockedDomains(ctx context.Context, who social.Identity, ref string) ([]string, error) {
	return []string{"spam.example"}, f.recordRefs(ref).do(ctx, who, social.PageRequest{})
}

func (f fakeGraph) BlockDomain(ctx context.Context, who social.Identity, ref, domain string) error {
	return f.recordRefs(ref, domain).write(ctx, who)
}

func (f fakeGraph) UnblockDomain(ctx context.Context, who social.Identity, ref, domain string) error {
	return f.BlockDomain(ctx, who, ref, domain)
}

func (f fakeTakeout) ExportTable(ctx context.Context, who social.Identity, ref, _ string) ([]byte, error) {
	return []byte("spam.example\n"), f.recordRefs(ref).do(ctx, who, social.PageRequest{})
}

func (f fakeBackground) OpenFailures(ctx context.Context, who social.Identity, ref, job string) (io.ReadSeekCloser, string, error) {
	return f.OpenExport(ctx, who, ref, job)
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
		rule != (social.DomainRule{Domain: "example.org:8443", NewDomainRule: social.NewDomainRule{Action: social.DomainAllow, Comment: "friends"}}) {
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
