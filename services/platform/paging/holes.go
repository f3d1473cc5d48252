package paging

import (
	"context"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/store"
	"grapevine/store/fault"
	"grapevine/store/watermark"
)

// Holes tells what the reads of a request may have missed since WatchHoles.
type Holes struct {
	request *store.Request
	before  uint64 // its count of holes
	marks   *watermark.Watermarks
	since   time.Time // of the split at the beginning, which may have ended by now
}

// WatchHoles is called before a list is read. marks may be nil.
func WatchHoles(ctx context.Context, marks *watermark.Watermarks) *Holes {
	h := &Holes{request: store.RequestOf(ctx), marks: marks}
	h.before = h.request.Holes()
	h.since, _ = marks.Split()
	return h
}

// exist reports whether the reads may lack items.
func (h *Holes) exist() bool { return h.request.Holes() > h.before && !fault.PassHoles.IsOn() }

// splitFrom returns the id from which a split may have hidden items, or "" if there was none.
func (h *Holes) splitFrom() string {
	if since, isSplit := h.marks.Split(); isSplit && (h.since.IsZero() || since.Before(h.since)) {
		return schema.Earliest(since)
	}
	return schema.Earliest(h.since)
}

// noteBelow tells the request if a split may have hidden items below an id.
func (h *Holes) noteBelow(id string) {
	if bound := h.splitFrom(); bound != "" && id >= bound && !fault.PassHoles.IsOn() {
		h.request.NoteLate()
	}
}
