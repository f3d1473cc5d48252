package text

import "math"

// Statistics holds the data about all public posts that ranking depends on. With the same
// statistics, every node gives a document the same score.
type Statistics struct {
	Documents uint64   `cbor:"1,keyasint"` // posts
	Words     uint64   `cbor:"2,keyasint"` // approximate total in these posts
	Found     []uint64 `cbor:"3,keyasint"` // approximate number of posts that match each leaf of the query
}

// Add adds the statistics of the same query on another node.
func (s *Statistics) Add(other Statistics) {
	s.Documents += other.Documents
	s.Words += other.Words
	if s.Found == nil {
		s.Found = make([]uint64, len(other.Found))
	}
	for i, n := range other.Found[:min(len(other.Found), len(s.Found))] {
		s.Found[i] += n
	}
}

// Statistics computes this node's statistics for the query.
func (q *Query) Statistics(snap Snapshot) Statistics {
	var s Statistics
	snap.Terms(fieldLength, "", func(term string, list Postings) bool {
		length := uint64(0)
		for _, c := range term {
			length = length*10 + uint64(c-'0')
		}
		n := list.Count()
		s.Documents += n
		s.Words += n * length
		return true
	})
	for _, l := range q.leafs {
		s.Found = append(s.Found, l.found(snap))
	}
	return s
}

// found returns the approximate number of documents that match a leaf. It does not depend on which
// files the index has merged.
func (l *leaf) found(snap Snapshot) (n uint64) {
	for i, s := range l.sources(snap) {
		switch {
		case l.kind == phraseLeaf && i > 0:
			n = min(n, s.Count())
		case l.kind != wordLeaf || s.weight != asWritten:
			n += s.Count()
		}
	}
	if l.kind == phraseLeaf && l.compound != "" {
		n += snap.Postings(fieldWord, l.compound).Count()
	}
	return n
}

// The parameters of BM25: saturation (k1) controls how quickly further occurrences of a word stop
// counting, and lengthNorm (b) how much the length of a text counts. (Robertson and Zaragoza, The
// Probabilistic Relevance Framework, 2009.)
const (
	saturation = 1.2
	lengthNorm = 0.75
)

// bm25 scores one leaf of a query.
type bm25 struct{ rarity, average float64 }

func newBM25(s Statistics, leaf int) bm25 {
	n, found := float64(s.Documents), 0.0
	if leaf < len(s.Found) {
		found = min(float64(s.Found[leaf]), n)
	}
	r := bm25{rarity: math.Log(1 + (n-found+0.5)/(found+0.5)), average: 1}
	if s.Documents > 0 && s.Words > 0 {
		r.average = float64(s.Words) / n
	}
	return r
}

func (r bm25) of(occurrences, length float64) float64 {
	return r.rarity * occurrences * (saturation + 1) /
		(occurrences + saturation*(1-lengthNorm+lengthNorm*length/r.average))
}
