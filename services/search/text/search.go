package text

import (
	"cmp"
	"container/heap"
	"context"
	"slices"
)

// Hit is a matching document. Hits are ordered by score, best first, and then by id, newest first.
type Hit struct {
	Score float64 `cbor:"1,keyasint"`
	ID    string  `cbor:"2,keyasint"`
}

// Compare orders hits for display.
func Compare(a, b Hit) int {
	if c := cmp.Compare(b.Score, a.Score); c != 0 {
		return c
	}
	return cmp.Compare(b.ID, a.ID)
}

// Selection selects a range of the hits.
type Selection struct {
	Limit  int
	After  *Hit // return hits after this one; nil for the first page
	Newest bool // order by age only: all scores are 0
	// Wanted reports whether the document with this id may be returned.
	Wanted func(id string) bool
	// Without lists the authors whose public posts are excluded.
	Without []string
	// Following lists the authors whose followers-only posts are also searched.
	Following []string
}

// Search returns the best hits, in order.
func (q *Query) Search(ctx context.Context, snap Snapshot, stats Statistics, cut Selection) ([]Hit, error) {
	best := &worstFirst{}
	if err := q.collect(ctx, snap, stats, cut, best); err != nil {
		return nil, err
	}
	cut.Without = nil
	for _, author := range cut.Following {
		its := forFollowers{snap, author}
		has, err := its.Has(fieldAuthor, author)
		if err == nil && has {
			err = q.collect(ctx, its, stats, cut, best)
		}
		if err == nil {
			err = ctx.Err()
		}
		if err != nil {
			return nil, err
		}
	}
	slices.SortFunc(*best, Compare)
	return *best, nil
}

// collect adds the hits in one part of the index to best.
func (q *Query) collect(ctx context.Context, snap Snapshot, stats Statistics, cut Selection, best *worstFirst) error {
	c, err := q.cursor(ctx, snap, stats, cut.Without)
	if err != nil {
		return err
	}
	for number := uint64(0); ; {
		at, ok, err := c.seek(number)
		if err == nil && !ok {
			return c.close()
		}
		if err == nil {
			number = at + 1
			err = best.offer(snap, c, at, cut)
		}
		if err != nil {
			c.close() //nolint:errcheck // the first error tells more
			return err
		}
	}
}

// worstFirst is a heap of the best hits so far, with the worst on top.
type worstFirst []Hit

func (h worstFirst) Len() int           { return len(h) }
func (h worstFirst) Less(i, j int) bool { return Compare(h[i], h[j]) > 0 }
func (h worstFirst) Swap(i, j int)      { h[i], h[j] = h[j], h[i] }
func (h *worstFirst) Push(x any)        { *h = append(*h, x.(Hit)) }
func (h *worstFirst) Pop() any {
	old := *h
	x := old[len(old)-1]
	*h = old[:len(old)-1]
	return x
}

func (h *worstFirst) offer(snap Snapshot, c cursor, number uint64, cut Selection) error {
	hit := Hit{}
	if !cut.Newest {
		hit.Score = c.score()
	}
	full := len(*h) == cut.Limit
	if full && hit.Score < (*h)[0].Score || cut.After != nil && hit.Score > cut.After.Score {
		return nil // skip it before reading its id, which is the most expensive step
	}
	var err error
	if hit.ID, err = snap.ID(number); err != nil {
		return err
	}
	if cut.After != nil && Compare(hit, *cut.After) <= 0 || full && Compare(hit, (*h)[0]) >= 0 || !cut.Wanted(hit.ID) {
		return nil
	}
	if full {
		(*h)[0] = hit
		heap.Fix(h, 0)
		return nil
	}
	heap.Push(h, hit)
	return nil
}

// cursor returns the cursor of a query for posts, excluding the authors in not.
func (q *Query) cursor(ctx context.Context, snap Snapshot, stats Statistics, not []string) (cursor, error) {
	b := &builder{q: q, snap: snap, stats: stats, number: map[*leaf]int{}, cancelCheck: &cancelCheck{ctx: ctx}}
	for i, l := range q.leafs {
		b.number[l] = i
	}
	c, err := b.query()
	if err == nil && len(not) > 0 {
		c, err = b.notBy(c, not)
	}
	if err != nil {
		closeAll(b.made)
		return nil, err
	}
	return c, nil
}

// builder builds cursors. It keeps those of leafs in made, to close them after an error.
type builder struct {
	q           *Query
	snap        Snapshot
	stats       Statistics
	number      map[*leaf]int
	cancelCheck *cancelCheck
	made        []cursor
}

func (b *builder) query() (cursor, error) {
	var all []cursor
	for i := range b.q.users {
		c, err := b.user(b.q.whole[i], b.q.users[i])
		if err != nil {
			return nil, err
		}
		all = append(all, c)
	}
	for _, f := range b.q.filters {
		s := &sources{}
		if err := s.add(b.snap, f.field, f.term, 1); err != nil {
			return nil, err
		}
		all = append(all, unscored{b.keep(&anyOf{parts: partsOf(s, b.cancelCheck)})})
	}
	if b.q.root != nil {
		c, err := b.node(b.q.root)
		if err != nil {
			return nil, err
		}
		all = append(all, c)
	}
	return newSomeOf(len(all), all), nil
}

