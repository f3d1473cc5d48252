package changes

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"maps"
	"slices"

	"github.com/zeebo/xxh3"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/crdt/hlc"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// scan builds the answer to a request: the changes in the log after the reader's marks, and
// snapshot pages. Each row is sent in its current state.
type scan struct {
	s          *Service
	partitions []store.Partition
	marks      position
	moved      []bool // per mark: whether it differs from the request's
	logPos     logPosition
	view       *view

	out  answer
	size int
	last uint64 // the newest change when the scan started
	// synced is the newest change whose predecessors have all reached this node. It is 0 while the
	// backlog is too large to ensure that.
	synced uint64
	// rest reports whether some changes arrived too late for this answer.
	rest bool
	// parts holds the requested partitions that can be served now.
	parts map[store.Partition]*part
	done  map[store.Key]bool // rows included in this answer
}

// part is the state of one partition during a scan.
type part struct {
	id       store.Partition
	applied  *causal.Vector // read before the store view was opened
	number   int            // of the copy
	mark     *mark
	moved    *bool
	included bool // the answer has changes from it
	ahead    bool // its rows in the answer may reflect later changes
}

// errMoved is returned if the node stopped serving a partition during the read.
var errMoved = errors.New("changes: this node no longer serves the partition")

func newScan(s *Service, r request, marks position) *scan {
	return &scan{s: s, partitions: r.Partitions, marks: marks, moved: make([]bool, len(marks)), logPos: r.LogPosition, view: newView(r.Filter, s.cfg.Now)}
}

// next returns the changes that can be sent now.
func (t *scan) next(ctx context.Context) (answer, error) {
	t.begin()
	var fresh []store.Partition
	err := t.s.cfg.Store.View(ctx, func(l store.View) (err error) {
		if t.logPos.After == unknown {
			if t.logPos.After, err = t.find(l); err != nil {
				return err
			}
		}
		fresh, err = t.fresh(l)
		return err
	})
	if err != nil {
		return answer{}, err
	}
	if len(fresh) > 0 {
		t.s.catchUp(ctx, fresh)
	}
	err = t.s.cfg.Store.View(ctx, func(l store.View) error {
		t.view.at(l)
		if len(fresh) > 0 || t.synced == 0 {
			if err := t.follow(l); err != nil {
				return err
			}
		}
		return t.copy(l)
	})
	if err == nil {
		err = t.finish()
	}
	return t.out, err
}

// unknown marks a log position that has yet to be found.
const unknown = 1<<64 - 1

// begin determines which partitions can be served, and whether the log position is valid for them.
func (t *scan) begin() {
	t.out, t.size, t.rest, t.parts, t.done = answer{}, 0, false, map[store.Partition]*part{}, map[store.Key]bool{}
	t.last = t.s.cfg.Store.Last() // read first, so that the copies include these changes
	of := xxh3.New()
	_, _ = of.Write(t.s.boot)
	for i, id := range t.partitions {
		m := &t.marks[i]
		applied, number, ok := t.s.cfg.Store.Copy(id)
		if ok && m.now {
			*m, t.moved[i] = mark{delivered: applied.Clone()}, true
		}
		switch {
		case !ok:
			t.out.Unserved = append(t.out.Unserved, id)
			continue
		case !m.fresh() && !m.complete(applied), !applied.Covers(m.seen()):
			t.out.Lacking = append(t.out.Lacking, id)
			continue
		}
		t.parts[id] = &part{id: id, applied: applied, number: number, mark: m, moved: &t.moved[i]}
		if !m.copying() {
			_, _ = of.Write(binary.AppendUvarint(binary.AppendUvarint(nil, uint64(id)), uint64(number)))
		}
	}
	if id := of.Sum64(); t.logPos.Of != id {
		t.logPos = logPosition{Of: id, After: unknown}
	}
}

// find returns the log position that precedes all changes that the reader has not received. If some
// of them were dropped from the log, their partition needs a new snapshot.
func (t *scan) find(l store.View) (uint64, error) {
	missing, found := map[store.Partition]*causal.Vector{}, map[store.Partition]*causal.Vector{}
	left, at := uint64(0), t.last
	for id, p := range t.parts {
		if p.mark.copying() {
			continue
		}
		if m := p.mark.delivered.Missing(p.applied); !m.Empty() {
			missing[id], found[id] = m, causal.NewVector()
			left += m.Len()
		}
	}
	if left == 0 {
		return at, nil
	}
	err := l.ChangesBack(func(c store.Change) bool {
		if m := missing[c.Partition]; m != nil && m.Contains(c.Dot) && !found[c.Partition].Contains(c.Dot) {
			found[c.Partition].Add(c.Dot)
			left--
			at = min(at, c.Seq-1)
		}
		return left > 0
	})
	for id, m := range missing {
		if !found[id].Covers(m) {
			t.parts[id].mark.resync, *t.parts[id].moved = true, true
		}
	}
	return at, err
}

