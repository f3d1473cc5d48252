// Package text implements the text index of one node: splitting texts into words, parsing
// queries, matching and ranking documents. The postings are stored in an Engine: Memory,
// for simulations, or services/discovery/search/segments, on disk.
//
// DESIGN.md in services/discovery/search explains how all nodes rank alike.
package text

import (
	"errors"
	"hash/maphash"
	"math"
)

// ErrDamaged is wrapped by errors of a damaged engine. It must be emptied and filled
// again.
var ErrDamaged = errors.New("text: the index is damaged")

// Engine stores documents by their terms. It is safe for concurrent use.
type Engine interface {
	// Apply makes a batch visible atomically. It becomes durable later, and never before the
	// batches that were applied earlier. It does not retain the slices in its documents.
	Apply(Batch) error
	// View calls read with a consistent snapshot of the index.
	View(read func(Snapshot) error) error
	// Empty removes everything. It also works on a damaged engine.
	Empty() error
	Close() error
}

// Batch is a set of changes to an index. A document replaces the one with the same id.
type Batch struct {
	Put    []Document
	Remove []string          // ids
	Notes  map[string][]byte // metadata by name
	// Durable, which may be nil, is called once the batch is durable. It must not block.
	Durable func()
}

// Document is an indexed text. Length, in words, is the length that ranking uses for each
// of its fields.
type Document struct {
	ID     string
	Length int
	Fields []Field
}

// Field holds the terms of one aspect of a document, in order and with repetitions. A field has
// positions in all documents or in none.
type Field struct {
	Name      string // of at most eight bytes
	Positions bool
	Terms     []Term
}

// Term is an occurrence of a term in a document.
type Term struct {
	Text string
	Hash uint64 // of Text
	At   uint32 // its position, if the field has them
}

func newTerm(text string, at uint32) Term { return Term{text, Hash(text), at} }

// Hash returns the hash of a term's text, which is valid only in this process. A word is hashed
// once and looked up in several tables.
func Hash(text string) uint64 { return maphash.String(seed, text) }

var seed = maphash.MakeSeed()

// End is greater than the number of any document.
const End = math.MaxUint64

// MaxRepeats is the greatest argument of Postings.AtLeast. The format of files depends on it.
const MaxRepeats = 8

// Snapshot is a consistent view of an index. Documents have numbers, which are valid only
// within one snapshot.
type Snapshot interface {
	// Postings returns the documents that contain a term.
	Postings(field, term string) Postings
	// Terms visits the terms of a field that begin with prefix, ascending, until visit returns
	// false. They may include terms of removed documents. The postings are valid during the visit.
	Terms(field, prefix string, visit func(term string, list Postings) bool)
	// Run returns the run that begins at a number, or else the next one. Its First is End if there
	// is none.
	Run(number uint64) Run
	// ID returns the id of a document in a run.
	ID(number uint64) string
	// Documents returns the number of documents.
	Documents() (uint64, error)
	// Note returns the metadata stored under a name, nil if there is none.
	Note(name string) ([]byte, error)
}

// Run is a range of documents that have the same length and descending ids. It may include removed
// ones. The longer an engine's runs are, the more a search can skip.
type Run struct {
	First, End uint64  // End is excluded
	Length     float64 // in words
	Shorter    uint64  // no document from First up to this one, which is excluded, is shorter
}

// Postings iterates over the documents that contain a term, by ascending number.
type Postings interface {
	// Count returns the number of documents.
	Count() uint64
	// Size returns Count or more. It takes no time, since it may include removed documents.
	Size() uint64
	// MostOccurrences returns a limit on the occurrences in one document, 0 only if there are none.
	MostOccurrences() int
	// AtLeast returns the documents with at least n occurrences. Only Size and Seek apply to them.
	AtLeast(n int) Postings
	// Seek moves to the first document at or after number, and returns it or End. number must not
	// decrease between calls, and no call may follow End.
	Seek(number uint64) uint64
	// Occurrences returns how often the term occurs in the current document.
	Occurrences() int
	// Positions appends the term's positions in the current document, in a field that has them.
	Positions(to []uint32) []uint32
}
