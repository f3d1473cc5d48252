package frommastodon

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/zeebo/xxh3"
	"golang.org/x/sync/errgroup"

	"grapevine/services/platform/schema"
	"grapevine/services/transfer/takeover"
	"grapevine/store"
)

// conversion is raised when records become other rows than before, so that the next run writes them again.
const conversion = 3

// chunkSize is the number of records in a new chunk. One that has grown to twice that is cut.
const chunkSize = 5000

// salt returns the seed of a table's hashes: whatever its rows depend on besides its records.
func (m *Migration) salt(t *table) int64 {
	env := m.cfg.Env
	inputs := fmt.Sprintln(conversion, env.Domain, env.handleDomain)
	if t.hasSecrets {
		inputs += fmt.Sprintln(env.otpSecret, env.primaryKey, env.keySalt, env.provider.Issuer, env.provider.Imported.Claim)
	}
	return int64(xxh3.HashString(inputs) >> 1)
}

// each works on several tables or chunks at once.
func each[T any](ctx context.Context, all []T, do func(context.Context, T) error) error {
	group, within := errgroup.WithContext(ctx)
	group.SetLimit(workers)
	for _, one := range all {
		if within.Err() == nil {
			group.Go(func() error { return do(within, one) })
		}
	}
	return cmp.Or(group.Wait(), ctx.Err())
}

// copyChanges writes the records that are new or have changed.
func (m *Migration) copyChanges(ctx context.Context, t *table) error {
	slices.SortFunc(t.chunks, func(a, b *chunk) int { return cmp.Compare(a.After, b.After) })
	return each(ctx, t.chunks, func(ctx context.Context, c *chunk) error {
		if !c.isChanged {
			return m.noteChunk(ctx, t, c)
		}
		return m.copyChunk(ctx, t, c)
	})
}

// change is a record that has to be written.
type change struct {
	*record
	number    int64
	isRewrite bool
}

// noteChunk reports the notes of a chunk that has not changed. Only its entries have all their names.
func (m *Migration) noteChunk(ctx context.Context, t *table, c *chunk) error {
	if !slices.ContainsFunc(c.Notes, func(n Note) bool { return n.Count > len(n.Examples) }) {
		m.note(c.Notes...)
		return nil
	}
	known, err := m.entries(ctx, t, c)
	m.noteEntries(known)
	return err
}

func (m *Migration) noteEntries(known entries) {
	for _, e := range known {
		m.note(e.Notes...)
	}
}

func (m *Migration) copyChunk(ctx context.Context, t *table, c *chunk) error {
	m.progress("copying "+t.name, 0)
	rows, err := m.source.rows(ctx, t, m.salt(t), c, c.differing)
	if err != nil {
		return err
	}
	known, err := m.entries(ctx, t, c)
	if err != nil {
		return err
	}
	var changes []change
	var numbers []int64
	var stale []store.Mutation
	for _, r := range rows {
		old, isKnown := known[r.number]
		if old.Hash == r.hash && !c.IsWriting && !slices.Contains(c.found, r.number) {
			continue
		}
		made := m.convert(t, r)
		known[r.number] = entry{Number: r.number, Hash: r.hash, Undo: made.undo, LeftOut: made.isLeftOut, Notes: made.notes}
		changes, numbers, stale = append(changes, change{made, r.number, isKnown}), append(numbers, r.number), append(stale, staleRows(old.Undo, made)...)
	}
	if c.IsChecked {
		c.unchecked = make(map[int64]bool, len(numbers))
		for _, n := range numbers {
			c.unchecked[n] = true
		}
	}
	// The entries are written before their rows, so that a later run can remove whatever this one may have added.
	c.IsWriting, c.IsChecked, c.isNew = true, false, len(changes) == len(known)
	if err := m.remember(ctx, append(stale, c.put(t)), known.put(t, c, numbers)); err != nil {
		return err
	}
	incomplete, err := m.copyFiles(ctx, changes, known)
	if err == nil {
		err = m.writeChanges(ctx, t, changes)
	}
	if err != nil {
		return err
	}
	c.summarize(known)
	m.noteEntries(known)
	m.progress("copying "+t.name, c.rows)
	return m.remember(ctx, known.put(t, c, incomplete), []store.Mutation{c.put(t)})
}

