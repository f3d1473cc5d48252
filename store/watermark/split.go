package watermark

import "time"

// SetSplit records the earliest time of an item that a split may hide, or the zero time once none is hidden.
func (w *Watermarks) SetSplit(since time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.splitSince = since
}

// Split reports whether items from the other side of a split may still arrive below the watermarks, and since
// what time. It is false if w is nil.
func (w *Watermarks) Split() (since time.Time, isSplit bool) {
	if w == nil {
		return since, false
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.splitSince, !w.splitSince.IsZero()
}

// MayBeSplit is Split without the time.
func (w *Watermarks) MayBeSplit() bool {
	_, isSplit := w.Split()
	return isSplit
}
