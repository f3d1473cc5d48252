package replica

import (
	"cmp"
	"sync"
	"sync/atomic"
	"time"

	"github.com/zeebo/xxh3"

	"grapevine/crdt/causal"
	"grapevine/p2p"
	"grapevine/store/replica/internal/inspect"
)

// partition is this node's state of one partition.
type partition struct {
	assigned atomic.Uint64 // how often the ring has given it to this node since the start
	tookOver atomic.Uint64 // network.livenessChanges at the last takeOver
	stoodIn  atomic.Uint64 // the same, when CatchUpAfterFailover last succeeded
	commits  atomic.Uint64 // that have changed this copy
	// oldestRemoval is at most the oldest RemovedAt of its rows. It is 0 if none has one.
	oldestRemoval atomic.Uint64

	lastDigest lastDigest
	ballot     ballot

	mu sync.Mutex
	// vector has the dots that are applied and durable here. Only the applier modifies
	// it, and only after the commit, so that the effects of every dot in it are in the
	// engine.
	vector *causal.Vector
	// ending is a superset of the logged dots that ended a birth. Only the applier uses it.
	ending causal.Vector
	rec    *record
	digest uint64 // of vector; 0 if not computed
	stats  stats
	added  time.Time // when dots were last applied
	// caughtUp reports whether reads may be served: the vector includes every write that each
	// reachable owner had when this node became an owner of the partition. It changes only under
	// mu.
	caughtUp atomic.Bool
	// lost reports whether this copy waits for a complete one, which no reachable member had. It changes
	// only under mu.
	lost atomic.Bool
	// covered has the peers that this copy has caught up with since it was last
	// marked stale: everything in their vectors was here. The value says whether their copy was complete.
	covered map[p2p.NodeID]bool
	// generation is incremented whenever the copy is marked stale. Results from an earlier
	// generation are ignored.
	generation int
	// taken counts the snapshots that were copied to this node.
	taken int
	// whole reports whether one of the covered peers had a complete copy. It stays set if that peer's disk goes.
	whole bool
	// suspect reports whether the rows may differ from those of another owner although
	// the vectors are equal (repair.go).
	suspect bool
	since   time.Time // when this node started, or the copy last fell behind
	// theirs holds a lower bound of each peer's vector, valid as long as the peer keeps its disk.
	theirs   map[p2p.NodeID]*causal.Vector
	transfer *inspect.Progress // in progress, or nil
	// unconfirmed has the dots that no other disk is known to have. After a start, those are all logged ones.
	unconfirmed causal.Vector

	// fetching is held while fetching from a peer, so that nothing is transferred twice.
	fetching sync.Mutex
	// noProgress is the last peer that gave no progress to inherit. It is guarded by fetching.
	noProgress struct {
		peer p2p.NodeID
		at   time.Time
	}
}

// stats counts the stored data of a partition.
type stats struct {
	rows   int   // visible or not
	marks  int   // rows with a nonempty Removed
	logged int   // entries of the log of dots
	bytes  int64 // of rows, including their keys
}

func (t *stats) add(o stats) {
	t.rows += o.rows
	t.marks += o.marks
	t.logged += o.logged
	t.bytes += o.bytes
}

func newPartition(now time.Time) *partition {
	return &partition{
		vector: causal.NewVector(), rec: newRecord(), since: now,
		covered: map[p2p.NodeID]bool{}, theirs: map[p2p.NodeID]*causal.Vector{},
	}
}

// record returns the current record, which is immutable.
func (p *partition) record() *record {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.rec
}

// empty reports whether nothing is stored here, not even the knowledge that the partition has no rows.
func (p *partition) empty() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.vector.Empty() && p.stats.rows == 0 && !p.rec.dropping && !p.rec.complete
}

// peerMayLack reports whether this copy has writes that a peer may lack.
func (p *partition) peerMayLack(peer p2p.NodeID) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	theirs := p.theirs[peer]
	return !p.vector.Empty() && (theirs == nil || !theirs.Covers(p.vector))
}

// hasSeen records a lower bound of a peer's vector. The caller must not modify the vector
// afterwards.
func (p *partition) hasSeen(peer p2p.NodeID, theirs *causal.Vector) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.theirs[peer] = theirs
	p.confirmed(theirs)
}

// coordinates records a write before it is committed, and so before any read can see it.
func (p *partition) coordinates(d causal.Dot) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.unconfirmed.Add(d)
}

// copied records that another disk has a write.
func (p *partition) copied(d causal.Dot) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.unconfirmed.Contains(d) {
		var dots causal.Vector
		dots.Add(d)
		p.confirmed(&dots)
	}
}

// confirmed records that another disk has some writes. The caller holds mu.
func (p *partition) confirmed(dots *causal.Vector) {
	if !p.unconfirmed.Empty() {
		p.unconfirmed = *dots.Missing(&p.unconfirmed)
	}
}

// unconfirmedDots returns the dots that no other disk is known to have, or nil if there are none.
func (p *partition) unconfirmedDots() *causal.Vector {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.unconfirmed.Empty() {
		return nil
	}
	return p.unconfirmed.Clone()
}

// lackedBy returns the logged dots that all of some peers may lack or, with byAny, one of them.
func (p *partition) lackedBy(peers []p2p.NodeID, byAny bool) *causal.Vector {
	p.mu.Lock()
	defer p.mu.Unlock()
	logged := p.rec.base.Missing(p.vector)
	all, some := logged, causal.NewVector()
	for _, peer := range peers {
		theirs := cmp.Or(p.theirs[peer], causal.NewVector())
		all = theirs.Missing(all)
		some.Merge(theirs.Missing(logged))
	}
	if byAny && len(peers) > 0 {
		return some
	}
	return all
}

