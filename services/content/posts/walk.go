package posts

import (
	"context"
	"fmt"
	"slices"

	"grapevine/services/platform/paging"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

// walk traverses the replies to a post, depth first.
type walk struct {
	*Service
	viewer  social.Identity
	line    lineage           // of the post at which it begins
	filter  social.PostFilter // a reply that it excludes hides those below it
	limit   int               // of found
	depth   int               // limit of level
	visits  int               // limit of visited
	found   []resolved
	visited int

	level    int      // of the current post
	path     []string // to it, without hidden posts
	examined []string // to the last post examined
	last     []string // where the next page begins: to the last post found, unless visited ended the page
}

// begin returns the post at which the walk begins and its ancestors, like withAncestors.
func (w *walk) begin(ctx context.Context, id string, limit int) (root resolved, ancestors []resolved, err error) {
	w.prefetchReplies(ctx, id)
	root, ancestors, w.line, err = w.withAncestors(ctx, w.viewer, id, limit)
	return root, ancestors, err
}

// wholePath adds the hidden posts to the path in a cursor.
func (w *walk) wholePath(ctx context.Context, root string, path []string) (whole []string, _ error) {
	for _, id := range path {
		between, err := w.above(ctx, id, root, w.depth)
		if err = paging.UnlessPartial(ctx, err); err != nil {
			return nil, err
		}
		if len(between) > 0 && between[0] == root { // otherwise it was deleted
			whole = append(whole, between[1:]...)
		}
		whole, root = append(whole, id), id
	}
	return whole, nil
}

// under traverses the replies to parent, starting after the post at the path from. It
// reports whether it stopped before the end.
func (w *walk) under(ctx context.Context, parent string, from []string) (stopped bool, err error) {
	if w.level == w.depth || w.line.isPartial {
		return false, nil
	}
	after := ""
	if len(from) > 0 {
		after = from[0]
		if stopped, err := w.resume(ctx, parent, after, from[1:]); stopped || err != nil {
			return stopped, err
		}
	}
	for {
		ids, err := w.replies(ctx, parent, after)
		if err != nil {
			return false, paging.UnlessPartial(ctx, err)
		}
		if stopped, err := w.through(ctx, parent, ids); stopped || err != nil {
			return stopped, err
		}
		if len(ids) < w.chunk() {
			return false, nil
		}
		after = ids[len(ids)-1]
	}
}

// resume continues below a reply that an earlier page reached.
func (w *walk) resume(ctx context.Context, parent, id string, from []string) (stopped bool, err error) {
	views, err := w.load(ctx, []string{id})
	if err != nil || views[0] == nil || views[0].post.ReplyTo != parent {
		return false, err
	}
	seen, passable, err := w.wanted(ctx, parent, []string{id})
	if err != nil || len(passable) == 0 {
		return false, err
	}
	return w.into(ctx, id, seen[0], from)
}

// wanted returns replies as the viewer sees them, without those that the filter excludes. passable has the ids of
// those below which the walk goes on: these, and the hidden ones.
func (w *walk) wanted(ctx context.Context, parent string, ids []string) (seen []resolved, passable []string, err error) {
	all, err := w.resolveReachable(ctx, w.viewer, ids)
	if err == nil && len(ids) > 0 {
		err = w.skipDetached(ctx, parent, ids, all)
	}
	if err != nil {
		return nil, nil, err
	}
	seen = slices.Clone(all)
	if err := w.applyFilter(ctx, w.viewer, seen, w.filter); err != nil {
		return nil, nil, err
	}
	for i, v := range all {
		if seen[i].view != nil || v.view == nil && !v.absent {
			passable = append(passable, ids[i])
		}
	}
	return seen, passable, nil
}

// skipDetached makes the replies to a post count as absent if they are detached or their hosts are unreachable. The
// viewer who has hidden a reply still sees it.
func (w *walk) skipDetached(ctx context.Context, parent string, ids []string, replies []resolved) error {
	found, err := paging.Reachable(ctx, ids, func(ctx context.Context, ids []string) ([]detachment, error) {
		views, err := w.load(ctx, append([]string{parent}, ids...))
		if err != nil {
			return nil, err
		}
		var answered string
		if views[0] != nil {
			answered = views[0].post.Author
		}
		return w.detachments(ctx, w.line.first, answered, views[1:])
	})
	for i, d := range found {
		if replies[i].hidden = d.isOwn(w.viewer.User); !d.isAttached && !replies[i].hidden {
			replies[i] = resolved{absent: true}
		}
	}
	return err
}

func (w *walk) into(ctx context.Context, id string, v resolved, from []string) (stopped bool, err error) {
	path := w.path
	if w.level++; v.view != nil {
		w.path = append(w.path, id)
	}
	stopped, err = w.under(ctx, id, from)
	w.path, w.level = path, w.level-1
	return stopped, err
}

// chunk returns how many replies are read at once.
func (w *walk) chunk() int { return max(threadChunk, w.limit/4+1) }

func (w *walk) replies(ctx context.Context, parent, after string) ([]string, error) {
	entries, err := w.rows.Scan(ctx, schema.Of(schema.FamilyReply, parent, after, false, w.chunk()))
	if err != nil {
		return nil, fmt.Errorf("read replies to post %s: %w", parent, err)
	}
	return schema.Others(entries), nil
}

// through visits replies to one post and everything below them.
func (w *walk) through(ctx context.Context, parent string, ids []string) (stopped bool, err error) {
	seen, passable, err := w.wanted(ctx, parent, ids)
	if err != nil {
		return false, err
	}
	branches, err := w.branches(ctx, passable)
	if err != nil {
		return false, err
	}
	w.prefetchReplies(ctx, slices.DeleteFunc(passable, func(id string) bool { return !branches[id] })...)
	for i, v := range seen {
		if w.visited == w.visits {
			w.last = w.examined
			return true, nil
		}
		if len(w.found) == w.limit && v.view != nil {
			return true, nil
		}
		w.visited++
		w.examined = append(slices.Clone(w.path), ids[i])
		if v.view != nil {
			w.found, w.last = append(w.found, v), w.examined
		}
		if !branches[ids[i]] {
			continue
		}
		if stopped, err := w.into(ctx, ids[i], v, nil); stopped || err != nil {
			return stopped, err
		}
	}
	return false, nil
}

// branches returns the posts among ids that may have replies.
func (w *walk) branches(ctx context.Context, ids []string) (map[string]bool, error) {
	counts, err := optional(w.counts.GetMany(ctx, ids))
	branches := map[string]bool{}
	for i, id := range ids {
		branches[id] = i >= len(counts) || counts[i].AllReplies > 0
	}
	return branches, err
}
