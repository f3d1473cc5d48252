package fanout

import (
	"cmp"
	"slices"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/store"
	"grapevine/store/watermark"
)

// item is a change whose consequences are not known to be written.
type item struct {
	seq  uint64
	seen store.Seen
	keys []store.Key // only those with consequences
	read time.Time
	span *watermark.Span // while it holds the watermarks back
	// replayed, takenOver and tried mean that the consequences may already be written: by
	// this node before its restart, by the former leader of the partition, or in part by an
	// attempt that failed.
	replayed  bool
	takenOver bool
	tried     bool
	// everywhere means that every owner processes the change, not only the leader: see
	// needsEveryOwner.
	everywhere bool
	// tombstones are the author post rows of the posts that the change deleted. Once the posts'
	// other rows are removed, the item is rescheduled for when the tombstones may be removed too.
	// It is also rescheduled while it has postponed keys, whose derivation returned errPostponed.
	tombstones, postponed []store.Key
	due                   time.Time
	done                  bool
	duplicate             *item // an earlier log entry for the same write
}

// endSpan is called with Worker.mu held.
func (it *item) endSpan() {
	it.span.End()
	it.span = nil
}

// backlog holds the items in log order. The durable cursor stays before the first of
// them.
type backlog struct {
	items     []*item // ascending by seq; some after the first may be done
	undone    int
	bySeen    map[store.Seen]*item
	announced recent // writes that another node announced before they were applied here, or while this node was leader
	settled   recent // other writes that were announced before they were read from the log
	read      uint64 // the last change read
	begun     bool   // begin was called, and read is valid
	replayed  bool   // all changes that were in the log at startup have been read
}

func newBacklog() *backlog {
	return &backlog{bySeen: map[store.Seen]*item{}, announced: newRecent(maxAnnounced), settled: newRecent(maxSettled)}
}

func (b *backlog) begin(after uint64) { b.read, b.begun = after, true }

func (b *backlog) len() int { return b.undone }

// cursor returns the last change up to which everything is done.
func (b *backlog) cursor() uint64 {
	if len(b.items) > 0 {
		return b.items[0].seq - 1
	}
	return b.read
}

// add returns a new item for a change that was read, or nil if there is nothing to do: the change
// has no consequences, a previous owner has derived them, or another node has announced them.
// Nobody announces the rows of a snapshot, or a change for which needsEveryOwner is true.
func (b *backlog) add(c store.Change, now time.Time) *item {
	if b.read = c.Seq; c.Done > deriving {
		return nil
	}
	keys, seen := consequential(c.Keys), writeOf(c)
	everywhere := seen.Dot.IsZero() || slices.ContainsFunc(keys, needsEveryOwner)
	if len(keys) == 0 || !everywhere && b.settled.has(seen) {
		return nil
	}
	it := &item{seq: c.Seq, seen: seen, keys: keys, read: now, replayed: !b.replayed, takenOver: !c.Inherited.IsZero(), everywhere: everywhere}
	b.items, b.undone = append(b.items, it), b.undone+1
	if !everywhere {
		it.duplicate = b.bySeen[seen]
		b.bySeen[seen] = it
	}
	return it
}

// writeOf returns the write that a change stands for. Its dot is zero for the rows of a snapshot.
func writeOf(c store.Change) store.Seen {
	return store.Seen{Partition: c.Partition, Dot: cmp.Or(c.Dot, c.Inherited)}
}

// needsEveryOwner reports whether a row's consequences depend on other rows that some owners may
// not have received yet: competing claims to a name, a block and the relations it forbids, an
// account's deletion and its late writes.
func needsEveryOwner(k store.Key) bool { return schema.KindOf(k.Family).ForEveryOwner() }

// partsOf divides the change that stores a remote post. Every owner must process its alias, but the post has the same
// consequences as a member's, which only the leader need write. Other changes stay whole.
func partsOf(c store.Change) []store.Change {
	isAlias := func(k store.Key) bool { return k.Family == schema.FamilyAlias }
	isPost := func(k store.Key) bool { return k.Family == schema.FamilyAuthorPost }
	if writeOf(c).Dot.IsZero() || !slices.ContainsFunc(c.Keys, isAlias) || !slices.ContainsFunc(c.Keys, isPost) {
		return []store.Change{c}
	}
	post, aliases := c, c
	post.Keys = slices.DeleteFunc(slices.Clone(c.Keys), isAlias)
	aliases.Keys = slices.DeleteFunc(slices.Clone(c.Keys), func(k store.Key) bool { return !isAlias(k) })
	return []store.Change{post, aliases}
}

// finish removes an item.
func (b *backlog) finish(it *item) {
	if it.done {
		return
	}
	it.done = true
	it.endSpan()
	b.undone--
	for len(b.items) > 0 && b.items[0].done {
		b.items[0], b.items = nil, b.items[1:]
	}
	if len(b.items) > 2*b.undone+readChunk { // finished items have piled up behind a slow one
		b.items = slices.DeleteFunc(b.items, func(it *item) bool { return it.done })
	}
	if b.bySeen[it.seen] == it {
		delete(b.bySeen, it.seen)
	}
}

// handleAnnouncement processes another node's announcement that the consequences of a write are
// written. It finishes the write's items and returns the newest of them. If there are none, it
// returns nil and remembers the write until it is read. applied reports whether the write is
// already in this node's log.
func (b *backlog) handleAnnouncement(seen store.Seen, applied func(store.Seen) bool, now time.Time) (last *item) {
	last = b.bySeen[seen]
	switch {
	case last != nil:
	case applied(seen):
		b.settled.add(seen, now)
	default:
		b.announced.add(seen, now)
	}
	for it := last; it != nil; it = it.duplicate {
		b.finish(it)
	}
	return last
}

// caughtUp records that the log was read to its end. Writes settled before the previous
// call have been read by now and can be forgotten.
func (b *backlog) caughtUp() {
	b.replayed = true
	b.settled.rotate()
}

// consequential returns the keys that have consequences. The caller must not modify the result.
func consequential(keys []store.Key) (found []store.Key) {
	for i, k := range keys {
		switch {
		case !schema.KindOf(k.Family).HasConsequences():
		case found == nil:
			found = keys[i : i+1 : i+1]
		default:
			found = append(found, k)
		}
	}
	return slices.Clip(found)
}

// Limits on the remembered announcements, in writes.
const (
	maxAnnounced = 32_768
	// maxSettled allows for a node that is behind in reading its log: each of two other owners may
	// announce a whole backlog (Config.MaxPending) that is still unread here.
	maxSettled = 200_000
)

// recent is a bounded set of writes in two generations. When the newer one is full, the
// older is dropped, so at least the newest size/2 writes are remembered.
type recent struct {
	current, previous map[store.Seen]time.Time // when each was added
	size              int                      // maximum size of both generations together
}

func newRecent(size int) recent { return recent{size: size} }

// when returns the zero time for a write that is not in the set.
func (r *recent) when(s store.Seen) time.Time { return cmp.Or(r.current[s], r.previous[s]) }

func (r *recent) has(s store.Seen) bool { return !r.when(s).IsZero() }

func (r *recent) add(s store.Seen, now time.Time) {
	if r.has(s) {
		return
	}
	if len(r.current) >= r.size/2 {
		r.rotate()
	}
	if r.current == nil {
		r.current = map[store.Seen]time.Time{}
	}
	r.current[s] = now
}

// rotate drops the older generation and starts a new one.
func (r *recent) rotate() { r.previous, r.current = r.current, nil }