// forget discards the recorded state of a peer whose disk is gone.
func (p *partition) forget(peer p2p.NodeID) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.suspect = true
	delete(p.theirs, peer)
	delete(p.covered, peer)
}

// equals records that a peer's vector was equal to this node's when that had the given
// digest. Only stability needs this, so nothing is recorded while the log is empty.
func (p *partition) equals(peer p2p.NodeID, digest uint64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.digest == digest && p.stats.logged > 0 {
		p.theirs[peer] = p.vector.Clone()
	}
	if p.digest == digest {
		p.confirmed(p.vector)
	}
}

// snapshot returns a copy of the vector.
func (p *partition) snapshot() *causal.Vector {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.vector.Clone()
}

// context returns a copy of the vector, to be sent as the causal context of rows that are
// read afterwards, and the generation of this copy. If hasGeneration returns false for that
// generation after the rows are read, they must not be sent.
func (p *partition) context() (vector *causal.Vector, generation int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.vector.Clone(), p.generation
}

// hasGeneration reports whether the copy has the generation that context returned. If the copy
// was dropped meanwhile, its rows are gone but still in the context, and the receiver
// would consider them removed.
func (p *partition) hasGeneration(generation int) bool { return p.currentGeneration() == generation }

// copy returns the vector for store.Copies. The number also changes when a snapshot is copied from
// another node, since the change log does not contain all of the snapshot's writes.
func (p *partition) copy() (vector *causal.Vector, number int, ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.vector.Clone(), p.generation + p.taken, p.ready() && p.rec.snapshot == nil
}

// has reports whether a dot is applied here.
func (p *partition) has(d causal.Dot) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.vector.Contains(d)
}

// missing returns the dots of v that are not applied here.
func (p *partition) missing(v *causal.Vector) *causal.Vector {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.vector.Missing(v)
}

// add applies the result of a commit.
func (p *partition) add(of *part, now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.commits.Add(1)
	if !of.adding.Empty() {
		p.vector.Merge(&of.adding)
		p.digest, p.added = 0, now
	}
	if of.ends {
		p.mayHaveEnded(&of.adding)
	}
	if rec := of.record; rec != nil {
		p.taken += one(p.rec.snapshot != nil && rec.snapshot == nil)
		p.rec = rec
	}
	p.stats.add(of.statsDelta)
}

// mayHaveEnded adds dots to ending, along with all earlier dots to keep the vector compact.
func (p *partition) mayHaveEnded(dots *causal.Vector) {
	for _, r := range dots.Replicas() {
		p.ending.AddRange(r, causal.Range{First: 1, Last: dots.Max(r)})
	}
}

// reset clears the state of a copy that is being dropped. Its entries in the engine are deleted
// later.
func (p *partition) reset() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.vector, p.digest, p.stats = causal.NewVector(), 0, stats{}
	p.unconfirmed.Clear()
	p.markStale()
}

// markStale stops reads from the copy until it has caught up with its peers again. The
// caller holds mu.
func (p *partition) markStale() {
	p.caughtUp.Store(false)
	p.lost.Store(false)
	p.whole = false
	p.generation++
	clear(p.covered)
}

// fallBehind marks a copy as stale because it may lack writes from now on.
func (p *partition) fallBehind() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.markStale()
	p.since = time.Now()
}

// currentGeneration returns the current generation, to be passed to cover.
func (p *partition) currentGeneration() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.generation
}

// cover records that this copy has everything that a peer had, and whether the peer's
// copy was complete. It does nothing if the copy was marked stale since that generation.
func (p *partition) cover(peer p2p.NodeID, whole bool, generation int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.ready() && p.generation == generation {
		p.covered[peer] = p.covered[peer] || whole
		p.whole = p.whole || whole
	}
}

// hasMet reports whether this copy has caught up with a peer's. The caller holds mu.
func (p *partition) hasMet(peer p2p.NodeID) bool {
	_, met := p.covered[peer]
	return met
}

// wasComplete is like hasMet, for a peer whose copy was complete.
func (p *partition) wasComplete(peer p2p.NodeID) bool { return p.covered[peer] }

// vectorDigest returns a hash that is equal for equal vectors and never 0.
func (p *partition) vectorDigest() uint64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.digest == 0 {
		p.digest = xxh3.Hash(p.vector.Append(nil)) | 1
	}
	return p.digest
}

func (p *partition) beginTransfer(from p2p.NodeID, now time.Time) *inspect.Progress {
	t := inspect.NewProgress(from, now)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.transfer = t
	return t
}

func (p *partition) endTransfer() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.transfer = nil
}

func (p *partition) ready() bool { return p.caughtUp.Load() }

// open allows reads from the copy, unless it was marked stale since that generation.
func (p *partition) open(generation int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.generation == generation {
		p.caughtUp.Store(true)
		p.lost.Store(false)
	}
}

// seenBy is the causal context of a partition within an uncommitted engine batch: the
// applied dots and those that the engine batch adds.
type seenBy struct {
	applied *causal.Vector
	adding  causal.Vector
}

// Contains implements causal.Context.
func (s *seenBy) Contains(d causal.Dot) bool {
	return s.applied.Contains(d) || s.adding.Contains(d)
}

// next returns the sequence number after a replica's last.
func (s *seenBy) next(r causal.Replica) uint64 {
	return max(s.applied.Max(r), s.adding.Max(r)) + 1
}
