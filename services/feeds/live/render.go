package live

import (
	"context"
	"errors"
	"slices"

	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// rendered is the item of an entry as the viewer sees it.
type rendered struct {
	item      any  // nil if it is hidden, missing or unread
	isMissing bool // no reachable owner has it
	isUnread  bool // reading it has failed
}

// renderEach is like render, but an item that cannot be read fails no other.
func (st *Stream) renderEach(ctx context.Context, ch channel, entries []entry) []rendered {
	all, err := st.render(ctx, ch, entries)
	switch half := len(entries) / 2; {
	case err == nil:
		return all
	case half > 0 && errors.Is(err, store.ErrUnavailable) && ctx.Err() == nil:
		return append(st.renderEach(ctx, ch, entries[:half]), st.renderEach(ctx, ch, entries[half:])...)
	}
	st.s.cfg.Logger.Debug("a stream could not read items; will retry", "list", ch.list, "error", err)
	return slices.Repeat([]rendered{{isUnread: true}}, len(entries))
}

// render returns the items for entries. An entry may arrive before most owners have the item that it refers to, so
// missing items are read again from all owners.
func (st *Stream) render(ctx context.Context, ch channel, entries []entry) ([]rendered, error) {
	if len(entries) == 0 {
		return nil, nil
	}
	ids, all := make([]string, len(entries)), make([]rendered, len(entries))
	for i, e := range entries {
		ids[i] = e.ID
	}
	items, missing, err := st.load(ctx, ch, ids)
	for i, item := range items {
		all[i].item = item
	}
	if err != nil || len(missing) == 0 {
		return all, err
	}
	wanted := make([]string, len(missing))
	for i, at := range missing {
		wanted[i] = ids[at]
	}
	found, stillMissing, err := st.load(consistency.Everyone(ctx), ch, wanted)
	if err != nil {
		return nil, err
	}
	for i, at := range missing {
		all[at] = rendered{item: found[i], isMissing: found[i] == nil && slices.Contains(stillMissing, i)}
	}
	return all, nil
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
	if err == nil && !rows[0].Exists() { // another owner may have reported it
		rows, err = st.s.cfg.Store.GetMany(consistency.Everyone(ctx), keys)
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
