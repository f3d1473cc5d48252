package text

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"sync"
)

// Memory is an Engine in memory, for simulations and nodes without a disk. The zero
// Memory is empty and ready to use.
type Memory struct {
	mu    sync.RWMutex
	next  uint64
	ids   map[uint64]string
	docs  map[string]stored
	terms map[termKey][]posting // ascending
	notes map[string][]byte
}

type termKey struct{ field, term string }

// posting is the occurrences of a term in a document.
type posting struct {
	document    uint64
	occurrences int
	at          []uint32
}

// stored describes a document.
type stored struct {
	number uint64
	length int
	terms  []termKey
}

// Apply implements Engine.
func (m *Memory) Apply(b Batch) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.docs == nil {
		m.reset()
	}
	for _, id := range b.Remove {
		m.remove(id)
	}
	for _, d := range b.Put {
		m.remove(d.ID)
		m.add(d)
	}
	maps.Copy(m.notes, b.Notes)
	if b.Durable != nil {
		b.Durable()
	}
	return nil
}

func (m *Memory) reset() {
	m.ids, m.docs = map[uint64]string{}, map[string]stored{}
	m.terms, m.notes = map[termKey][]posting{}, map[string][]byte{}
}

func (m *Memory) add(d Document) {
	m.next++
	s := stored{number: m.next, length: d.Length}
	for _, f := range d.Fields {
		for _, t := range f.Terms {
			k := termKey{f.Name, t.Text}
			at, known := find(m.terms[k], s.number)
			if !known {
				m.terms[k], s.terms = append(m.terms[k], posting{document: s.number}), append(s.terms, k)
			}
			p := &m.terms[k][at]
			if p.occurrences++; f.Positions {
				p.at = append(p.at, t.At)
			}
		}
	}
	m.ids[s.number], m.docs[d.ID] = d.ID, s
}

func (m *Memory) remove(id string) {
	s, ok := m.docs[id]
	if !ok {
		return
	}
	delete(m.docs, id)
	delete(m.ids, s.number)
	for _, k := range s.terms {
		list := m.terms[k]
		if at, ok := find(list, s.number); ok {
			list = slices.Delete(list, at, at+1)
		}
		if m.terms[k] = list; len(list) == 0 {
			delete(m.terms, k)
		}
	}
}

func find(list []posting, number uint64) (int, bool) {
	return slices.BinarySearchFunc(list, number, func(p posting, n uint64) int { return cmp.Compare(p.document, n) })
}

// View implements Engine. Apply blocks until read returns.
func (m *Memory) View(read func(Snapshot) error) error {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return read((*memorySnapshot)(m))
}

// Empty implements Engine.
func (m *Memory) Empty() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.reset()
	return nil
}

// Close implements Engine.
func (m *Memory) Close() error { return nil }

type memorySnapshot Memory

func (m *memorySnapshot) Postings(field, term string) Postings {
	return &memoryPostings{list: m.terms[termKey{field, term}]}
}

func (m *memorySnapshot) Terms(field, prefix string, visit func(string, Postings) bool) {
	var found []string
	for k := range m.terms {
		if k.field == field && strings.HasPrefix(k.term, prefix) {
			found = append(found, k.term)
		}
	}
	slices.Sort(found)
	for _, term := range found {
		if !visit(term, m.Postings(field, term)) {
			break
		}
	}
}

// Run returns one document, since they are in no order.
func (m *memorySnapshot) Run(number uint64) Run {
	for ; number <= m.next; number++ {
		if id, ok := m.ids[number]; ok {
			return Run{First: number, End: number + 1, Length: float64(m.docs[id].length), Shorter: number + 1}
		}
	}
	return Run{First: End}
}

func (m *memorySnapshot) ID(number uint64) string          { return m.ids[number] }
func (m *memorySnapshot) Documents() (uint64, error)       { return uint64(len(m.docs)), nil }
func (m *memorySnapshot) Note(name string) ([]byte, error) { return m.notes[name], nil }

type memoryPostings struct {
	list []posting
	at   int
}

func (p *memoryPostings) Count() uint64                  { return uint64(len(p.list)) }
func (p *memoryPostings) Size() uint64                   { return p.Count() }
func (p *memoryPostings) Occurrences() int               { return p.list[p.at].occurrences }
func (p *memoryPostings) Positions(to []uint32) []uint32 { return append(to, p.list[p.at].at...) }

func (p *memoryPostings) MostOccurrences() (most int) {
	for _, each := range p.list {
		most = max(most, each.occurrences)
	}
	return most
}

func (p *memoryPostings) AtLeast(n int) Postings {
	return &memoryPostings{list: slices.DeleteFunc(slices.Clone(p.list), func(each posting) bool { return each.occurrences < n })}
}

func (p *memoryPostings) Seek(number uint64) uint64 {
	after, _ := find(p.list[p.at:], number)
	if p.at += after; p.at == len(p.list) {
		return End
	}
	return p.list[p.at].document
}
