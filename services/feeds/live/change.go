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

// counted is the same for changed counts, which must not crowd the others out.
var counted = list{Family: schema.FamilyLike, Owner: everyone}

func listOfChange(k Kind) list {
	if k == KindCounts {
		return counted
	}
	return changed
}

// spans reports whether the list is made from the posts of all partitions.
func (l list) spans() bool { return l.Owner == everyone }

// change is a change to a post. For a deleted post, it records who could see it.
type change struct {
	Kind       Kind
	Post       string
	Dot        causal.Dot
	Author     string
	Visibility social.Visibility
	LocalOnly  bool
	Mentions   []string
	Tags       []string
	RepostOf   string
	missed     *missedChanges // for KindGap
}

// maxCounted is the maximum number of posts whose changed counts are sent at once. The counts of
// other posts are sent with their next change.
const maxCounted = 1000

// changeOf returns the change to a post that a row of an event stands for, if any.
func changeOf(e store.Event, row store.Entry) (c change, ok bool) {
	post, other, _ := schema.Split(row.Key)
	c = change{Kind: KindCounts, Post: post, Dot: e.Dot}
	switch row.Key.Family {
	case schema.FamilyEdit, schema.FamilyRevokedQuote:
		c.Kind, ok = KindUpdated, true
	case schema.FamilyAuthorPost:
		c, ok = deletionOf(e, row)
	case schema.FamilyReply:
		ok = !slices.ContainsFunc(e.Rows, func(r store.Entry) bool { return r.Key == schema.Uncounted(post, other) })
	case schema.FamilyLike, schema.FamilyRepost:
		ok = true
	}
	return c, ok && !e.Dot.IsZero() // rows of a snapshot can be of any age
}

// deletionOf returns the deletion that an author post row records, if it does. The row says who could see the post.
func deletionOf(e store.Event, listed store.Entry) (gone change, ok bool) {
	if !listed.Row.Exists() || !schema.IsGone(listed.Row) {
		return gone, false
	}
	author, post, _ := schema.Split(listed.Key)
	audience, err := schema.DecodeAudience(listed.Row)
	links, unread := schema.DecodeLinks(listed.Row)
	gone = change{
		Kind: KindDeleted, Post: post, Dot: e.Dot, Author: author, Tags: links.Tags,
		Visibility: audience.Visibility, LocalOnly: audience.LocalOnly, Mentions: audience.Mentions,
	}
	for _, r := range e.Rows {
		if r.Key.Family != schema.FamilyReposted {
			continue
		}
		if gone.RepostOf != "" {
			return gone, false // several reposts are deleted at once when their originals are
		}
		gone.RepostOf = schema.Other(r.Key)
	}
	return gone, err == nil && unread == nil
}

// takeChange passes a change to the streams. Changed counts wait for the next tick. The caller holds h.mu.
func (h *hub) takeChange(c change) {
	if c.Kind == KindGap {
		h.noteMissed(h.cfg.Ring.PartitionOf(schema.Post(c.Post).Slot), true)
	} else if c.Kind != KindCounts {
		h.broadcast(c)
	} else if _, known := h.counted[c.Post]; known || len(h.counted) < maxCounted {
		h.counted[c.Post] = c.Dot
	}
}

// flushCounts sends events for the posts whose counts have changed since the last call. The caller
// holds h.mu.
func (h *hub) flushCounts() {
	for post, dot := range h.counted {
		h.broadcast(change{Kind: KindCounts, Post: post, Dot: dot})
	}
	clear(h.counted)
}

// broadcast adds a change to its feed. The caller holds h.mu.
func (h *hub) broadcast(c change) {
	if f := h.feeds[listOfChange(c.Kind)]; f != nil {
		f.append([]entry{{ID: c.Post, change: &c}}, false)
	}
}

// maxNeeds is the maximum number of changes that are read together, since a request can require
// writes from only this many partitions.
const maxNeeds = 16

// takeChanges turns changes of posts into events of each channel that lists the post.
func (st *Stream) takeChanges(ctx context.Context, t *tail, c delivery) []Event {
	var events, gaps []Event
	isUnread := false
	for some := range slices.Chunk(c.entries, maxNeeds) {
		some = slices.DeleteFunc(slices.Clone(some), func(e entry) bool { return !st.wants(e.change.Kind) })
		for _, ch := range st.channels {
			if ch.kind != KindPost || len(some) == 0 {
				continue
			}
			found, err := st.changesIn(ctx, ch, some)
			events, isUnread = append(events, found...), isUnread || err != nil
		}
	}
	if st.s.hub.advance(t, c); t.feed.list == counted {
		return events
	}
	for _, e := range c.entries {
		if e.change.missed != nil {
			gaps = append(gaps, st.suspect(e.change.missed)...)
		}
	}
	if c.lost || isUnread {
		gaps = append(gaps, st.suspect(&missedChanges{isCertain: c.lost})...)
	}
	return slices.Concat(events, st.verify(ctx), gaps)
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
		need.Record(store.Receipt{Partition: st.s.cfg.Ring.PartitionOf(store.Slot(n)), Dot: e.change.Dot})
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
		post, _ := items[0].item.(*social.Post)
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
	if wasShown := ch.shown.remove(id) && ch.shown.isExact(); !wasShown && (id != gone.ID || !seen || !ch.includes(&gone)) {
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
	case post == nil && ch.shown.isExact() && ch.shown.remove(id):
		ch.shown.invalidate() // a repost may take its place
		return []Event{st.event(ch, KindDeleted, social.PostDeleted{ID: id})}
	case post == nil:
		return nil
	case ch.shown.lacks(id):
		ch.shown.add(post, true)
		events = append(events, st.event(ch, KindPost, post))
	}
	ch.shown.update(post)
	return append(events, st.event(ch, KindUpdated, post))
}

// post returns the known fields of a deleted post.
func (c *change) post() social.Post {
	return social.Post{
		ID: c.Post, Author: c.Author, Visibility: c.Visibility, Mentions: c.Mentions, Tags: c.Tags, RepostOf: c.RepostOf,
		LocalOnly: c.LocalOnly,
	}
}
