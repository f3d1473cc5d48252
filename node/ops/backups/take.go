package backups

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"time"

	"github.com/zeebo/xxh3"

	"grapevine/store/archive"
)

// written is a backup that has been written but not yet verified.
type written struct {
	backup
	began    time.Time
	manifest manifest
	blocks   []archive.SharedName // all that it uses
	unread   []archive.SharedName // those that must be read back
	added    int                  // blocks that it stored
	bytes    int64                // that it stored, blocks included
}

// errAbandoned means that another node gave up on a backup that took long.
var errAbandoned = errors.New("another node has made a newer backup, and removed this one")

// take takes a backup, reads it back, and only then removes old ones. A backup that merely could not
// be read is kept, and the attempts until the next one is due only read it again.
func (w *Worker) take(ctx context.Context) (err error) {
	w.setBusy(true)
	defer w.setBusy(false)
	t := w.target()
	if w.unverified == nil || w.until(w.unverified.taken) == 0 {
		if w.unverified, err = w.write(ctx, t); err != nil {
			return err
		}
	}
	b := w.unverified
	if err := w.verify(ctx, t, b); err != nil {
		if errors.Is(err, archive.ErrDamaged) || errors.Is(err, fs.ErrNotExist) || errors.Is(err, errAbandoned) {
			w.unverified = nil
			err = errors.Join(err, discard(ctx, t, b))
		}
		return fmt.Errorf("reading %s back: %w", b.name(t.cluster), err)
	}
	if w.early++; b.taken.Sub(w.made) >= w.cfg.Every-time.Second {
		w.early = 0
	}
	w.unverified, w.made = nil, b.taken
	w.mu.Lock()
	w.last, w.size, w.isDamaged = b.taken, b.bytes, false
	w.mu.Unlock()
	w.cfg.Log.Info("the cluster is backed up", "to", w.cfg.Location, "name", b.name(t.cluster), "rows", b.manifest.Rows,
		"blocks", len(b.blocks), "new_blocks", b.added, "bytes", b.bytes, "took", w.cfg.Now().Sub(b.began))
	if b.manifest.Lacking > 0 {
		w.cfg.Log.Warn("the backup lacks blocks of files that no node has", "blocks", b.manifest.Lacking)
	}
	if err := w.prune(ctx, t, b.backup); err != nil && ctx.Err() == nil {
		w.cfg.Log.Warn("old backups or their blocks cannot be removed; this is tried again after the next backup", "to", w.cfg.Location, "error", err)
	}
	return nil
}

func (w *Worker) setBusy(busy bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.busy = busy
}

// write claims a backup, and stores it.
func (w *Worker) write(ctx context.Context, t target) (*written, error) {
	if w.cfg.Now().Truncate(time.Second).Equal(w.named) { // its name would be that of the last one
		time.Sleep(time.Second)
	}
	b := &written{began: w.cfg.Now()}
	b.backup = backup{taken: b.began.Truncate(time.Second).UTC(), node: w.cfg.Transport.Self().Short()}
	w.named = b.taken
	if err := clean(ctx, t, func(left backup) bool { return left.node == b.node }); err != nil {
		return nil, err
	}
	if err := t.put(ctx, t.path(b.backup, claim), []byte(b.name(t.cluster)+"\n")); err != nil {
		return nil, err
	}
	if err := w.fill(ctx, t, b); err != nil {
		if cleanup := discard(ctx, t, b); cleanup != nil {
			w.cfg.Log.Debug("an unfinished backup is left until the next one succeeds", "error", cleanup)
		}
		return nil, err
	}
	return b, nil
}

// fill stores the file of a backup and its new blocks.
func (w *Worker) fill(ctx context.Context, t target, b *written) error {
	blocks := &pool{target: t, cfg: w.cfg, batch: b.batch(), turn: int(b.taken.UnixNano() / int64(w.cfg.Every))}
	to := w.cfg.recipients()
	blocks.cfg.Recipients = to // a rotation must not change them halfway
	var sharer *archive.Sharer
	if w.cfg.Block != nil {
		if err := blocks.load(ctx); err != nil {
			return err
		}
		sharer = blocks.sharer(ctx)
	}
	var s archive.Summary
	file := &measured{Hasher: xxh3.New()}
	err := t.Write(ctx, b.name(t.cluster), func(out io.Writer) error {
		return archive.Stream(io.MultiWriter(out, file), to, w.cfg.Spool, func(f archive.File) (err error) {
			s, err = w.cfg.Take(ctx, f, sharer)
			return err
		})
	})
	b.manifest = manifest{
		Rows: s.Rows, Blocks: s.Blocks, Lacking: s.Lacking, Files: s.Header.Files,
		Secret: cmp.Or(to.Secret(), s.Header.Secret), Encrypted: to.Any(), BySecret: to.Secret() != "",
		Bytes: file.size, Checksum: checksumOf(file.Hasher),
	}
	b.added, b.bytes = blocks.added, file.size+blocks.bytes
	b.blocks, b.unread = blocks.used()
	return err
}

// measured hashes and counts bytes.
type measured struct {
	*xxh3.Hasher
	size int64
}

// Write implements io.Writer.
func (m *measured) Write(b []byte) (int, error) {
	m.size += int64(len(b))
	return m.Hasher.Write(b)
}

// discard removes a backup that has failed. If it has stored blocks its claim stays, so that the
// next attempt need not store them again.
func discard(ctx context.Context, t target, b *written) error {
	if b.added > 0 {
		return t.Remove(ctx, b.name(t.cluster))
	}
	return t.remove(ctx, entry{backup: b.backup})
}

// verify compares what the storage returns with what was written, which needs no private key, and
// then writes the receipt.
func (w *Worker) verify(ctx context.Context, t target, b *written) error {
	if err := t.checkFile(ctx, b.backup, b.manifest); err != nil {
		return err
	}
	bad, err := t.findBad(ctx, b.unread)
	if len(bad) > 0 { // the next attempt stores them again
		err = errors.Join(fmt.Errorf("%w: %s differs from what was written", archive.ErrDamaged, bad[0].Path(t.cluster)), t.markSuspect(ctx, bad))
	}
	if err != nil {
		return err
	}
	description, _ := json.Marshal(b.manifest) // cannot fail
	if err := t.put(ctx, t.path(b.backup, described), description); err != nil {
		return err
	}
	if err := t.writeNames(ctx, t.path(b.backup, receipt), b.blocks); err != nil {
		return err
	}
	l, err := t.list(ctx)
	if err == nil && !slices.ContainsFunc(l.entries, func(e entry) bool { return e.backup == b.backup && e.counts() }) {
		return errAbandoned
	}
	return err
}
