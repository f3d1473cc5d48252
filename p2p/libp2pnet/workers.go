package libp2pnet

import "sync"

// maxIdleWorkers is the maximum number of goroutines that wait for a request to handle.
const maxIdleWorkers = 128

// workers are the goroutines that have finished a request and wait for another. A new goroutine
// would copy its stack several times as it grows to what a handler needs.
type workers struct {
	mu   sync.Mutex
	idle []chan<- func() // each of capacity 1; the last has the warmest stack
}

// work is like spawn, but reuses a goroutine if one is idle. If the host is closing, f may not run.
func (h *Host) work(f func()) bool {
	if worker := h.workers.pop(); worker != nil {
		worker <- f
		return true
	}
	return h.spawn(func() {
		next := make(chan func(), 1)
		for f(); h.workers.push(next); {
			select {
			case f := <-next:
				f()
			case <-h.ctx.Done():
				return
			}
		}
	})
}

// pop returns the worker that has been idle for the shortest time, or nil.
func (w *workers) pop() (worker chan<- func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if last := len(w.idle) - 1; last >= 0 {
		worker, w.idle = w.idle[last], w.idle[:last]
	}
	return worker
}

// push adds an idle worker, unless there are enough.
func (w *workers) push(worker chan<- func()) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.idle) == maxIdleWorkers {
		return false
	}
	w.idle = append(w.idle, worker)
	return true
}
