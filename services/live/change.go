package live

import (
	"cmp"
	"context"
	"slices"

	"grapevine/crdt/causal"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// changed is the list of changes to all posts. Like public, it spans all partitions and has no
// vector. It keeps no history: a stream gets only the changes made while it is open.
var changed = list{Family: schema.FamilyEdit, Owner: everyone}

// spans reports whether the list is made from the posts of all partitions.
func (l list) spans() bool { return l == public || l == changed }

// change is a change to a post. For a deleted post, it records who could see it.
type change struct {
	Kind       Kind              `cbor:"1,keyasint"`
	Post       string            `cbor:"2,keyasint"`
	Dot        causal.Dot        `cbor:"3,keyasint"`
	Author     string            `cbor:"4,keyasint,omitempty"`
	Visibility social.Visibility `cbor:"5,keyasint,omitempty"`
	Mentions   []string          `cbor:"6,keyasint,omitempty"`
	Tags       []string          `cbor:"7,keyasint,omitempty"`
	RepostOf   string            `cbor:"8,keyasint,omitempty"`
}

// maxCounted is the maximum number of posts whose changed counts are sent at once. The counts of
// other posts are sent with their next change.
const maxCounted = 1000

// handlePostChanges sends events for the posts that a write changed or deleted, if streams follow
// their partition.
func (h *hub) handlePostChanges(ctx context.Context, c store.Change) {
	h.mu.Lock()
	f := h.feeds[postsOf(c.Partition)]
	if f == nil || f.host != "" {
		h.mu.Unlock()
		return
	}
	edits, listed := h.changesOf(c)
	h.broadcast(f, edits...)
	h.mu.Unlock()
	if len(listed) > 0 {
		h.handleDeletions(ctx, c, listed)
	}
}

// changesOf returns the edits in a write, and the keys of posts that it may have deleted. It
// records the posts whose counts changed. The caller holds h.mu.
func (h *hub) changesOf(c store.Change) (edits []change, listed []store.Key) {
	for _, k := range c.Keys {
		post, other, _ := schema.Split(k)
		switch k.Family {
		case schema.FamilyEdit, schema.FamilyRevokedQuote:
			edits = append(edits, change{Kind: KindUpdated, Post: post, Dot: c.Dot})
		case schema.FamilyAuthorPost:
			listed = append(listed, k)
		case schema.FamilyReply:
			if !slices.Contains(c.Keys, schema.Uncounted(post, other)) {
				h.count(post, c.Dot)
			}
		case schema.FamilyLike, schema.FamilyRepost:
			h.count(post, c.Dot)
		}
	}
	return edits, listed
}

func (h *hub) count(post string, dot causal.Dot) {
	if _, known := h.counted[post]; known || len(h.counted) < maxCounted {
		h.counted[post] = dot
	}
}

// flushCounts sends events for the posts whose counts have changed since the last call. The caller
// holds h.mu.
func (h *hub) flushCounts() {
	for post, dot := range h.counted {
		n, _ := social.SlotOf(post)
		h.broadcast(h.feeds[postsOf(h.cfg.Nodes.PartitionOf(store.Slot(n)))], change{Kind: KindCounts, Post: post, Dot: dot})
	}
	clear(h.counted)
}

// handleDeletions sends events for the posts that a write deleted. The author's index row for a
// post is kept until fan-out has removed all derived rows, and records who could see the post.
func (h *hub) handleDeletions(ctx context.Context, c store.Change, listed []store.Key) {
	ctx, cancel := context.WithTimeout(ctx, readTime)
	defer cancel()
	rows, err := h.cfg.Store.GetMany(ctx, listed)
	if err != nil {
		h.cfg.Logger.Debug("could not send deletions to streams", "error", err)
		return
	}
	var reposted []string
	for _, k := range c.Keys {
		if k.Family == schema.FamilyReposted {
			reposted = append(reposted, schema.Other(k))
		}
	}
	for i, row := range rows {
		if !row.Exists() || !schema.IsGone(row) || len(reposted) > 1 {
			continue // several reposts are deleted at once when their originals are
		}
		author, post, _ := schema.Split(listed[i])
		gone := change{Kind: KindDeleted, Post: post, Dot: c.Dot, Author: author}
		audience, err := schema.DecodeAudience(row)
		links, unread := schema.DecodeLinks(row)
		if err != nil || unread != nil {
			continue
		}
		gone.Visibility, gone.Mentions, gone.Tags = audience.Visibility, audience.Mentions, links.Tags
		if len(reposted) == 1 {
			gone.RepostOf = reposted[0]
		}
		h.mu.Lock()
		h.broadcast(h.feeds[postsOf(c.Partition)], gone)
		h.mu.Unlock()
	}
}

// broadcast adds changes to their partition's feed, which other nodes read, and to this node's
// streams. The caller holds h.mu.
func (h *hub) broadcast(f *feed, changes ...change) {
	if f == nil || len(changes) == 0 {
		return
	}
	entries := make([]entry, len(changes))
	for i := range changes {
		entries[i] = entry{ID: changes[i].Post, change: &changes[i]}
	}
	for _, to := range []*feed{f, h.feeds[changed]} {
		if to != nil {
			to.append(entries, false)
			to.trim()
		}
	}
}

// splitEntries separates a partition's entries into new posts and changes.
func splitEntries(entries []entry) (posts []entry, changes []change) {
	for _, e := range entries {
		if e.change == nil {
			posts = append(posts, e)
		} else {
			changes = append(changes, *e.change)
		}
	}
	return posts, changes
}

// maxNeeds is the maximum number of changes that are read together, since a request can require
// writes from only this many partitions.
const maxNeeds = 16

// takeChanges turns changes of posts into events of each channel that lists the post.
func (st *Stream) takeChanges(ctx context.Context, t *tail, c delivery) ([]Event, error) {
	var events []Event
	for some := range slices.Chunk(c.entries, maxNeeds) {
		some = slices.DeleteFunc(slices.Clone(some), func(e entry) bool { return !st.wants(e.change.Kind) })
		for _, ch := range st.channels {
			if ch.kind != KindPost || len(some) == 0 {
				continue
			}
			found, err := st.changesIn(ctx, ch, some)
			if err != nil {
				return events, st.retryLater(ctx, t, err) // a repeat does no harm
			}
			events = append(events, found...)
		}
	}
	st.s.hub.advance(t, c)
	return events, nil
}

// changesIn returns the events for the changes that the viewer may see in a channel.
func (st *Stream) changesIn(ctx context.Context, ch channel, all []entry) ([]Event, error) {
	need := &store.Request{}
	var present []entry
	var gone []social.Post
	all = ch.shown.withReposts(all)
	for _, e := range all {
		if e.change.Kind == KindDeleted {
			gone = append(gone, e.change.post())
			continue
		}
		n, _ := social.SlotOf(e.change.Post)
		need.Record(store.Receipt{Partition: st.s.cfg.Nodes.PartitionOf(store.Slot(n)), Dot: e.change.Dot})
		present = append(present, e)
	}
	ctx = store.WithRequest(ctx, need)
	items, err := st.render(ctx, ch, present)
	if err != nil {
		return nil, err
	}
	filter := ch.filter
	filter.WithMedia = false // it is not known of a deleted post
	seen, err := st.s.cfg.Posts.Withdrawn(ctx, st.who, gone, filter)
	if err != nil {
		return nil, err
	}
	var events []Event
	for _, e := range all {
		if e.change.Kind == KindDeleted {
			events = append(events, st.deletion(ch, e.ID, gone[0], seen[0])...)
			seen, gone = seen[1:], gone[1:]
			continue
		}
		post, _ := items[0].(*social.Post)
		switch items = items[1:]; {
		case e.change.Kind == KindUpdated:
			events = append(events, st.edit(ch, e.ID, post)...)
		case post != nil:
			events = append(events, st.event(ch, KindCounts, social.PostCounted{ID: post.ID, Counts: *cmp.Or(post.Counts, &social.PostCounts{})}))
		}
	}
	return events, nil
}

// deletion returns the events for a deleted post or, if id is another, for a repost of it. seen says
// whether the post passed the channel's filter.
func (st *Stream) deletion(ch channel, id string, gone social.Post, seen bool) []Event {
	if !ch.shown.remove(id) && (id != gone.ID || !seen || !ch.includes(&gone)) {
		return nil
	}
	if gone.RepostOf != "" {
		ch.shown.invalidate() // another repost may take its place
	}
	data := social.PostDeleted{ID: id}
	if ch.name == "direct" {
		data.Conversation = schema.ConversationID(gone.Author, gone.Mentions)
	}
	return []Event{st.event(ch, KindDeleted, data)}
}

// edit returns the events for an edited post, which is nil if the channel does not have it now.
func (st *Stream) edit(ch channel, id string, post *social.Post) (events []Event) {
	switch {
	case post == nil && ch.shown.remove(id):
		ch.shown.invalidate() // a repost may take its place
		return []Event{st.event(ch, KindDeleted, social.PostDeleted{ID: id})}
	case post == nil:
		return nil
	case ch.shown.lacks(id):
		ch.shown.add(post, true)
		events = append(events, st.event(ch, KindPost, post))
	}
	return append(events, st.event(ch, KindUpdated, post))
}

// post returns the known fields of a deleted post.
func (c *change) post() social.Post {
	return social.Post{
		ID: c.Post, Author: c.Author, Visibility: c.Visibility, Mentions: c.Mentions, Tags: c.Tags, RepostOf: c.RepostOf,
	}
}
