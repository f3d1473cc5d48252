package blocks

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"grapevine/p2p"
	"grapevine/p2p/bulk"
	"grapevine/store"
	"grapevine/store/fault"
	"grapevine/store/ring"
)

const (
	tickInterval = 5 * time.Second
	// passEvery is the interval between passes over all blocks. An incomplete pass is retried after
	// passRetry.
	passEvery = time.Hour
	passRetry = 30 * time.Second
	// kickPause is the minimum interval between passes started by kick.
	kickPause = 200 * time.Millisecond
	// unusedGrace is how long an unreferenced block is kept, since its file may still be uploading.
	unusedGrace = 24 * time.Hour
	// minReachableTime is how long all members must have been reachable before a block is deleted,
	// since an absent member may know of a reference.
	minReachableTime = time.Hour
	// usedPage is the maximum number of references read at once.
	usedPage = 1000
	// maxConcurrentCopies is the maximum number of blocks copied at once.
	maxConcurrentCopies = 4
)

// passRequest identifies a pass over all blocks that a caller is waiting for.
type passRequest struct {
	ring  uint64 // the digest of the placement
	final bool   // the placement is the current one, not a future one
}

// progress is how far a pass has come.
type progress int

const (
	unfinished progress = iota
	fetchedAll          // it has the blocks that it should have, as far as reachable nodes do
	sentAll             // it has also handed over all others
)

// Run reconciles the blocks on this node with those that it should hold, until ctx ends. It checks
// all blocks hourly and when the ring changes; Changed handles changes in between.
func (s *Store) Run(ctx context.Context) {
	tick := time.NewTicker(tickInterval)
	defer tick.Stop()
	var reachableSince, began, probed, due time.Time
	var last uint64
	retry := passRetry
	for {
		kicked := false
		select {
		case <-ctx.Done():
			return
		case <-s.kicks:
			kicked = true
		case <-tick.C:
		}
		s.cfg.Cache.SetReserve(2 * s.reserve.Load()) // owned blocks take priority over cached ones
		r := s.cfg.Ring()
		if r == nil {
			continue
		}
		now := time.Now()
		if !s.allReachable(r) {
			reachableSince = now
		}
		if s.needsPass.Swap(false) && due.After(now.Add(passRetry)) {
			due = now.Add(passRetry)
		}
		if id := s.unfetched.Load(); id != nil && now.Sub(probed) >= passRetry {
			if probed = now; s.obtain(ctx, *id) == nil {
				due = now
			}
		}
		ringChanged := r.Digest() != last
		if !ringChanged && now.Before(due) && (!kicked || now.Sub(began) < kickPause) {
			continue
		}
		s.updateReserve()
		s.unfetched.Store(nil)
		last, began = r.Digest(), now
		if s.pass(ctx, r, now.Sub(reachableSince) >= minReachableTime) {
			due, retry = now.Add(passEvery), passRetry
		} else {
			due, retry = now.Add(retry), min(2*retry, passEvery)
		}
	}
}

// allReachable reports whether all members of the ring are reachable.
func (s *Store) allReachable(r *ring.Ring) bool {
	return !slices.ContainsFunc(r.View().Members(), func(m ring.Member) bool { return m.State != ring.Gone && !s.alive(m.Node) })
}

// kick makes Run start a pass now.
func (s *Store) kick() {
	select {
	case s.kicks <- struct{}{}:
	default:
	}
}

// Ready reports whether this node has every block that its rows reference and that a reachable node
// can supply, so that it can count as an owner. The first call starts the check.
func (s *Store) Ready(now *ring.Ring) bool {
	return s.requestPass(passRequest{now.Digest(), true}, fetchedAll)
}

// HandedOver reports whether all of this node's blocks are on their owners according to next, a
// placement without this node. final means that next is already in effect. The first call starts
// copying the blocks that the owners lack.
func (s *Store) HandedOver(next *ring.Ring, final bool) bool {
	s.mu.Lock()
	s.leave = next
	s.mu.Unlock()
	return s.requestPass(passRequest{next.Digest(), final}, sentAll)
}

// Stay undoes HandedOver: this node keeps and fetches the blocks of the current placement again.
func (s *Store) Stay() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.leave = nil
}

// requestPass requests a pass, and reports whether one that started after the first such request
// has come far enough.
func (s *Store) requestPass(l passRequest, enough progress) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.wanted != l {
		s.wanted, s.reached = l, unfinished
		s.generation++
	}
	if s.reached < enough {
		s.kick()
	}
	return s.reached >= enough
}

