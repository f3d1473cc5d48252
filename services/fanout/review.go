package fanout

import (
	"context"
	"fmt"
	"slices"
	"time"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/store"
)

// A removal ends only the births that its coordinator knows. So if two nodes both acted as leader
// and put a reverse index row twice, it may outlive its source. The consequences of an earlier
// action may also remove the reverse index row of a later one. Therefore every owner of either row
// compares the two again, some time after it receives a change to one. DESIGN.md explains why the
// last comparison leaves them consistent.

// reviewer is the name of the review's cursor in the change log.
const reviewer = "mirrors" // stored, so it keeps this name

const (
	reviewInterval = time.Second      // between rounds, while pairs are waiting
	reviewSave     = 10 * time.Second // between saves of the cursor, while it advances
	reviewChunk    = 256              // pairs read at once
)

// pair holds the keys of a source row and its reverse index row: see schema.Pair.
type pair struct{ source, reverse store.Key }

func pairOf(k store.Key) (p pair, ok bool) {
	p.source, p.reverse, ok = schema.Pair(k)
	return p, ok
}

// reviewedWith returns the pair in which a row is reviewed, if any. For the entry of a reply or a
// mention, the source is its post.
func reviewedWith(k store.Key) pair {
	if schema.KindOf(k.Family).NamesActor() {
		return pair{schema.Post(schema.Other(k)), k}
	}
	p, _ := pairOf(k)
	return p
}

// matchSource returns the mutation that makes the reverse index row match the source.
func (p pair) matchSource(source crdt.Row) store.Mutation {
	if notifies(p.reverse) || p.reverse.Family == schema.FamilySubscriber { // these need the time of the action
		return reverse(p.reverse, source)
	}
	return present(p.reverse, source.Exists())
}

// reviewItem is a row that changed on this node: one of a pair to compare or, if it has no pair, an
// edit or a row that may be orphaned.
type reviewItem struct {
	pair
	changed store.Key
	seq     uint64
	seen    store.Seen
	due     time.Time
}

// review reads the change log with a cursor of its own, behind the worker.
type review struct {
	worker  *Worker
	items   []reviewItem // waiting for review
	after   uint64       // the last change read
	more    bool         // the log was not read to its end
	saved   uint64       // the durable cursor
	savedAt time.Time
}

// newReview returns a review that continues from the saved cursor.
func newReview(ctx context.Context, w *Worker) (*review, error) {
	after, err := w.cfg.Log.Cursor(ctx, reviewer)
	if err != nil {
		return nil, fmt.Errorf("reverse index repair cursor: %w", err)
	}
	r := &review{worker: w, after: after, more: true, saved: noCursor}
	r.save(ctx)
	return r, nil
}

// run compares pairs until ctx ends. The rest is done after the next start.
// It does not use logtail, which cannot stop reading in mid-chunk when too many pairs wait.
func (r *review) run(ctx context.Context) {
	appended, stop := r.worker.cfg.Log.Appended()
	defer stop()
	urgent, stopUrgent := r.worker.cfg.Log.Appended(reviewed...)
	defer stopUrgent()
	for ctx.Err() == nil {
		if !r.more && len(r.items) == 0 && r.cursor() == r.saved {
			select {
			case <-ctx.Done():
			case <-appended:
			}
		}
		if r.readFor(ctx, reviewInterval, urgent); ctx.Err() == nil {
			r.reviewDue(ctx)
			r.save(ctx)
		}
	}
}

// readFor reads the log after d has passed, and meanwhile whenever urgent fires: under load, the
// log keeps less than one reviewInterval of changes in memory.
func (r *review) readFor(ctx context.Context, d time.Duration, urgent <-chan struct{}) {
	for over := time.After(d); ; r.read(ctx) {
		select {
		case <-urgent:
		case <-over:
			r.read(ctx)
			return
		case <-ctx.Done():
			return
		}
	}
}

