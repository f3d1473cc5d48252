package search

import (
	"context"
	"errors"
	"slices"

	"github.com/oklog/ulid/v2"
	"golang.org/x/sync/errgroup"

	"grapevine/services/social"
	"grapevine/store"
)

// audience specifies which non-public posts a viewer can find, and which public ones are excluded.
// The zero audience is a visitor.
type audience struct {
	Following []ulid.ULID `cbor:"7,keyasint,omitempty"` // authors whose followers-only posts are searched
	Without   []ulid.ULID `cbor:"8,keyasint,omitempty"` // authors whose posts are left out
	IsMember  bool        `cbor:"10,keyasint,omitempty"`
}

// maxFollowing is the maximum number of authors whose followers-only posts are searched for one
// viewer. If the viewer follows more, the oldest accounts are used.
const maxFollowing = 20_000

// audienceOf returns the audience for a search of one author's posts, or of all posts if author is
// empty. If the viewer's relations cannot be read, only public posts are found.
func (s *Service) audienceOf(ctx context.Context, viewer social.Identity, author string) (audience, error) {
	if viewer.Anonymous() {
		return audience{}, nil
	}
	var following, without []string
	group, within := errgroup.WithContext(ctx)
	group.Go(func() (err error) {
		if author == "" {
			following, err = s.cfg.Relations.Followed(within, viewer.User, maxFollowing)
			return err
		}
		follows, err := s.cfg.Relations.Follows(within, viewer.User, []string{author})
		if follows[author] {
			following = []string{author}
		}
		return err
	})
	group.Go(func() (err error) {
		without, err = s.cfg.Relations.Hidden(within, viewer.User, author == "")
		return err
	})
	if err := group.Wait(); errors.Is(err, store.ErrUnavailable) {
		return audience{IsMember: viewer.IsLocal()}, nil
	} else if err != nil {
		return audience{}, err
	}
	if author == "" || author == viewer.User {
		following = append(following, viewer.User)
	}
	hidden := map[string]bool{}
	for _, id := range without {
		hidden[id] = true
	}
	following = slices.DeleteFunc(following, func(id string) bool { return hidden[id] })
	return audience{Following: compact(following), Without: compact(without), IsMember: viewer.IsLocal()}, nil
}

func compact(ids []string) []ulid.ULID {
	out := make([]ulid.ULID, 0, len(ids))
	for _, id := range ids {
		if u, err := ulid.ParseStrict(id); err == nil {
			out = append(out, u)
		}
	}
	return out
}

func idStrings(ids []ulid.ULID) []string {
	out := make([]string, len(ids))
	for i, id := range ids {
		out[i] = id.String()
	}
	return out
}
