package backups

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"maps"
	"slices"
	"sync"
	"time"

	"grapevine/store/archive"
	"grapevine/store/fault"
)

// maxSkew is how far ahead of this node's clock a backup may be dated before its date is taken to be
// wrong.
const maxSkew = time.Hour

// prune removes what a new, verified backup has made unnecessary. It goes on if a removal is
// refused, and returns the first such error.
func (w *Worker) prune(ctx context.Context, t target, made backup) error {
	l, err := t.list(ctx)
	if err == nil {
		err = w.audit(ctx, t, l)
	}
	if err != nil {
		return err
	}
	superseded := w.superseded(ctx, made)
	var refused error
	for _, e := range w.expired(l.entries, superseded) {
		if err := t.remove(ctx, e); errors.Is(err, fs.ErrPermission) {
			refused = cmp.Or(refused, err)
		} else if err != nil {
			return err
		}
	}
	cleaned := clean(ctx, t, superseded)
	return cmp.Or(sweep(ctx, t, w.cfg.identities()), refused, cleaned)
}

// expired returns the backups to remove. Those dated in the future by a wrong clock count as the
// oldest, since they would otherwise outlast every backup taken before that date.
func (w *Worker) expired(all []entry, superseded func(backup) bool) (expired []entry) {
	if at := slices.IndexFunc(all, func(e entry) bool { return w.misdated(e.backup) }); at >= 0 {
		all = slices.Concat(all[at:], all[:at])
	}
	var verified, complete int // newer than e
	for _, e := range slices.Backward(all) {
		var remove bool
		switch {
		case e.counts():
			remove = w.cfg.Keep > 0 && verified >= w.cfg.Keep
			if w.damage[e.backup] == "" {
				verified++
				complete++
			}
		case e.verified && !e.stored: // its removal was interrupted
			remove = true
		case e.stored && !e.has(claim): // a copy, or of an earlier release, so it may never have been verified
			remove = w.cfg.Keep > 0 && complete >= w.cfg.Keep
			complete++
		default:
			remove = superseded(e.backup)
		}
		if remove {
			expired = append(expired, e)
		}
	}
	return expired
}

func (w *Worker) misdated(b backup) bool { return b.taken.After(w.cfg.Now().Add(maxSkew)) }

// superseded returns a function that reports whether an unfinished backup is given up, now that
// another was made. If its node is still at work, that backup fails; nothing else depends on this
// guess.
func (w *Worker) superseded(ctx context.Context, made backup) func(unfinished backup) bool {
	idle := map[string]bool{}
	for id, a := range w.answers(ctx) {
		idle[id.Short()] = !a.Busy
	}
	return func(b backup) bool {
		older := made.taken.Sub(b.taken)
		return b.node == made.node || idle[b.node] && older >= 0 || older >= w.cfg.Every || w.misdated(b)
	}
}

// clean removes the partly written files of some backups.
func clean(ctx context.Context, t target, of func(backup) bool) error {
	return t.Prepare(ctx, func(name string) bool {
		b, ok := parse(name, t.cluster)
		return ok && of(b)
	})
}

// sweep removes the blocks that no backup needs.
func sweep(ctx context.Context, t target, keys archive.Identities) error {
	files, err := unneeded(ctx, t, keys)
	if err != nil {
		return err
	}
	var once sync.Once
	var refused error
	err = forEach(ctx, len(files), func(ctx context.Context, i int) error {
		err := t.Remove(ctx, files[i])
		if !errors.Is(err, fs.ErrPermission) {
			return err
		}
		once.Do(func() { refused = err })
		return nil
	})
	return cmp.Or(err, refused)
}

// unneeded returns the files of blocks that no backup uses or can come to use, so they may be removed
// at any later time. It returns none while a backup is unfinished. The blocks are listed first, so
// that the claim of the backup that stored one is older than the listing of the catalog.
func unneeded(ctx context.Context, t target, keys archive.Identities) (files []string, err error) {
	unused := map[archive.SharedName]struct{}{}
	err = t.Walk(ctx, archive.SharedFolder(t.cluster), func(f archive.FileInfo) {
		if name, ok := archive.ParseSharedName(f.Name); ok && f.Name == name.Path(t.cluster) {
			unused[name] = struct{}{}
		} else if ok {
			files = append(files, f.Name) // partly written
		}
	})
	if err != nil {
		return nil, err
	}
	l, claimed, err := settled(ctx, t)
	if err != nil || len(claimed) == 0 {
		return nil, err
	}
	for name := range l.suspects {
		if _, exists := unused[name]; !exists {
			files = append(files, t.suspectPath(name))
		}
	}
	present := sorted(slices.Collect(maps.Keys(unused)))
	isPinned, err := t.pinnedKeys(ctx, l, present, keys)
	for i := len(claimed) - 1; i >= 0 && len(unused) > 0 && err == nil; i-- {
		var used []archive.SharedName
		used, err = t.readNames(ctx, t.path(claimed[i], receipt))
		for _, name := range used {
			delete(unused, name)
		}
	}
	if err != nil {
		return nil, err
	}
	for _, name := range present {
		if _, isUnused := unused[name]; isUnused && !isPinned[name.Key()] {
			files = append(files, name.Path(t.cluster))
		}
	}
	return files, nil
}

// settled returns the claimed backups, or none if one is unfinished or they are changing. A listing
// is not atomic: it can miss both a backup that is removed and a new one that uses its blocks. So
// two listings must agree.
func settled(ctx context.Context, t target) (l listing, _ []backup, err error) {
	var claimed [2][]backup
	for i := range claimed {
		if l, err = t.list(ctx); err != nil {
			return l, nil, err
		}
		for _, e := range l.entries {
			if e.unfinished() && !fault.SweepDuringBackup.IsOn() {
				return l, nil, nil
			}
			if e.claimed && e.verified {
				claimed[i] = append(claimed[i], e.backup)
			}
		}
	}
	if !slices.Equal(claimed[0], claimed[1]) {
		return l, nil, nil
	}
	return l, claimed[1], nil
}
