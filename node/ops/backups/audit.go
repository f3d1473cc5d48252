package backups

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"grapevine/store/archive"
)

// audit finds the backups that were damaged after they were verified. It reads only what gives a reason to: a file that
// was modified since, or that is marked as suspect.
type audit struct {
	target
	listing
	blocks map[archive.SharedName]*block
	bytes  int64 // of all blocks
	// damage says what is wrong with each backup that cannot be restored.
	damage map[backup]string
}

// block is a shared block in the target.
type block struct {
	size          int64
	modified      time.Time
	isRead, isBad bool
	// usedBy is the position of the newest audited backup that uses it, from 1 for the newest; 0 if none does.
	usedBy int
}

// newAudit lists the blocks. It must do so after the catalog was listed, so that it sees those of every receipt.
func newAudit(ctx context.Context, t target, l listing) (*audit, error) {
	a := &audit{target: t, listing: l, blocks: map[archive.SharedName]*block{}}
	return a, t.Walk(ctx, archive.SharedFolder(t.cluster), func(f archive.FileInfo) {
		if name, ok := archive.ParseSharedName(f.Name); ok && f.Name == name.Path(t.cluster) {
			a.blocks[name] = &block{size: f.Size, modified: f.Modified}
			a.bytes += f.Size
		}
	})
}

// run fills in the damage of the newest backups that count, up to limit.
func (a *audit) run(ctx context.Context, limit int) error {
	a.damage = map[backup]string{}
	_, err := a.read(ctx, func(name archive.SharedName, b *block) bool {
		_, isSuspect := a.suspects[name]
		return isSuspect || b.size == 0
	})
	position := 0
	for _, e := range slices.Backward(a.entries) {
		if err != nil || !e.counts() || position == limit {
			continue
		}
		position++
		if err = a.checkBlocks(ctx, e, position); err == nil {
			err = a.checkRows(ctx, e)
		}
		if errors.Is(err, archive.ErrDamaged) {
			a.damage[e.backup], err = strings.TrimPrefix(err.Error(), archive.ErrDamaged.Error()+": "), nil
		} else if errors.Is(err, fs.ErrNotExist) { // it has expired meanwhile
			err = nil
		}
	}
	return err
}

func (a *audit) checkRows(ctx context.Context, e entry) error {
	m, err := a.readManifest(ctx, e)
	switch {
	case err != nil:
		return err
	case m == nil && (e.has(suspect) || e.file.Size == 0):
		return fmt.Errorf("%w: it could not be read", archive.ErrDamaged)
	case m != nil && (e.has(suspect) || e.file.Size != m.Bytes || e.file.Modified.After(e.written[receipt])):
		return a.checkFile(ctx, e.backup, *m)
	}
	return nil
}

func (a *audit) checkBlocks(ctx context.Context, e entry, position int) error {
	names, err := a.readNames(ctx, a.path(e.backup, receipt))
	if err != nil {
		return err
	}
	for _, name := range names {
		if b := a.blocks[name]; b != nil && b.usedBy == 0 {
			b.usedBy = position
		}
	}
	batch, began, ended := e.batch(), e.written[claim], e.written[receipt]
	_, err = a.read(ctx, func(name archive.SharedName, b *block) bool {
		return b.usedBy == position && (b.modified.After(ended) || b.modified.After(began) && name.Batch() != batch)
	})
	bad := map[archive.SharedKey]archive.SharedName{}
	for _, name := range names {
		if b := a.blocks[name]; b == nil || b.isBad {
			bad[name.Key()] = name
		}
	}
	for name, b := range a.blocks {
		if !b.isBad && b.usedBy > 0 { // a restore uses the copy of a later backup instead
			delete(bad, name.Key())
		}
	}
	if err != nil || len(bad) == 0 {
		return err
	}
	first := sorted(slices.Collect(maps.Values(bad)))[0]
	return fmt.Errorf("%w: %d of its blocks cannot be read, such as %s", archive.ErrDamaged, len(bad), first.Path(a.cluster))
}

// read reads the selected blocks that it has not read before, and returns the bad ones among them.
func (a *audit) read(ctx context.Context, selects func(archive.SharedName, *block) bool) ([]archive.SharedName, error) {
	var names []archive.SharedName
	for name, b := range a.blocks {
		if !b.isRead && selects(name, b) {
			names, b.isRead = append(names, name), true
		}
	}
	bad, err := a.findBad(ctx, sorted(names))
	for _, name := range bad {
		a.blocks[name].isBad = true
	}
	return bad, err
}

// newestIsDamaged reports whether the last backup that was verified cannot be restored.
func (a *audit) newestIsDamaged() bool {
	for _, e := range slices.Backward(a.entries) {
		if e.counts() {
			return a.damage[e.backup] != ""
		}
	}
	return false
}

// findBad reads blocks, and returns those that are missing or damaged.
func (t target) findBad(ctx context.Context, names []archive.SharedName) (bad []archive.SharedName, _ error) {
	var mu sync.Mutex
	err := forEach(ctx, len(names), func(ctx context.Context, i int) error {
		_, err := archive.ReadShared(ctx, t, t.cluster, names[i])
		if !errors.Is(err, archive.ErrBlock) {
			return err
		}
		mu.Lock()
		defer mu.Unlock()
		bad = append(bad, names[i])
		return nil
	})
	return sorted(bad), err
}

// markSuspect makes every later audit read the blocks.
func (t target) markSuspect(ctx context.Context, names []archive.SharedName) error {
	return forEach(ctx, len(names), func(ctx context.Context, i int) error { return t.put(ctx, t.suspectPath(names[i]), []byte{'\n'}) })
}

// ReportDamage tells the cluster that made a scheduled backup about an error from reading it, by a mark in the catalog. It
// returns false if the error is no damage, the catalog does not have the backup, or the storage is not writable.
func ReportDamage(ctx context.Context, s archive.Storage, name string, damage error) bool {
	cluster, b, ok := parseAny(name)
	if !ok || !errors.Is(damage, archive.ErrDamaged) && !errors.Is(damage, archive.ErrNoArchive) {
		return false
	}
	t := target{s, cluster}
	if _, err := t.get(ctx, t.path(b, claim)); err != nil {
		return false
	}
	if block, ok := errors.AsType[*archive.BlockError](damage); ok {
		return t.markSuspect(ctx, []archive.SharedName{block.Name}) == nil
	}
	return t.put(ctx, t.path(b, suspect), []byte{'\n'}) == nil
}