// isPending reports whether a change still has to be sent to the reader.
func (t *scan) isPending(c store.Change) bool {
	p := t.parts[c.Partition]
	return p != nil && !p.mark.copying() && !p.mark.delivered.Contains(c.Dot)
}

// fresh returns the partitions with new changes that match the reader's filter. If there are too
// many changes, it returns none and sets synced to 0. Changes that do not match are marked as
// delivered.
func (t *scan) fresh(l store.View) (fresh []store.Partition, err error) {
	touched, scanned := map[store.Partition]bool{}, 0
	t.synced = max(t.logPos.After, 1)
	err = l.Changes(t.logPos.After, func(c store.Change) bool {
		t.synced = c.Seq
		if t.isPending(c) {
			if slices.ContainsFunc(c.Keys, func(k store.Key) bool { return t.view.wants(k.Family) }) {
				touched[c.Partition] = true
			} else if len(touched) == 0 {
				t.markDelivered(c)
			}
		}
		if len(touched) == 0 {
			t.logPos.After = c.Seq
		}
		scanned++
		return scanned <= maxScanned
	})
	if scanned > maxScanned {
		t.synced = 0
		return nil, err
	}
	return slices.Sorted(maps.Keys(touched)), err
}

// markDelivered records that the reader has fully received a change.
func (t *scan) markDelivered(c store.Change) {
	if p := t.parts[c.Partition]; !c.Dot.IsZero() {
		p.mark.delivered.Add(c.Dot)
		*p.moved = true
	}
}

// timedChange is a change with the time at which it was made.
type timedChange struct {
	store.Change
	at hlc.Timestamp
}

// follow adds the changes after the log position in timestamp order, because a write may have
// reached this node before an earlier one.
func (t *scan) follow(l store.View) error {
	limit := maxAnswer
	for _, p := range t.parts {
		if p.mark.copying() {
			limit = maxAnswer / 2 // reserve part of the answer for snapshots
		}
	}
	all, more, err := t.collect(l)
	if err != nil {
		return err
	}
	horizon := t.horizon(all)
	for _, c := range all {
		p := t.parts[c.Partition]
		if p.mark.copying() {
			continue
		}
		if t.size >= limit || c.at > horizon {
			if p.ahead, t.rest = true, true; t.size >= limit || t.synced == 0 {
				t.out.Remaining++
			}
			t.logPos.After = min(t.logPos.After, c.Seq-1)
			continue
		}
		for _, k := range c.Keys {
			if t.size > maxAnswer+maxAnswer/2 { // one write may not fit into a message, but a snapshot is paged
				p.mark.resync = true
				break
			}
			if err := t.emit(l, p, k); err != nil {
				return err
			}
		}
		t.markDelivered(c.Change)
	}
	if more {
		t.out.Remaining = max(t.out.Remaining, int(max(t.last, t.logPos.After)-t.logPos.After), 1)
	}
	return nil
}

// horizon returns the time up to which changes can be sent: no earlier change is still in transit
// to this node, or later in the log than the collected ones.
func (t *scan) horizon(all []timedChange) (at hlc.Timestamp) {
	for _, c := range all {
		if c.Seq <= t.synced {
			at = max(at, c.at)
		}
	}
	if n := len(all); t.synced == 0 && n > 0 {
		if at = all[n-1].at; all[0].at+maxDisorder <= at {
			at -= maxDisorder
		}
	}
	return at
}

// maxDisorder is how long after its successor a write may arrive and still be put in order when the
// backlog is large.
const maxDisorder = hlc.Timestamp(1000 << 16) // a second

