package backups

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"grapevine/services/platform/schema"
	"grapevine/store"
	"grapevine/store/archive"
	"grapevine/store/fault"
)

const (
	// maxBases is the number of recent backups whose blocks a new one can use.
	maxBases = 8
	// rereadEvery is the number of backups within which each block that they share is read once
	// more. Otherwise one damaged block would spoil all later backups unnoticed.
	rereadEvery = 32
	// A block is requested from the cluster getAttempts times, getPause apart.
	getAttempts = 5
	getPause    = 2 * time.Second
)

// pool provides one backup with shared blocks.
type pool struct {
	target
	cfg   Config
	batch archive.Batch
	turn  int // selects the blocks that are read once more

	mu     sync.Mutex
	blocks map[archive.SharedKey]pooled
	added  int   // blocks that were stored for this backup
	bytes  int64 // of these
}

// pooled is a block in the target.
type pooled struct {
	name     archive.SharedName
	verified bool // an earlier backup has read it back
	used     bool // by this backup
}

// load finds the blocks that the backup may use. Its claim must exist, so that no sweep starts.
// A sweep that is already running removes only blocks that no claimed backup holds, so those of the
// others are safe: the blocks in their receipts, and those that unfinished ones have stored.
func (p *pool) load(ctx context.Context, damaged map[archive.SharedName]bool) error {
	all, err := p.list(ctx)
	if err != nil {
		return err
	}
	unfinished := map[archive.Batch]bool{}
	for _, e := range all {
		unfinished[e.batch()] = e.unfinished()
	}
	p.blocks = map[archive.SharedKey]pooled{}
	present := map[archive.SharedName]struct{}{}
	err = p.Walk(ctx, archive.SharedFolder(p.cluster), func(file string) {
		name, ok := archive.ParseSharedName(file)
		if !ok || file != name.Path(p.cluster) || damaged[name] {
			return
		}
		present[name] = struct{}{}
		if unfinished[name.Batch()] || fault.ReuseAnyBlock.IsOn() {
			p.blocks[name.Key()] = pooled{name: name}
		}
	})
	if err != nil {
		return err
	}
	bases := slices.DeleteFunc(all, func(e entry) bool { return !e.counts() })
	for _, e := range bases[max(0, len(bases)-maxBases):] { // of two copies, the newest backup's is used
		err := p.readReceipt(ctx, e.backup, func(name archive.SharedName) {
			if _, ok := present[name]; ok {
				p.blocks[name.Key()] = pooled{name: name, verified: true}
			}
		})
		if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, archive.ErrDamaged) {
			return err
		}
	}
	return nil
}

func (p *pool) sharer(ctx context.Context) *archive.Sharer {
	return &archive.Sharer{
		Uses:  blockOf,
		Share: func(ids []store.BlockID) ([]archive.Reference, error) { return p.share(ctx, ids) },
	}
}

// blockOf returns the block that a piece of a file consists of.
func blockOf(row store.Key) (store.BlockID, bool) {
	if row.Family != schema.FamilyPiece {
		return store.BlockID{}, false
	}
	_, _, name, err := schema.SplitPiece(row)
	if err != nil {
		return store.BlockID{}, false
	}
	id, err := store.ParseBlockID(name)
	return id, err == nil
}

func (p *pool) share(ctx context.Context, ids []store.BlockID) ([]archive.Reference, error) {
	references := make([]archive.Reference, len(ids))
	err := forEach(ctx, len(ids), func(ctx context.Context, i int) error {
		key := p.cfg.Recipients.Key(ids[i])
		name, ok := p.use(key)
		if !ok {
			data, err := p.get(ctx, ids[i])
			if errors.Is(err, store.ErrNotFound) {
				return nil // one lost image must not prevent a backup
			}
			if err != nil {
				return fmt.Errorf("reading file contents from the cluster: %w", err)
			}
			if name, err = p.add(ctx, key, data); err != nil {
				return err
			}
		}
		references[i] = archive.Reference{ID: ids[i], Name: name}
		return nil
	})
	return slices.DeleteFunc(references, func(r archive.Reference) bool { return r == archive.Reference{} }), err
}

// use marks a block as used, if the target has it.
func (p *pool) use(key archive.SharedKey) (archive.SharedName, bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	b, ok := p.blocks[key]
	if ok {
		b.used = true
		p.blocks[key] = b
	}
	return b.name, ok
}

func (p *pool) get(ctx context.Context, id store.BlockID) ([]byte, error) {
	for attempt := 1; ; attempt++ {
		data, err := p.cfg.Block(ctx, id)
		if err == nil || errors.Is(err, store.ErrNotFound) || attempt == getAttempts {
			return data, err
		}
		select {
		case <-time.After(getPause):
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// add stores a block.
func (p *pool) add(ctx context.Context, key archive.SharedKey, data []byte) (archive.SharedName, error) {
	sealed, err := p.cfg.Recipients.Seal(data)
	if err != nil {
		return archive.SharedName{}, err
	}
	name := archive.NewSharedName(key, p.batch, sealed)
	if err := p.put(ctx, name.Path(p.cluster), sealed); err != nil {
		return name, err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.blocks[key] = pooled{name: name, used: true}
	p.added++
	p.bytes += int64(len(sealed))
	return name, nil
}

// used returns the blocks that the backup uses, and those of them that must be read back.
func (p *pool) used() (all, unread []archive.SharedName) {
	for key, b := range p.blocks {
		if !b.used {
			continue
		}
		all = append(all, b.name)
		if !b.verified || int(key[0])%rereadEvery == p.turn%rereadEvery {
			unread = append(unread, b.name)
		}
	}
	return sorted(all), sorted(unread)
}

func sorted(names []archive.SharedName) []archive.SharedName {
	slices.SortFunc(names, func(a, b archive.SharedName) int { return slices.Compare(a[:], b[:]) })
	return names
}

// forEach calls do for 0 to n-1, several at a time, until one fails.
func forEach(ctx context.Context, n int, do func(ctx context.Context, i int) error) error {
	group, running := errgroup.WithContext(ctx)
	group.SetLimit(archive.Transfers)
	for i := 0; i < n && running.Err() == nil; i++ {
		group.Go(func() error { return do(running, i) })
	}
	if err := group.Wait(); err != nil {
		return err
	}
	return ctx.Err()
}
