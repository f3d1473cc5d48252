package backups

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"sync"
	"time"

	"github.com/zeebo/xxh3"

	"grapevine/store/archive"
)

// written is a backup that has been written but not yet verified.
type written struct {
	backup
	began   time.Time
	summary archive.Summary
	sum     xxh3.Uint128         // of the file as it is stored
	blocks  []archive.SharedName // all that it uses
	unread  []archive.SharedName // those that must be read back
	added   int                  // blocks that it stored
	bytes   int64                // that it stored, blocks included
}

// maxDamaged is the number of damaged blocks that a worker remembers.
const maxDamaged = 1 << 20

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
	w.unverified = nil
	w.mu.Lock()
	w.last, w.size = b.taken, b.bytes
	w.mu.Unlock()
	w.cfg.Log.Info("the cluster is backed up", "to", w.cfg.Location, "name", b.name(t.cluster), "rows", b.summary.Rows,
		"blocks", len(b.blocks), "new_blocks", b.added, "bytes", b.bytes, "took", w.cfg.Now().Sub(b.began))
	if b.summary.Lacking > 0 {
		w.cfg.Log.Warn("the backup lacks blocks of files that no node has", "blocks", b.summary.Lacking)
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
	b := &written{began: w.cfg.Now()}
	b.backup = backup{taken: b.began.Truncate(time.Second).UTC(), node: w.cfg.Transport.Self().Short()}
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
	blocks := &pool{target: t, cfg: w.cfg, batch: b.batch(), turn: int(b.taken.UnixNano() / int64(w.cfg.Every) % rereadEvery)}
	var sharer *archive.Sharer
	if w.cfg.Block != nil {
		if err := blocks.load(ctx, w.damaged); err != nil {
			return err
		}
		sharer = blocks.sharer(ctx)
	}
	file := &measured{Hasher: xxh3.New()}
	err := t.Write(ctx, b.name(t.cluster), func(out io.Writer) error {
		return archive.Stream(io.MultiWriter(out, file), w.cfg.Recipients, w.cfg.Spool, func(f archive.File) (err error) {
			b.summary, err = w.cfg.Take(ctx, f, sharer)
			return err
		})
	})
	b.sum, b.added, b.bytes = file.Sum128(), blocks.added, file.size+blocks.bytes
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
	f, err := t.Open(ctx, b.name(t.cluster))
	if err != nil {
		return err
	}
	defer f.Close()
	read := xxh3.New()
	if _, err := io.Copy(read, f); err != nil {
		return err
	}
	if read.Sum128() != b.sum {
		return fmt.Errorf("%w: it differs from what was written", archive.ErrDamaged)
	}
	if err := w.verifyBlocks(ctx, t, b.unread); err != nil {
		return err
	}
	if err := t.writeReceipt(ctx, b.backup, b.blocks); err != nil {
		return err
	}
	all, err := t.list(ctx)
	if err == nil && !slices.ContainsFunc(all, func(e entry) bool { return e.backup == b.backup && e.counts() }) {
		return errAbandoned
	}
	return err
}

// verifyBlocks reads blocks back. It remembers all that are damaged, so that the next attempt stores
// them again.
func (w *Worker) verifyBlocks(ctx context.Context, t target, names []archive.SharedName) error {
	var mu sync.Mutex
	var damage error
	err := forEach(ctx, len(names), func(ctx context.Context, i int) error {
		_, err := archive.ReadShared(ctx, t, t.cluster, names[i])
		if !errors.Is(err, archive.ErrBlock) {
			return err
		}
		mu.Lock()
		defer mu.Unlock()
		if len(w.damaged) == maxDamaged {
			clear(w.damaged)
		}
		w.damaged[names[i]], damage = true, err
		return nil
	})
	return errors.Join(damage, err)
}
