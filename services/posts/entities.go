package posts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"grapevine/services/platform/text"
	"grapevine/services/social"
	"grapevine/store"
)

// named returns what is found in a text, and the ids of the users whom it calls by their
// names. Earlier has the ids that names stood for when the text was written, if that was before now.
func (s *Service) named(ctx context.Context, t string, hosts []string, earlier map[string]string) (found []text.Entity, users map[string]string, err error) {
	found = text.Entities(t, hosts...)
	names := text.NamesOf(found)
	if len(names) == 0 {
		return found, nil, nil
	}
	ids, err := s.users.IDs(ctx, names)
	if err != nil {
		return found, nil, fmt.Errorf("resolve mentions: %w", err)
	}
	for i, name := range names {
		if id, known := earlier[name]; known {
			ids[i] = id
		}
	}
	holders := slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return id == "" })
	accounts, err := optional(s.accounts(ctx, holders...))
	if err != nil {
		return found, nil, fmt.Errorf("resolve mentions: %w", err)
	}
	for i, a := range accounts {
		if a.standing.Hidden() { // its name is as if nobody had it
			ids[slices.Index(ids, holders[i])] = ""
		}
	}
	users = map[string]string{}
	for i, id := range ids {
		users[names[i]] = id
	}
	return found, users, nil
}

// hosts returns the hosts on which an address is a mention: that of the public URL or, without one,
// that which the request came to.
func (s *Service) hosts(reached string) []string {
	if host := cmp.Or(s.host, reached); host != "" {
		return []string{host}
	}
	return nil
}

// mentioned adds to ids those of the users whose names the entities of a post need.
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

// usernames returns the names that users have now, by id, without those of accounts that
// are gone. It returns nil while they cannot be read.
func (s *Service) usernames(ctx context.Context, ids []string) (map[string]string, error) {
	if len(ids) == 0 {
		return nil, nil
	}
	slices.Sort(ids)
	users, err := s.users.GetMany(ctx, slices.Compact(ids))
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

// present returns the entities of a post with the names of usernames, without mentions of
// accounts that are gone.
func present(p social.Post, names map[string]string) []text.Entity {
	var all []text.Entity
	for _, e := range p.Entities {
		if e.Type == text.Mention {
			if e.User == "" { // an earlier build read the text, and did not record who it was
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
