package media

import (
	"bytes"
	"cmp"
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

// errPurgedCopy is returned for a file of another server. Its code reaches other nodes, but no client.
var errPurgedCopy = social.Errorf(social.NotFound, "the file is purged").WithCode(social.CodeContentNotAllowed)

// removeIfPurged takes the error of opening the copy of another server's file. If that is errPurgedCopy, it
// removes the file, which no purge has found because only its content tells.
func (s *Service) removeIfPurged(ctx context.Context, id string, err error) error {
	if social.CodeOf(err) != social.CodeContentNotAllowed {
		return err
	}
	return cmp.Or(s.Remove(ctx, id), none(id))
}

// Purges is a node's copy of the rows of schema.Purged. It is safe for concurrent use.
type Purges struct {
	rows         store.Rows
	hasFederated func(context.Context) bool
	now          func() time.Time
	purges       atomic.Pointer[purges]
}

// NewPurges returns a copy that is still empty. Its arguments are as in Config.
func NewPurges(rows store.Rows, hasFederated func(context.Context) bool, now func() time.Time) *Purges {
	return &Purges{rows: rows, hasFederated: hasFederated, now: now}
}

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

// IsPurged reports whether this node knows any of some files or hashes to be purged.
func (s *Purges) IsPurged(names ...string) bool {
	known := s.purges.Load()
	return known != nil && slices.ContainsFunc(names, func(name string) bool {
		_, isPurged := known.names[name]
		return isPurged
	})
}

// isPurgedCopy reports whether a file must not be in the cache.
func (s *Purges) isPurgedCopy(name string, m schema.Medium) bool {
	id, _, _ := strings.Cut(name, renditionSuffix)
	return s.IsPurged(append(strings.Fields(m.Hashes), id)...)
}

// isPurgedFile reports whether a file must not be served although it has a row.
func (s *Purges) isPurgedFile(id string, m schema.Medium) bool {
	return s.IsPurged(id) || slices.ContainsFunc(strings.Fields(m.Hashes), s.hidesCopies)
}

func (s *Purges) hidesCopies(hash string) bool {
	return s.IsPurged(hash) && s.purges.Load().names[hash] == byHashes
}

// Purged returns the function that reports whether any of some hashes is purged. It first looks for new purges.
func (s *Purges) Purged(ctx context.Context) func(hashes ...string) bool {
	ctx, cancel := context.WithTimeout(ctx, purgeTimeout)
	defer cancel()
	_ = s.readPurges(ctx) // otherwise the known ones apply
	return s.IsPurged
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

// Purge destroys the result of FindCopies on all nodes for good, and takes the files out of what shows them. subject
// is a post or profile that the caller removes, or "". That still names its files, so a purge can be repeated.
func (s *Service) Purge(ctx context.Context, h schema.FileHashes, subject string) error {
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
		if err := s.remove(ctx, id, subject); err != nil {
			return err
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
