package posts

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"

	"grapevine/services/platform/paging"
	"grapevine/services/social"
)

// Limits of a thread.
const (
	maxAncestors   = 40
	maxDepth       = 20  // of descendants; deeper ones are found through the thread of a reply
	maxDescendants = 500 // examined for one page
	threadChunk    = 40  // replies read at once, at least
	// maxWhole replaces the first three in WholeThread.
	maxWhole = 1000
)

// Thread returns a post that the viewer may see, its ancestors, and a page of its
// descendants, depth first with the oldest reply first. A post that the viewer may not see is
// omitted, and hides no others. One that the viewer has muted is omitted with the replies below
// it. With pageReq.AuthorFirst, it returns a page of WholeThread.
func (s *Service) Thread(ctx context.Context, viewer social.Identity, id string, pageReq social.PageRequest) (social.Thread[*social.Post], error) {
	var none social.Thread[*social.Post]
	valid, err := paging.Verify(social.PageRequest{Limit: pageReq.Limit})
	if err != nil {
		return none, err
	}
	if pageReq.AuthorFirst {
		skip, err := strconv.Atoi(cmp.Or(pageReq.Cursor, "0"))
		if err != nil || skip < 0 {
			return none, errThreadCursor
		}
		return s.authorFirst(ctx, viewer, id, skip, valid.Limit)
	}
	from, err := threadCursor(pageReq.Cursor)
	if err != nil {
		return none, err
	}
	w := walk{Service: s, viewer: viewer, filter: inThread, limit: valid.Limit, depth: maxDepth, visits: maxDescendants}
	root, ancestors, err := w.begin(ctx, id, maxAncestors)
	if err != nil {
		return none, err
	}
	if from, err = w.wholePath(ctx, root.post.ID, from); err != nil {
		return none, err
	}
	more, err := w.under(ctx, root.post.ID, from)
	if err != nil {
		return none, err
	}
	thread, err := s.showThread(ctx, viewer, ancestors, root, w.found)
	if more {
		thread.Next = strings.Join(w.last, cursorSeparator)
	}
	return thread, err
}

// inThread selects the posts of a thread.
var inThread = social.PostFilter{Unmuted: true, Context: social.InThread}

// WholeThread returns a thread as Mastodon does, with up to 1,000 ancestors and as many descendants. The
// replies with which an author continues their own thread come first. Muted posts are omitted, above
// the post too, but hide no others.
func (s *Service) WholeThread(ctx context.Context, viewer social.Identity, id string) (social.Thread[*social.Post], error) {
	return s.authorFirst(ctx, viewer, id, 0, maxWhole)
}

// authorFirst returns WholeThread with up to limit of the descendants that follow the first skip.
func (s *Service) authorFirst(ctx context.Context, viewer social.Identity, id string, skip, limit int) (none social.Thread[*social.Post], _ error) {
	w := walk{Service: s, viewer: viewer, limit: maxWhole, depth: maxWhole, visits: maxWhole}
	root, ancestors, err := w.begin(ctx, id, maxWhole)
	if err != nil {
		return none, err
	}
	if _, err := w.under(ctx, root.post.ID, nil); err != nil {
		return none, err
	}
	replies := w.found
	if !slices.ContainsFunc(ancestors, func(v resolved) bool { return v.post.Author != root.post.Author }) {
		replies = continuationFirst(root.post, replies)
	}
	if err := cmp.Or(s.applyFilter(ctx, viewer, ancestors, inThread), s.applyFilter(ctx, viewer, replies, inThread)); err != nil {
		return none, err
	}
	cleared := func(v resolved) bool { return v.view == nil }
	replies = slices.DeleteFunc(replies, cleared)
	replies = replies[min(skip, len(replies)):]
	thread, err := s.showThread(ctx, viewer, slices.DeleteFunc(ancestors, cleared), root, replies[:min(limit, len(replies))])
	if len(replies) > limit {
		thread.Next = strconv.Itoa(skip + limit)
	}
	return thread, err
}

// continuationFirst moves to the front the descendants that root's author wrote with no one else's post
// in between.
func continuationFirst(root social.Post, descendants []resolved) []resolved {
	var own, others []resolved
	continues := map[string]bool{root.ID: true}
	for _, v := range descendants {
		if v.post.Author == root.Author && continues[v.post.ReplyTo] {
			own, continues[v.post.ID] = append(own, v), true
		} else {
			others = append(others, v)
		}
	}
	return append(own, others...)
}

func (s *Service) showThread(ctx context.Context, viewer social.Identity, ancestors []resolved, root resolved, descendants []resolved) (social.Thread[*social.Post], error) {
	all := slices.Concat(ancestors, []resolved{root}, descendants)
	for i := range all {
		all[i].in = social.InThread
	}
	shown, err := s.show(ctx, viewer, all)
	if err != nil {
		return social.Thread[*social.Post]{}, err
	}
	n := len(ancestors)
	return social.Thread[*social.Post]{Ancestors: shown[:n], Post: shown[n], Descendants: shown[n+1:]}, nil
}

// A thread's cursor is the path of ids from the post down to the last descendant that was shown or,
// after a long run of hidden ones, examined. It omits the hidden posts on the way.
const cursorSeparator = "."

var errThreadCursor = paging.InvalidCursor("thread")

func threadCursor(cursor string) ([]string, error) {
	if cursor == "" {
		return nil, nil
	}
	path := strings.Split(cursor, cursorSeparator)
	for _, id := range path {
		if _, ok := social.SlotOf(id); !ok || len(path) > maxDepth {
			return nil, errThreadCursor
		}
	}
	return path, nil
}

// withAncestors returns a post, or the original of a repost, and up to limit posts above it, the
// farthest first. Those that the viewer may not see are omitted, but count towards the limit.
func (s *Service) withAncestors(
	ctx context.Context, viewer social.Identity, id string, limit int,
) (post resolved, up []resolved, l lineage, err error) {
	if post, err = s.confirmed(ctx, viewer, id); err != nil {
		return post, nil, l, err
	}
	post = resolved{view: post.subject()}
	if post.post.Origin != nil && !viewer.Anonymous() && s.federation != nil {
		s.federation.CompleteThread(ctx, post.post)
	}
	if l, err = s.lineageOf(ctx, viewer.User, post.post); err == nil {
		up, err = s.resolveReachable(ctx, viewer, l.above[max(len(l.above)-limit, 0):])
	}
	return post, slices.DeleteFunc(up, func(v resolved) bool { return v.view == nil }), l, err
}

// resolveReachable is like resolve. Posts that cannot be read count as hidden.
func (s *Service) resolveReachable(ctx context.Context, viewer social.Identity, ids []string) ([]resolved, error) {
	return paging.Reachable(ctx, ids, func(ctx context.Context, ids []string) ([]resolved, error) { return s.resolve(ctx, viewer, ids) })
}

// above returns the ids of up to limit posts above one, the farthest first, whoever may see them. They begin with
// top if it is among them. With an error, it returns those that it has found.
func (s *Service) above(ctx context.Context, id, top string, limit int) (ids []string, err error) {
	for len(ids) < limit && id != top {
		var views []*view
		if views, err = s.load(ctx, []string{id}); err != nil || views[0] == nil || views[0].post.ReplyTo == "" {
			break
		}
		id = views[0].post.ReplyTo
		ids = append(ids, id)
	}
	slices.Reverse(ids)
	return ids, err
}
