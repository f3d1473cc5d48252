package frommastodon

import (
	"bytes"
	"context"
	"maps"
	"math/rand/v2"
	"slices"

	"grapevine/crdt"
	"grapevine/store"
)

// Besides the records that no run has checked since they were written, sampledChunks of each table are. Of these,
// sampledRecords are converted again and compared.
const sampledChunks, sampledRecords = 4, 50

// verify compares a table with the cluster, and adds it to the report.
func (m *Migration) verify(ctx context.Context, t *table) error {
	t.count.Name = t.name
	sampled := map[*chunk]bool{}
	for _, i := range rand.Perm(len(t.chunks))[:min(sampledChunks, len(t.chunks))] {
		sampled[t.chunks[i]] = true
	}
	err := each(ctx, t.chunks, func(ctx context.Context, c *chunk) (err error) {
		if m.cfg.DryRun || c.Count == 0 {
			return nil
		}
		m.progress("checking "+t.name, 0)
		found := c.Count - c.LeftOut
		if sampled[c] {
			c.unchecked = nil
		}
		var known entries
		if !t.isLive && (sampled[c] || !c.IsChecked) {
			if known, err = m.entries(ctx, t, c); err == nil {
				found, err = m.countRows(ctx, t, c, known)
			}
		}
		if m.tally(func(*Report) { t.count.Cluster += found }); err == nil && sampled[c] && len(known) > 0 {
			err = m.compareSample(ctx, t, c, known)
		}
		return err
	})
	for _, c := range t.chunks {
		t.count.Source, t.count.LeftOut = t.count.Source+c.Count, t.count.LeftOut+c.LeftOut
	}
	if t.count != (Count{Name: t.name}) {
		m.report.Tables = append(m.report.Tables, t.count)
	}
	return err
}

// countRows returns how many records of a chunk are in the cluster. Those that are missing are written
// again by the next run, unless a member may have deleted them.
func (m *Migration) countRows(ctx context.Context, t *table, c *chunk, known entries) (found int, _ error) {
	var numbers, lost []int64
	var keys []store.Key
	for n, e := range known {
		if len(e.Undo) > 0 && (c.unchecked == nil || c.unchecked[n]) {
			numbers, keys = append(numbers, n), append(keys, e.Undo[0].key())
		} else if !e.LeftOut {
			found++
		}
	}
	rows, err := m.target.read(ctx, keys)
	if err != nil {
		return 0, err
	}
	for i, row := range rows {
		if e := known[numbers[i]]; row.Exists() {
			found++
		} else if t.undone != "" {
			e.Undo, e.LeftOut, e.Notes = nil, true, []Note{noteOnRows("left out: "+t.name+" "+t.undone, e.Number)}
			c.LeftOut, c.Notes = c.LeftOut+1, addNotes(c.Notes, chunkExamples, e.Notes...)
			known[e.Number], lost = e, append(lost, e.Number)
			m.note(e.Notes...)
		} else if m.differ(e.Number, t.name+" that the cluster lacks"); c.isNew || !m.hasEnded {
			c.Sum, e.Hash = 0, 0
			known[e.Number], lost = e, append(lost, e.Number)
		}
	}
	if len(known) != c.Count {
		m.differ(c.After, t.name+" whose copy is not recorded, in the chunk after")
	}
	if c.IsChecked && len(lost) == 0 {
		return found, nil
	}
	c.IsChecked = found == c.Count-c.LeftOut
	return found, m.remember(ctx, []store.Mutation{c.put(t)}, known.put(t, c, lost))
}

// compareSample converts some records of a chunk again, and compares the first row of each with the cluster's.
func (m *Migration) compareSample(ctx context.Context, t *table, c *chunk, known entries) error {
	some := slices.Collect(maps.Keys(known))[:min(len(known), sampledRecords)] // a map has a random order
	sample, err := m.source.rows(ctx, t, m.salt(t), c, some)
	if err != nil {
		return err
	}
	var wanted []change
	var keys []store.Key
	for _, r := range sample {
		if made := m.convert(t, r); len(made.Rows) > 0 && !made.isShared {
			wanted, keys = append(wanted, change{record: made, number: r.number}), append(keys, made.Rows[0].Key)
		}
	}
	rows, err := m.target.read(ctx, keys)
	for i, row := range rows {
		if w := wanted[i]; (row.Exists() || len(w.undo) == 0) && !matches(row, w.Rows[0]) { // countRows has reported the others
			m.differ(w.number, t.name+" that are different in the cluster")
		}
	}
	return err
}

// matches reports whether a row is what a mutation has put. Fields that were changed since do not count.
func matches(row crdt.Row, m store.Mutation) bool {
	birth, exists := row.Last()
	return exists && bytes.Equal(birth.Value, m.Value) && !slices.ContainsFunc(m.Fields, func(wanted store.FieldValue) bool {
		f, ok := row.Field(wanted.ID)
		return !ok || f.Dot == birth.Dot && !bytes.Equal(f.Value, wanted.Value)
	})
}
