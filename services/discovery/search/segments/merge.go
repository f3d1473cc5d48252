package segments

import (
	"bufio"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"slices"

	"grapevine/services/discovery/search/text"
)

// merger writes the live documents of some parts to one file.
type merger struct {
	parts                    []part
	numbers                  [][]uint32 // new document numbers, by part and old number; 0 if removed
	entries, documents, runs []byte
	offset                   uint32

	// Buffers for one key. Its postings are sorted as integers, which is fastest.
	order   []uint64 // the new number of each document, and in the lower half its index in encoded
	encoded [][]byte
	list    listWriter
	entry   []byte
}

// newMerger numbers the live documents in the order of a file.
func newMerger(parts []part) *merger {
	type document struct{ length, part, number uint32 }
	var all []document
	eachKey(parts, appendKey(nil, idField, ""), func(_ []byte, lists []list) bool {
		for i, p := range parts {
			if l := &lists[i]; p.seek(l, 1) {
				length, _, _ := p.run(l.document)
				all = append(all, document{length, uint32(i), l.document})
			}
		}
		return true
	})
	slices.Reverse(all)
	slices.SortStableFunc(all, func(a, b document) int { return cmp.Compare(a.length, b.length) })
	m := &merger{parts: parts, documents: make([]byte, 4*len(all))}
	for _, p := range parts {
		m.numbers = append(m.numbers, make([]uint32, p.n+1))
	}
	for i, d := range all {
		number := uint32(i + 1)
		m.numbers[d.part][d.number] = number
		if i+1 == len(all) || all[i+1].length != d.length {
			m.runs = binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(m.runs, d.length), number)
		}
	}
	return m
}

// write creates the file in dir. It returns nil if no document is left.
func (m *merger) write(ctx context.Context, dir string) (*file, error) {
	if len(m.documents) == 0 {
		return nil, nil
	}
	f, err := os.CreateTemp(dir, "*.segment")
	if err != nil {
		return nil, err
	}
	defer f.Close()
	sum := crc32.NewIEEE()
	out := bufio.NewWriterSize(io.MultiWriter(f, sum), 64<<10)
	eachKey(m.parts, nil, func(key []byte, lists []list) bool {
		_, _ = out.Write(m.merge(key, lists)) // Flush returns the error
		return ctx.Err() == nil
	})
	_, _ = out.Write(slices.Concat(m.entries, m.documents, m.runs))
	if err := errors.Join(ctx.Err(), out.Flush(), f.Sync()); err != nil {
		return nil, err
	}
	return fileMeta{
		Name: filepath.Base(f.Name()), Checksum: sum.Sum32(),
		Keys: uint32(len(m.entries) / 4), Documents: uint32(len(m.documents) / 4), Runs: uint32(len(m.runs) / 8),
	}.open(dir)
}

// merge returns the entry of the next key, or nil if all its documents are removed.
func (m *merger) merge(key []byte, lists []list) []byte {
	m.order, m.encoded = m.order[:0], m.encoded[:0]
	most := uint32(0)
	for i := range lists {
		for l := &lists[i]; l.next(); {
			if number := m.numbers[i][l.document]; number != 0 {
				m.order, m.encoded = append(m.order, uint64(number)<<32|uint64(len(m.encoded))), append(m.encoded, l.encoded())
				most = max(most, occurrences(l.encoded()))
			}
		}
	}
	if len(m.order) == 0 {
		return nil
	}
	slices.Sort(m.order)
	if key[0] == idField[0] {
		binary.BigEndian.PutUint32(m.documents[4*(m.order[0]>>32-1):], m.offset)
	}
	m.entry = appendUvarint(append(appendUvarint(m.entry[:0], len(key)), key...), most)
	for _, p := range m.order {
		m.list.add(uint32(p>>32), m.encoded[uint32(p)])
	}
	m.entry = m.list.flush(m.entry)
	var count [binary.MaxVarintLen32]byte
	for least := uint32(2); least <= min(most, text.MaxRepeats) && len(m.order) > blockPostings; least++ {
		m.order = slices.DeleteFunc(m.order, func(p uint64) bool { return occurrences(m.encoded[uint32(p)]) < least })
		for _, p := range m.order {
			m.list.add(uint32(p>>32), appendUvarint(count[:0], 2*occurrences(m.encoded[uint32(p)])))
		}
		m.entry = m.list.flush(m.entry)
	}
	m.entries = binary.BigEndian.AppendUint32(m.entries, m.offset)
	m.offset += uint32(len(m.entry))
	return m.entry
}
