package replica

import (
	"testing"

	"grapevine/store"
)

func TestTailNeverReturnsGaps(t *testing.T) {
	t.Parallel()
	var newest tail
	if _, ok := newest.after(0, 10); ok {
		t.Error("an empty tail knows what the log had before the start")
	}
	const last, kept = 100, 16
	for seq := range uint64(last) {
		newest.add([]store.Change{{Seq: seq + 1, Keys: make([]store.Key, tailKeys/kept-1)}})
	}
	for after := range last + 2 {
		got, ok := newest.after(uint64(after), 3)
		if ok != (after >= last-kept) || ok && len(got) != max(0, min(3, last-after)) {
			t.Errorf("after %d: %d changes, %v", after, len(got), ok)
		}
		for i, c := range got {
			if c.Seq != uint64(after+1+i) {
				t.Errorf("after %d: change %d is number %d", after, i, c.Seq)
			}
		}
	}
	newest.add([]store.Change{{Seq: last + 1, Keys: make([]store.Key, tailKeys)}})
	if _, ok := newest.after(last, 3); ok {
		t.Error("a change beyond the bound is kept, or passed over")
	}
}

func TestReaderWakesForItsFamiliesAndBeforeFallingBehindTail(t *testing.T) {
	t.Parallel()
	var rs readers
	all, _ := rs.subscribe(nil)
	some, _ := rs.subscribe([]store.Family{7, 8})
	rs.notify([]store.Change{{Keys: []store.Key{{Family: 1}}}})
	if len(all) != 1 || len(some) != 0 {
		t.Errorf("signals of another family: %d for the reader of all, %d for the other", len(all), len(some))
	}
	for _, keys := range [][]store.Key{{{Family: 1}, {Family: 8}}, make([]store.Key, tailKeys/2)} {
		if rs.notify([]store.Change{{Keys: keys}}); len(some) == 0 {
			t.Fatalf("not woken by %d keys", len(keys))
		}
		<-some
	}
}
