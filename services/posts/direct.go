package posts

import (
	"context"
	"slices"
	"strings"

	"grapevine/services/social"
)

func validateTo(n social.NewPost) error {
	switch {
	case n.To == nil:
		return nil
	case n.Visibility != social.Direct:
		return social.InvalidField("to", "is only for direct posts; set visibility to direct, or omit it")
	case len(n.To) == 0 || len(n.To) > social.MaxMentions:
		return social.InvalidField("to", "must list 1 to %d accounts", social.MaxMentions)
	}
	return nil
}

// addressees returns the ids of the accounts that refs name, each once. The people of a direct
// parent are accepted by id even if their account is gone, so that their conversation continues.
func (s *Service) addressees(ctx context.Context, refs []string, parent social.Post) ([]string, error) {
	var ids []string
	for _, id := range refs {
		if parent.Visibility != social.Direct || !slices.Contains(parent.Mentions, id) {
			ref := id
			var err error
			if id, err = s.users.Resolve(ctx, ref); social.KindOf(err) == social.NotFound {
				err = social.InvalidField("to", "there is no account %.40q; use an ID or @username", ref)
			}
			if err != nil {
				return nil, err
			}
		}
		if !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	return ids, nil
}

// readers returns whom a direct post without To is for: those whom its text names and, if it answers
// a direct post, the people of that conversation, without those whom a block separates from
// who. unknown are the names in the text that nobody has: if the post is for them alone, it
// is refused. A post that names nobody is a note to oneself.
func (s *Service) readers(ctx context.Context, who social.Identity, to social.Post, named, unknown []string) ([]string, error) {
	readers := named
	if to.Visibility == social.Direct {
		people := slices.DeleteFunc(append([]string{to.Author}, to.Mentions...), func(id string) bool {
			return id == who.User || slices.Contains(named, id)
		})
		blocked := map[string]bool{}
		if s.relations != nil && len(people) > 0 {
			var err error
			if blocked, err = s.relations.Blocked(ctx, who.User, people); err != nil {
				return nil, err
			}
		}
		for _, id := range people {
			if !blocked[id] && !slices.Contains(readers, id) {
				readers = append(readers, id)
			}
		}
	}
	if len(readers) > social.MaxMentions {
		return nil, social.InvalidField("text", "a direct post can have at most %d recipients, but this one has %d; remove some", social.MaxMentions, len(readers))
	}
	if len(readers) == 0 && len(unknown) > 0 {
		return nil, social.InvalidField("text", "there is no account %s, so the direct post would reach nobody", strings.Join(unknown, ", "))
	}
	return readers, nil
}

// unknown returns the names that nobody has, each after an @.
func unknown(users map[string]string) []string {
	var names []string
	for name, id := range users {
		if id == "" {
			names = append(names, "@"+name)
		}
	}
	slices.Sort(names)
	return names
}
