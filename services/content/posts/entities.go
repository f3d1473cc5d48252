package posts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"grapevine/services/platform/consistency"
	"grapevine/services/platform/text"
	"grapevine/services/social"
	"grapevine/store"
)

// resolveNames returns the entities of a text, and the ids of the mentioned users by name. If the
// text was written earlier, earlier holds the ids that the names referred to then. With store.ErrUnavailable,
// users has the names that are reachable.
func (s *Service) resolveNames(ctx context.Context, t string, hosts []string, earlier map[string]string) (found []text.Entity, users map[string]string, err error) {
	found = text.Entities(t, hosts...)
	names := text.NamesOf(found)
	if len(names) == 0 {
		return found, nil, nil
	}
	if users, err = s.holders(ctx, names, earlier); !errors.Is(err, store.ErrUnavailable) {
		return found, users, err
	}
	each := make([]map[string]string, len(names))
	var lookups sync.WaitGroup
	for i := 0; len(names) > 1 && i < len(names); i++ {
		lookups.Go(func() { each[i], _ = s.holders(ctx, names[i:i+1], earlier) }) // err already reports a failure
	}
	lookups.Wait()
	users = map[string]string{}
	for _, some := range slices.Insert(each, 0, earlier) {
		maps.Copy(users, some)
	}
	return found, users, err
}

// holders returns the ids of the users who hold some names, or held them earlier. It has "" for an unknown name.
func (s *Service) holders(ctx context.Context, names []string, earlier map[string]string) (map[string]string, error) {
	ids, err := s.users.IDs(ctx, names)
	if err == nil && slices.Contains(ids, "") { // the name may just have been claimed through another node
		ids, err = s.users.IDs(consistency.Confirming(ctx), names)
	}
	if err != nil {
		return nil, fmt.Errorf("resolve mentions: %w", err)
	}
	for i, name := range names {
		if id, known := earlier[name]; known {
			ids[i] = id
		}
	}
	holders := slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return id == "" })
	accounts, err := optional(s.accounts(ctx, holders...))
	if err != nil {
		return nil, fmt.Errorf("resolve mentions: %w", err)
	}
	for i, a := range accounts {
		if a.standing.Hidden() { // treat the name as unknown
			ids[slices.Index(ids, holders[i])] = ""
		}
	}
	users := map[string]string{}
	for i, id := range ids {
		users[names[i]] = id
	}
	return users, nil
}

// hosts returns the hosts on which an address counts as a mention: the host of the public URL or,
// if there is none, the host of the request.
func (s *Service) hosts(reached string) (hosts []string) {
	if host := cmp.Or(s.host, reached); host != "" {
		hosts = append(hosts, host)
	}
	if s.handleDomain != nil && s.handleDomain() != "" {
		hosts = append(hosts, s.handleDomain())
	}
	return hosts
}

// mentioned appends to ids the users whose names are needed for a post's entities.
func mentioned(ids []string, p social.Post) []string {
	for _, e := range p.Entities {
		switch {
		case e.Type != text.Mention:
		case e.User == "":
			return append(ids, p.Mentions...)
		default:
			ids = append(ids, e.User)
		}
	}
	return ids
}

// usernames returns users' current names by id, omitting deleted accounts. It returns nil if they
// cannot be read.
func (s *Service) usernames(ctx context.Context, ids []string) (map[string]string, error) {
	if len(ids) == 0 {
		return nil, nil
	}
	slices.Sort(ids)
	users, err := s.users.GetMany(store.WithFallback(ctx), slices.Compact(ids)) // the text has the earlier names
	if errors.Is(err, store.ErrUnavailable) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read mentions: %w", err)
	}
	names := map[string]string{}
	for _, u := range users {
		names[u.ID] = u.Username
	}
	return names, nil
}

// currentEntities returns the entities of a post with the current names from usernames, omitting
// mentions of deleted accounts.
func currentEntities(p social.Post, names map[string]string) []text.Entity {
	var all []text.Entity
	for _, e := range p.Entities {
		if e.Type == text.Mention {
			if e.User == "" { // an earlier build parsed the text, and did not record the user
				i := slices.IndexFunc(p.Mentions, func(id string) bool { return names[id] == e.Username })
				if i < 0 {
					continue
				}
				e.User = p.Mentions[i]
			}
			name, exists := names[e.User]
			if !exists && names != nil {
				continue
			}
			e.Username = name
		}
		all = append(all, e)
	}
	return all
}
