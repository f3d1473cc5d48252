package media

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"grapevine/services/platform/consistency"
	"grapevine/services/platform/files"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/tasks"
	"grapevine/services/social"
	"grapevine/store"
)

const (
	// purgePoll is how often a node looks for new purges.
	purgePoll = 10 * time.Second
	// purgeTimeout is how long an upload waits for that.
	purgeTimeout = time.Second
	purgeRows    = 500
)

var errPurged = social.InvalidField("file", "is not allowed in this community").WithCode(social.CodeContentNotAllowed)

// Purges is a node's copy of the rows of schema.Purged. It is safe for concurrent use.
type Purges struct {
	rows   store.Rows
	purges atomic.Pointer[purges]
}

// NewPurges returns a copy that is still empty.
func NewPurges(rows store.Rows) *Purges { return &Purges{rows: rows} }

// purges is one version of the copy.
type purges struct {
	version string
	names   map[string]purgeKind
}

// purgeKind is the value of such a row.
type purgeKind string

const (
	// byHashes is a purge of an earlier release, which left some copies, and relies on their hashes to hide them.
	byHashes purgeKind = ""
	// byPlan is a purge that has listed all files which it covers.
	byPlan purgeKind = "\x01"
)

func (s *Purges) isPurged(names ...string) bool {
	known := s.purges.Load()
	return known != nil && slices.ContainsFunc(names, func(name string) bool {
		_, isPurged := known.names[name]
		return isPurged
	})
}

// isPurgedCopy reports whether a file must not be in the cache.
func (s *Purges) isPurgedCopy(name string, m schema.Medium) bool {
	id, _, _ := strings.Cut(name, renditionSuffix)
	return s.isPurged(append(strings.Fields(m.Hashes), id)...)
}

// isPurgedFile reports whether a file must not be served although it has a row.
func (s *Purges) isPurgedFile(id string, m schema.Medium) bool {
	return s.isPurged(id) || slices.ContainsFunc(strings.Fields(m.Hashes), s.hidesCopies)
}

func (s *Purges) hidesCopies(hash string) bool {
	return s.isPurged(hash) && s.purges.Load().names[hash] == byHashes
}

// Purged returns the function that reports whether any of some hashes is purged. It first looks for new purges.
func (s *Purges) Purged(ctx context.Context) func(hashes ...string) bool {
	ctx, cancel := context.WithTimeout(ctx, purgeTimeout)
	defer cancel()
	_ = s.readPurges(ctx) // otherwise the known ones apply
	return s.isPurged
}

// screened wraps an upload and its keep, so that purged content is refused, and other content gets its hashes.
func (s *Service) screened(r io.Reader, add keep) (io.Reader, keep) {
	uploaded := newBlockNames()
	return io.TeeReader(r, uploaded), func(ctx context.Context, m schema.Medium, content io.Reader) (social.Media, error) {
		head := make([]byte, min(m.Size, store.MaxBlock))
		if _, err := io.ReadFull(content, head); err != nil {
			return social.Media{}, fmt.Errorf("read an upload: %w", err)
		}
		m.Hashes = hashesOf(uploaded, head, m.Size)
		if s.Purged(ctx)(strings.Fields(m.Hashes)...) {
			return social.Media{}, errPurged
		}
		return add(ctx, m, io.MultiReader(bytes.NewReader(head), content))
	}
}

// Purge destroys the result of FindCopies on all nodes for good.
func (s *Service) Purge(ctx context.Context, h schema.FileHashes) error {
	all := slices.Compact(slices.Sorted(slices.Values(slices.Concat(h.Blocks, h.Sums, h.Files, h.Cached))))
	for names := range slices.Chunk(slices.DeleteFunc(all, s.hidesCopies), purgeRows) { // those must go on hiding them
		ms := []store.Mutation{{Key: schema.LastPurge(), Op: store.Put}}
		for _, name := range names {
			ms = append(ms, store.Mutation{Key: schema.Purged(name), Op: store.Put, Value: []byte(byPlan)})
		}
		if _, err := s.cfg.Rows.Write(ctx, store.Write{Mutations: ms}); err != nil {
			return fmt.Errorf("record a purge: %w", err)
		}
	}
	for _, id := range h.Files {
		if _, err := s.cfg.Rows.Write(ctx, store.Write{Mutations: []store.Mutation{files.Remove(id)}}); err != nil {
			return fmt.Errorf("delete file %s: %w", id, err)
		}
	}
	return nil
}

// readPurges brings this node's copy up to date. It only ever grows, so a replica that lags undoes nothing.
func (s *Purges) readPurges(ctx context.Context) error {
	known := s.purges.Load()
	last, err := s.rows.GetMany(ctx, []store.Key{schema.LastPurge()})
	if err != nil || !last[0].Exists() || known != nil && known.version == fmt.Sprint(last[0].Births) {
		return err
	}
	next := &purges{fmt.Sprint(last[0].Births), map[string]purgeKind{}}
	if known != nil {
		maps.Copy(next.names, known.names)
	}
	ctx = consistency.Everyone(ctx) // the owner that had the version has them too
	for r, more := schema.Of(schema.FamilyPurged, social.Operators, "", false, purgeRows), true; more; {
		page, err := s.rows.Scan(ctx, r)
		if err != nil {
			return fmt.Errorf("read the purges: %w", err)
		}
		for _, e := range page {
			last, _ := e.Row.Last()
			next.names[schema.Other(e.Key)], r.After = purgeKind(last.Value), e.Key.Sort
		}
		more = len(page) == r.Limit
	}
	s.purges.CompareAndSwap(known, next)
	return nil
}

// ApplyPurges returns the task that deletes purged content from this node. purgeBlocks gets all blocks that were ever
// purged. A moderator's order does not depend on the clock, so the task does not wait for that.
func (s *Service) ApplyPurges(purgeBlocks func(map[store.BlockID]bool) error) tasks.Task {
	var applied *purges
	run := func(ctx context.Context) error {
		reading, cancel := context.WithTimeout(ctx, purgePoll)
		unread := s.readPurges(reading)
		cancel()
		known := s.purges.Load()
		if known == applied {
			return unread
		}
		blocks := map[store.BlockID]bool{}
		for name := range known.names {
			if id, err := store.ParseBlockID(name); err == nil {
				blocks[id] = true
			}
		}
		if err := errors.Join(purgeBlocks(blocks), s.cache.removeAll(ctx, s.isPurgedCopy)); err != nil {
			return fmt.Errorf("delete purged files: %w", err)
		}
		applied = known
		return unread
	}
	return tasks.Task{Name: "apply_purges", Scope: tasks.Node, Period: purgePoll, Retry: purgePoll, Run: tasks.Plain(run)}
}
