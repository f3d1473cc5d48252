package backups

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"grapevine/store/archive"
)

// A backup that was copied into the target, or renamed there, has no receipt, and may be encrypted. So the first
// sweep that sees it writes a pin: a list of all blocks that exist then. They are kept for as long as the file is.

// pinnedKeys returns the blocks that such files may use. It writes the pins that are missing, and removes those of files that are gone.
func (t target) pinnedKeys(
	ctx context.Context, l listing, present []archive.SharedName, identities archive.Identities,
) (map[archive.SharedKey]bool, error) {
	keys, stale := map[archive.SharedKey]bool{}, slices.Clone(l.pins)
	for _, f := range l.copies() {
		pin := fmt.Sprintf("%s/%016x.%s", t.catalog(), digestOf(f), pinned)
		stale = slices.DeleteFunc(stale, func(name string) bool { return name == pin })
		names, err := t.readNames(ctx, pin)
		if errors.Is(err, fs.ErrNotExist) || errors.Is(err, archive.ErrDamaged) {
			if !t.mayUseBlocks(ctx, f.Name, identities) {
				continue
			}
			names, err = present, t.writeNames(ctx, pin, present)
		}
		if err != nil {
			return nil, err
		}
		for _, name := range names {
			keys[name.Key()] = true
		}
	}
	for _, pin := range stale {
		_ = t.Remove(ctx, pin) // it no longer keeps anything
	}
	return keys, nil
}

// copies returns the files without a claim that may be backups of the cluster.
func (l listing) copies() []archive.FileInfo {
	files := slices.DeleteFunc(slices.Clone(l.others), isScheduled)
	for _, e := range l.entries {
		if e.stored && !e.has(claim) {
			files = append(files, e.file)
		}
	}
	return files
}

func isScheduled(f archive.FileInfo) bool {
	_, _, ok := parseAny(f.Name)
	return ok
}

// mayUseBlocks is true unless a file's header shows that it needs none of the cluster's shared blocks.
func (t target) mayUseBlocks(ctx context.Context, name string, identities archive.Identities) bool {
	f, err := archive.Open(ctx, t, name, identities)
	if err != nil {
		return true
	}
	defer f.Close()
	in, err := archive.NewReader(f)
	if err != nil {
		return !errors.Is(err, archive.ErrNoArchive)
	}
	defer in.Close()
	return in.Header().Shared() && in.Header().Cluster == t.cluster
}
