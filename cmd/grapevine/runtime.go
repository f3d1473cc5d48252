package main

import (
	"context"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"time"

	"grapevine/crdt/hlc"
)

const (
	// leastPercent is GOGC for a large heap, half of Go's default: nodes often share a machine
	// with an app.
	leastPercent = 50
	// busyGarbage is what a busy node may allocate between collections, if that is more, and
	// calmGarbage what a calm one may.
	busyGarbage, calmGarbage = 96 << 20, 8 << 20
	// A node is busy from busyObjects allocations in a second, or from busyWrites, which need few.
	busyObjects, busyWrites = 100_000, 100
	// shedAfter is the number of calm seconds after which the node lets go of what it needed under
	// load, and restAfter that after which it does so again, and the system gets it back.
	shedAfter, restAfter = 12, 22
)

// paceMemory lets a small heap grow while the node is busy, where collecting it many times a
// second would take a fifth of the processor time, and gives memory back when it is calm. It
// returns when ctx ends.
func paceMemory(ctx context.Context, applied func() uint64, shed func()) {
	heap := []metrics.Sample{{Name: "/gc/heap/allocs:objects"}, {Name: "/gc/heap/live:bytes"}, {Name: "/memory/classes/heap/objects:bytes"}}
	var objects, writes, live uint64
	for calm := restAfter - 1; ; calm++ {
		select {
		case <-ctx.Done():
			return
		case <-time.After(hlc.UntilNext(time.Now(), time.Second)): // when others wake too
		}
		metrics.Read(heap)
		if objects > 0 && (heap[0].Value.Uint64()-objects >= busyObjects || applied()-writes >= busyWrites) {
			calm = 0
		}
		if objects, writes = heap[0].Value.Uint64(), applied(); live != heap[1].Value.Uint64() {
			live = heap[1].Value.Uint64()
			debug.SetGCPercent(max(leastPercent, int(100*busyGarbage/max(live, 16<<20))))
		}
		if calm == shedAfter || calm == restAfter {
			shed()
		}
		if calm == shedAfter {
			runtime.GC() // pools go only with the second collection, which is that at restAfter
		}
		if calm == restAfter || calm > restAfter && heap[2].Value.Uint64() > live+max(calmGarbage, live/4) {
			debug.FreeOSMemory()
		}
	}
}
