package posts

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"grapevine/services/platform/paging"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

// Limits of a thread.
const (
	maxAncestors   = 40
	maxDepth       = 20  // of descendants; deeper ones are found through the thread of a reply
	maxDescendants = 500 // examined for one page
	threadChunk    = 40  // replies read at once
	// maxWhole replaces the first three in WholeThread.
	maxWhole = 1000
)

// Thread returns a post that the viewer may see, its ancestors up to the first one that
// is hidden, and a page of its descendants, depth first with the oldest reply first.
// Replies by users whom the viewer mutes are omitted, as is everything below a hidden
// post. With pageReq.AuthorFirst, it returns a page of WholeThread.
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
	root, ancestors, err := s.withAncestors(ctx, viewer, id, maxAncestors)
	if err != nil {
		return none, err
	}
	w := walk{Service: s, viewer: viewer, filter: inThread, limit: valid.Limit, depth: maxDepth, visits: maxDescendants}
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
	root, ancestors, err := s.withAncestors(ctx, viewer, id, maxWhole)
	if err != nil {
		return none, err
	}
	w := walk{Service: s, viewer: viewer, limit: maxWhole, depth: maxWhole, visits: maxWhole}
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
// after a long run of hidden ones, examined.
const cursorSeparator = "."

var errThreadCursor = social.InvalidField("cursor", "is not a valid cursor for this thread")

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
// farthest first. They end at the first one that the viewer may not see.
func (s *Service) withAncestors(ctx context.Context, viewer social.Identity, id string, limit int) (post resolved, up []resolved, err error) {
	if post, err = s.confirmed(ctx, viewer, id); err != nil {
		return post, nil, err
	}
	post = resolved{view: post.subject()}
	if post.post.Origin != nil && !viewer.Anonymous() && s.federation != nil {
		s.federation.CompleteThread(ctx, post.post)
	}
	for parent := post.post.ReplyTo; parent != "" && len(up) < limit; {
		found, err := s.resolve(ctx, viewer, []string{parent})
		if err != nil {
			return post, nil, err
		}
		if found[0].view == nil {
			break
		}
		up, parent = append(up, found[0]), found[0].post.ReplyTo
	}
	slices.Reverse(up)
	return post, up, nil
}

// walk traverses the replies to a post, depth first.
type walk struct {
	*Service
	viewer  social.Identity
	filter  social.PostFilter // a reply that it excludes hides those below it
	limit   int               // of found
	depth   int               // limit of path
	visits  int               // limit of visited
	found   []resolved
	visited int

	path     []string // to the current post
	examined []string // to the last post examined
	last     []string // where the next page begins: to the last post found, unless visited ended the page
}

// under traverses the replies to parent, starting after the post at the path from. It
// reports whether it stopped before the end.
func (w *walk) under(ctx context.Context, parent string, from []string) (stopped bool, err error) {
	if len(w.path) == w.depth {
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

// wanted returns replies as the viewer sees them, without those that the filter excludes.
func (w *walk) wanted(ctx context.Context, ids []string) ([]resolved, error) {
	seen, err := w.resolve(ctx, w.viewer, ids)
	if err != nil {
		return nil, err
	}
	return seen, w.applyFilter(ctx, w.viewer, seen, w.filter)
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
		if w.visited == w.visits {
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
