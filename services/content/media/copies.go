package media

import (
	"context"
	"fmt"
	"slices"

	"grapevine/services/platform/consistency"
	"grapevine/services/platform/files"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// usesAtOnce is the number of references to a block that are read at once.
const usesAtOnce = 500

// FindCopies returns what to Purge for some content, and where that is used. It adds the files that have the same whole
// content, or were made from it. It leaves out the blocks that any other file needs.
func (s *Service) FindCopies(ctx context.Context, h schema.FileHashes) (schema.FileHashes, []files.Use, error) {
	ctx = consistency.Everyone(ctx)
	h, err := s.withCopies(ctx, h)
	if err != nil {
		return h, nil, err
	}
	needed, err := s.neededByOthers(ctx, h)
	if err != nil {
		return h, nil, err
	}
	isNeeded := func(name string) bool { return needed[name] }
	h.Blocks, h.Sums = slices.DeleteFunc(h.Blocks, isNeeded), slices.DeleteFunc(h.Sums, isNeeded)
	var uses []files.Use
	for _, id := range h.Files {
		use, exists, err := files.UseOf(ctx, s.cfg.Rows, id)
		if err != nil {
			return h, nil, err
		} else if exists {
			uses = append(uses, use)
		}
	}
	return h, uses, nil
}

// withCopies repeats the search for each copy that it finds, since that may have been uploaded again in another size.
func (s *Service) withCopies(ctx context.Context, h schema.FileHashes) (schema.FileHashes, error) {
	examined := map[string]bool{}
	for _, id := range h.Files {
		examined[id] = true
	}
	for sought := h; len(sought.Files) > 0; h = schema.Union(h, sought) {
		candidates, err := s.candidates(ctx, sought)
		if err != nil {
			return h, err
		}
		var copies []schema.FileHashes
		for _, id := range candidates {
			if examined[id] {
				continue
			}
			other, err := s.Hashes(ctx, false, id)
			if err != nil {
				return h, err
			}
			if !h.Covers(other) {
				continue
			}
			video, err := s.convertedFrom(ctx, id)
			if err != nil {
				return h, err
			}
			examined[id], copies = true, append(copies, other, video)
		}
		sought = schema.Union(copies...)
	}
	return h, nil
}

// convertedFrom identifies the video that a file is served in place of, if there is one.
func (s *Service) convertedFrom(ctx context.Context, id string) (none schema.FileHashes, _ error) {
	m, err := s.find(ctx, id)
	if err == nil {
		m, err = s.find(ctx, m.UsedBy)
	}
	switch {
	case err != nil && social.KindOf(err) != social.NotFound:
		return none, err
	case err != nil || m.Conversion != id:
		return none, nil
	}
	return s.Hashes(ctx, false, m.ID)
}

// candidates returns the files that begin like some content, or are listed under its sums.
func (s *Service) candidates(ctx context.Context, h schema.FileHashes) (ids []string, _ error) {
	err := s.eachUse(ctx, h.Heads, func(file string, offset int64, _ string) {
		if offset == 0 {
			ids = append(ids, file)
		}
	})
	if err == nil {
		err = s.eachUnder(ctx, schema.FamilySummedFile, h.Sums, func(k store.Key) { ids = append(ids, schema.Other(k)) })
	}
	return slices.Compact(slices.Sorted(slices.Values(ids))), err
}

// neededByOthers returns the blocks of some content that further files have. A sum can be the name of a block.
func (s *Service) neededByOthers(ctx context.Context, h schema.FileHashes) (map[string]bool, error) {
	zeros := store.BlockIDOf(make([]byte, store.MaxBlock)).String() // any file may need it later
	needed, blocksOf := map[string]bool{zeros: true}, map[string][]string{}
	err := s.eachUse(ctx, slices.Concat(h.Blocks, h.Sums), func(file string, _ int64, block string) {
		if _, isCopy := slices.BinarySearch(h.Files, file); !isCopy {
			blocksOf[file] = append(blocksOf[file], block)
		}
	})
	if err != nil {
		return nil, err
	}
	for file, blocks := range blocksOf {
		rows, err := s.cfg.Rows.GetMany(ctx, []store.Key{schema.File(file)})
		if err != nil {
			return nil, fmt.Errorf("read file %s: %w", file, err)
		}
		for _, block := range blocks {
			needed[block] = needed[block] || rows[0].Exists()
		}
	}
	return needed, nil
}

func (s *Service) eachUse(ctx context.Context, blocks []string, visit func(file string, at int64, block string)) error {
	return s.eachUnder(ctx, schema.FamilyBlockUse, blocks, func(use store.Key) {
		piece, _, _ := schema.Pair(use)
		if file, offset, block, err := schema.SplitPiece(piece); err == nil {
			visit(file, offset, block)
		}
	})
}

// eachUnder visits all rows of a family under some hashes.
func (s *Service) eachUnder(ctx context.Context, f store.Family, hashes []string, visit func(store.Key)) error {
	var pending []store.Range
	for _, hash := range hashes {
		pending = append(pending, schema.UnderHash(f, hash, usesAtOnce))
	}
	for len(pending) > 0 {
		ranges := pending[:min(len(pending), 64)]
		found, err := s.cfg.Rows.ScanMany(ctx, ranges...)
		if err != nil {
			return fmt.Errorf("find the copies of a file: %w", err)
		}
		pending = pending[len(ranges):]
		for i, page := range found {
			for _, e := range page {
				visit(e.Key)
			}
			if rest := ranges[i]; len(page) == usesAtOnce {
				rest.After = page[len(page)-1].Key.Sort
				pending = append(pending, rest)
			}
		}
	}
	return nil
}
