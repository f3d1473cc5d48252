package backups

import (
	"context"
	"errors"
	"slices"
	"time"

	"grapevine/store"
	"grapevine/store/archive"
)

// Holding returns the names of this cluster's scheduled backups that hold any of some blocks, which were first stored at a time.
// It includes the later ones whose receipts cannot tell.
func (w *Worker) Holding(ctx context.Context, blocks []store.BlockID, since time.Time) (names []string, _ error) {
	cfg := w.config()
	if cfg.Storage == nil {
		return nil, errors.New("this node makes no scheduled backups")
	}
	ctx, cancel := context.WithTimeout(ctx, listPatience)
	defer cancel()
	t := target{cfg.Storage, cfg.Cluster()}
	l, err := t.list(ctx)
	if err != nil {
		cfg.Log.Warn("the backups cannot be listed", "error", err)
		return nil, errors.New("the scheduled backups could not be listed")
	}
	keys, to := map[archive.SharedKey]bool{}, cfg.recipients()
	for _, id := range blocks {
		keys[to.Key(id)], keys[archive.Recipients{}.Key(id)] = true, true
	}
	for _, e := range l.entries {
		shared, unread := t.readNames(ctx, t.path(e.backup, receipt))
		m, _ := t.readManifest(ctx, e)
		inDoubt := unread != nil || m == nil || m.Encrypted && m.Files && !m.opensWith(to.Secret()) // it has other keys
		if slices.ContainsFunc(shared, func(name archive.SharedName) bool { return keys[name.Key()] }) || inDoubt && e.taken.After(since) {
			names = append(names, e.name(t.cluster))
		}
	}
	return names, nil
}
