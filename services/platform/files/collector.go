package files

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"grapevine/crdt"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/logtail"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/tasks"
	"grapevine/services/social"
	"grapevine/store"
)

const (
	// sweepEvery is the interval between scans for expired files.
	sweepEvery = 10 * time.Minute
	// unreferencedGrace is how long a file's rows are kept after UnreferencedTTL, because a request
	// that has already found the file may still mark it as kept.
	unreferencedGrace = time.Hour
	readChunk         = 1000 // changes read at once
	consumer          = "files"
)

// CollectorConfig holds a Collector's dependencies. All fields except Now and Logger are required.
type CollectorConfig struct {
	Log  store.ChangeLog
	Rows store.Rows
	// Held reads this node's rows of an indexed family.
	Held func(store.IndexRange) ([]store.Entry, error)
	// Owners returns how many nodes own a slot.
	Owners func(store.Slot) int
	// Changed is called with the blocks whose uses have changed.
	Changed func(ctx context.Context, ids []store.BlockID) error
	// Purged returns the blocks that this node knows to be purged. The set only grows.
	Purged func() map[store.BlockID]bool
	// Remove removes a file that has a purged block.
	Remove func(ctx context.Context, id string) error
	Now    func() time.Time // nil means time.Now
	Logger *slog.Logger     // nil means none
	// Outcome, if not nil, shows whether following the log works.
	Outcome *logtail.Outcome
}

// Collector notifies a node's block store of changes in which blocks are used, and removes
// unreferenced files and those with a purged block.
type Collector struct {
	cfg CollectorConfig
	// cleared has the purged blocks whose files were removed since their uses last changed.
	cleared map[store.BlockID]bool
}

// NewCollector returns a Collector, which does nothing until Run is called.
func NewCollector(cfg CollectorConfig) *Collector {
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	return &Collector{cfg: cfg, cleared: map[store.BlockID]bool{}}
}

// Run follows the uses of blocks until ctx ends.
func (k *Collector) Run(ctx context.Context) {
	logtail.New(logtail.Config{
		Log: k.cfg.Log, Consumer: consumer, Name: "file cleanup", Logger: k.cfg.Logger, Outcome: k.cfg.Outcome,
		Families: []store.Family{schema.FamilyBlockUse},
		Chunk:    readChunk, Take: k.process,
		Periodic: k.removePurged,
	}).Run(ctx)
}

// process passes the blocks whose uses have changed to Changed.
func (k *Collector) process(ctx context.Context, changes []store.Change) error {
	var ids []store.BlockID
	seen := map[store.BlockID]bool{}
	for _, c := range changes {
		for _, key := range c.Keys {
			if key.Family != schema.FamilyBlockUse {
				continue
			}
			if id, err := usedBlock(key); err == nil && !seen[id] {
				ids, seen[id] = append(ids, id), true
				delete(k.cleared, id)
			}
		}
	}
	if len(ids) == 0 {
		return nil
	}
	return k.cfg.Changed(ctx, ids)
}

func usedBlock(use store.Key) (store.BlockID, error) {
	block, _, _ := schema.Split(use)
	return store.ParseBlockID(block)
}

// Used returns the blocks that rows use, in order of id starting at from, and whether there are
// more. It reads up to limit uses through held, which is as in CollectorConfig.
func Used(held func(store.IndexRange) ([]store.Entry, error), from store.BlockID, limit int) (used []store.BlockID, more bool, err error) {
	entries, err := held(store.IndexRange{Family: schema.FamilyBlockUse, After: from.String(), Limit: limit})
	if err != nil {
		return nil, false, fmt.Errorf("uses of blocks: %w", err)
	}
	for _, e := range entries {
		id, err := usedBlock(e.Key)
		if err == nil && (len(used) == 0 || used[len(used)-1] != id) {
			used = append(used, id)
		}
	}
	return used, len(entries) == limit, nil
}

// removePurged removes the files that a purge has not found, because they were uploaded on the other side of a split.
func (k *Collector) removePurged(ctx context.Context) error {
	purged := k.cfg.Purged()
	if len(k.cleared) == len(purged) {
		return nil
	}
	for block := range purged {
		if k.cleared[block] {
			continue
		}
		ids, err := Using(k.cfg.Held, block) // removing these changes the uses, and so leads to any others
		for i := 0; i < len(ids) && err == nil; i++ {
			err = k.cfg.Remove(ctx, ids[i])
		}
		if err == nil {
			k.cleared[block] = true
		} else if !errors.Is(err, store.ErrUnavailable) {
			return fmt.Errorf("remove the files with a purged block: %w", err)
		}
	}
	return nil
}

