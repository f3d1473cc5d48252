package moderation

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// Remote accounts have no index by domain, so counting a domain's posts reads them all. These limits bound that.
const (
	impactTime      = 3 * time.Second
	impactChunk     = 1000
	maxCountedPosts = 100_000 // of one account
)

var errUncounted = social.Errorf(social.Unavailable, "the follows and posts cannot be counted while a part of the cluster is unreachable; try again later")

// DomainImpact returns what suspending a domain would hide, and later remove.
func (s *Service) DomainImpact(ctx context.Context, who social.Identity, domain string) (social.DomainImpact, error) {
	if _, err := s.staff(ctx, who, social.RoleModerator); err != nil {
		return social.DomainImpact{}, err
	}
	rule, err := s.newDomainRule(domain, social.NewDomainRule{Action: social.DomainSuspend})
	if err != nil {
		return social.DomainImpact{}, err
	}
	return s.impact(ctx, rule)
}

// impact counts the follows and posts of the servers that new rules would suspend. It fails rather than miss a partition.
func (s *Service) impact(ctx context.Context, rules ...social.DomainRule) (social.DomainImpact, error) {
	impact, _, err := s.impactByServer(ctx, rules...)
	return impact, err
}

// impactByServer is impact, and also returns those servers.
func (s *Service) impactByServer(ctx context.Context, rules ...social.DomainRule) (impact social.DomainImpact, _ []social.Server, _ error) {
	if err := s.Policy.Refresh(ctx); err != nil {
		return impact, nil, err
	}
	before := s.Policy.KnownFederation()
	after := before.With(rules...)
	isAffected := func(names ...string) bool {
		return before.RuleFor(names...).Action != social.DomainSuspend && after.RuleFor(names...).Action == social.DomainSuspend
	}
	cut, coverage, err := s.servers(ctx, "", maxServers, func(server social.Server) bool { return isAffected(server.Host, server.Domain) })
	if err != nil {
		return impact, nil, err
	}
	if coverage.Answered < coverage.Asked {
		return impact, nil, errUncounted
	}
	for _, server := range cut {
		impact.Servers, impact.Followers, impact.Following = impact.Servers+1, impact.Followers+server.Followers, impact.Following+server.Following
	}
	impact.Posts, impact.MorePosts, err = s.countRemotePosts(ctx, isAffected)
	return impact, cut, err
}

// countRemotePosts counts the posts of the remote accounts whose domains match. more is set if the time has run out.
func (s *Service) countRemotePosts(ctx context.Context, matches func(domains ...string) bool) (posts int, more bool, _ error) {
	for after, began := social.RemotePrefix, s.Now(); s.Now().Sub(began) < impactTime; {
		entries, coverage, err := s.Rows.ScanIndex(ctx, store.IndexRange{Family: schema.FamilyUser, After: after, Limit: impactChunk})
		if err != nil {
			return 0, false, fmt.Errorf("list remote accounts: %w", err)
		}
		if coverage.Answered < coverage.Asked {
			return 0, false, errUncounted
		}
		var lists []store.Range
		for _, e := range entries {
			after = e.Key.Sort
			if u, err := schema.DecodeUser(after, e.Row); err == nil && matches(u.Domains()...) {
				lists = append(lists, schema.Of(schema.FamilyAuthorPost, u.ID, "", false, maxCountedPosts))
			}
		}
		counts, err := s.Rows.CountMany(ctx, lists)
		if err != nil {
			return 0, false, fmt.Errorf("count the posts of remote accounts: %w", err)
		}
		for _, n := range counts {
			posts += n
		}
		if len(entries) < impactChunk {
			return posts, false, nil
		}
	}
	return posts, true, nil
}

// DomainTotals counts what the community has of a domain.
type DomainTotals struct {
	social.ServerFollows
	Accounts, Posts int
}

// CountDomain counts the follows of a domain, whatever its rule. Counting its content too takes a few seconds at most.
func (s *Service) CountDomain(ctx context.Context, who social.Identity, domain string, subdomains, content bool) (t DomainTotals, _ error) {
	_, err := s.staff(ctx, who, social.RoleModerator)
	domain, invalid := social.ParseDomain(domain)
	if err = cmp.Or(err, invalid); err != nil {
		return t, err
	}
	matches := func(names ...string) bool {
		return slices.ContainsFunc(names, func(name string) bool { return name == domain || subdomains && strings.HasSuffix(name, "."+domain) })
	}
	found, coverage, err := s.servers(ctx, "", maxServers, func(server social.Server) bool { return matches(server.Host, server.Domain) })
	if err != nil || coverage.Answered < coverage.Asked {
		return t, cmp.Or(err, error(errUncounted))
	}
	for _, server := range found {
		t.Followers, t.Following = t.Followers+server.Followers, t.Following+server.Following
	}
	if content {
		t.Posts, _, err = s.countRemotePosts(ctx, func(names ...string) bool {
			if matches(names...) {
				t.Accounts++
			}
			return matches(names...)
		})
	}
	return t, err
}