// reviewed lists the families whose changes need a review, in ascending order.
var reviewed = func() (families []store.Family) {
	for f, kind := range schema.Kinds() {
		if _, paired := pairOf(store.Key{Family: f}); paired || kind.NamesActor() || mayBeOrphaned(f) || f == schema.FamilyEdit {
			families = append(families, f)
		}
	}
	return families
}()

func isReviewed(f store.Family) bool {
	_, is := slices.BinarySearch(reviewed, f)
	return is
}

// read reads changes until the end of the log, or until too many pairs are waiting.
func (r *review) read(ctx context.Context) {
	for r.more = true; r.more; {
		changes, err := r.worker.cfg.Log.Changes(ctx, r.after, readChunk)
		if err != nil {
			return // the worker reads the same log, and logs the error
		}
		for _, c := range changes {
			if len(r.items) >= r.worker.cfg.MaxPending {
				return
			}
			r.note(c)
		}
		r.more = len(changes) > 0
	}
}

// note queues the review items for a change. It skips what a previous owner has
// reviewed, and hints, which their owners will review.
func (r *review) note(c store.Change) {
	r.after = c.Seq
	if c.Done > reviewing || r.worker.cfg.Hinted(c.Partition) {
		return
	}
	for _, k := range c.Keys {
		if !isReviewed(k.Family) {
			continue
		}
		now, wait := time.Now(), r.worker.cfg.TakeOver
		if !r.worker.cfg.Leads(c.Partition) {
			wait *= 2 // the leader usually repairs the pair first
		}
		r.items = append(r.items, reviewItem{pair: reviewedWith(k), changed: k, seq: c.Seq, seen: writeOf(c), due: now.Add(wait)})
	}
}

// reviewDue checks and repairs the rows that are due.
func (r *review) reviewDue(ctx context.Context) {
	var pairs, edits, singles []reviewItem
	now := time.Now()
	r.items = slices.DeleteFunc(r.items, func(l reviewItem) bool {
		switch {
		case now.Before(l.due) || r.worker.cfg.Lags(l.seen.Partition) || !r.workerDone(l):
			return false
		case l.changed.Family == schema.FamilyEdit:
			edits = append(edits, l)
		case l.pair == pair{}:
			singles = append(singles, l)
		default:
			pairs = append(pairs, l)
		}
		return true
	})
	if len(r.items) == 0 {
		r.items = nil // release memory after a burst
	}
	r.repair(ctx, pairs, r.mismatched)
	r.repair(ctx, edits, r.outdated)
	r.repair(ctx, singles, r.orphans)
}

// workerDone reports whether the worker is done with the change that produced a review item.
func (r *review) workerDone(l reviewItem) bool {
	r.worker.mu.Lock()
	defer r.worker.mu.Unlock()
	return l.seq <= r.worker.backlog.read && r.worker.backlog.bySeen[l.seen] == nil
}

// check returns the items whose rows are wrong, the mutations that repair them, and the items that
// could not be read.
type check func(context.Context, []reviewItem) (wrong []reviewItem, ms []store.Mutation, unread []reviewItem)

// repair repairs what a check finds. Rows that cannot be read or written now are postponed.
func (r *review) repair(ctx context.Context, items []reviewItem, find check) {
	for chunk := range slices.Chunk(items, reviewChunk) {
		wrong, ms, again := find(ctx, chunk)
		if err := r.worker.out.send(ctx, ms, false); err != nil {
			r.worker.cfg.Logger.Debug("could not repair rows; will retry", "rows", len(ms), "err", err)
			again = append(again, wrong...)
		} else {
			r.worker.metrics.repaired.Add(float64(len(ms)))
		}
		for _, l := range again {
			l.due = time.Now().Add(longWaitFactor * r.worker.cfg.TakeOver)
			r.items = append(r.items, l)
		}
	}
}

