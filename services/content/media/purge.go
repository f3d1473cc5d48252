package media

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"grapevine/services/platform/consistency"
	"grapevine/services/platform/files"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

const (
	// purgePoll is how often a node looks for new purges.
	purgePoll = 10 * time.Second
	// purgeTimeout is how long an upload waits for that, and hashTimeout how long a purge waits for a file.
	purgeTimeout, hashTimeout = time.Second, 2 * time.Second
	// maxUses is the number of references to one block that a purge looks at.
	maxUses   = 1000
	purgeRows = 500
)

var errPurged = social.InvalidField("file", "is not allowed in this community")

// purges is a node's copy of the rows of schema.Purged.
type purges struct {
	version string
	names   map[string]bool
}

func (s *Service) isPurged(names ...string) bool {
	known := s.purges.Load()
	return known != nil && slices.ContainsFunc(names, func(name string) bool { return known.names[name] })
}

// isPurgedCopy reports whether a file must not be in the cache.
func (s *Service) isPurgedCopy(name string, m schema.Medium) bool {
	return s.isPurged(append(strings.Fields(m.Hashes), strings.TrimSuffix(name, renditionSuffix))...)
}

// firstBlock hashes what would be the first block of a file.
type firstBlock struct {
	hash.Hash
	size int
}

// Write implements io.Writer.
func (h *firstBlock) Write(b []byte) (int, error) {
	n, err := h.Hash.Write(b[:min(len(b), store.MaxBlock-h.size)])
	h.size += n
	return len(b), err
}

// screened wraps an upload and its keep, so that purged content is refused, and other content gets its hashes.
func (s *Service) screened(r io.Reader, add keep) (io.Reader, keep) {
	uploaded := &firstBlock{Hash: sha256.New()}
	return io.TeeReader(r, uploaded), func(ctx context.Context, m schema.Medium, content io.Reader) (social.Media, error) {
		head := make([]byte, min(m.Size, store.MaxBlock))
		if _, err := io.ReadFull(content, head); err != nil {
			return social.Media{}, fmt.Errorf("read an upload: %w", err)
		}
		m.Hashes = fmt.Sprint(store.BlockID(uploaded.Sum(nil)), store.BlockIDOf(head))
		reading, cancel := context.WithTimeout(ctx, purgeTimeout)
		defer cancel()
		_ = s.readPurges(reading) // otherwise the known ones apply
		if s.isPurged(strings.Fields(m.Hashes)...) {
			return social.Media{}, errPurged
		}
		return add(ctx, m, io.MultiReader(bytes.NewReader(head), content))
	}
}

// Hashes identifies the content of files, of which some may be gone or not be media. If thorough, it also reads the
// media that have no hashes in their rows: remote ones, and those of earlier releases.
func (s *Service) Hashes(ctx context.Context, thorough bool, ids ...string) (all schema.FileHashes, _ error) {
	for _, id := range ids {
		m, err := s.find(ctx, id)
		if err != nil && social.KindOf(err) != social.NotFound {
			return all, err
		}
		if isConverted(m) {
			converted, err := s.Hashes(ctx, false, m.Conversion)
			if all.Add(converted); err != nil {
				return all, err
			}
		}
		blocks, err := s.cfg.Files.Blocks(ctx, id)
		if err != nil {
			return all, err
		}
		if thorough && m.ID != "" && m.Hashes == "" {
			m.Hashes = s.readHashes(ctx, m)
		}
		all.Add(schema.FileHashes{Files: []string{id}, Cached: strings.Fields(m.Copy), Blocks: append(blocks, strings.Fields(m.Hashes)...)})
	}
	return all, nil
}

// readHashes returns as much of Medium.Hashes as can be found out soon.
func (s *Service) readHashes(ctx context.Context, m schema.Medium) (hashes string) {
	ctx, cancel := context.WithTimeout(ctx, hashTimeout)
	defer cancel()
	content, err := s.open(ctx, m, original)
	if err != nil {
		return ""
	}
	defer content.Close()
	if copied, ok := content.ReadSeekCloser.(cachedFile); ok {
		hashes = copied.Hashes
	}
	if head, err := io.ReadAll(io.LimitReader(content, store.MaxBlock)); err == nil {
		hashes += " " + store.BlockIDOf(head).String()
	}
	return hashes
}

