package live

import (
	"context"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// overlap is how much older than the last post sent a post may be and still be sent when
// the stream is resumed.
const overlap = time.Minute

// publish adds posts that are new to public. The caller holds h.mu.
func (h *hub) publish(posts []entry, lost bool) {
	f := h.feeds[public]
	if f == nil {
		return
	}
	var added []entry
	for _, e := range posts {
		if !f.has(e.ID) {
			added = append(added, e)
		}
	}
	if len(added) > 0 || lost {
		f.append(added, lost)
	}
}

// scanPublic looks for posts that were not in the change stream, for instance because a source was
// lost.
func (h *hub) scanPublic(ctx context.Context) {
	h.mu.Lock()
	f := h.feeds[public]
	var since time.Time
	if f != nil {
		since = f.since
	}
	h.mu.Unlock()
	if f == nil {
		return
	}
	found, full, err := h.newestPosts(ctx, since.Add(-overlap))
	h.mu.Lock()
	defer h.mu.Unlock()
	if err != nil {
		h.rescanLater = true
		return
	}
	fresh := 0
	for _, e := range found {
		if !f.has(e.ID) {
			fresh++
		}
	}
	isBeyond := full && !f.oldest.IsZero() && f.oldest.Before(social.TimeOf(found[0].ID))
	f.oldest = time.Time{}
	h.publish(found, full && fresh == len(found) || isBeyond)
}

// newestPosts returns the newest posts of all partitions that are not older than a time,
// oldest first. full means that there may be more.
func (h *hub) newestPosts(ctx context.Context, since time.Time) (found []entry, full bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, readTime)
	defer cancel()
	rows, _, err := h.cfg.Store.ScanIndex(ctx, store.IndexRange{Family: schema.FamilyPost, Reverse: true, Limit: maxEntries, KeysOnly: true})
	if err != nil {
		return nil, false, err
	}
	for i := len(rows) - 1; i >= 0; i-- {
		if !social.TimeOf(rows[i].Key.Sort).Before(since) {
			found = append(found, entry{ID: rows[i].Key.Sort})
		}
	}
	return found, len(found) == maxEntries, nil
}
