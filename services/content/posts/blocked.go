package posts

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"

	"grapevine/services/social"
	"grapevine/store"
)

// Relations looks up the relations that hide authors from a reader. An empty reader sees
// all.
type Relations interface {
	// Blocked returns the authors hidden from the reader by a block in either direction.
	Blocked(ctx context.Context, reader string, authors []string) (map[string]bool, error)
	// Muted returns the authors whom the reader mutes, and so hides from timelines and
	// replies.
	Muted(ctx context.Context, reader string, authors []string) (map[string]bool, error)
	// MutedNotifications returns those of the muted authors whose notifications the reader mutes too.
	MutedNotifications(ctx context.Context, reader string, authors []string) (map[string]bool, error)
	// Follows returns the authors whom the reader follows.
	Follows(ctx context.Context, reader string, authors []string) (map[string]bool, error)
}

// hideBlocked clears the views of posts by authors with a block between them and the
// viewer.
func (s *Service) hideBlocked(ctx context.Context, viewer social.Identity, views []*view, authors []string) error {
	if s.relations == nil || viewer.Anonymous() {
		return nil
	}
	blocked, err := s.relations.Blocked(ctx, viewer.User, authors)
	for i, v := range views {
		if v != nil && blocked[v.post.Author] {
			views[i] = nil
		}
	}
	return err
}

// unblocked returns loadUsers, but without users who block the viewer or whom the viewer
// blocks.
func (s *Service) unblocked(viewer social.Identity) func(ctx context.Context, ids []string) ([]social.User, error) {
	if s.relations == nil || viewer.Anonymous() {
		return s.loadUsers
	}
	return func(ctx context.Context, ids []string) ([]social.User, error) {
		blocked, err := s.relations.Blocked(ctx, viewer.User, ids)
		if err != nil {
			return nil, err
		}
		users, err := s.loadUsers(ctx, ids)
		for i, u := range users {
			if blocked[u.ID] {
				users[i] = social.User{}
			}
		}
		return users, err
	}
}

// hideMuted clears posts by users whom the viewer mutes, their reposts, and the posts of
// others that quote them.
func (s *Service) hideMuted(ctx context.Context, viewer social.Identity, seen []resolved, in social.FilterContext) error {
	if s.relations == nil || viewer.Anonymous() {
		return nil
	}
	views := make([]*view, 0, len(seen))
	var quotes []string
	var quoting []int // indexes into seen
	for i, v := range seen {
		if v.view == nil {
			continue
		}
		if views = append(views, v.view); v.original != nil {
			views = append(views, v.original)
		}
		if p := &v.subject().post; p.Quote != "" && p.Author != viewer.User {
			quotes, quoting = append(quotes, p.Quote), append(quoting, i)
		}
	}
	var quoted []*view
	if len(quotes) > 0 {
		var err error
		if quoted, _, err = s.visible(ctx, viewer, quotes); err != nil && !errors.Is(err, store.ErrUnavailable) {
			return err
		}
	}
	mutes := s.relations.Muted
	if in == social.InNotifications {
		mutes = s.relations.MutedNotifications
	}
	muted, err := mutes(ctx, viewer.User, authorsOf(viewer, append(views, quoted...)))
	if err != nil {
		return err
	}
	unwanted := func(v *view) bool { return v != nil && muted[v.post.Author] }
	for i, v := range seen {
		if v.view != nil && (muted[v.post.Author] || unwanted(v.subject())) {
			seen[i] = resolved{}
		}
	}
	for i, v := range quoted {
		if unwanted(v) {
			seen[quoting[i]] = resolved{}
		}
	}
	return nil
}

// hideStrangers clears posts by users whom the viewer does not follow, unless they have a followed
// hashtag. A stream may still have such a post queued when a follow ends, and hears of all
// edits and deletions.
func (s *Service) hideStrangers(ctx context.Context, viewer social.Identity, seen []resolved) error {
	if s.relations == nil || viewer.Anonymous() {
		return nil
	}
	views := make([]*view, len(seen))
	for i, v := range seen {
		views[i] = v.view
	}
	follows, err := s.relations.Follows(ctx, viewer.User, authorsOf(viewer, views))
	if err != nil {
		return err
	}
	tags := sync.OnceValues(func() ([]string, error) { return s.FollowedTags(ctx, viewer) })
	for i, v := range views {
		if v == nil || v.post.Author == viewer.User || follows[v.post.Author] {
			continue
		}
		followed, err := tags()
		if err != nil {
			return err
		}
		if !listedUnder(v.post, followed) {
			seen[i] = resolved{}
		}
	}
	return nil
}

// authorsOf returns the distinct authors of posts, without the viewer.
func authorsOf(viewer social.Identity, views []*view) []string {
	authors := make([]string, 0, len(views))
	var met [1024]bool // by slot: a post is in its author's slot
	for _, v := range views {
		if v == nil || v.post.Author == viewer.User {
			continue
		}
		if maybe := &met[int(v.slot)%len(met)]; !*maybe || !slices.Contains(authors, v.post.Author) {
			authors, *maybe = append(authors, v.post.Author), true
		}
	}
	return authors
}

// Reportable is like Subject, but also returns a post that only a block hides, because victims block first. isShown is then false.
func (s *Service) Reportable(ctx context.Context, who social.Identity, id string) (_ social.Post, isShown bool, _ error) {
	p, hidden := s.Subject(ctx, who, id)
	if social.KindOf(hidden) != social.NotFound {
		return p, true, hidden
	}
	p, err := s.Inspect(ctx, id)
	if err != nil || p.RepostOf != "" || !p.Visibility.Open() && !isFor(p, who) {
		return social.Post{}, false, cmp.Or(err, hidden)
	}
	if withheld, err := s.Withheld(ctx, who, []string{p.Author}); err != nil || withheld[p.Author] {
		return social.Post{}, false, cmp.Or(err, hidden)
	}
	return p, false, nil
}
