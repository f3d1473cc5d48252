package blocks

import (
	"bytes"
	"slices"
	"sync"
	"time"

	"grapevine/store"
)

// Memory is an in-memory Disk, for nodes without persistent storage, as in simulations. The zero
// value is empty.
type Memory struct {
	mu     sync.Mutex
	blocks map[store.BlockID]stored
	full   bool
}

type stored struct {
	data  []byte
	since time.Time
}

// Fill sets whether the disk is full.
func (m *Memory) Fill(full bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.full = full
}

// Put implements Disk.
func (m *Memory) Put(id store.BlockID, data []byte, _ uint64) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.full {
		return store.ErrNoSpace
	}
	if m.blocks == nil {
		m.blocks = map[store.BlockID]stored{}
	}
	m.blocks[id] = stored{slices.Clone(data), time.Now()}
	return nil
}

// Get implements Disk, except that it drops the bytes of a damaged block.
func (m *Memory) Get(id store.BlockID) ([]byte, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	b, ok := m.blocks[id]
	if !ok {
		return nil, store.ErrNotFound
	}
	if store.BlockIDOf(b.data) != id {
		delete(m.blocks, id)
		return nil, errDamaged
	}
	return slices.Clone(b.data), nil
}

// Has implements Disk.
func (m *Memory) Has(id store.BlockID) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	_, ok := m.blocks[id]
	return ok
}

// Renew implements Disk.
func (m *Memory) Renew(id store.BlockID) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if b, ok := m.blocks[id]; ok {
		m.blocks[id] = stored{b.data, time.Now()}
	}
	return nil
}

// Remove implements Disk.
func (m *Memory) Remove(id store.BlockID) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.blocks, id)
	return nil
}

// List implements Disk.
func (m *Memory) List(first byte) ([]Held, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	var held []Held
	for id, b := range m.blocks {
		if id[0] == first {
			held = append(held, Held{id, int64(len(b.data)), b.since})
		}
	}
	slices.SortFunc(held, func(a, b Held) int { return bytes.Compare(a.ID[:], b.ID[:]) })
	return held, nil
}

// Damage changes a byte of a block, for tests.
func (m *Memory) Damage(id store.BlockID) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if b := m.blocks[id]; len(b.data) > 0 {
		b.data[0]++
	}
}
