package frommastodon

import (
	"bytes"
	"context"
	"math/rand/v2"
	"slices"
	"strconv"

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
	for _, c := range t.chunks {
		t.count.Source, t.count.LeftOut, m.report.Notes = t.count.Source+c.Count, t.count.LeftOut+c.LeftOut, addNotes(m.report.Notes, c.Notes...)
	}
	err := eachChunk(ctx, t.chunks, func(ctx context.Context, c *chunk) (err error) {
		if m.cfg.DryRun || c.Count == 0 {
			return nil
		}
		m.progress("checking "+t.name, 0)
		found := c.Count - c.LeftOut
		if sampled[c] {
			c.unchecked = nil
		}
		if !t.isLive && (sampled[c] || !c.IsChecked) {
			found, err = m.countRows(ctx, t, c)
		}
		if m.tally(func(*Report) { t.count.Cluster += found }); err == nil && sampled[c] && !t.isLive {
			err = m.compareSample(ctx, t, c)
		}
		return err
	})
	if t.count != (Count{Name: t.name}) {
		m.report.Tables = append(m.report.Tables, t.count)
	}
	return err
}

// countRows returns how many records of a chunk are in the cluster. Those that are missing from a new chunk are written
// again by the next run. The others are not, since a member may have deleted them.
func (m *Migration) countRows(ctx context.Context, t *table, c *chunk) (found int, _ error) {
	known, err := m.entries(ctx, t, c)
	if err != nil {
		return 0, err
	}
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
		} else if m.differ(e.Number, t.name+" that the cluster lacks"); c.isNew {
			c.Sum, e.Hash = 0, 0
			known[e.Number], lost = e, append(lost, e.Number)
		}
	}
	if len(known) != c.Count {
		m.differ(c.After, t.name+" whose copy is not recorded, in the chunk after")
	}
	if c.IsChecked {
		return found, nil
	}
	c.IsChecked = found == c.Count-c.LeftOut
	return found, m.remember(ctx, []store.Mutation{c.put(t)}, known.put(t, c, lost))
}

func (m *Migration) differ(number int64, text string) {
	m.tally(func(r *Report) { r.Differences = addNotes(r.Differences, noteOn(strconv.FormatInt(number, 10), text)) })
}

// compareSample converts some records of a chunk again, and compares the first row of each with the cluster's.
func (m *Migration) compareSample(ctx context.Context, t *table, c *chunk) error {
	sample, err := m.source.rows(ctx, t, m.salt(t), c, " order by random() limit "+strconv.Itoa(sampledRecords))
	if err != nil {
		return err
	}
	var wanted []change
	var keys []store.Key
	for _, r := range sample {
		made, err := m.convert(t, r)
		if err != nil {
			return err
		}
		if len(made.Rows) > 0 && !made.isShared {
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
