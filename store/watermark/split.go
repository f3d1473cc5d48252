package watermark

import "time"

// maxHealing is the longest time for which the items of the other side are expected after a split.
const maxHealing = 10 * time.Second

// split is the last time during which unreachable nodes may have confirmed writes.
type split struct {
	since  time.Time // the earliest time of an item that may be missing
	began  time.Time // when it was noticed; monotonic, and zero once it has ended
	healed time.Time // when its items should have arrived; monotonic
}

func (s *split) hidesItems() bool { return !s.began.IsZero() || time.Now().Before(s.healed) }

// SetSplit says whether unreachable nodes may be confirming writes.
func (w *Watermarks) SetSplit(isSplit bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch s := &w.split; {
	case isSplit && s.began.IsZero():
		if !s.hidesItems() {
			s.since = w.now().Add(-Horizon)
		}
		s.began = time.Now()
	case !isSplit && !s.began.IsZero():
		s.began, s.healed = time.Time{}, later(s.healed, time.Now().Add(min(time.Since(s.began), maxHealing)))
	}
}

// Split reports whether items from the other side of a split may still arrive below the watermarks, and since
// what time.
func (w *Watermarks) Split() (since time.Time, isSplit bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.split.since, w.split.hidesItems()
}

// MayBeSplit is Split without the time.
func (w *Watermarks) MayBeSplit() bool {
	_, isSplit := w.Split()
	return isSplit
}
