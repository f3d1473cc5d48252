package badgerdb

import (
	"slices"
	"sync"
	"time"

	"github.com/dgraph-io/badger/v4"
	"golang.org/x/sys/unix"
)

// Shed gives back what the engine needs only under load: it moves a large buffer to Badger, and
// lets go of what was written or read of the tables. It does nothing while others write.
func (db *DB) Shed() {
	if !db.commits.claim() {
		return
	}
	defer db.commits.release()
	if _, readOnly := db.space.check(); !readOnly && db.journal != nil && len(db.journal.data) > calmBytes {
		db.rest.end() // before the move does, so that its table is unmapped too
		if err := db.turn(calmBytes); err != nil {
			_ = db.fail(err) // the next commit returns it
		}
	}
	db.rest.shed()
}

// restAfter is how long after a move Badger is put to rest, if it has nothing to compact.
const restAfter = 3 * time.Second

// pooledBuilders is how many table builders Badger keeps the memory of.
const pooledBuilders = 8

// rest stops Badger's compactors between moves. They look for work 40 times a second, which is
// half of all that an idle node does.
type rest struct {
	badger *badger.DB

	mu     sync.Mutex
	timer  *time.Timer // nil while Badger is needed
	asleep bool
	sheds  bool // release has work to do once Badger sleeps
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
	r.release()
}

func (r *rest) shed() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.sheds = true
	r.release()
}

// release frees Badger's table builders and blocks, and leaves all tables to the system's cache.
// Only while Badger sleeps can no table go meanwhile.
func (r *rest) release() {
	if !r.asleep || !r.sheds {
		return
	}
	r.sheds = false
	held := buildTableOptions(r.badger)
	for range pooledBuilders {
		held.AllocPool.Get(0, "").Release()
	}
	held.BlockCache.Clear()
	for t := range tablesOf(r.badger) {
		_ = unix.Madvise(t.Data, unix.MADV_DONTNEED) // else they stay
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
