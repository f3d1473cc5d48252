package moderation

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"grapevine/services/platform/lookup"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/social"
	"grapevine/store"
)

// maxServers is the maximum number of servers that one request reads. The fediverse has far fewer.
const maxServers = 200_000

var serverOrders = map[string]func(social.Server) int{
	"followers": func(s social.Server) int { return s.Followers },
	"following": func(s social.Server) int { return s.Following },
	"backlog":   func(s social.Server) int { return s.Backlog },
}

// Servers lists the servers that the community knows. The cursor is a host.
func (s *Service) Servers(ctx context.Context, who social.Identity, q social.ServerQuery, pageReq social.PageRequest) (page social.Page[social.Server], _ store.Coverage, _ error) {
	if _, err := s.staff(ctx, who, social.RoleModerator); err != nil {
		return page, store.Coverage{}, err
	}
	limit, size := cmp.Or(pageReq.Limit, social.DefaultPage), serverOrders[q.Order]
	wanted := limit + 1
	if size != nil {
		wanted = maxServers
	}
	name := strings.ToLower(strings.TrimSpace(q.Name))
	has := func(host string) bool {
		return strings.Contains(host, name) || strings.Contains(text.UnicodeHost(host), name)
	}
	found, coverage, err := s.servers(ctx, pageReq.Cursor, wanted, func(server social.Server) bool {
		return (q.State == "" || q.State == server.State) && (has(server.Host) || has(server.Domain))
	})
	if size != nil {
		slices.SortStableFunc(found, func(a, b social.Server) int {
			return cmp.Or(size(b)-size(a), b.Followers+b.Following-a.Followers-a.Following)
		})
	} else if len(found) > limit {
		page.Next = found[limit-1].Host
	}
	page.Items = append([]social.Server{}, found[:min(limit, len(found))]...)
	f := s.Policy.KnownFederation()
	for i, server := range page.Items {
		page.Items[i].Rule = f.RuleFor(server.Host, server.Domain).Action
	}
	return page, coverage, err
}

// servers returns up to limit matching servers after a host, with their counts.
func (s *Service) servers(ctx context.Context, after string, limit int, matches func(social.Server) bool) (found []social.Server, least store.Coverage, _ error) {
	const chunk = 1000
	for read, more := 0, true; more && len(found) < limit && read < maxServers; read += chunk {
		entries, coverage, err := s.Rows.ScanIndex(ctx, store.IndexRange{Family: schema.FamilyServer, After: after, Limit: chunk})
		if err != nil {
			return nil, least, fmt.Errorf("list the servers: %w", err)
		}
		if read == 0 || coverage.Answered < least.Answered {
			least = coverage
		}
		for _, e := range entries {
			if server := schema.DecodeServer(e); matches(server) && len(found) < limit {
				found = append(found, server)
			}
			after = e.Key.Sort
		}
		more = len(entries) == chunk
	}
	return found, least, lookup.CountServers(ctx, s.Rows, found)
}
