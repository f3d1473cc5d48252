package badgerdb

import (
	"bytes"

	"github.com/dgraph-io/badger/v4/table"
	"github.com/dgraph-io/badger/v4/y"
)

// source reads the entries of tables that follow each other in the order of their keys.
type source struct {
	reader
	tables []*table.Table // not yet begun
}

// next moves to the next entry. If there is none, err says whether that is the end.
func (s *source) next() bool {
	for !s.nextEntry() {
		if s.err != nil || len(s.tables) == 0 {
			return false
		}
		t := s.tables[0]
		s.tables = s.tables[1:]
		s.open(t.Fd, t.Size(), t.CompressionType())
	}
	return true
}

// merge reads the entries of several sources that a view can still need, in Badger's order: by
// key, and the newest version first.
type merge struct {
	oldest uint64 // no view reads an earlier version
	bottom bool   // no other table has earlier versions, so a deletion has nothing to hide

	sources []*source // that have an entry, in the order of these
	last    []byte    // the key and version that was looked at last
	settled bool      // every view sees that version or a later one
	newKey  bool      // the entry is the first of its key
	err     error
}

// begin moves to the first entry of the sources.
func (m *merge) begin(sources ...[]*table.Table) {
	for _, tables := range sources {
		m.sources = append([]*source{{tables: tables}}, m.sources...)
		m.step()
	}
	m.skip()
}

func (m *merge) valid() bool { return len(m.sources) > 0 && m.err == nil }

// entry returns a key with its version, and its flags with its value. They are valid until next.
func (m *merge) entry() (key, value []byte) { return m.sources[0].key, m.sources[0].value }

func (m *merge) next() {
	m.step()
	m.skip()
}

// step advances the first source, and puts it in its place. Mostly that is the first again.
func (m *merge) step() {
	s := m.sources
	if !s[0].next() {
		if m.sources = s[1:]; m.err == nil {
			m.err = s[0].err
		}
		return
	}
	for i := 1; i < len(s) && y.CompareKeys(s[i].key, s[i-1].key) < 0; i++ {
		s[i], s[i-1] = s[i-1], s[i]
	}
}

// skip passes the entries that nobody needs.
func (m *merge) skip() {
	for ; m.valid(); m.step() {
		key, value := m.entry()
		m.newKey = !y.SameKey(key, m.last)
		if !m.newKey && (m.settled || bytes.Equal(key, m.last)) { // format 1 may have replayed a log twice
			continue
		}
		m.last, m.settled = append(m.last[:0], key...), y.ParseTs(key) <= m.oldest
		if !m.settled || !m.bottom || value[0]&deletion == 0 {
			return
		}
	}
}
