package text

import (
	"cmp"
	"context"
	"slices"
	"sort"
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
	Before *Hit // return hits before this one; nil for no limit
	Newest bool // order by age only: all scores are 0
	// Only ids at or after From and before Until are returned. Empty means no limit.
	From, Until string
	// Wanted reports whether the document with this id may be returned.
	Wanted func(id string) bool
	// Without lists the authors whose public posts are excluded.
	Without []string
	// Following lists the authors whose followers-only posts are also searched.
	Following []string
	// LocalOnly adds the public posts that only members may see.
	LocalOnly bool
}

// Search returns the best hits, in order.
func (q *Query) Search(ctx context.Context, snap Snapshot, stats Statistics, cut Selection) ([]Hit, error) {
	if cut.Limit == 0 {
		return nil, nil
	}
	if a := cut.After; a != nil && a.Score == 0 && (cut.Until == "" || a.ID < cut.Until) {
		cut.Until = a.ID // no score is lower, so all later hits are older
	}
	c := &collector{Selection: cut, snap: snap}
	search := func(part Snapshot, without []string) error {
		b := &builder{q: q, snap: part, stats: stats}
		query := b.query(!cut.Newest, without)
		return c.collect(ctx, query, newMatcher(b.cursors))
	}
	if err := search(snap, cut.Without); err != nil {
		return nil, err
	}
	if cut.LocalOnly {
		if err := search(forFollowers{snap, allMembers}, cut.Without); err != nil {
			return nil, err
		}
	}
	for _, author := range cut.Following {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		if its := (forFollowers{snap, author}); its.Postings(fieldAuthor, author).Size() > 0 {
			if err := search(its, nil); err != nil {
				return nil, err
			}
		}
	}
	return c.best, ctx.Err()
}

// collector holds the best hits so far, from all segments and all parts of an index. Once it has
// enough, the last one replaces Before as the threshold that any other document must beat.
type collector struct {
	Selection
	snap Snapshot
	best []Hit // in order

	read uint64 // the document whose id was read last
	id   string
}

const (
	// checkEvery is the number of steps between checks of the context.
	checkEvery = 4096
	// ruleOutEvery is the number of runs after which a term is looked up even if they were all
	// skipped. Otherwise the search for a rare term could visit every run.
	ruleOutEvery = 8
)

// collect adds the hits of a query. Each step skips documents, rules out a term or scores a document.
func (c *collector) collect(ctx context.Context, query clause, m *matcher) error {
	var run Run
	for document, steps, runs := m.next(), 0, 0; document != End; steps++ {
		if steps%checkEvery == 0 && ctx.Err() != nil {
			return ctx.Err()
		}
		if document >= run.End {
			if run = c.snap.Run(document); run.First == End {
				break
			}
			document, runs = run.First, runs+1
		}
		if m.moveTo(document); runs == ruleOutEvery {
			m.ruleOut()
			runs = 0
		}
		bound, possible := query.bound(run.Length)
		if !possible {
			document = m.next()
		} else if to := c.skip(run, document, bound); to > document {
			document = min(to, m.next())
		} else if !m.ruleOut() {
			if score, matches := query.score(document, run.Length); matches {
				c.offer(document, score)
			}
			document++
		}
	}
	return nil
}

// skip returns the first document, from one in a run on, that a score of bound could make a hit.
func (c *collector) skip(run Run, document uint64, bound float64) uint64 {
	oldest := c.From
	switch last := c.Before; {
	case last == nil || bound > last.Score:
	case bound == last.Score:
		oldest = max(oldest, last.ID)
	default:
		return run.Shorter
	}
	if oldest == "" && c.Until == "" {
		return document
	}
	switch id := c.idOf(document); {
	case id < oldest:
		return run.End
	case c.Until != "" && id >= c.Until:
		return document + uint64(sort.Search(int(run.End-document), func(i int) bool { return c.snap.ID(document+uint64(i)) < c.Until }))
	}
	return document
}

func (c *collector) idOf(document uint64) string {
	if c.id == "" || c.read != document {
		c.read, c.id = document, c.snap.ID(document)
	}
	return c.id
}

func (c *collector) offer(document uint64, score float64) {
	if c.Before != nil && score < c.Before.Score {
		return // before reading its id, which is the most expensive step
	}
	hit := Hit{score, c.idOf(document)}
	if c.After != nil && Compare(hit, *c.After) <= 0 || c.Before != nil && Compare(hit, *c.Before) >= 0 || !c.Wanted(hit.ID) {
		return
	}
	at, _ := slices.BinarySearchFunc(c.best, hit, Compare)
	if c.best = slices.Insert(c.best, at, hit); len(c.best) >= c.Limit {
		c.best, c.Before = c.best[:c.Limit], &c.best[c.Limit-1]
	}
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
func Tags(snap Snapshot, prefix string, wanted func(partition uint16) bool) []Tag {
	var out []Tag
	looked := 0
	snap.Terms(fieldListed, prefix, func(term string, list Postings) bool {
		name, p, ok := parseListed(term)
		if !ok || !wanted(p) {
			return true
		}
		if len(out) == 0 || out[len(out)-1].Name != name {
			out = append(out, Tag{Name: name})
		}
		out[len(out)-1].Posts += int(list.Count())
		looked++
		return looked < maxListed
	})
	return slices.DeleteFunc(out, func(t Tag) bool { return t.Posts == 0 })
}

// PartitionIDs returns up to limit ids of the documents in a partition.
func PartitionIDs(snap Snapshot, partition uint16, limit int) (ids []string) {
	list := snap.Postings(fieldPartition, partitionTerm(partition))
	for at := list.Seek(0); at != End && len(ids) < limit; at = list.Seek(at + 1) {
		ids = append(ids, snap.ID(at))
	}
	return ids
}
