package live

import (
	"context"
	"slices"
	"time"

	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/fault"
)

// The change stream does not bring every deletion and edit. A node gets none while it has no source for a partition, and a
// deletion that arrives after a split no longer says who could see the post. A stream then reads the posts that its client is
// known to have, and reports a gap for the others.

// healTime is how long after a change of reachability writes from the other side of a split may still arrive.
const healTime = time.Minute

// missedChanges says where changes to posts may have been missed.
type missedChanges struct {
	in []bool // by partition; nil means all
	// isCertain is false for a change of sources, which takes about a second. Closing the streams of all apps for that
	// would do more harm than an old post that stays.
	isCertain bool
}

// isLateDeletion reports whether a row is that of a deleted post, and its event comes too late to say who could see it.
// The posts of a deleted account look the same, except that their writes leave the author's index alone.
func (s *Service) isLateDeletion(e store.Event, row store.Entry) bool {
	if row.Key.Family != schema.FamilyPost || row.Row.Exists() {
		return false
	}
	inIndex := func(r store.Entry) bool { return r.Key.Family == schema.FamilyAuthorPost }
	if e.Dot.IsZero() || !slices.ContainsFunc(e.Rows, inIndex) {
		return s.cfg.StableFor() < healTime
	}
	return !slices.ContainsFunc(e.Rows, func(r store.Entry) bool { return inIndex(r) && r.Row.Exists() })
}

// noteMissed makes the streams look for missed changes of a partition at the next tick. The caller holds h.mu.
func (h *hub) noteMissed(p store.Partition, isCertain bool) {
	if h.unseen == nil {
		h.unseen = &missedChanges{in: make([]bool, h.cfg.Ring.Partitions())}
	}
	h.unseen.in[p], h.unseen.isCertain = true, h.unseen.isCertain || isCertain
}

// suspect marks the shown posts that may have changed, and returns the gaps to report.
func (st *Stream) suspect(m *missedChanges) (gaps []Event) {
	isIn := func(id string) bool {
		slot, _ := social.SlotOf(id)
		return m.in == nil || m.in[st.s.cfg.Ring.PartitionOf(store.Slot(slot))]
	}
	for _, ch := range st.channels {
		if ch.shown == nil || fault.SkipMissedChanges.IsOn() {
			continue
		}
		for i, p := range ch.shown.posts {
			ch.shown.posts[i].isSuspect = p.isSuspect || isIn(p.id) || isIn(p.subject)
		}
		if m.isCertain && ch.shown.floor != "" {
			gaps = append(gaps, st.gap(ch, ""))
		}
	}
	return gaps
}

// gapsBelow returns a gap for each resumed channel that may have late posts, older than all that its mark remembers.
// The cursor knows of a split. Of a single node that has returned with posts, only this node can know.
func (st *Stream) gapsBelow(from cursor) (gaps []Event) {
	now := st.s.cfg.Now()
	for _, ch := range st.channels {
		sent := from[ch.key()].sent
		if sent == nil {
			continue
		}
		oldest := time.UnixMilli(sent.from)
		if ch.list == public {
			if oldest = sent.since(); oldest.UnixMilli() == sent.from { // nothing older is owed
				continue
			}
		}
		split := from[splitKey].sent
		if split != nil && split.at < oldest.UnixMilli() ||
			st.s.cfg.HadOutage(now.Sub(oldest)-pollTicks*tickInterval, now.Sub(time.UnixMilli(sent.at))+settleTime) {
			gaps = append(gaps, st.gap(ch, ""))
		}
	}
	return gaps
}

// verify reads the suspect posts of all channels, and returns their deletions and edits. Those that cannot be read are retried.
func (st *Stream) verify(ctx context.Context) (events []Event) {
	for _, ch := range st.channels {
		suspects := ch.shown.suspects()
		for i, r := range st.renderEach(consistency.Brief(ctx), ch, suspects) {
			id := suspects[i].ID
			// A post that was made as the network split may be on the other side only.
			if age := st.s.cfg.Now().Sub(social.TimeOf(id)); r.isMissing && !st.s.cfg.Steady() && age < st.s.cfg.StableFor()+settleTime {
				r.isUnread = true
			}
			at, _ := ch.shown.find(id)
			ch.shown.posts[at].isSuspect = r.isUnread
			switch post, _ := r.item.(*social.Post); {
			case r.isUnread:
				st.retrySoon()
			case r.isMissing && ch.shown.remove(id) && st.wants(KindDeleted):
				events = append(events, st.event(ch, KindDeleted, social.PostDeleted{ID: id}))
			case post != nil && ch.shown.update(post) && st.wants(KindUpdated):
				events = append(events, st.event(ch, KindUpdated, post))
			}
		}
	}
	return events
}