// collect returns the next pending changes, sorted by time, and whether there are more. It advances
// the log position past them.
func (t *scan) collect(l store.View) (all []timedChange, more bool, err error) {
	scanned := 0
	latest := map[store.Partition]hlc.Timestamp{}
	var failed error
	err = l.Changes(t.logPos.After, func(c store.Change) bool {
		if scanned++; scanned > maxScanned || len(all) == maxCollected {
			more = true
			return false
		}
		t.logPos.After = c.Seq
		if !t.isPending(c) {
			return true
		}
		at, err := t.timeOf(l, c)
		// A removal has no timestamp. Order it after the changes that this node already had.
		if at == 0 {
			at = latest[c.Partition]
		}
		latest[c.Partition] = max(at, latest[c.Partition])
		all, failed = append(all, timedChange{c, at}), err
		return err == nil
	})
	slices.SortStableFunc(all, func(a, b timedChange) int { return cmp.Compare(a.at, b.at) })
	return all, more, errors.Join(err, failed)
}

// timeOf returns when a change was made, 0 if its rows do not show it.
func (t *scan) timeOf(l store.View, c store.Change) (hlc.Timestamp, error) {
	for _, k := range c.Keys {
		if !t.view.wants(k.Family) {
			continue
		}
		row, err := l.Get(k)
		if err != nil {
			return 0, err
		}
		for _, b := range row.Births {
			if b.Dot == c.Dot {
				return b.Time, nil
			}
		}
		for _, f := range row.Fields {
			if f.Dot == c.Dot {
				return f.Time, nil
			}
		}
	}
	return 0, nil
}

// emit adds the current state of a row to the answer.
func (t *scan) emit(l store.View, p *part, k store.Key) error {
	if !t.view.wants(k.Family) || t.done[k] {
		return nil
	}
	t.done[k] = true
	if k.Family == schema.FamilyVote {
		post, _, _ := schema.Split(k)
		if row, err := l.Get(schema.Post(post)); err != nil || !row.Exists() {
			return err // the votes of a deleted post are removed after it
		}
		return t.emit(l, p, schema.Post(post))
	}
	if k.Family == schema.FamilyReach || k.Family == schema.FamilyDiscounted {
		return t.emitModerated(l, p, k)
	}
	row, err := l.Get(k)
	if err != nil {
		return err
	}
	c, above, ok, err := t.view.change(k, row)
	if err != nil || !ok {
		delete(t.done, k) // a later change may have to retract it
		return err
	}
	// Send the parent first, in whatever order the writes reached this node.
	if c.Op == social.OpPut && above.Key != (store.Key{}) && p.isNew(above.Row) {
		if err := t.emit(l, p, above.Key); err != nil {
			return err
		}
	}
	t.add(p, c)
	if c.Op == social.OpPut && p.isNew(row) {
		return t.emitChildren(l, p, k)
	}
	return nil
}

// emitModerated adds objects that were hidden or restored: an account with all its data, a follow
// of such an account, or its vote.
func (t *scan) emitModerated(l store.View, p *part, k store.Key) error {
	t.view.retracting = true
	defer func() { t.view.retracting = false }()
	if k.Family == schema.FamilyDiscounted {
		if _, counted := schema.SplitWithheld(k); counted.Family == schema.FamilyVote || counted.Family == schema.FamilyFollowing && t.view.filter.Public {
			return t.emit(l, p, counted)
		}
	} else if user, what, _ := schema.Split(k); what == schema.ReachStanding {
		return errors.Join(t.emit(l, p, schema.User(user)), t.emitChildren(l, p, schema.User(user)))
	} else if what == schema.ReachFollows && t.view.filter.Public && t.view.wants(schema.FamilyFollowing) {
		p.mark.resync, *p.moved = true, true // deletions would name the follows that are now private
	}
	return nil
}

// isNew reports whether the reader may not have a row yet.
func (p *part) isNew(row crdt.Row) bool {
	for _, b := range row.Births {
		if p.mark.delivered.Contains(b.Dot) {
			return false
		}
	}
	return true
}

// maxChildren is the maximum number of rows per family that are sent because they arrived before
// their account or list.
const maxChildren = 200

// maxSizeWithChildren is the answer size from which such rows are left to a snapshot, which is
// paged.
const maxSizeWithChildren = 2 * maxAnswer / 3

