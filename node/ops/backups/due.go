package backups

import (
	"context"
	"slices"
	"time"
)

// State is what a Worker needs to know of the cluster's data.
type State struct {
	IsEmpty bool // it has no accounts
	// Restored is when a restore last wrote to it, and IsRestoring says that the restore has not reported its end.
	Restored    time.Time
	IsRestoring bool
}

const (
	// restorePatience is how long backups wait for a restore that has stopped writing.
	restorePatience = time.Hour
	// holdInterval is the time between two checks while backups wait for data.
	holdInterval = 10 * time.Second
	// The pause between two audits is auditRest times as long as the last one took, and at most maxAuditPause.
	auditRest     = 1000
	maxAuditPause = 6 * time.Hour
)

// due returns the time until the next backup; 0 means that it is due. A backup counts if it is verified, not damaged,
// newer than a restore, and not dated in the future by a wrong clock. Between backups, only the responsible node looks at the storage.
func (w *Worker) due(ctx context.Context, isResponsible bool) (time.Duration, error) {
	wait := w.until(w.last)
	if wait > 0 && !isResponsible {
		return wait, nil
	}
	t := w.target()
	l, err := t.list(ctx)
	if err == nil && (isResponsible || w.isDamaged) {
		err = w.audit(ctx, t, l)
	}
	if err != nil && wait > 0 && !w.isDamaged {
		w.cfg.Log.Warn("the backups cannot be checked", "to", w.cfg.Location, "error", err)
		return wait, nil
	}
	if err != nil {
		return 0, err
	}
	var state State
	if w.cfg.State != nil {
		state = w.cfg.State(ctx)
	}
	if state.Restored.After(w.cfg.Now().Add(maxSkew)) {
		state.Restored = time.Time{}
	}
	// An empty cluster next to the backups of another is probably its replacement. Its own would pass for the newest.
	awaitsRestore := state.IsEmpty && len(l.others) > 0
	var newest entry
	for _, e := range l.entries {
		if !awaitsRestore && e.counts() && w.damage[e.backup] == "" && e.taken.After(state.Restored) && !e.taken.After(w.cfg.Now()) {
			newest = e
		}
	}
	last := newest.taken
	w.mu.Lock()
	w.last = last
	w.mu.Unlock()
	switch since := w.cfg.Now().Sub(state.Restored); {
	case awaitsRestore, state.IsRestoring && since < restorePatience:
		return min(holdInterval, w.cfg.Every), nil
	case since <= time.Second: // names have whole seconds
		return soon, nil
	case w.isDamaged, w.isOutdated(ctx, t, newest):
		return w.backoff(), nil
	}
	return max(w.until(last), w.backoff()), nil
}

// backoff returns the time until this node may make another backup early, in case something spoils or removes each of them.
func (w *Worker) backoff() time.Duration {
	if w.early == 0 {
		return 0
	}
	pause := checkInterval << (3 * min(w.early-1, 5))
	return max(0, min(w.until(w.made), w.made.Add(pause).Sub(w.cfg.Now())))
}

// audited returns how many backups an audit covers.
func (c Config) audited() int { return max(c.Keep+1, maxBases) }

// audit looks for damage, if the listing has changed or the last audit is old enough.
func (w *Worker) audit(ctx context.Context, t target, l listing) error {
	began := time.Now()
	if l.digest == w.audited && began.Before(w.auditAt) {
		return nil
	}
	l.entries = slices.DeleteFunc(slices.Clone(l.entries), func(e entry) bool { return e.taken.After(w.cfg.Now()) })
	a, err := newAudit(ctx, t, l)
	if err == nil {
		err = a.run(ctx, w.cfg.audited())
	}
	if err != nil {
		return err
	}
	for b, how := range a.damage {
		if w.damage[b] == "" {
			w.cfg.Log.Warn("a backup is damaged", "to", w.cfg.Location, "name", b.name(t.cluster), "damage", how)
		}
	}
	w.damage, w.audited, w.auditAt = a.damage, l.digest, began.Add(min(auditRest*time.Since(began), maxAuditPause))
	w.mu.Lock()
	defer w.mu.Unlock()
	w.isDamaged = a.newestIsDamaged()
	return nil
}

// until returns the time that is left of the interval that began with a backup.
func (w *Worker) until(last time.Time) time.Duration {
	now := w.cfg.Now()
	if last.After(now) {
		return 0
	}
	return max(0, last.Add(w.cfg.Every).Sub(now))
}
