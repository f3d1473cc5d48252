package posts

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

// Limits of a thread.
const (
	maxAncestors   = 40
	maxDepth       = 20  // of descendants; deeper ones are found through the thread of a reply
	maxDescendants = 500 // examined for one page
	threadChunk    = 40  // replies read at once
)

// Thread returns a post that the viewer may see, its ancestors up to the first one that
// is hidden, and a page of its descendants, depth first with the oldest reply first.
// Replies by users whom the viewer mutes are omitted, as is everything below a hidden
// post.
func (s *Service) Thread(ctx context.Context, viewer social.Identity, id string, pageReq social.PageRequest) (social.Thread[*social.Post], error) {
	var none social.Thread[*social.Post]
	from, err := threadCursor(pageReq.Cursor)
	if err != nil {
		return none, err
	}
	if pageReq, err = schema.Verify(social.PageRequest{Limit: pageReq.Limit}); err != nil {
		return none, err
	}
	root, err := s.confirmed(ctx, viewer, id)
	if err != nil {
		return none, err
	}
	root = resolved{view: root.subject()}
	ancestors, err := s.ancestors(ctx, viewer, root.post)
	if err != nil {
		return none, err
	}
	w := walk{Service: s, viewer: viewer, limit: pageReq.Limit}
	more, err := w.under(ctx, root.post.ID, from)
	if err != nil {
		return none, err
	}
	all := slices.Concat(ancestors, []resolved{root}, w.found)
	for i := range all {
		all[i].in = social.InThread
	}
	shown, err := s.show(ctx, viewer, all)
	if err != nil {
		return none, err
	}
	n := len(ancestors)
	thread := social.Thread[*social.Post]{Ancestors: shown[:n], Post: shown[n], Descendants: shown[n+1:]}
	if more {
		thread.Next = strings.Join(w.last, cursorSeparator)
	}
	return thread, nil
}

// A thread's cursor is the path of ids from the post down to the last descendant that was shown or,
// after a long run of hidden ones, examined.
const cursorSeparator = "."

func threadCursor(cursor string) ([]string, error) {
	if cursor == "" {
		return nil, nil
	}
	path := strings.Split(cursor, cursorSeparator)
	for _, id := range path {
		if _, ok := social.SlotOf(id); !ok || len(path) > maxDepth {
			return nil, social.InvalidField("cursor", "is not a valid cursor for this thread")
		}
	}
	return path, nil
}

// ancestors returns the posts above p, the root first, up to the first one that the
// viewer may not see.
func (s *Service) ancestors(ctx context.Context, viewer social.Identity, p social.Post) ([]resolved, error) {
	var up []resolved
	for p.ReplyTo != "" && len(up) < maxAncestors {
		found, err := s.resolve(ctx, viewer, []string{p.ReplyTo})
		if err != nil {
			return nil, err
		}
		if found[0].view == nil {
			break
		}
		up = append(up, found[0])
		p = found[0].post
	}
	slices.Reverse(up)
	return up, nil
}

// walk traverses the replies to a post, depth first.
type walk struct {
	*Service
	viewer  social.Identity
	limit   int
	found   []resolved
	visited int

	path     []string // to the current post
	examined []string // to the last post examined
	last     []string // where the next page begins: to the last post found, unless visited ended the page
}

// under traverses the replies to parent, starting after the post at the path from. It
// reports whether it stopped before the end.
func (w *walk) under(ctx context.Context, parent string, from []string) (stopped bool, err error) {
	if len(w.path) == maxDepth {
		return false, nil
	}
	after := ""
	if len(from) > 0 {
		after = from[0]
		if stopped, err := w.resume(ctx, after, from[1:]); stopped || err != nil {
			return stopped, err
		}
	}
	for {
		ids, err := w.replies(ctx, parent, after)
		if err != nil {
			return false, err
		}
		if stopped, err := w.through(ctx, ids); stopped || err != nil {
			return stopped, err
		}
		if len(ids) < threadChunk {
			return false, nil
		}
		after = ids[len(ids)-1]
	}
}

// resume continues below a post that an earlier page reached, if the post is visible.
func (w *walk) resume(ctx context.Context, id string, from []string) (stopped bool, err error) {
	seen, err := w.wanted(ctx, []string{id})
	if err != nil || seen[0].view == nil {
		return false, err
	}
	return w.into(ctx, id, from)
}

// wanted returns replies as the viewer sees them, without those by muted users.
func (w *walk) wanted(ctx context.Context, ids []string) ([]resolved, error) {
	seen, err := w.resolve(ctx, w.viewer, ids)
	if err != nil {
		return nil, err
	}
	return seen, w.applyFilter(ctx, w.viewer, seen, social.PostFilter{Unmuted: true, Context: social.InThread})
}

func (w *walk) into(ctx context.Context, id string, from []string) (stopped bool, err error) {
	w.path = append(w.path, id)
	stopped, err = w.under(ctx, id, from)
	w.path = w.path[:len(w.path)-1]
	return stopped, err
}

func (w *walk) replies(ctx context.Context, parent, after string) ([]string, error) {
	entries, err := w.rows.Scan(ctx, schema.Of(schema.FamilyReply, parent, after, false, threadChunk))
	if err != nil {
		return nil, fmt.Errorf("read replies to post %s: %w", parent, err)
	}
	return schema.Others(entries), nil
}

// through visits replies to one post and everything below them.
func (w *walk) through(ctx context.Context, ids []string) (stopped bool, err error) {
	seen, err := w.wanted(ctx, ids)
	if err != nil {
		return false, err
	}
	leaves, err := w.leaves(ctx, seen)
	if err != nil {
		return false, err
	}
	for i, v := range seen {
		if w.visited == maxDescendants {
			w.last = w.examined
			return true, nil
		}
		if len(w.found) == w.limit && v.view != nil {
			return true, nil
		}
		w.visited++
		w.examined = append(slices.Clone(w.path), ids[i])
		if v.view == nil {
			continue
		}
		w.found, w.last = append(w.found, v), w.examined
		if leaves[ids[i]] {
			continue
		}
		if stopped, err := w.into(ctx, ids[i], nil); stopped || err != nil {
			return stopped, err
		}
	}
	return false, nil
}

// leaves returns the ids of posts that are known to have no replies.
func (w *walk) leaves(ctx context.Context, seen []resolved) (map[string]bool, error) {
	var ids []string
	for _, v := range seen {
		if v.view != nil {
			ids = append(ids, v.post.ID)
		}
	}
	counts, err := optional(w.counts.GetMany(ctx, ids))
	leaves := map[string]bool{}
	for i, c := range counts {
		leaves[ids[i]] = c.Replies+c.hidden == 0
	}
	return leaves, err
}