// remember writes groups of mutations, one after another.
func (m *Migration) remember(ctx context.Context, groups ...[]store.Mutation) error {
	for _, ms := range groups {
		if m.cfg.DryRun {
			break
		}
		if err := m.target.writeRows(ctx, ms...); err != nil {
			return err
		}
	}
	return nil
}

// summarize sets what a chunk says about its entries, all of which are written.
func (c *chunk) summarize(known entries) {
	c.Count, c.Sum, c.IsWriting, c.LeftOut, c.Notes = len(known), 0, false, 0, nil
	for _, n := range slices.Sorted(maps.Keys(known)) {
		e := known[n]
		if c.Sum, c.Notes = c.Sum+e.Hash, addNotes(c.Notes, chunkExamples, e.Notes...); e.LeftOut {
			c.LeftOut++
		}
	}
}

// staleRows returns the removals of what a record had added, and no longer has.
func staleRows(old []removal, now *record) (ms []store.Mutation) {
	for _, u := range old {
		if now.isLeftOut || u.Op == store.Remove && !slices.Contains(now.undo, u) {
			ms = append(ms, u.mutation())
		}
	}
	return ms
}

func (m *Migration) writeChanges(ctx context.Context, t *table, changes []change) error {
	if err := m.keepFields(ctx, changes); err != nil {
		return err
	}
	var records []takeover.Record
	size := 0
	for _, c := range changes {
		if !c.isLeftOut {
			records, size = append(records, c.Record), size+sizeOf(c.Record)
		}
	}
	m.tally(func(r *Report) {
		t.count.Written, r.DataBytes = t.count.Written+len(records), r.DataBytes+int64(size)*diskPercent/100
	})
	if m.cfg.DryRun {
		return nil
	}
	return m.target.write(ctx, records)
}

// diskPercent relates the disk that rows take, with all that is derived from them, to their size in a request.
const diskPercent = 150

// addedFields has the fields that other records or fan-out add to a row. They are kept when the row is replaced.
var addedFields = map[store.Family][]uint8{
	schema.FamilyUser: {schema.FieldFilters, schema.FieldFollowsTags, schema.FieldFiltersFollows, schema.FieldExclusiveLists, schema.FieldRepostsPrivately},
	schema.FamilyPost: {schema.FieldHasQuotes, schema.FieldPreview},
}

// keepFields completes the accounts and posts that are written again.
func (m *Migration) keepFields(ctx context.Context, changes []change) error {
	var keys []store.Key
	var rewrites []*record
	for _, c := range changes {
		if c.isRewrite && len(c.Rows) > 0 && c.Rows[0].Op == store.Put && addedFields[c.Rows[0].Key.Family] != nil {
			keys, rewrites = append(keys, c.Rows[0].Key), append(rewrites, c.record)
		}
	}
	rows, err := m.target.read(ctx, keys)
	for i, row := range rows {
		r := rewrites[i]
		for _, id := range addedFields[keys[i].Family] {
			if f, ok := row.Field(id); ok {
				r.Rows[0].Fields = append(r.Rows[0].Fields, store.FieldValue{ID: id, Value: f.Value})
			}
		}
		differs := func(ids ...uint8) bool {
			return row.Exists() && keys[i].Family == schema.FamilyUser && slices.ContainsFunc(ids, func(id uint8) bool { return schema.TextOf(row, id) != fieldOf(r.Rows[0], id) })
		}
		if differs(schema.FieldSuspended, schema.FieldSuspendedThere, schema.FieldSilenced, schema.FieldPending, schema.FieldDomainStanding) {
			r.add(schema.ReachChanged(keys[i].Sort, schema.ReachStanding))
		}
		if differs(schema.FieldUnindexed, schema.FieldUndiscoverable) {
			r.add(schema.ReachChanged(keys[i].Sort, schema.ReachSearch))
		}
		if differs(schema.FieldPrivateFollows) {
			r.add(schema.ReachChanged(keys[i].Sort, schema.ReachFollows))
		}
	}
	return err
}

// fieldOf returns the value that a mutation gives a field, "" if none.
func fieldOf(m store.Mutation, id uint8) string {
	for _, f := range m.Fields {
		if f.ID == id {
			return string(f.Value)
		}
	}
	return ""
}