// mismatched is the check for reverse index rows that do not match their sources, as read from a
// majority.
func (r *review) mismatched(ctx context.Context, items []reviewItem) (mismatched []reviewItem, ms []store.Mutation, unread []reviewItem) {
	mismatched, _, unread = r.compare(ctx, items)
	mismatched, ms, unsure := r.compare(schema.Majority(ctx), mismatched)
	return mismatched, ms, append(unread, unsure...)
}

// outdated is the check for edited posts whose hashtags and mentions do not match their text.
func (r *review) outdated(ctx context.Context, items []reviewItem) (outdated []reviewItem, ms []store.Mutation, unread []reviewItem) {
	revise := func(reads context.Context, id string) ([]store.Mutation, error) {
		d := r.worker.derivation(reads)
		post, err := d.get(schema.Post(id))
		if err != nil || !post.Exists() {
			return nil, err
		}
		return d.revise(id, post)
	}
	for _, l := range items {
		id := schema.First(l.changed)
		some, err := revise(ctx, id)
		if len(some) > 0 {
			some, err = revise(schema.Majority(ctx), id)
		}
		if len(some) > 0 {
			outdated, ms = append(outdated, l), append(ms, some...)
		} else if err != nil && !permanent(err) {
			unread = append(unread, l)
		}
	}
	return outdated, ms, unread
}

// compare is the check for pairs whose rows differ. Unreachable owners do not affect the pairs
// of others.
func (r *review) compare(ctx context.Context, items []reviewItem) (mismatched []reviewItem, ms []store.Mutation, unread []reviewItem) {
	if len(items) == 0 {
		return nil, nil, nil
	}
	keys := make([]store.Key, 0, 2*len(items))
	for _, l := range items {
		keys = append(keys, l.source, l.reverse)
	}
	rows, err := r.worker.cfg.Rows.GetMany(ctx, keys)
	if err != nil {
		return r.compareApart(ctx, items)
	}
	for i, l := range items {
		if m, differ := l.difference(rows[2*i], rows[2*i+1]); differ {
			mismatched, ms = append(mismatched, l), append(ms, m)
		}
	}
	return mismatched, ms, nil
}

// compareApart runs compare separately for each combination of partitions.
func (r *review) compareApart(ctx context.Context, items []reviewItem) (mismatched []reviewItem, ms []store.Mutation, unread []reviewItem) {
	apart := map[[2]store.Partition][]reviewItem{}
	for _, l := range items {
		at := [2]store.Partition{r.worker.cfg.PartitionOf(l.source.Slot), r.worker.cfg.PartitionOf(l.reverse.Slot)}
		apart[at] = append(apart[at], l)
	}
	if len(apart) == 1 {
		return nil, nil, items
	}
	for _, some := range apart {
		u, m, n := r.compare(ctx, some)
		mismatched, ms, unread = append(mismatched, u...), append(ms, m...), append(unread, n...)
	}
	return mismatched, ms, unread
}

// difference returns the mutation that makes the reverse index row match the source, and whether it
// is needed. A removal ends only the births that were read, since later ones come from later
// actions.
func (p pair) difference(source, reverse crdt.Row) (store.Mutation, bool) {
	if p.source.Family == schema.FamilyPost && source.Exists() {
		return store.Mutation{}, false // only its derivation knows where a post belongs
	}
	m := p.matchSource(source)
	if m.Op == store.Remove {
		m.Ends = dots(reverse.Births)
	}
	return m, changes(m, reverse)
}

// cursor returns the last change up to which all pairs were compared.
func (r *review) cursor() uint64 {
	at := r.after
	for _, l := range r.items {
		at = min(at, l.seq-1)
	}
	return at
}

// save stores the cursor durably, at most once per reviewSave. It ignores errors: the worker
// already logs a full disk.
func (r *review) save(ctx context.Context) {
	at := r.cursor()
	if at == r.saved || time.Since(r.savedAt) < reviewSave {
		return
	}
	r.savedAt = time.Now()
	if err := r.worker.cfg.Log.SaveCursor(ctx, reviewer, at); err == nil {
		r.saved = at
	}
}
