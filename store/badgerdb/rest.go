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
// half of all that an idle node does. Badger has no call for it, but stops them, and its writer,
// from the preparation of a stream writer until that is cancelled.
type rest struct {
	badger *badger.DB

	mu     sync.Mutex
	timer  *time.Timer          // nil while Badger is needed
	asleep *badger.StreamWriter // nil while it is awake
}

// allow must follow a write: if the memory table were empty, the preparation would go on to
// compact everything.
func (r *rest) allow() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.timer = time.AfterFunc(restAfter, r.begin)
}

func (r *rest) begin() {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case r.timer == nil || r.asleep != nil:
	case slices.ContainsFunc(r.badger.Levels(), func(l badger.LevelInfo) bool { return l.Adjusted >= 1 }):
		r.timer.Reset(restAfter)
	default:
		r.asleep = r.badger.NewStreamWriter()
		_ = r.asleep.PrepareIncremental() // says that the memory table is not empty
	}
}

// end lets Badger be written to, or closed.
func (r *rest) end() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.timer != nil {
		r.timer.Stop()
	}
	if r.asleep != nil {
		r.asleep.Cancel()
	}
	r.timer, r.asleep = nil, nil
}
