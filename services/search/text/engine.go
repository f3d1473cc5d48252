// Package text implements the text index of one node: splitting texts into words, parsing
// queries, matching and ranking documents. The postings are stored in an Engine: Memory,
// for simulations, or services/search/segments, on disk.
//
// DESIGN.md in services/search explains how all nodes rank alike.
package text

import (
	"errors"
	"hash/maphash"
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

// Snapshot is a consistent view of an index. Documents have numbers, which are valid only
// within one snapshot.
type Snapshot interface {
	// Has reports whether a document contains a term. It may also return true for one that
	// was removed.
	Has(field, term string) (bool, error)
	// Postings returns the documents that contain a term.
	Postings(field, term string) (Postings, error)
	// Terms visits the terms of a field that begin with prefix, ascending, until visit returns
	// false. In a field with positions, documents is the number of documents that have the term,
	// possibly including removed ones. In other fields it is unspecified.
	Terms(field, prefix string, visit func(term string, documents uint64) bool) error
	// ID returns the id of a document.
	ID(number uint64) (string, error)
	// Documents returns the number of documents.
	Documents() (uint64, error)
	// Note returns the metadata stored under a name, nil if there is none.
	Note(name string) ([]byte, error)
}

// Postings iterates over the documents that contain a term, by ascending number.
type Postings interface {
	// Count returns the number of documents.
	Count() uint64
	// Seek returns the first posting of a document at or after number, and false at the
	// end. number must not decrease between calls. The posting is valid until the next
	// call.
	Seek(number uint64) (*Posting, bool, error)
	Close() error
}

// Posting is the occurrence of a term in a document.
type Posting struct {
	Document uint64
	Count    int      // occurrences
	Length   float64  // approximate length of the document in words
	At       []uint32 // positions, in a field that has them
}
