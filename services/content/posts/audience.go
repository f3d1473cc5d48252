package posts

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"grapevine/services/platform/text"
	"grapevine/services/social"
	"grapevine/store"
)

var errTo = social.InvalidField("to", "is only for direct posts and followers-only posts; set visibility to direct or followers, or omit it")

func validateTo(n social.NewPost) error {
	switch {
	case n.To == nil:
		return nil
	case n.Visibility.Open():
		return errTo
	case len(n.To) == 0 || len(n.To) > social.MaxMentions:
		return social.InvalidField("to", "must list 1 to %d accounts", social.MaxMentions)
	}
	return nil
}

// inherit gives a post without a visibility the narrower of the default and its parent's
// visibility. parent is zero if the post is not a reply. A reply that is not open is then addressed
// to the parent's author. If the parent is direct, it is addressed to the participants, and
// mentions add nobody.
func (s *Service) inherit(ctx context.Context, who social.Identity, n *social.NewPost, parent social.Post) error {
	n.Visibility = n.Default.Narrower(parent.Visibility)
	switch {
	case n.To != nil && n.Visibility != social.Direct:
		return errTo // its author may not expect that followers see it too
	case n.To != nil || n.Visibility.Open():
	case parent.Visibility == social.Direct:
		people, err := s.participants(ctx, who, parent)
		if n.To, n.ToMentions = people, false; len(people) == 0 {
			n.To = []string{who.User}
		}
		return err
	case parent.ID != "" && parent.Author != who.User:
		n.To, n.ToMentions = []string{parent.Author}, n.ToMentions || n.Visibility == social.Direct
	}
	return nil
}

// mentionsAreRecipients reports whether the users mentioned in a post's text are among its
// recipients.
func mentionsAreRecipients(n social.NewPost) bool {
	return n.Visibility == social.Direct && n.To == nil || n.ToMentions && !n.Visibility.Open()
}

// recipients returns the recipients of a direct or followers-only post, other than followers, and
// replaces the names in n.To with ids. mentioned lists the users that its text mentions. A direct
// post that names nobody is a note to self, but one that names only unknown accounts is rejected.
func (s *Service) recipients(ctx context.Context, who social.Identity, n *social.NewPost, parent social.Post, mentioned []string) (all []string, err error) {
	var others []string
	if n.To != nil {
		n.To, err = s.addressees(ctx, n.To, parent, s.hosts(n.Host))
		others = n.To
	} else if n.Visibility == social.Direct && parent.Visibility == social.Direct {
		others, err = s.participants(ctx, who, parent)
	}
	if err != nil {
		return nil, err
	}
	if !mentionsAreRecipients(*n) {
		mentioned = nil
	}
	if all = union(mentioned, others); len(all) > social.MaxMentions {
		return nil, social.InvalidField("text", "a post can have at most %d recipients, but this one has %d; remove some", social.MaxMentions, len(all))
	}
	if len(all) == 0 && n.Visibility == social.Direct {
		if names := cmp.Or(unknown(n.Names), text.FirstAddress(n.Text)); names != "" {
			return nil, social.InvalidField("text", "there is no account %s, so the direct post would reach nobody", names)
		}
	}
	return all, nil
}

// addressees returns the distinct ids of the accounts that refs name. Participants of a direct
// parent are accepted by id even if their account is deleted, so that the conversation continues.
func (s *Service) addressees(ctx context.Context, refs []string, parent social.Post, hosts []string) ([]string, error) {
	var ids []string
	for _, ref := range refs {
		id := ref
		if name, ok := text.LocalName(ref, hosts...); ok {
			id = "@" + name
		} else if address, isAddress := text.SpelledAddress(ref); isAddress {
			found, err := s.addAddresses(ctx, "@"+address, nil, nil, recipientWait)
			if err != nil {
				return nil, err
			}
			for _, user := range found {
				id = user
			}
		}
		known := id == parent.Author || parent.Visibility == social.Direct && slices.Contains(parent.Mentions, id)
		if id == "" || !known {
			var err error
			if id, err = s.users.Resolve(ctx, id); social.KindOf(err) == social.NotFound {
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

// participants returns the other participants of a direct post, except those with a block between
// them and who.
func (s *Service) participants(ctx context.Context, who social.Identity, p social.Post) ([]string, error) {
	people := slices.DeleteFunc(union([]string{p.Author}, p.Mentions), func(id string) bool { return id == who.User })
	if s.relations == nil || len(people) == 0 {
		return people, nil
	}
	blocked, err := s.relations.Blocked(ctx, who.User, people)
	return slices.DeleteFunc(people, func(id string) bool { return blocked[id] }), err
}

// union returns a new list with the ids of a, and then those of b that a lacks.
func union(a, b []string) []string {
	all := slices.Clone(a)
	for _, id := range b {
		if !slices.Contains(all, id) {
			all = append(all, id)
		}
	}
	return all
}

// checkMentions fails if a post mentions accounts outside allowed, unless that is nil.
func checkMentions(mentioned, allowed []string) error {
	if allowed == nil {
		return nil
	}
	if others := slices.DeleteFunc(slices.Clone(mentioned), func(id string) bool { return slices.Contains(allowed, id) }); len(others) > 0 {
		return &social.UnexpectedMentionsError{Users: others}
	}
	return nil
}

// unknown lists the names that match no account, each prefixed with @.
func unknown(users map[string]string) string {
	var names []string
	for name, id := range users {
		if id == "" {
			names = append(names, "@"+name)
		}
	}
	slices.Sort(names)
	return strings.Join(names, ", ")
}

// mentionsIn finds the entities of a new post, and sets n.Names. Names that cannot be resolved are
// left for later, unless they determine the recipients.
func (s *Service) mentionsIn(ctx context.Context, n *social.NewPost) ([]text.Entity, error) {
	canWait := func(err error) bool {
		return (errors.Is(err, store.ErrUnavailable) || social.KindOf(err) == social.Unavailable) && !mentionsAreRecipients(*n)
	}
	found, users, err := s.resolveNames(ctx, n.Text, s.hosts(n.Host), n.Names)
	if err == nil || canWait(err) && n.AllowedMentions == nil {
		if users, err = s.addAddresses(ctx, n.Text, found, users, lookupWait(n.LocalOnly, mentionsAreRecipients(*n))); canWait(err) {
			err = nil
		}
	}
	n.Names = users
	return text.ResolveAddresses(n.Text, found, users), err
}
