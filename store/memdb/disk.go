package memdb

import (
	"math/rand/v2"
	"slices"
	"time"

	"grapevine/store"
)

// DefaultHistory is the default of Options.History.
const DefaultHistory = 64

// Options describe a disk. With the zero value, syncs take no time.
type Options struct {
	// Seed determines whether a crash during a sync keeps or loses it.
	Seed uint64
	// SyncTime is the duration of each sync.
	SyncTime time.Duration
	// History is the maximum number of states kept for ReopenAt and Rollback, including the newest.
	// Each sync creates a state, which shares all unchanged rows with its predecessor. 0 means
	// DefaultHistory.
	History int
}

// disk is the part of an engine that survives the end of its process.
type disk struct {
	states   []*state // oldest first; never empty
	history  int
	rng      *rand.Rand
	syncTime time.Duration
	slow     time.Duration
	full     bool
	low      bool
}

// NewDisk returns an engine on an empty disk.
func NewDisk(o Options) *DB {
	if o.History <= 0 {
		o.History = DefaultHistory
	}
	return open(disk{
		states:   []*state{{rows: new(tree)}},
		history:  o.History,
		rng:      rand.New(rand.NewPCG(o.Seed, 0)),
		syncTime: o.SyncTime,
	})
}

func (d *disk) newest() *state { return d.states[len(d.states)-1] }

func (d *disk) push(s *state) {
	if len(d.states) >= d.history {
		d.states = slices.Delete(d.states, 0, len(d.states)-d.history+1)
	}
	d.states = append(d.states, s)
}

// copy returns an independent copy of the disk as it was at a version.
func (d *disk) copy(version uint64) disk {
	c := *d
	n := 1
	for n < len(d.states) && d.states[n].version <= version {
		n++
	}
	c.states = make([]*state, n)
	for i, s := range d.states[:n] {
		// Copying a tree marks its nodes as shared, so that neither disk modifies the
		// other's data.
		c.states[i] = &state{rows: s.rows.Clone(), bytes: s.bytes, version: s.version}
	}
	c.rng = rand.New(rand.NewPCG(d.rng.Uint64(), d.rng.Uint64()))
	return c
}

// Version returns the number of commits that the disk contains, from all processes that
// used it. ReopenAt accepts it.
func (db *DB) Version() uint64 {
	db.mu.Lock()
	defer db.mu.Unlock()
	return db.disk.newest().version
}

// Slow makes each sync that begins from now on last d longer than SyncTime.
func (db *DB) Slow(d time.Duration) {
	db.mu.Lock()
	defer db.mu.Unlock()
	db.disk.slow = d
}

// Fill sets whether the simulated disk is full. While it is full, Commit returns store.ErrNoSpace;
// a sync that has already started succeeds.
func (db *DB) Fill(full bool) {
	db.mu.Lock()
	defer db.mu.Unlock()
	db.disk.full = full
}

// FillToReserve is like Fill, but essential batches are still accepted.
func (db *DB) FillToReserve(low bool) {
	db.mu.Lock()
	defer db.mu.Unlock()
	db.disk.low = low
}

// Crash ends the engine at once, like a killed process or a power failure. The group
// being synced is kept or lost as a whole, depending on the seed, and its Commits return
// nil or store.ErrEngineClosed accordingly. Queued commits are lost. Crash has no effect
// on a closed engine.
func (db *DB) Crash() {
	db.mu.Lock()
	defer db.mu.Unlock()
	if g := db.syncing; g != nil {
		db.syncing = nil
		if db.disk.rng.Uint64()&1 == 0 {
			db.persist(g)
		} else {
			g.finish(store.ErrEngineClosed)
		}
	}
	(&group{requests: db.waiting}).finish(store.ErrEngineClosed)
	db.waiting = nil
	db.stop()
}

// Reopen returns a new engine on a copy of db's disk, as a process would find it after a
// Crash. It crashes db unless db is closed. The new disk is as slow and as full as the
// old one. Engines returned by several calls are independent.
func (db *DB) Reopen() *DB {
	db.Crash()
	return db.Clone()
}

// ReopenAt is like Reopen, but the disk is rolled back to an earlier Version. This
// simulates the restore of an old backup or of a virtual machine's snapshot, or a disk
// that reported syncs that it had not done. The result is the newest state that is not
// later than version or, if History does not reach back that far, the oldest one kept.
// Later states are lost.
func (db *DB) ReopenAt(version uint64) *DB {
	db.Crash()
	return db.cloneAt(version)
}

// Rollback is ReopenAt for the version n commits ago. Commits that shared a sync are
// undone together.
func (db *DB) Rollback(n uint64) *DB {
	db.Crash()
	newest := db.Version()
	return db.cloneAt(newest - min(n, newest))
}

// Clone returns an engine on a copy of db's disk, which the engine cannot recognise as a
// copy. This simulates a backup, or a second node with a copied data directory. A sync in
// progress is not included. Db may be open or closed, and remains so.
func (db *DB) Clone() *DB { return db.cloneAt(^uint64(0)) }

func (db *DB) cloneAt(version uint64) *DB {
	db.mu.Lock()
	defer db.mu.Unlock()
	return open(db.disk.copy(version))
}
