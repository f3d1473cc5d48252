package rules

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"grapevine/crdt"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/tasks"
	"grapevine/store"
)

// A row can overtake one that it depends on, such as a like its post. If an unreachable node may have that one, the
// row is in doubt. It is then listed in its slot, and its change counts as done, so waiting costs no memory and holds
// back no cursor. A task removes the entry once the doubt can end, and that removal derives the row again.

// errInDoubt puts off the consequences of a row until all nodes have answered, or what it depends on has arrived.
var errInDoubt = errors.New("an unreachable node may have a row that this one depends on")

// existsAnywhere reports whether any node has one of some rows of a slot. It returns errInDoubt if it cannot tell.
func (d *derivation) existsAnywhere(keys ...store.Key) (bool, error) {
	if exists, err := d.anyExists(consistency.Everyone(d.reads), keys); err != nil || exists {
		return exists, err
	}
	if !d.isAllOnOwners(keys[0].Slot) {
		return false, errInDoubt
	}
	everyone := consistency.Everyone(d.reads) // again, since a hint may have been delivered meanwhile
	exists, err := d.anyExists(everyone, keys)
	if err == nil && !exists && store.RequestOf(everyone).Missed() {
		err = errInDoubt
	}
	return exists, err
}

// getFromAnyNode is getFromAnyOwner, but returns errInDoubt for a missing row that an unreachable node may have.
func (d *derivation) getFromAnyNode(k store.Key) (crdt.Row, error) {
	if row, err := d.getFromAnyOwner(k); err != nil || row.Exists() {
		return row, err
	}
	if exists, err := d.existsAnywhere(k); err != nil || !exists {
		return crdt.Row{}, err
	}
	return d.getFromAnyOwner(k)
}

func (d *derivation) anyExists(reads context.Context, keys []store.Key) (bool, error) {
	rows, err := d.rows.GetMany(reads, keys)
	return slices.ContainsFunc(rows, crdt.Row.Exists), err
}

// isAllOnOwners calls Config.OwnersHaveAll, once for each partition.
func (d *derivation) isAllOnOwners(slot store.Slot) bool {
	p := d.partitionOf(slot)
	if _, asked := d.allOnOwners[p]; !asked {
		d.allOnOwners[p] = d.ownersHaveAll(d.reads, slot)
	}
	return d.allOnOwners[p]
}

// doubt returns the mutation that lists a row as in doubt.
func doubt(k store.Key) store.Mutation {
	if k.Family != schema.FamilyInDoubt {
		k = schema.InDoubt(k)
	}
	return present(k, true)
}

// resume derives a row again when it is no longer listed as in doubt. A reply, mention or other row that stands for
// a post is removed if that exists nowhere.
func (d *derivation) resume(ctx context.Context, entry store.Key, row crdt.Row) error {
	k, err := schema.Doubted(entry)
	if err != nil || row.Exists() {
		return err
	}
	if k.Family == schema.FamilyPost {
		return d.relist(ctx, k.Sort)
	}
	if post, ok := postListedBy(k); ok {
		if row, err = d.get(k); err != nil || !row.Exists() {
			return err
		}
		if exists, err := d.existsAnywhere(post); err != nil {
			return err
		} else if !exists {
			return d.add(ctx, schema.RemoveAsRead(k, row))
		}
	}
	return d.one(ctx, k)
}

// relist makes the hashtags and mentions of an edited post match its text, once all changes to them have arrived.
func (d *derivation) relist(ctx context.Context, id string) error {
	defer func(reads context.Context) { d.reads = reads }(d.reads)
	d.reads = consistency.Everyone(d.reads)
	post, err := d.get(schema.Post(id))
	if err != nil || !post.Exists() {
		return err
	}
	ms, err := d.revise(id, post)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(ms, func(m store.Mutation) bool { return !d.isAllOnOwners(m.Key.Slot) }) {
		return errInDoubt
	}
	if ms, err = d.needed(ms); err != nil {
		return err
	}
	return d.add(ctx, ms...)
}

// canResume reports whether deriving a row again may end the doubt about it.
func (d *derivation) canResume(k store.Key) bool {
	exists := func(k store.Key) bool {
		row, _ := d.get(k) // if it is unreachable, so are the owners
		return row.Exists()
	}
	var awaited []store.Key
	if parent, ok := schema.Parent(k); ok {
		awaited = append(awaited, parent)
	}
	if post, ok := postListedBy(k); ok {
		awaited = append(awaited, post)
	}
	if len(awaited) == 0 {
		return d.isAllOnOwners(k.Slot)
	}
	mayBeElsewhere := func(a store.Key) bool { return !d.isAllOnOwners(a.Slot) && !exists(a) }
	return !exists(k) || !slices.ContainsFunc(awaited, mayBeElsewhere)
}

const (
	doubtPeriod = 3 * time.Second  // between checks of the rows in doubt
	doubtRest   = time.Millisecond // the pause for each row, if there are many
)

// Task returns the task that has the rows in doubt derived again.
func (s *Set) Task() tasks.Task {
	return tasks.Task{Name: "check_rows_in_doubt", Scope: tasks.Partition, Period: doubtPeriod, Run: s.checkDoubts}
}

func (s *Set) checkDoubts(ctx context.Context, pass *tasks.Pass) error {
	d, rest := s.derivation(ctx), time.Duration(0)
	removals, gathered := map[store.Partition][]store.Mutation{}, 0
	flush := func() (failed error) {
		for _, ms := range removals {
			_, err := s.cfg.Rows.Write(ctx, store.Write{Mutations: ms})
			failed = cmp.Or(failed, err)
		}
		clear(removals)
		return failed
	}
	err := pass.Each(ctx, schema.FamilyInDoubt, func(e store.Entry) error {
		rest += doubtRest
		if k, err := schema.Doubted(e.Key); err == nil && !d.canResume(k) {
			return nil
		}
		p := d.partitionOf(e.Key.Slot)
		removals[p] = append(removals[p], schema.RemoveAsRead(e.Key, e.Row))
		if gathered++; gathered%pageRows > 0 {
			return nil
		}
		return flush()
	})
	if rest > doubtPeriod {
		pass.Next(min(rest, time.Minute))
	}
	return cmp.Or(err, flush())
}
