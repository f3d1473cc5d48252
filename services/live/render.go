package live

import (
	"context"
	"errors"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// render returns the items for entries as the viewer sees them, nil for hidden ones. An entry may
// arrive before most owners have the item that it refers to, so missing items are read again from
// all owners.
func (st *Stream) render(ctx context.Context, ch channel, entries []entry) ([]any, error) {
	if len(entries) == 0 {
		return nil, nil
	}
	ids := make([]string, len(entries))
	for i, e := range entries {
		ids[i] = e.ID
	}
	items, missing, err := st.load(ctx, ch, ids)
	if err != nil || len(missing) == 0 {
		return items, err
	}
	wanted := make([]string, len(missing))
	for i, at := range missing {
		wanted[i] = ids[at]
	}
	found, _, err := st.load(schema.Everyone(ctx), ch, wanted)
	if errors.Is(err, store.ErrUnavailable) {
		return items, nil
	}
	if err != nil {
		return nil, err
	}
	for i, at := range missing {
		items[at] = found[i]
	}
	return items, nil
}

// load returns the items, and the indexes of those that may be missing or incomplete only because
// the owner that was read is behind. For notifications and messages, these cannot be distinguished
// from hidden ones.
func (st *Stream) load(ctx context.Context, ch channel, ids []string) (items []any, missing []int, err error) {
	var absent []bool
	switch ch.kind {
	case KindNotification:
		items, err = untyped(st.s.cfg.Inbox.Notifications(ctx, st.who, ids))
	case KindMessage:
		items, err = untyped(st.s.cfg.Inbox.Messages(ctx, st.who, ch.owner, ids))
	default:
		var posts []*social.Post
		posts, absent, err = st.s.cfg.Posts.Fresh(ctx, st.who, ids, ch.filter)
		items, err = untyped(posts, err)
		for i, p := range posts {
			omit := p == nil || !ch.includes(p)
			if !omit && ch.name == "direct" {
				omit, err = st.isFiltered(ctx, p)
			}
			if !omit && ch.filter.Concise && p.RepostOf != "" {
				if omit, err = st.s.cfg.Timelines.IsRepeat(ctx, st.who, ch.filter, p); social.KindOf(err) == social.NotFound {
					omit, err = true, nil // the list was deleted
				}
			}
			if err != nil {
				return nil, nil, err
			}
			if omit {
				items[i] = nil
			}
		}
	}
	for i, item := range items {
		if absent == nil && item == nil || absent != nil && absent[i] {
			missing = append(missing, i)
		}
	}
	return items, missing, err
}

// isFiltered reports whether the viewer's notification policy keeps a direct post out of the conversations, or
// has not been applied yet. An edit may be that early.
func (st *Stream) isFiltered(ctx context.Context, p *social.Post) (bool, error) {
	if p.Author == st.who.User {
		return false, nil
	}
	keys := []store.Key{schema.Direct(st.who.User, p.ID), schema.AcceptedSender(st.who.User, p.Author)}
	rows, err := st.s.cfg.Store.GetMany(ctx, keys)
	if err == nil && !rows[0].Exists() { // it is written with the home entry, which another owner may have reported
		rows, err = st.s.cfg.Store.GetMany(schema.Everyone(ctx), keys)
	}
	return err != nil || !rows[0].Exists() || schema.IsSet(rows[0], schema.FieldFiltered) && !rows[1].Exists(), err
}

// untyped returns items as the data of events, with nil for a nil pointer.
func untyped[T any](items []*T, err error) ([]any, error) {
	all := make([]any, len(items))
	for i, item := range items {
		if item != nil {
			all[i] = item
		}
	}
	return all, err
}

const (
	// maxAuthors is the maximum number of authors whose posts a stream merges into the home
	// timeline.
	maxAuthors = 200
	// postsPerAuthor is the maximum number of posts per such author that a resumed stream examines.
	postsPerAuthor = 20
)

// mergeAuthors follows the authors whose posts are not written to the viewer's home. If
// since is not zero, their posts since then are sent first.
func (st *Stream) mergeAuthors(ctx context.Context, since time.Time) error {
	h := st.s.hub
	if st.authors == nil {
		st.authors = map[string]*tail{}
		t, _ := h.join(listOf(schema.Merged(st.who.User, "")), st.w, uint64(st.home), nil)
		st.authors[""] = t
	}
	rows, err := st.s.cfg.Store.Scan(ctx, schema.Of(schema.FamilyMerged, st.who.User, "", false, maxAuthors))
	if err != nil {
		return err
	}
	for _, author := range schema.Others(rows) {
		if st.authors[author] != nil {
			continue
		}
		t, _ := h.join(listOf(schema.AuthorPost(author, "")), st.w, uint64(st.home), nil)
		st.authors[author] = t
		if since.IsZero() {
			continue
		}
		if _, err := h.known(ctx, t.feed); err != nil {
			return err
		}
		posts, err := st.s.cfg.Store.Scan(ctx, schema.Of(schema.FamilyAuthorPost, author, "", true, postsPerAuthor))
		if err != nil {
			return err
		}
		st.s.hub.setBacklog(t, later(posts, since.Add(-overlap)), false)
	}
	return nil
}

// later returns the rows, given newest first, that are not older than a time, oldest
// first.
func later(rows []store.Entry, since time.Time) []entry {
	var found []entry
	for _, e := range entriesOf(rows) {
		if !social.TimeOf(e.ID).Before(since) {
			found = append(found, e)
		}
	}
	return found
}

// merges reports whether the viewer's home still merges the author of a tail. If not, it
// leaves the tail.
func (st *Stream) merges(ctx context.Context, t *tail) (bool, error) {
	author := t.feed.list.Owner
	rows, err := st.s.cfg.Store.GetMany(ctx, []store.Key{schema.Merged(st.who.User, author)})
	if err != nil {
		return false, err
	}
	if !rows[0].Exists() {
		st.s.hub.leave(t)
		delete(st.authors, author)
		return false, nil
	}
	return true, nil
}