// Task returns the task that removes files which nothing refers to.
func (k *Collector) Task() tasks.Task {
	isOld := func(e store.Entry) bool {
		return k.cfg.Now().Sub(social.TimeOf(e.Key.Sort)) > UnreferencedTTL+unreferencedGrace
	}
	run := func(ctx context.Context, pass *tasks.Pass) error {
		return pass.EachDue(ctx, schema.FamilyUnreferencedFile, isOld, func(e store.Entry) error {
			if last, _ := e.Row.Last(); len(last.Value) > 0 {
				return k.collectContent(ctx, e.Key.Sort, last)
			}
			return k.collect(ctx, e.Key.Sort)
		})
	}
	return tasks.Task{
		Name: "remove_unused_files", Scope: tasks.Partition, Period: sweepEvery, Delay: time.Minute, Destroys: true, Run: run,
	}
}

// collect handles a file that is a day old: it is kept if something refers to it, and deleted
// otherwise. All owners must confirm this, since any of them may have accepted a write that keeps
// it.
func (k *Collector) collect(ctx context.Context, id string) error {
	row, err := k.cfg.Rows.Get(ctx, schema.File(id))
	if err != nil && !errors.Is(err, store.ErrNotFound) {
		return err
	}
	done := store.Mutation{Key: schema.UnreferencedFile(id), Op: store.Remove}
	if err != nil || schema.IsKept(row) {
		return k.write(ctx, done)
	}
	if held, err := k.held(ctx, row); held || err != nil {
		return err
	}
	// An owner that acknowledges this write is reachable, and is read from next.
	all := store.WithRequest(ctx, &store.Request{Consistency: store.Everyone, Durability: store.All})
	due := store.Mutation{Key: schema.File(id), Op: store.Update, Fields: []store.FieldValue{{ID: schema.FieldDue, Value: []byte{1}}}}
	receipt, err := k.cfg.Rows.Write(all, store.Write{Mutations: []store.Mutation{due}})
	if errors.Is(err, store.ErrDurability) && receipt.Copies >= k.cfg.Owners(due.Key.Slot) {
		err = nil // the cluster has fewer nodes than the configured number of copies
	}
	if err != nil {
		return err
	}
	if row, err = k.cfg.Rows.Get(all, schema.File(id)); err != nil && !errors.Is(err, store.ErrNotFound) {
		return err
	}
	if schema.IsKept(row) {
		return k.write(ctx, done)
	}
	if held, err := k.held(all, row); held || err != nil {
		return err
	}
	return k.write(ctx, Remove(id), done)
}

// collectContent is collect for a file with KeepWhileIn, which has made the birth. It looks twice, a day apart,
// because a restore writes a file before its object.
func (k *Collector) collectContent(ctx context.Context, id string, birth crdt.Birth) error {
	if k.cfg.Now().Sub(birth.Time.Time()) < UnreferencedTTL {
		return nil
	}
	object := store.Key{Slot: schema.File(id).Slot, Family: schema.FamilyObject, Sort: string(birth.Value)}
	isContent := func(ctx context.Context) (bool, error) {
		rows, err := k.cfg.Rows.GetMany(ctx, []store.Key{object})
		return err == nil && slices.ContainsFunc(rows[0].Births, func(b crdt.Birth) bool {
			file, err := schema.FileIn(object.Family, b)
			return file == id || err != nil
		}), err
	}
	isKept, err := isContent(ctx)
	if err == nil && !isKept {
		isKept, err = consistency.FromAll(ctx, isContent)
	}
	if err != nil {
		return err
	}
	done := store.Mutation{Key: schema.UnreferencedFile(id), Op: store.Remove}
	switch {
	case isKept:
		return k.write(ctx, done)
	case birth.Time.Time().Sub(social.TimeOf(id)) <= UnreferencedTTL:
		return k.write(ctx, KeepWhileIn(id, object))
	}
	return k.write(ctx, Remove(id), done)
}

// held reports whether a job or an open report needs the file of a row. If so, the next sweep
// checks the file again.
func (k *Collector) held(ctx context.Context, row crdt.Row) (bool, error) {
	holder, ok := schema.Holder(row)
	if !ok {
		return false, nil
	}
	rows, err := k.cfg.Rows.GetMany(ctx, []store.Key{holder})
	return err == nil && rows[0].Exists(), err
}

func (k *Collector) write(ctx context.Context, ms ...store.Mutation) error {
	_, err := k.cfg.Rows.Write(ctx, store.Write{Mutations: ms})
	return err
}
