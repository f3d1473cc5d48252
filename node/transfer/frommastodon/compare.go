package frommastodon

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"grapevine/services/transfer/takeover"
	"grapevine/store"
)

// findChanges finds the records that differ from the source, and removes those that are no longer there.
func (m *Migration) findChanges(ctx context.Context, t *table) error {
	known, err := m.chunks(ctx, t)
	if err != nil {
		return err
	}
	size := cmp.Or(m.cfg.ChunkSize, chunkSize)
	var pieces []*chunk
	err = each(ctx, known, func(ctx context.Context, c *chunk) error {
		keys, err := m.source.keys(ctx, t, c, 2*size)
		if err == nil && len(keys) < 2*size {
			return m.compare(ctx, t, c, keys)
		}
		var more []*chunk
		if err == nil {
			more, err = m.cut(ctx, t, c, size)
		}
		m.tally(func(*Report) { pieces = append(pieces, more...) })
		return err
	})
	if err != nil {
		return err
	}
	return each(ctx, pieces, func(ctx context.Context, c *chunk) error {
		keys, err := m.source.keys(ctx, t, c, 2*size)
		if err != nil {
			return err
		}
		return m.compare(ctx, t, c, keys)
	})
}

// compare does that for one chunk, given the numbers of its rows.
func (m *Migration) compare(ctx context.Context, t *table, c *chunk, keys []int64) error {
	m.tally(func(*Report) { t.chunks = append(t.chunks, c) })
	hashes, err := m.source.hashes(ctx, t, m.salt(t), c)
	if err != nil {
		return err
	}
	m.nameSkipped(t, keys, hashes)
	var sum int64
	for _, hash := range hashes {
		sum += hash
	}
	found, err := m.foundFiles(ctx, t, c)
	if c.rows = len(keys); err != nil || len(hashes) == c.Count && sum == c.Sum && !c.IsWriting && len(found) == 0 {
		m.progress("comparing "+t.name, c.rows)
		return err
	}
	c.isChanged = true
	known, err := m.entries(ctx, t, c)
	if err != nil {
		return err
	}
	differing := []int64{}
	for n, hash := range hashes {
		if known[n].Hash != hash {
			differing = append(differing, n)
		}
	}
	if c.found = found; !c.IsWriting && len(differing) <= len(hashes)/10 { // so that the lists take little memory
		c.differing = append(differing, found...)
	}
	return m.removeVanished(ctx, t, c, known, hashes)
}

// nameSkipped reports the rows of a chunk that are not among its records.
func (m *Migration) nameSkipped(t *table, keys []int64, records map[int64]int64) {
	skipped := map[string][]int64{}
	for _, n := range keys {
		if records[n] == 0 && t.skips != "" {
			why := cmp.Or(t.conflicts[n].why, t.skips)
			skipped[why] = append(skipped[why], n)
		}
	}
	for why, numbers := range skipped {
		m.leaveOut(t, why, numbers...)
	}
}

func (m *Migration) removeVanished(ctx context.Context, t *table, c *chunk, known entries, there map[int64]int64) error {
	c.Sum = 0
	var vanished []int64
	undo := []takeover.Record{{Rows: []store.Mutation{c.put(t)}}}
	for n, e := range known {
		if there[n] == 0 {
			var r takeover.Record
			for _, u := range e.Undo {
				r.Rows = append(r.Rows, u.mutation())
			}
			vanished, undo = append(vanished, n), append(undo, r)
			delete(known, n)
		}
	}
	if len(vanished) == 0 {
		return nil
	}
	if err := m.target.write(ctx, undo); err != nil {
		return err
	}
	m.tally(func(*Report) { t.count.Removed += len(vanished) })
	return m.target.writeRows(ctx, known.put(t, c, vanished)...)
}

// cut cuts a chunk into pieces of a size. Each gets its entries before it is remembered, so any of them may be missing after a crash.
func (m *Migration) cut(ctx context.Context, t *table, c *chunk, size int) ([]*chunk, error) {
	cuts, err := m.source.cuts(ctx, t, c, size)
	if err != nil {
		return nil, err
	}
	known, err := m.entries(ctx, t, c)
	if err != nil {
		return nil, err
	}
	pieces := []*chunk{c}
	for _, after := range cuts {
		pieces = append(pieces, &chunk{After: after, Count: c.Count, IsWriting: c.IsWriting, Notes: c.Notes})
	}
	link(pieces, c.last)
	for _, piece := range slices.Backward(pieces[1:]) { // the last first, or the one before it would cover entries that it lacks
		if err := m.remember(ctx, known.put(t, piece, slices.Collect(maps.Keys(known))), []store.Mutation{piece.put(t)}); err != nil {
			return nil, err
		}
	}
	return pieces, nil
}
