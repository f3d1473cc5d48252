package timeline

import (
	"bytes"
	"cmp"
	"slices"
	"sync"

	"github.com/zeebo/xxh3"

	"grapevine/services/platform/schema"
	"grapevine/store"
	"grapevine/store/fault"
)

const (
	// maxEntries is the maximum number of ids in a view. It is more than a stream reads at once.
	maxEntries = 320
	// maxArrivals is the number of changes that a view can be behind before it is built again.
	maxArrivals = 1 << 16
	// top is greater than every id.
	top = "~"
)

// postID is an id without a pointer, so that the garbage collector skips the views' entries.
type postID [26]byte

func (a postID) compare(b postID) int { return bytes.Compare(a[:], b[:]) }

func compareTo(a postID, id string) int { return cmp.Compare(string(a[:]), id) }

// view is the newest posts of the accounts that a reader follows, in memory. It is discarded when the
// follows change.
//
// Its invariant: for each partition whose term is still the one in terms, ids has every post from floor
// on that had arrived at position.
type view struct {
	reader  string
	authors []string     // grouped by partition
	ends    []int        // where each group ends in authors
	slots   []store.Slot // one slot of each group's partition
	hashes  []uint64     // of the authors, sorted
	// answerable has the slots of the authors and the reader if the view is concise: it then lacks the replies to others.
	answerable []store.Slot

	busy     chan struct{} // a lock for the rest, which is held during a merge
	terms    []uint64      // by group; 0 if its posts may be missing
	position uint64        // in the arrivals
	floor    string        // top if nothing is known, and "" if everything is
	ids      []postID      // ascending
}

func viewOf(reader string, authors []string, partitionOf func(store.Slot) store.Partition) *view {
	slices.SortStableFunc(authors, func(a, b string) int { return cmp.Compare(slotOf(a), slotOf(b)) })
	v := &view{reader: reader, authors: authors, hashes: make([]uint64, len(authors)), busy: make(chan struct{}, 1), floor: top}
	for i, author := range authors {
		if v.hashes[i] = xxh3.HashString(author); i+1 == len(authors) || partitionOf(slotOf(author)) != partitionOf(slotOf(authors[i+1])) {
			v.ends, v.slots = append(v.ends, i+1), append(v.slots, slotOf(author))
		}
	}
	slices.Sort(v.hashes)
	v.terms = make([]uint64, len(v.slots))
	return v
}

// size estimates the memory of a full view.
func (v *view) size() int { return 256 + 96*len(v.authors) + maxEntries*len(postID{}) }

// authorsIn returns the authors of some groups.
func (v *view) authorsIn(selected func(group int) bool) (authors []string) {
	from := 0
	for group, to := range v.ends {
		if selected(group) {
			authors = append(authors, v.authors[from:to]...)
		}
		from = to
	}
	return authors
}

// update applies the new arrivals, or empties the view if it may have missed some. terms are the current
// ones. A partition without one is left alone: it is merged on read, and may return with its former term.
func (v *view) update(terms []uint64, log *arrivals) {
	news, end, complete := log.since(v.position)
	for group, term := range terms {
		complete = complete && (term == 0 || term == v.terms[group] || fault.KeepViews.IsOn())
	}
	if v.position = end; !complete || v.floor == top {
		v.floor, v.ids = top, v.ids[:0]
		return
	}
	for i := range news {
		if _, followed := slices.BinarySearch(v.hashes, news[i].author); followed {
			v.apply(&news[i])
		}
	}
}

// takes reports whether the post of an author post row belongs in the timeline, or comes after too many others. The reader's own replies all belong.
func (v *view) takes(listed store.Entry, read int) bool {
	isAllowed := v.answerable == nil || read >= maxSkippedReplies || schema.First(listed.Key) == v.reader || v.allows(schema.AnsweredBy(listed))
	return isAllowed && (read >= maxSkipped || schema.ReadersOf(listed).Include(v.reader))
}

func (v *view) allows(answered schema.Answered) bool {
	return v.answerable == nil || answered == nil || slices.ContainsFunc(answered, func(slot store.Slot) bool {
		_, found := slices.BinarySearch(v.answerable, slot)
		return found
	})
}

