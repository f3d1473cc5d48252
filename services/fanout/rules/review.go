package rules

import (
	"context"
	"slices"

	"grapevine/crdt"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/store"
)

// A removal ends only the births that its coordinator knows. So if two nodes both acted as leader
// and put a reverse index row twice, it may outlive its source. The consequences of an earlier
// action may also remove the reverse index row of a later one. Therefore every owner of either row
// compares the two again, some time after it receives a change to one. DESIGN.md explains why the
// last comparison leaves them consistent.

// pair holds the keys of a source row and its reverse index row: see schema.Pair.
type pair struct{ source, reverse store.Key }

func pairOf(k store.Key) (p pair, ok bool) {
	p.source, p.reverse, ok = schema.Pair(k)
	return p, ok
}

// reviewedWith returns the pair in which a row is reviewed, if any. For the entry of a reply or a
// mention, the source is its post.
func reviewedWith(k store.Key) pair {
	if post, ok := postListedBy(k); ok {
		return pair{post, k}
	}
	p, _ := pairOf(k)
	return p
}

// postListedBy returns the post that a row stands for in another slot, for example as a reply or a mention.
func postListedBy(k store.Key) (store.Key, bool) {
	if !schema.KindOf(k.Family).NamesActor() {
		return store.Key{}, false
	}
	return schema.Post(schema.Other(k)), true
}

// matchSource returns the mutation that makes the reverse index row match the source.
func (p pair) matchSource(source crdt.Row) store.Mutation {
	if notifies(p.reverse) || p.reverse.Family == schema.FamilySubscriber { // these need the time of the action
		return reverse(p.reverse, source)
	}
	return present(p.reverse, source.Exists())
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

// Reviewed returns the families for which IsReviewed is true.
func Reviewed() []store.Family { return slices.Clone(reviewed) }

// IsReviewed reports whether the changes of a family need a review.
func IsReviewed(f store.Family) bool {
	_, is := slices.BinarySearch(reviewed, f)
	return is
}

// Review checks rows that changed some time ago. It returns those that are wrong, the mutations that repair them,
// and those that could not be read.
func (s *Set) Review(ctx context.Context, changed []store.Key) (wrong []store.Key, repairs []store.Mutation, unread []store.Key) {
	var pairs, edits, singles []store.Key
	for _, k := range changed {
		switch {
		case k.Family == schema.FamilyEdit:
			edits = append(edits, k)
		case reviewedWith(k) == pair{}:
			singles = append(singles, k)
		default:
			pairs = append(pairs, k)
		}
	}
	note := func(w []store.Key, ms []store.Mutation, u []store.Key) {
		wrong, repairs, unread = append(wrong, w...), append(repairs, ms...), append(unread, u...)
	}
	note(s.mismatched(ctx, s.withoutUnindexed(ctx, pairs)))
	note(s.outdated(ctx, edits))
	if len(singles) > 0 {
		note(s.orphans(ctx, singles))
	}
	return wrong, repairs, unread
}

// withoutUnindexed drops the aliases that need no reverse index row, so that no other node is asked for that.
func (s *Set) withoutUnindexed(ctx context.Context, changed []store.Key) []store.Key {
	return slices.DeleteFunc(changed, func(k store.Key) bool {
		if k.Family != schema.FamilyAlias {
			return false
		}
		row, _ := s.cfg.Rows.Get(ctx, k) // after a failure, the comparison reads it again
		return schema.IsUnindexed(k, row)
	})
}

// mismatched is the check for reverse index rows that do not match their sources, as read from a
// majority.
func (s *Set) mismatched(ctx context.Context, items []store.Key) (mismatched []store.Key, ms []store.Mutation, unread []store.Key) {
	mismatched, _, unread = s.compare(ctx, items)
	mismatched, ms, unsure := s.compare(consistency.Majority(ctx), mismatched)
	for i, k := range mismatched {
		if _, ok := postListedBy(k); !ok {
			continue
		}
		// No review would restore it, so a majority is not enough, unless its author's deletion is recorded.
		if orphaned, _, _ := s.orphans(ctx, []store.Key{k}); len(orphaned) == 0 {
			ms[i] = doubt(k)
		}
	}
	return mismatched, ms, append(unread, unsure...)
}

// outdated is the check for edited posts whose hashtags and mentions do not match their text.
func (s *Set) outdated(ctx context.Context, items []store.Key) (outdated []store.Key, ms []store.Mutation, unread []store.Key) {
	revise := func(reads context.Context, id string) ([]store.Mutation, error) {
		d := s.derivation(reads)
		post, err := d.get(schema.Post(id))
		if err != nil || !post.Exists() {
			return nil, err
		}
		ms, err := d.revise(id, post)
		if err != nil || len(ms) == 0 {
			return nil, err
		}
		if ms, err = d.needed(ms); !s.cfg.Steady() { // a change to these rows may still be on its way
			return append(ms, doubt(schema.Post(id))), nil
		}
		return ms, err
	}
	for _, k := range items {
		id := schema.First(k)
		some, err := revise(ctx, id)
		if len(some) > 0 {
			some, err = revise(consistency.Majority(ctx), id)
		}
		if len(some) > 0 {
			outdated, ms = append(outdated, k), append(ms, some...)
		} else if err != nil && !Permanent(err) {
			unread = append(unread, k)
		}
	}
	return outdated, ms, unread
}

// compare is the check for pairs whose rows differ. Unreachable owners do not affect the pairs
// of others.
func (s *Set) compare(ctx context.Context, items []store.Key) (mismatched []store.Key, ms []store.Mutation, unread []store.Key) {
	if len(items) == 0 {
		return nil, nil, nil
	}
	keys := make([]store.Key, 0, 2*len(items))
	for _, k := range items {
		p := reviewedWith(k)
		keys = append(keys, p.source, p.reverse)
	}
	rows, err := s.cfg.Rows.GetMany(ctx, keys)
	if err != nil {
		return s.compareApart(ctx, items)
	}
	for i, k := range items {
		if m, differ := reviewedWith(k).difference(rows[2*i], rows[2*i+1]); differ {
			mismatched, ms = append(mismatched, k), append(ms, m)
		}
	}
	return mismatched, ms, nil
}

// compareApart runs compare separately for each combination of partitions.
func (s *Set) compareApart(ctx context.Context, items []store.Key) (mismatched []store.Key, ms []store.Mutation, unread []store.Key) {
	apart := map[[2]store.Partition][]store.Key{}
	for _, k := range items {
		p := reviewedWith(k)
		at := [2]store.Partition{s.cfg.PartitionOf(p.source.Slot), s.cfg.PartitionOf(p.reverse.Slot)}
		apart[at] = append(apart[at], k)
	}
	if len(apart) == 1 {
		return nil, nil, items
	}
	for _, some := range apart {
		u, m, n := s.compare(ctx, some)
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
	if schema.IsUnindexed(p.source, source) {
		return store.Mutation{}, false
	}
	m := p.matchSource(source)
	if m.Op == store.Remove {
		m.Ends = dots(reverse.Births)
	}
	return m, changes(m, reverse)
}