func (b *builder) notBy(c cursor, authors []string) (cursor, error) {
	s := &sources{}
	for _, author := range authors {
		if err := s.add(b.snap, fieldAuthor, author, 1); err != nil {
			return nil, err
		}
	}
	return &without{cursor: c, not: b.keep(&anyOf{parts: partsOf(s, b.cancelCheck)}), live: true}, nil
}

func (b *builder) keep(c cursor) cursor {
	b.made = append(b.made, c)
	return c
}

func (b *builder) node(n *node) (cursor, error) {
	if n.leaf != nil {
		return b.leaf(n.leaf)
	}
	kids, err := b.nodes(n.kids)
	if err != nil {
		return nil, err
	}
	c := cursor(newSomeOf(n.min, kids))
	if len(n.not) == 0 {
		return c, nil
	}
	not, err := b.nodes(n.not)
	return &without{cursor: c, not: newSomeOf(1, not), live: true}, err
}

func (b *builder) nodes(ns []*node) ([]cursor, error) {
	out := make([]cursor, len(ns))
	for i, n := range ns {
		var err error
		if out[i], err = b.node(n); err != nil {
			return nil, err
		}
	}
	return out, nil
}

func (b *builder) leaf(l *leaf) (cursor, error) {
	s, err := b.q.sources(b.snap, l)
	ps, r := partsOf(s, b.cancelCheck), newBM25(b.stats, b.number[l])
	if err != nil {
		ps.close() //nolint:errcheck // the first error tells more
		return nil, err
	}
	if l.kind != phraseLeaf {
		return b.keep(&anyOf{parts: ps, rating: r}), nil
	}
	c := &inOrder{parts: ps, rating: r}
	for _, w := range l.words {
		c.offsets = append(c.offsets, w.at-l.words[0].at)
	}
	b.keep(c)
	if l.compound == "" {
		return c, nil
	}
	one := &sources{}
	if err := one.add(b.snap, fieldWord, l.compound, 1); err != nil {
		return nil, err
	}
	return newSomeOf(1, []cursor{c, b.keep(&anyOf{parts: partsOf(one, b.cancelCheck), rating: r})}), nil
}

// Scores of matches in a user's name: the whole name, a prefix of it, and a prefix of one of its
// parts or of a word of the display name.
const (
	wholeName  = 4
	namePrefix = 2
	partPrefix = 1
)

func (b *builder) user(whole string, ws []word) (cursor, error) {
	named := &sources{}
	err := named.add(b.snap, fieldName, whole, wholeName)
	if err == nil {
		err = named.add(b.snap, fieldNamePrefix, truncatePrefix(whole), namePrefix)
	}
	if err != nil {
		return nil, err
	}
	either := []cursor{b.keep(&maxWeight{anyOf{parts: partsOf(named, b.cancelCheck)}})}
	var shown []cursor
	for _, w := range ws {
		s := &sources{}
		if err := s.add(b.snap, fieldDisplayName, truncatePrefix(w.folded), partPrefix); err != nil {
			return nil, err
		}
		shown = append(shown, b.keep(&maxWeight{anyOf{parts: partsOf(s, b.cancelCheck)}}))
	}
	return newSomeOf(1, append(either, newSomeOf(len(shown), shown))), nil
}

// Tag is a hashtag with the number of public posts that have it.
type Tag struct {
	Name  string `cbor:"1,keyasint"`
	Posts int    `cbor:"2,keyasint"`
}

// maxListed is the maximum number of (tag, partition) pairs read by one lookup.
const maxListed = 50_000

// Tags counts the public posts in the wanted partitions for each hashtag that begins with prefix,
// in tag order.
func Tags(snap Snapshot, prefix string, wanted func(partition uint16) bool) ([]Tag, error) {
	var out []Tag
	var failed error
	looked := 0
	err := snap.Terms(fieldListed, prefix, func(term string, _ uint64) bool {
		name, p, ok := parseListed(term)
		if !ok || !wanted(p) {
			return true
		}
		var n uint64
		if n, failed = count(snap, fieldListed, term); failed != nil {
			return false
		}
		if len(out) == 0 || out[len(out)-1].Name != name {
			out = append(out, Tag{Name: name})
		}
		out[len(out)-1].Posts += int(n)
		looked++
		return looked < maxListed
	})
	if failed != nil {
		err = failed
	}
	return slices.DeleteFunc(out, func(t Tag) bool { return t.Posts == 0 }), err
}

// PartitionIDs returns up to limit ids of the documents in a partition.
func PartitionIDs(snap Snapshot, partition uint16, limit int) ([]string, error) {
	list, err := snap.Postings(fieldPartition, partitionTerm(partition))
	if err != nil {
		return nil, err
	}
	defer list.Close()
	var ids []string
	for next := uint64(0); len(ids) < limit; {
		p, ok, err := list.Seek(next)
		if err != nil || !ok {
			return ids, err
		}
		id, err := snap.ID(p.Document)
		if err != nil {
			return nil, err
		}
		ids, next = append(ids, id), p.Document+1
	}
	return ids, nil
}
