package badgerdb

import (
	"slices"
	"sync"
	"time"

	"github.com/dgraph-io/badger/v4"
)

// restAfter is how long after a move Badger is put to rest, if it has nothing to compact.
const restAfter = 3 * time.Second

// rest stops Badger's compactors between moves. They look for work 40 times a second, which is
// half of all that an idle node does.
type rest struct {
	badger *badger.DB

	mu     sync.Mutex
	timer  *time.Timer // nil while Badger is needed
	asleep bool
}

func (r *rest) allow() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.timer = time.AfterFunc(restAfter, r.begin)
}

func (r *rest) begin() {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case r.timer == nil || r.asleep:
	case slices.ContainsFunc(r.badger.Levels(), func(l badger.LevelInfo) bool { return l.Adjusted >= 1 }):
		r.timer.Reset(restAfter)
	default:
		stopCompactions(r.badger)
		r.asleep = true
	}
}

// end lets Badger be written to, or closed.
func (r *rest) end() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.timer != nil {
		r.timer.Stop()
	}
	if r.asleep {
		startCompactions(r.badger)
	}
	r.timer, r.asleep = nil, false
}