// emitChildren adds the rows of a new account or list that arrived before it, and so could not be
// sent earlier.
func (t *scan) emitChildren(l store.View, p *part, k store.Key) error {
	for _, r := range childRanges(k) {
		if !t.view.wants(r.Family) && r.Family != schema.FamilyAuthorPost {
			continue
		}
		rows, err := l.Scan(r)
		if err != nil {
			return err
		}
		for _, e := range rows {
			if t.size >= maxSizeWithChildren {
				break
			}
			if e.Key.Family == schema.FamilyAuthorPost {
				e.Key = schema.Post(schema.Other(e.Key))
			}
			if err := t.emit(l, p, e.Key); err != nil {
				return err
			}
		}
		if len(rows) == maxChildren || t.size >= maxSizeWithChildren {
			p.mark.resync, *p.moved = true, true
			return nil
		}
	}
	return nil
}

// childRanges returns the ranges of the rows that belong to an account or a list.
func childRanges(k store.Key) (ranges []store.Range) {
	switch k.Family {
	case schema.FamilyUser:
		ranges = append(ranges, schema.Below(k, schema.FamilyAuthorPost, "", maxChildren))
		for _, f := range schema.Under(schema.FamilyUser) {
			if schema.KindOf(f).Feed.Type != "" {
				ranges = append(ranges, schema.Below(k, f, "", maxChildren))
			}
		}
	case schema.FamilyList:
		ranges = append(ranges, schema.Below(k, schema.FamilyListMember, "", maxChildren))
	}
	return ranges
}

func (t *scan) add(p *part, c social.Change) {
	t.out.Changes = append(t.out.Changes, wireChange{c.Op, c.Type, c.ID, c.Object})
	t.size += len(c.Object) + len(c.ID) + 64
	p.included = true
}

// copy adds pages of the snapshots that are due, one partition after another.
func (t *scan) copy(l store.View) error {
	for _, id := range t.partitions {
		p := t.parts[id]
		if p == nil || !p.mark.copying() {
			continue
		}
		if t.size >= maxAnswer {
			t.out.Remaining++
			continue
		}
		if err := t.copyPart(l, p); err != nil {
			return err
		}
	}
	return nil
}

func (t *scan) copyPart(l store.View, p *part) error {
	if p.mark.fresh() {
		if p.mark.resync {
			object, err := social.JSON(spanOf(t.s.cfg.Nodes.Slots(p.id)))
			if err != nil {
				return err
			}
			t.add(p, social.Change{Op: social.OpReset, Object: object})
		}
		*p.mark = mark{delivered: p.applied}
	}
	*p.moved, p.included, p.ahead = true, true, true
	clear(t.done) // a reset may have followed the rows from the log
	after, more := p.mark.after, false
	var failed error
	err := l.Rows(p.id, after, t.view.inSnapshot, func(e store.Entry) bool {
		if t.size >= maxAnswer {
			more = true
			return false
		}
		after = e.Key
		failed = t.copyRow(p, e)
		return failed == nil
	})
	if p.mark.after = (store.Key{}); more {
		p.mark.after = after
	}
	if more || !p.mark.delivered.Covers(p.applied) { // something has changed since the first page
		t.out.Remaining++
	}
	return errors.Join(err, failed)
}

// copyRow adds a row of a snapshot. Its account or list comes first if earlier pages may have missed it.
// That cannot be left to the log, which lacks a write that was lost with a disk.
func (t *scan) copyRow(p *part, e store.Entry) error {
	if t.done[e.Key] || !t.view.wants(e.Key.Family) {
		return nil
	}
	c, above, ok, err := t.view.change(e.Key, e.Row)
	if err != nil || !ok || c.Op != social.OpPut {
		return err
	}
	if above.Key != (store.Key{}) && p.isNew(above.Row) {
		if err := t.copyRow(p, above); err != nil {
			return err
		}
	}
	if t.add(p, c); p.isNew(e.Row) {
		t.done[e.Key] = true
	}
	return nil
}

// finish records which later changes the reader may have seen, and completes the answer.
func (t *scan) finish() error {
	for _, p := range t.parts {
		applied, number, ok := t.s.cfg.Store.Copy(p.id)
		if !ok || number != p.number {
			return errMoved
		}
		had := p.mark.shown
		if p.included && p.ahead {
			p.mark.shown = applied
		}
		if p.mark.shown != nil && p.mark.delivered != nil && p.mark.delivered.Covers(p.mark.shown) {
			p.mark.shown = nil
		}
		*p.moved = *p.moved || had != p.mark.shown
	}
	var marks position
	for i, id := range t.partitions {
		if t.moved[i] {
			t.out.Partitions = append(t.out.Partitions, id)
			marks = append(marks, t.marks[i])
		}
	}
	t.out.Marks, t.out.LogPosition = marks.append(nil), t.logPos
	return nil
}
