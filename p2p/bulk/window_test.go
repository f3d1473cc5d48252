package bulk

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// fill sends parts until the window is full.
func fill(w *window) (sent []flight) {
	for f, ok := w.tryReserve(maxPart); ok; f, ok = w.tryReserve(maxPart) {
		sent = append(sent, f)
	}
	return sent
}

// A busy process handles acknowledgements late and in any order. A part may then meet no queue although the window
// is full.
func TestAStalledSenderDoesNotTakeItsLinkForAFastOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWindow()
		sent := fill(w)
		for range 10 {
			time.Sleep(200 * time.Millisecond)
			w.release(sent[0], true)
			next := fill(w)
			for _, f := range slices.Backward(sent[1:]) {
				w.release(f, true)
			}
			time.Sleep(time.Millisecond)
			for _, f := range next {
				w.release(f, true)
			}
			sent = fill(w)
		}
		if w.limit > 2*initialWindow {
			t.Errorf("the window has grown to %d bytes", w.limit)
		}
	})
}
