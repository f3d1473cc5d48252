package frommastodon

import (
	"context"
	"fmt"
	"math"

	"github.com/fxamacker/cbor/v2"

	"grapevine/services/platform/schema"
	"grapevine/services/transfer/takeover"
	"grapevine/store"
)

// The cluster remembers what was copied, so the command keeps nothing, and any machine can run it again.

// chunk is what is remembered of a range of a table's numbers. It reaches to the next chunk.
type chunk struct {
	After int64
	// Count and Sum are those of the source when all its records were last written. Sum is 0 if some were not.
	Count int
	Sum   int64
	// IsWriting is set while entries may be ahead of their rows.
	IsWriting bool
	IsChecked bool // its rows were found in the cluster since
	LeftOut   int
	Notes     []Note

	last      int64
	isChanged bool    // it differed from the source when this run began
	rows      int     // of the table's keys
	differing []int64 // if not nil, the only records that may have to be written
	found     []int64 // the records whose missing files are there now
	isNew     bool    // this run has written all its records
	// unchecked, if not nil, has the numbers that this run has written to a chunk whose other records were found before.
	unchecked map[int64]bool
}

// entry is what is remembered of a record.
type entry struct {
	_      struct{} `cbor:",toarray"`
	Number int64
	Hash   int64 // 0 if it has to be written again
	// Undo removes what the record has added. The first is for the row that shows that the record is there.
	Undo    []removal
	LeftOut bool
	Notes   []Note
}

// removal is a mutation in little space.
type removal struct {
	_      struct{} `cbor:",toarray"`
	Slot   store.Slot
	Family store.Family
	Sort   string
	Op     store.Op // Update marks the row as gone
}

func removalOf(m store.Mutation) removal {
	return removal{Slot: m.Key.Slot, Family: m.Key.Family, Sort: m.Key.Sort, Op: m.Op}
}

func (r removal) key() store.Key { return store.Key{Slot: r.Slot, Family: r.Family, Sort: r.Sort} }

func (r removal) mutation() store.Mutation {
	if r.Op == store.Update {
		return schema.Gone(r.key())
	}
	return store.Mutation{Key: r.key(), Op: r.Op}
}

// entries has the entries of a chunk by their numbers.
type entries map[int64]entry

func mustEncode(v any) []byte {
	b, err := cbor.Marshal(v)
	if err != nil {
		panic(err) // the types above can be encoded
	}
	return b
}

// put returns the mutation that remembers a chunk.
func (c *chunk) put(t *table) store.Mutation {
	return store.Mutation{Key: schema.CopiedChunk(t.name, c.After), Op: store.Put, Value: mustEncode(c)}
}

// chunks returns the chunks of a table, which cover all positive numbers.
func (m *Migration) chunks(ctx context.Context, t *table) (all []*chunk, _ error) {
	const page = 500
	for after, more := int64(-1), !m.cfg.DryRun; more; {
		reply, err := m.target.step(ctx, takeover.Request{Scan: new(schema.CopiedChunks(t.name, after, page))}, nil)
		if err != nil {
			return nil, err
		}
		for _, row := range reply.Rows {
			last, _ := row.Last()
			c := new(chunk)
			if err := cbor.Unmarshal(last.Value, c); err != nil {
				return nil, fmt.Errorf("read what was copied of the %s: %w", t.name, err)
			}
			all, after = append(all, c), c.After
		}
		more = len(reply.Rows) == page
	}
	if len(all) == 0 || all[0].After > 0 {
		all = append([]*chunk{{}}, all...)
	}
	link(all, math.MaxInt64)
	return all, nil
}

// link sets where consecutive chunks end.
func link(chunks []*chunk, last int64) {
	for i := len(chunks) - 1; i >= 0; i-- {
		chunks[i].last, last = last, chunks[i].After
	}
}

// entries returns what is remembered of the records in a chunk.
func (m *Migration) entries(ctx context.Context, t *table, c *chunk) (entries, error) {
	all := entries{}
	if m.cfg.DryRun || c.Count == 0 && !c.IsWriting {
		return all, nil
	}
	keys := make([]store.Key, schema.CopiedParts)
	for part := range keys {
		keys[part] = schema.CopiedPart(t.name, c.After, part)
	}
	rows, err := m.target.read(ctx, keys)
	for _, row := range rows {
		var part []entry
		if last, ok := row.Last(); ok {
			if err := cbor.Unmarshal(last.Value, &part); err != nil {
				return nil, fmt.Errorf("read what was copied of the %s: %w", t.name, err)
			}
		}
		for _, e := range part {
			if e.Number > c.After && e.Number <= c.last { // the others went to the chunks that were cut from it
				all[e.Number] = e
			}
		}
	}
	return all, err
}

// put returns the mutations that remember the entries with some numbers, or forget those that are missing.
func (all entries) put(t *table, c *chunk, numbers []int64) (ms []store.Mutation) {
	parts := map[int][]entry{}
	for _, n := range numbers {
		parts[schema.CopiedPartOf(n)] = []entry{}
	}
	for n, e := range all {
		if part, ok := parts[schema.CopiedPartOf(n)]; ok && n > c.After && n <= c.last {
			parts[schema.CopiedPartOf(n)] = append(part, e)
		}
	}
	for i, part := range parts {
		ms = append(ms, store.Mutation{Key: schema.CopiedPart(t.name, c.After, i), Op: store.Put, Value: mustEncode(part)})
	}
	return ms
}
