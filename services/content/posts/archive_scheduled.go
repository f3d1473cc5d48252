package posts

import (
	"context"
	"errors"
	"maps"
	"time"

	"grapevine/services/social"
)

// CheckArchived is Check for a scheduled post in an archive, whose Names are those that it had there. It replies to and
// quotes imported copies where there are any. It fails with Invalid if it would reach other recipients than it had.
func (s *Service) CheckArchived(ctx context.Context, who social.Identity, n social.NewPost, at time.Time) (social.NewPost, error) {
	if err := n.Visibility.Validate(); err != nil {
		return n, err
	}
	others := []*string{&n.Quote}
	if n.Visibility != social.Direct || n.To != nil { // otherwise it needs its parent's recipients, which a copy lacks
		others = append(others, &n.ReplyTo)
	}
	for _, id := range others {
		if _, isID := social.SlotOf(*id); !isID {
			continue
		}
		if has, err := s.HasImported(ctx, who, *id); err != nil {
			return n, err
		} else if has {
			*id = s.newImporter(who, 0).derived(*id)
		}
	}
	had := n.Names
	n.Names = nil // a file could link a name to any account
	n, err := s.Check(ctx, who, n, at)
	switch {
	case err != nil && !errors.Is(err, social.ErrReview): // it is held for review when it is due
		return n, err
	case mentionsAreRecipients(n) && !maps.Equal(n.Names, had):
		return n, social.InvalidField("text", "the names of its recipients belong to other accounts here; schedule it again")
	}
	for name, id := range n.Names {
		if had[name] != id {
			n.Names[name] = "" // a namesake is not mentioned
		}
	}
	return n, nil
}
