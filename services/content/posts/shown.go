package posts

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"grapevine/services/social"
	"grapevine/store"
)

// resolved is a post as one viewer sees it. original is set for a repost. parent is the post that
// the subject replies to; it stays nil until findParents has confirmed that the viewer may see that
// post. absent means that the post, its original or its parent was not found.
type resolved struct {
	*view
	original                   *view
	absent                     bool
	parent                     *view
	quoted                     *view                // set like parent
	poll                       *social.Poll         // set by addPolls
	in                         social.FilterContext // the context of the list that shows it, if any
	filtered                   []social.FilterMatch // set by annotate, like muted
	muted                      bool
	reposted                   bool // privately, by the viewer; set by annotate
	noQuote                    bool // the quoted post is deleted or hidden; set like parent
	hidden                     bool // from a thread, by the viewer
	sensitive, quotedSensitive bool // set by markSensitive
}

// subject returns the post itself, or the original of a repost. Likes and counts refer to
// it.
func (s resolved) subject() *view {
	if s.original != nil {
		return s.original
	}
	return s.view
}

// resolve returns posts as the viewer sees them. A repost is hidden if its original is.
func (s *Service) resolve(ctx context.Context, viewer social.Identity, ids []string) ([]resolved, error) {
	views, absent, err := s.visible(ctx, viewer, ids)
	if err != nil {
		return nil, err
	}
	all := make([]resolved, len(ids))
	for i, v := range views {
		all[i].view, all[i].absent = v, absent[i]
	}
	return all, s.addOriginals(ctx, viewer, all)
}

// addOriginals sets the originals of reposts, and hides the reposts whose original is
// hidden.
func (s *Service) addOriginals(ctx context.Context, viewer social.Identity, all []resolved) error {
	var originals []string
	for _, v := range all {
		if v.view != nil && v.post.RepostOf != "" {
			originals = append(originals, v.post.RepostOf)
		}
	}
	if len(originals) == 0 {
		return nil
	}
	views, absent, err := s.visible(ctx, viewer, originals)
	if err != nil {
		return err
	}
	for i, v := range all {
		if v.view == nil || v.post.RepostOf == "" {
			continue
		}
		if all[i].original = views[0]; views[0] == nil || !repostable(&views[0].post, v.post.Author, v.post.Visibility) {
			all[i] = resolved{absent: absent[0]}
		}
		views, absent = views[1:], absent[1:]
	}
	return nil
}

// findParents sets the parent and quoted post of each post, if the viewer may see them. Those that
// are not in seen are fetched in one batch.
func (s *Service) findParents(ctx context.Context, viewer social.Identity, seen []resolved) error {
	if !slices.ContainsFunc(seen, func(v resolved) bool {
		return v.view != nil && (v.subject().post.ReplyTo != "" || v.subject().post.Quote != "")
	}) {
		return nil
	}
	shown, gone := map[string]*view{}, map[string]bool{}
	for _, v := range seen {
		if v.view != nil {
			shown[v.subject().post.ID] = v.subject()
		}
	}
	var others []string
	for _, v := range seen {
		if v.view == nil {
			continue
		}
		for _, id := range [...]string{v.subject().post.ReplyTo, v.subject().post.Quote} {
			if id != "" && shown[id] == nil && !slices.Contains(others, id) {
				others = append(others, id)
			}
		}
	}
	if len(others) > 0 {
		views, absent, err := s.visible(ctx, viewer, others)
		if err != nil {
			return err
		}
		for i, id := range others {
			shown[id], gone[id] = views[i], absent[i]
		}
	}
	for i, v := range seen {
		if v.view == nil {
			continue
		}
		id := v.subject().post.ReplyTo
		seen[i].absent, seen[i].parent, seen[i].quoted = gone[id], shown[id], shown[v.subject().post.Quote]
		seen[i].noQuote = seen[i].quoted == nil && v.subject().post.Quote != ""
	}
	return nil
}

// single returns a post that the viewer may see, with the current names of the mentioned users, and
// without its parent if that is hidden or cannot be read.
func (s *Service) single(ctx context.Context, viewer social.Identity, p social.Post) (social.Post, error) {
	seen := []resolved{{view: &view{post: p}}}
	err := s.findParents(ctx, viewer, seen)
	if errors.Is(err, store.ErrUnavailable) {
		err = nil
	}
	if err == nil {
		err = s.addPolls(ctx, viewer, seen)
	}
	if err != nil {
		return p, err
	}
	p.ReplyTo, p.ReplyToAuthor, p.Quote, p.Poll = "", "", "", seen[0].poll
	if quoted := seen[0].quoted; quoted != nil {
		p.Quote = quoted.post.ID
	} else {
		p.LinkQuote()
	}
	if parent := seen[0].parent; parent != nil {
		p.ReplyTo, p.ReplyToAuthor = parent.post.ID, parent.post.Author
	}
	names, err := s.usernames(ctx, mentioned(nil, p))
	p.Entities = currentEntities(p, names)
	return p, err
}

// show completes each visible post, and returns nil for the others. A parent that cannot
// be read is omitted.
func (s *Service) show(ctx context.Context, viewer social.Identity, seen []resolved) ([]*social.Post, error) {
	s.prefetchLinks(ctx, viewer, seen)
	if err := s.findParents(ctx, viewer, seen); err != nil && !errors.Is(err, store.ErrUnavailable) {
		return nil, err
	}
	return s.complete(ctx, viewer, seen)
}

// complete is show for posts whose parents were found.
func (s *Service) complete(ctx context.Context, viewer social.Identity, seen []resolved) ([]*social.Post, error) {
	subjects := make([]string, 0, len(seen))
	var mentionedIDs []string
	for _, v := range seen {
		if v.view != nil {
			subjects = append(subjects, v.subject().post.ID)
			mentionedIDs = mentioned(mentionedIDs, v.subject().post)
		}
		if v.quoted != nil {
			mentionedIDs = mentioned(mentionedIDs, v.quoted.post)
		}
	}
	// Counts that are unavailable are omitted; the posts are still served.
	counts, err := optional(s.counts.GetMany(ctx, subjects))
	if err != nil {
		return nil, err
	}
	marks, err := s.marks(ctx, viewer, subjects)
	if err != nil {
		return nil, err
	}
	if err := s.markDenied(ctx, viewer, seen, marks); err != nil && !errors.Is(err, store.ErrUnavailable) {
		return nil, err
	}
	if err := s.addPolls(ctx, viewer, seen); err != nil {
		return nil, err
	}
	if err := cmp.Or(s.annotate(ctx, viewer, seen), s.markSensitive(ctx, seen)); err != nil {
		return nil, err
	}
	names, err := s.usernames(ctx, mentionedIDs)
	if err != nil {
		return nil, err
	}
	shown, next := make([]*social.Post, len(seen)), 0
	for i, v := range seen {
		if v.view != nil {
			shown[i] = v.assemble(names, withReported(at(counts, next), v.subject().totals), at(marks, next))
			next++
		}
	}
	return shown, nil
}

// optional turns ErrUnavailable into an empty result.
func optional[T any](all []T, err error) ([]T, error) {
	if errors.Is(err, store.ErrUnavailable) {
		return nil, nil
	}
	return all, err
}

func at[T any](all []T, i int) *T {
	if i < len(all) {
		return &all[i]
	}
	return nil
}
