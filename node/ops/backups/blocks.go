package backups

import (
	"context"
	"errors"
	"fmt"
	"maps"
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
	// maxBases is the least number of recent backups whose blocks a new one can use.
	maxBases = 8
	// Each backup rereads about rereadBytes of the blocks that it shares, and at least one in rereadEvery.
	// That finds the damage that leaves no trace in a listing.
	rereadBytes = 256 << 20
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
func (p *pool) load(ctx context.Context) error {
	l, err := p.list(ctx)
	if err != nil {
		return err
	}
	a, err := newAudit(ctx, p.target, l)
	if err == nil {
		err = a.run(ctx, p.cfg.audited())
	}
	if err == nil {
		err = p.reread(ctx, a)
	}
	if err != nil {
		return err
	}
	unfinished := map[archive.Batch]bool{}
	for _, e := range l.entries {
		unfinished[e.batch()] = e.unfinished()
	}
	p.blocks = map[archive.SharedKey]pooled{}
	for _, name := range sorted(slices.Collect(maps.Keys(a.blocks))) {
		b, chosen := a.blocks[name], p.blocks[name.Key()]
		isHeld := b.usedBy > 0 || unfinished[name.Batch()] || fault.ReuseAnyBlock.IsOn()
		isNewer := !chosen.verified || b.usedBy > 0 && b.usedBy < a.blocks[chosen.name].usedBy // of two copies, the newest backup's is used
		if isHeld && isNewer && !b.isBad {
			p.blocks[name.Key()] = pooled{name: name, verified: b.usedBy > 0}
		}
	}
	return nil
}

// reread reads this backup's share of the older blocks. Damage seldom comes alone, so after any it reads them all.
func (p *pool) reread(ctx context.Context, a *audit) error {
	shares := int(min(a.bytes/rereadBytes+1, rereadEvery))
	bad, err := a.read(ctx, func(name archive.SharedName, b *block) bool {
		return b.usedBy > 0 && int(name[0])%shares == p.turn%shares
	})
	if err == nil && (len(bad) > 0 || a.newestIsDamaged()) {
		var more []archive.SharedName
		more, err = a.read(ctx, func(_ archive.SharedName, b *block) bool { return b.usedBy > 0 })
		bad = append(bad, more...)
	}
	return errors.Join(err, p.markSuspect(ctx, bad))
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
	for _, b := range p.blocks {
		if !b.used {
			continue
		}
		all = append(all, b.name)
		if !b.verified {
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
