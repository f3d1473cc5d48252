package badgerdb

import "sync"

// state is the content of the engine at one moment: a version of Badger, and what was written
// since.
type state struct {
	version uint64
	layers  [2]layer // the newer first
}

// views tracks the state that new snapshots read, which is durable, and the versions of Badger
// that the open ones need.
type views struct {
	mu     sync.Mutex
	left   sync.Cond // signalled when a view has ended
	newest state
	open   map[uint64]int // views by the version they read
	closed bool
}

func newViews(version uint64) *views {
	v := &views{newest: state{version: version}, open: make(map[uint64]int)}
	v.left.L = &v.mu
	return v
}

// enter opens a view and returns the state it reads, or false if v is closed.
func (v *views) enter() (state, bool) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.closed {
		return state{}, false
	}
	v.open[v.newest.version]++
	return v.newest, true
}

// leave ends a view that enter opened at version.
func (v *views) leave(version uint64) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.open[version]--; v.open[version] == 0 {
		delete(v.open, version)
		v.left.Broadcast()
	}
}

// latest returns the state that new views read.
func (v *views) latest() state {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.newest
}

// publish lets new views read the newest buffer as it is now.
func (v *views) publish(l layer) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.newest.layers[0].buffer != l.buffer {
		v.newest.layers[1] = v.newest.layers[0]
	}
	v.newest.layers[0] = l
}

// moved lets new views read a version from Badger instead of its buffer.
func (v *views) moved(version uint64) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.newest.version = version
	for i, l := range v.newest.layers {
		if l.buffer != nil && l.version == version {
			v.newest.layers[i] = layer{}
		}
	}
}

// oldest returns the oldest version that any current or future view reads. Data overwritten before
// it is no longer needed, nor are its buffer and earlier ones.
func (v *views) oldest() uint64 {
	v.mu.Lock()
	defer v.mu.Unlock()
	oldest := v.newest.version
	for open := range v.open {
		oldest = min(oldest, open)
	}
	return oldest
}

// close refuses further views and waits until none is open.
func (v *views) close() {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.closed = true
	for len(v.open) > 0 {
		v.left.Wait()
	}
}
