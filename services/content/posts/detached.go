package posts

import (
	"cmp"
	"context"
	"slices"

	"grapevine/crdt"
	"grapevine/services/platform/paging"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// A reply has two hosts: the authors of its parent and of its thread's first post. It is detached if either hides it, or if there
// is a block between them and its author. A detached reply and those below it form a thread of their own. The first author's
// own posts are never detached. This is decided when a thread is read, so it covers late replies and ends with the block.

// detachment is the decision on a reply. The zero value, for one that cannot be read, keeps it out of the thread.
type detachment struct {
	isAttached bool
	hiddenBy   string
}

// detachments decides on replies with the same hosts. It skips nil ones.
func (s *Service) detachments(ctx context.Context, first, parent string, replies []*view) ([]detachment, error) {
	found := slices.Repeat([]detachment{{isAttached: true}}, len(replies))
	for _, host := range slices.Compact([]string{parent, first}) {
		var authors []string
		var keys []store.Key
		var places []int
		for i, v := range replies {
			if v == nil || v.post.Author == host || v.post.Author == first {
				continue
			}
			authors, places = append(authors, v.post.Author), append(places, i)
			for _, id := range v.ids() {
				keys = append(keys, schema.HiddenReply(host, id))
			}
		}
		if host == "" || len(places) == 0 || s.relations == nil {
			continue
		}
		blocked, err := s.relations.Blocked(ctx, host, authors)
		if err != nil {
			return nil, err
		}
		hidden, err := s.hiddenReplies(ctx, host, keys, len(keys) > len(places))
		if err != nil {
			return nil, err
		}
		for n, i := range places {
			own := hidden[:min(len(hidden), len(replies[i].ids()))]
			if hidden = hidden[len(own):]; schema.IsOnForAny(own) {
				found[i] = detachment{hiddenBy: host}
			}
			found[i].isAttached = found[i].isAttached && !blocked[authors[n]]
		}
	}
	return found, nil
}

// hiddenReplies reads some rows of a host, or returns none if it has never hidden a reply.
func (s *Service) hiddenReplies(
	ctx context.Context, host string, keys []store.Key, anyMerged bool,
) ([]crdt.Row, error) {
	if a, err := s.accounts(ctx, host); err != nil || !a[0].hidesReplies {
		return nil, err
	}
	if anyMerged {
		ctx = withRemovals(ctx)
	}
	return s.rows.GetMany(ctx, keys)
}

// lineage is the path from the first post of a thread to one of its posts.
type lineage struct {
	above      []string // the ids of the ancestors, the farthest first
	first      string   // the author of the first post
	isDetached bool     // further ancestors were cut off
	// isPartial means that a host is unreachable, so that nobody can tell which replies below the post are detached.
	isPartial bool
}

// lineageOf follows a post upwards until a detached reply. Whoever has hidden a reply still sees it in its place.
func (s *Service) lineageOf(ctx context.Context, viewer string, p social.Post) (l lineage, _ error) {
	ids, err := s.above(ctx, p.ReplyTo, "", maxWhole-1)
	if p.ReplyTo != "" { // from the caller's post, which may be so new that only a majority has it
		ids = append(ids, p.ReplyTo)
	}
	if err = l.unlessPartial(ctx, err); err != nil {
		return l, err
	}
	load := func(ctx context.Context, ids []string) ([]*view, error) {
		views, err := s.load(ctx, ids)
		l.isPartial = l.isPartial || err != nil
		return views, err
	}
	path, err := paging.Reachable(ctx, append(slices.Clip(ids), p.ID), load)
	l.above = ids
	s.prefetchHosts(ctx, path)
	for i, v := range path {
		if v == nil {
			continue
		}
		if l.first = cmp.Or(l.first, v.post.Author); i == 0 || path[i-1] == nil {
			continue
		}
		found, err := s.detachments(ctx, l.first, path[i-1].post.Author, path[i:i+1])
		if err = l.unlessPartial(ctx, err); err != nil {
			return l, err
		}
		if len(found) > 0 && !found[0].isAttached && !found[0].isOwn(viewer) {
			l.above, l.first, l.isDetached = ids[i:], v.post.Author, true
		}
	}
	return l, err
}

func (l *lineage) unlessPartial(ctx context.Context, err error) error {
	l.isPartial = l.isPartial || err != nil
	return paging.UnlessPartial(ctx, err)
}

func (d detachment) isOwn(viewer string) bool { return viewer != "" && d.hiddenBy == viewer }

// IsDetached reports whether a reply, or one above it, is kept out of the thread in which it was written.
func (s *Service) IsDetached(ctx context.Context, p social.Post) (bool, error) {
	if p.ReplyTo == "" {
		return false, nil
	}
	l, err := s.lineageOf(ctx, "", p)
	return l.isDetached, err
}

// HideReply detaches a reply to a post by who, or in a thread that who has begun. Its author is not told.
func (s *Service) HideReply(ctx context.Context, who social.Identity, id string) error {
	reply, err := s.Subject(ctx, who, id)
	if err != nil {
		return err
	}
	l, err := s.lineageOf(ctx, who.User, reply)
	if err != nil {
		return err
	}
	parent, err := s.load(ctx, []string{reply.ReplyTo})
	switch {
	case err != nil:
		return err
	case parent[0] == nil || who.User != l.first && who.User != parent[0].post.Author || reply.Author == who.User:
		return social.Errorf(social.Forbidden, "you can hide only other people's replies to your posts and in your threads")
	case reply.Author == l.first && len(l.above) > 0:
		return social.Errorf(social.Forbidden, "the thread was begun by the author of this reply, so you cannot hide it; block or report them instead")
	}
	return s.mark(ctx, store.Mutation{Key: schema.HiddenReply(who.User, reply.ID), Op: store.Put}, schema.Set(schema.User(who.User), schema.Flag(schema.FieldHidesReplies, true)))
}

// UnhideReply undoes HideReply.
func (s *Service) UnhideReply(ctx context.Context, who social.Identity, id string) error {
	reply, err := s.Subject(ctx, who, id)
	if err != nil {
		return err
	}
	v, err := s.stored(ctx, reply.ID)
	if err != nil {
		return err
	}
	return s.unmarkAll(ctx, who, v.ids(), schema.HiddenReply)
}