// Purge destroys content on all nodes for good, and returns all that it has forbidden. Other files that begin with the same
// block are copies, and are deleted too. A block that any further file needs is left alone.
func (s *Service) Purge(ctx context.Context, h schema.FileHashes) (schema.FileHashes, error) {
	zeros := store.BlockIDOf(make([]byte, store.MaxBlock)).String() // any file may need it later
	copies := map[string]bool{}
	err := s.eachUse(ctx, h.Blocks, func(file string, offset int64, block string) {
		if offset == 0 && block != zeros {
			copies[file] = true
		}
	})
	if err != nil {
		return h, err
	}
	more, err := s.Hashes(ctx, false, slices.Sorted(maps.Keys(copies))...)
	if h.Add(more); err != nil {
		return h, err
	}
	needed := map[string]bool{zeros: true}
	err = s.eachUse(ctx, h.Blocks, func(file string, offset int64, block string) {
		_, isCopy := slices.BinarySearch(h.Files, file)
		needed[block] = needed[block] || !isCopy && offset > 0
	})
	if err != nil {
		return h, err
	}
	h.Blocks = slices.DeleteFunc(h.Blocks, func(block string) bool { return needed[block] })
	return h, s.forbid(ctx, h)
}

func (s *Service) eachUse(ctx context.Context, blocks []string, visit func(file string, offset int64, block string)) error {
	for some := range slices.Chunk(blocks, 64) {
		ranges := make([]store.Range, len(some))
		for i, block := range some {
			ranges[i] = schema.BlockUses(block, maxUses)
		}
		found, err := s.cfg.Rows.ScanMany(ctx, ranges...)
		if err != nil {
			return fmt.Errorf("find the copies of a file: %w", err)
		}
		for _, e := range slices.Concat(found...) {
			piece, _, _ := schema.Pair(e.Key)
			if file, offset, block, err := schema.SplitPiece(piece); err == nil {
				visit(file, offset, block)
			}
		}
	}
	return nil
}

func (s *Service) forbid(ctx context.Context, h schema.FileHashes) error {
	for names := range slices.Chunk(slices.Concat(h.Blocks, slices.Compact(slices.Sorted(slices.Values(slices.Concat(h.Files, h.Cached))))), purgeRows) {
		ms := []store.Mutation{{Key: schema.LastPurge(), Op: store.Put}}
		for _, name := range names {
			ms = append(ms, store.Mutation{Key: schema.Purged(name), Op: store.Put})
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
func (s *Service) readPurges(ctx context.Context) error {
	known := s.purges.Load()
	last, err := s.cfg.Rows.GetMany(ctx, []store.Key{schema.LastPurge()})
	if err != nil || !last[0].Exists() || known != nil && known.version == fmt.Sprint(last[0].Births) {
		return err
	}
	next := &purges{fmt.Sprint(last[0].Births), map[string]bool{}}
	if known != nil {
		maps.Copy(next.names, known.names)
	}
	ctx = consistency.Everyone(ctx) // the owner that had the version has them too
	for r, more := schema.Of(schema.FamilyPurged, social.Operators, "", false, purgeRows), true; more; {
		page, err := s.cfg.Rows.Scan(ctx, r)
		if err != nil {
			return fmt.Errorf("read the purges: %w", err)
		}
		for _, e := range page {
			next.names[schema.Other(e.Key)], r.After = true, e.Key.Sort
		}
		more = len(page) == r.Limit
	}
	s.purges.CompareAndSwap(known, next)
	return nil
}

// ApplyPurges deletes purged content from this node, until ctx ends. purgeBlocks gets all blocks that were ever purged.
func (s *Service) ApplyPurges(ctx context.Context, purgeBlocks func(map[store.BlockID]bool) error, failed func(error)) {
	for applied := (*purges)(nil); ; {
		reading, cancel := context.WithTimeout(ctx, purgePoll)
		_ = s.readPurges(reading) // the next turn tries again
		cancel()
		if known := s.purges.Load(); known != applied {
			blocks := map[store.BlockID]bool{}
			for name := range known.names {
				if id, err := store.ParseBlockID(name); err == nil {
					blocks[id] = true
				}
			}
			if err := errors.Join(purgeBlocks(blocks), s.cache.removeAll(ctx, s.isPurgedCopy)); err == nil {
				applied = known
			} else if ctx.Err() == nil {
				failed(err)
			}
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(purgePoll):
		}
	}
}
