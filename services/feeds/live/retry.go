package live

import (
	"cmp"
	"context"
	"slices"
	"time"

	"grapevine/crdt/causal"
	"grapevine/services/platform/consistency"
)

// An entry whose item cannot be read must neither hold up the others, nor count as sent. Its channel keeps it for a retry.

// settleTime is how long after a change of reachability an entry may arrive without its item. That may then take until the heal.
const settleTime = 10 * time.Second

// noticeTime is the longest that it takes to notice a failure.
const noticeTime = 4 * time.Second

// send returns the events for some entries of a channel, without an id. seen is the vector of the channel's list before them.
func (st *Stream) send(ctx context.Context, at int, entries []entry, seen *causal.Vector, gap bool) []Event {
	ch := &st.channels[at]
	if ch.sent != nil { // the change stream has put the posts into the cache too
		ctx = consistency.Brief(ctx)
	}
	items := make([]any, len(entries))
	for i, r := range st.renderEach(ctx, *ch, entries) {
		switch e := entries[i]; {
		case !r.isUnread && (!r.isMissing || !st.mayBeLate(e)):
			if items[i] = r.item; at == st.home && e.Dot.IsZero() { // and not from a followed hashtag
				ch.sent.keep(e.ID)
			}
		case slices.ContainsFunc(ch.unsent, func(other entry) bool { return other.ID == e.ID }):
		case len(ch.unsent) == maxEntries:
			ch.hasDropped = ch.hasDropped || r.isUnread
		default:
			if r.isUnread || st.s.cfg.StableFor() < settleTime { // otherwise it is most likely hidden or deleted
				ch.resumeFrom = cmp.Or(ch.resumeFrom, seen)
			}
			e.tried = cmp.Or(e.tried, new(time.Now()))
			ch.unsent = append(ch.unsent, e)
			st.retrySoon()
		}
	}
	if len(ch.unsent) == 0 { // a client that reloads now finds what was dropped
		gap, ch.hasDropped, ch.resumeFrom = gap || ch.hasDropped, false, nil
	}
	return st.events(*ch, at, entries, items, gap)
}

// mayBeLate reports whether the missing item of an entry may still arrive. At first, a failure may not have been noticed yet.
func (st *Stream) mayBeLate(e entry) bool {
	return e.tried == nil || time.Since(*e.tried) < noticeTime || !st.s.cfg.Steady() && st.s.cfg.StableFor() < time.Since(*e.tried)+settleTime
}

// retrySoon makes Next call retry.
func (st *Stream) retrySoon() {
	if st.retryAt.IsZero() {
		st.retryAt = time.Now().Add(min(max(st.s.cfg.StableFor()/4, retryWait), settleTime/2))
	}
}

// retry returns the events for what could not be read before.
func (st *Stream) retry(ctx context.Context) (events []Event) {
	st.retryAt = time.Time{}
	for at := range st.channels {
		ch := &st.channels[at]
		entries := ch.unsent
		if ch.unsent = nil; ch.sent != nil {
			entries = slices.DeleteFunc(entries, func(e entry) bool { return ch.sent.has(e.ID) })
		}
		events = append(events, st.send(ctx, at, entries, nil, false)...)
	}
	return append(st.withID(events), st.verify(ctx)...)
}