// pass checks all blocks that this node has or should have, in ID order. It reports whether it
// completed all its work.
func (s *Store) pass(ctx context.Context, r *ring.Ring, mayRemove bool) bool {
	s.mu.Lock()
	call, place := s.generation, r
	if s.leave != nil {
		place = s.leave
	}
	s.mu.Unlock()
	w := &walk{s: s, ring: place, final: place.Digest() == r.Digest(), mayRemove: mayRemove, more: true}
	for first := range 256 {
		if err := w.group(ctx, byte(first)); err != nil {
			if ctx.Err() == nil {
				s.cfg.Log.Warn("could not check file blocks; will retry", "error", err)
			}
			return false
		}
	}
	for _, id := range s.lost.all() {
		s.lost.remove(id)
	}
	s.missing.Store(w.missing.Load())
	for _, id := range w.lost.all() {
		if s.lost.add(id) && s.cfg.Disk.Has(id) {
			s.forgetLoss(id)
		}
	}
	reached := w.progress()
	if reached < sentAll {
		s.cfg.Log.Debug("could not copy some file blocks; will retry", "blocks", w.unfetched.Load()+w.unsent.Load())
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.generation == call && s.wanted == (passRequest{place.Digest(), w.final}) {
		s.reached = max(s.reached, reached)
	}
	return reached == sentAll && w.missing.Load() == 0
}

// Missing returns the number of referenced blocks that this node should have but could not fetch in
// its last pass.
func (s *Store) Missing() int64 { return max(0, s.missing.Load()) }

// Bytes returns the size of the blocks on this node's disk.
func (s *Store) Bytes() int64 { return s.metrics.total().Bytes }

// walk is a pass over all blocks.
type walk struct {
	s         *Store
	ring      *ring.Ring
	final     bool // ring is the current placement
	mayRemove bool
	unfetched atomic.Int64 // blocks that could not be fetched because nodes are unreachable or this one is full
	unsent    atomic.Int64 // blocks that could not be handed over because owners are unreachable or full
	missing   atomic.Int64 // referenced blocks that no reachable node has, or whose fetch failed
	lost      blockSet

	ahead []store.BlockID // referenced blocks that were read ahead
	next  store.BlockID   // the ID at which reading continues
	more  bool
}

func (w *walk) progress() progress {
	switch {
	case w.unfetched.Load() > 0:
		return unfinished
	case w.unsent.Load() > 0:
		return fetchedAll
	}
	return sentAll
}

// used returns the referenced blocks whose IDs begin with the given byte. It is called for each
// byte in ascending order.
func (w *walk) used(first byte) (used []store.BlockID, err error) {
	for {
		end := slices.IndexFunc(w.ahead, func(id store.BlockID) bool { return id[0] > first })
		if end >= 0 {
			used, w.ahead = append(used, w.ahead[:end]...), w.ahead[end:]
			return used, nil
		}
		used, w.ahead = append(used, w.ahead...), nil
		if !w.more {
			return used, nil
		}
		if w.ahead, w.more, err = w.s.cfg.Used(w.next, usedPage); err != nil {
			return nil, err
		}
		if n := len(w.ahead); n > 0 {
			w.next, w.more = after(w.ahead[n-1], w.more)
		}
	}
}

// after returns the ID that follows id, and false if there is none.
func after(id store.BlockID, more bool) (store.BlockID, bool) {
	for i := len(id) - 1; i >= 0; i-- {
		id[i]++
		if id[i] != 0 {
			return id, more
		}
	}
	return id, false
}

// group processes the blocks whose IDs begin with the given byte.
func (w *walk) group(ctx context.Context, first byte) error {
	held, err := w.s.cfg.Disk.List(first)
	if err != nil {
		return err
	}
	w.s.metrics.recount(first, held)
	used, err := w.used(first)
	if err != nil {
		return err
	}
	copies, copying := errgroup.WithContext(ctx)
	copies.SetLimit(maxConcurrentCopies)
	for _, id := range used {
		_, has := find(held, id)
		if w.s.stores(w.ring, w.ring.PartitionOf(id.Slot())) && (!has || w.s.stillUnreadable(id)) {
			copies.Go(func() error { return w.fetch(copying, id) })
		}
	}
	if err := copies.Wait(); err != nil {
		return err
	}
	strays := map[store.Partition][]Held{}
	for _, h := range held {
		p := w.ring.PartitionOf(h.ID.Slot())
		_, isUsed := slices.BinarySearchFunc(used, h.ID, compare)
		switch {
		case !w.s.stores(w.ring, p):
			strays[p] = append(strays[p], h)
		case !isUsed && w.final && w.mayRemove && time.Since(h.Since) > unusedGrace && w.s.cfg.Serves(p):
			if err := w.s.drop(h); err != nil {
				return err
			}
		}
	}
	for p, strays := range strays {
		if err := w.handOver(ctx, p, strays); err != nil {
			return err
		}
	}
	return nil
}

func compare(a, b store.BlockID) int { return bytes.Compare(a[:], b[:]) }

func find(held []Held, id store.BlockID) (int, bool) {
	return slices.BinarySearchFunc(held, id, func(h Held, id store.BlockID) int { return compare(h.ID, id) })
}

// stores reports whether this node is an owner of a partition, or is becoming one.
func (s *Store) stores(r *ring.Ring, p store.Partition) bool {
	return r.Owns(s.self, p) || slices.Contains(r.FutureOwners(p), s.self)
}

// fetch gets a block that this node should have. It returns only the error of ctx.
func (w *walk) fetch(ctx context.Context, id store.BlockID) error {
	err := w.s.obtain(ctx, id)
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case err == nil:
		return nil
	case errors.Is(err, errHolderAway): // it may be lost, so a change of the ring must not wait for it
		w.s.unfetched.Store(&id)
	case !errors.Is(err, store.ErrNotFound):
		w.unfetched.Add(1)
		w.s.unfetched.Store(&id)
	default:
		w.lost.add(id)
	}
	w.missing.Add(1)
	return nil
}

