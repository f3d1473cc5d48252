package main

import (
	"context"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

const (
	// leastPercent is GOGC for a large heap, half of Go's default: nodes often share a machine
	// with an app.
	leastPercent = 50
	// busyGarbage is what a busy node may allocate between collections, if that is more, and
	// calmGarbage what a calm one may.
	busyGarbage, calmGarbage = 96 << 20, 16 << 20
	// busyObjects is the number of allocations in a second from which a node is busy.
	busyObjects = 100_000
	// restAfter is the number of calm seconds after which memory is given back. Badger has let go
	// of its buffers by then.
	restAfter = 18
)

// paceCollector lets a small heap grow while the node is busy, where collecting it many
// times a second would take a fifth of the processor time. It returns when ctx ends.
func paceCollector(ctx context.Context) {
	heap := []metrics.Sample{{Name: "/gc/heap/allocs:objects"}, {Name: "/gc/heap/live:bytes"}, {Name: "/memory/classes/heap/objects:bytes"}}
	var objects, live uint64
	for calm := restAfter - 1; ; calm++ {
		select {
		case <-ctx.Done():
			return
		case <-time.After(time.Until(time.Now().Truncate(time.Second).Add(time.Second))): // when others wake too
		}
		metrics.Read(heap)
		if objects > 0 && heap[0].Value.Uint64()-objects >= busyObjects {
			calm = 0
		}
		if objects = heap[0].Value.Uint64(); live != heap[1].Value.Uint64() {
			live = heap[1].Value.Uint64()
			debug.SetGCPercent(max(leastPercent, int(100*busyGarbage/max(live, 16<<20))))
		}
		if calm == restAfter || calm > restAfter && heap[2].Value.Uint64() > live+max(calmGarbage, live/2) {
			debug.FreeOSMemory()
		}
	}
}