func (v *view) apply(a *arrival) {
	at, has := slices.BinarySearchFunc(v.ids, a.id, postID.compare)
	switch listed := a.readers.Include(v.reader) && v.allows(a.answered); {
	case has && !listed:
		v.ids = slices.Delete(v.ids, at, at+1)
	case has || !listed || compareTo(a.id, v.floor) < 0:
	case fault.SkipLatePosts.IsOn() && at < len(v.ids):
	case len(v.ids) < maxEntries:
		v.ids = slices.Insert(v.ids, at, a.id)
	default: // the oldest makes room, which may be the new one
		if at > 0 {
			copy(v.ids, v.ids[1:at])
			v.ids[at-1] = a.id
		}
		v.floor = string(v.ids[0][:])
	}
}

// page returns the ids that a union asks for, in its order, or false if the view may lack some.
func (v *view) page(u *union) (ids []string, covered bool) {
	at, has := slices.BinarySearchFunc(v.ids, u.after, compareTo)
	var found []postID
	switch {
	case !u.older && has:
		found, covered = v.ids[at+1:min(at+1+u.limit, len(v.ids))], true
	case !u.older:
		found, covered = v.ids[at:min(at+u.limit, len(v.ids))], u.after >= v.floor
	default:
		if u.after == "" {
			at = len(v.ids)
		}
		found, covered = v.ids[max(at-u.limit, 0):at], at >= u.limit || v.floor == ""
	}
	if !covered {
		return nil, false
	}
	joined := make([]byte, 0, len(found)*len(postID{}))
	for i := range found {
		joined = append(joined, found[i][:]...)
	}
	for rest := string(joined); rest != ""; rest = rest[len(postID{}):] {
		ids = append(ids, rest[:len(postID{})])
	}
	if u.older {
		slices.Reverse(ids)
	}
	return ids, true
}

// leadsTo reports whether the view should be extended for a page that it does not cover: it is empty, or
// the page begins in it and there is room.
func (v *view) leadsTo(u *union) bool {
	return v.floor == top || u.older && (u.after == "" || u.after >= v.floor) && len(v.ids) < maxEntries
}

// below returns a union for up to n ids that come next.
func (v *view) below(n int) union {
	more := union{after: v.floor, older: true, limit: min(n, maxEntries-len(v.ids)), home: v}
	if v.floor == top {
		more.after = ""
	}
	return more
}

// extend adds the result of below, which has the posts of the partitions that have a term.
func (v *view) extend(more *union, terms []uint64) {
	copy(v.terms, terms)
	older := make([]postID, len(more.ids))
	for i, id := range more.ids {
		copy(older[len(older)-1-i][:], id)
	}
	if v.ids, v.floor = slices.Concat(older, v.ids), ""; more.full() {
		v.floor = string(older[0][:])
	}
}

// arrival is a change to an author's list of posts.
type arrival struct {
	author   uint64 // its hash
	id       postID
	readers  schema.Readers
	answered schema.Answered
}

// arrivals holds the newest changes to the lists of all authors, in the order in which they reached this
// node. A view takes those that concern it when it is read, so a post costs the same however many
// follow its author.
type arrivals struct {
	mu  sync.Mutex
	all []arrival // an element never changes
	end uint64    // the position after the last
}

// Listen is a store.Listener. It must get the change stream from the first use of the Service on.
func (s *Service) Listen(e store.Event) {
	for _, row := range e.Rows {
		if row.Key.Family == schema.FamilyAuthorPost {
			author, id, _ := schema.Split(row.Key)
			a := arrival{author: xxh3.HashString(author), readers: schema.ReadersOf(row), answered: schema.AnsweredBy(row)}
			copy(a.id[:], id)
			s.arrivals.add(a)
		}
	}
}

func (l *arrivals) add(a arrival) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.all = append(l.all[max(len(l.all)+1-maxArrivals, 0):], a)
	l.end++
}

// since returns the arrivals from a position on and the position after them, or false if some were dropped.
func (l *arrivals) since(position uint64) (news []arrival, end uint64, complete bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if n := l.end - position; n <= uint64(len(l.all)) {
		return l.all[len(l.all)-int(n):], l.end, true
	}
	return nil, l.end, false
}