// obtain fetches a block from another node and stores it locally.
func (s *Store) obtain(ctx context.Context, id store.BlockID) error {
	if fault.SkipBlockCopies.IsOn() || s.isPurged(id) {
		return nil
	}
	data, err := s.fetch(ctx, id)
	if err != nil {
		return err
	}
	if err := s.putLocal(id, data); err != nil {
		return err
	}
	s.metrics.fetched.Inc()
	return nil
}

// handOver copies blocks of a partition to the owners that lack them. Once all owners have them, it
// removes the local copies, unless this node is still an owner.
func (w *walk) handOver(ctx context.Context, p store.Partition, strays []Held) error {
	owners := w.ring.Owners(p)
	if len(owners) == 0 || slices.ContainsFunc(owners, func(o p2p.NodeID) bool { return !w.s.alive(o) }) {
		w.unsent.Add(int64(len(strays)))
		return nil
	}
	// A full owner must not keep this node from dropping the blocks that it already has.
	unsent := map[store.BlockID]bool{}
	for _, owner := range owners {
		lacking, err := w.s.lacking(ctx, owner, strays)
		if err != nil {
			lacking = strays
		}
		for _, h := range lacking {
			if err == nil {
				err = w.s.send(ctx, owner, h.ID)
			}
			if err != nil {
				unsent[h.ID] = true
			}
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err != nil {
			w.s.cfg.Log.Debug("could not hand off file blocks; will retry", "to", owner.Short(), "error", err)
		}
	}
	w.unsent.Add(int64(len(unsent)))
	for _, h := range strays {
		if !w.final || unsent[h.ID] {
			continue
		}
		if err := w.s.drop(h); err != nil {
			return err
		}
	}
	return nil
}

// send sends a block to another node.
func (s *Store) send(ctx context.Context, node p2p.NodeID, id store.BlockID) error {
	data, err := s.getLocal(id)
	if isDamaged(err) || errors.Is(err, store.ErrNotFound) {
		return nil // there is no good local copy to lose
	}
	if err != nil {
		return err
	}
	ctx, cancel := bulk.WithTimeout(ctx, callTimeout)
	defer cancel()
	_, err = s.call(ctx, node, protoPut, data)
	return err
}

// Changed notifies the store that references to blocks may have been added or removed. It fetches
// the referenced blocks that are missing locally, and starts the one-day grace period of
// unreferenced ones.
func (s *Store) Changed(ctx context.Context, ids []store.BlockID) error {
	r := s.cfg.Ring()
	if r == nil {
		return store.ErrUnavailable
	}
	copies, ctx := errgroup.WithContext(ctx)
	copies.SetLimit(maxConcurrentCopies)
	for _, id := range ids {
		if !s.stores(r, r.PartitionOf(id.Slot())) {
			continue
		}
		used, _, err := s.cfg.Used(id, 1)
		if err != nil {
			_ = copies.Wait() // err is the error to report
			return err
		}
		isUsed, has := len(used) > 0 && used[0] == id, s.cfg.Disk.Has(id)
		switch {
		case isUsed && !has:
			copies.Go(func() error {
				if s.obtain(ctx, id) != nil {
					s.needsPass.Store(true)
				}
				return ctx.Err()
			})
		case !isUsed && !has:
			s.forgetLoss(id)
		case !isUsed && has:
			if err := s.cfg.Disk.Renew(id); err != nil {
				s.cfg.Log.Debug("a block may be removed early", "block", id, "error", err)
			}
		}
	}
	return copies.Wait()
}
