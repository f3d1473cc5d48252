package media

import (
	"context"
	"crypto/sha256"
	"hash"
	"io"
	"slices"
	"strings"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/tasks"
	"grapevine/services/social"
	"grapevine/store"
)

// Content is identified by its sum: see schema.SumOf. A media file has three: of the bytes as they were uploaded, of
// the cleaned original, and of what is stored, which also has the preview.

// hashTimeout is how long a purge waits for a file of another server.
const hashTimeout = 2 * time.Second

// blockNames is an io.Writer that finds the names which the blocks of a file would have.
type blockNames struct {
	full []string
	last hash.Hash
	size int // of last
}

func newBlockNames() *blockNames { return &blockNames{last: sha256.New()} }

// Write implements io.Writer.
func (h *blockNames) Write(b []byte) (int, error) {
	for rest := b; len(rest) > 0; {
		if h.size == store.MaxBlock {
			h.full, h.size = h.all(), 0
			h.last.Reset()
		}
		n, _ := h.last.Write(rest[:min(len(rest), store.MaxBlock-h.size)])
		h.size, rest = h.size+n, rest[n:]
	}
	return len(b), nil
}

func (h *blockNames) all() []string { return append(h.full, store.BlockID(h.last.Sum(nil)).String()) }

// hashesOf returns Medium.Hashes, given the first block of the original.
func hashesOf(upload *blockNames, head []byte, size int64) string {
	blocks := upload.all()
	hashes := blocks[0] + " " + store.BlockIDOf(head).String()
	if len(blocks) > 1 || size > store.MaxBlock {
		hashes += " " + schema.SumOf(blocks)
	}
	return hashes
}

// recordedSums returns those of Medium.Hashes that cover a whole upload or original.
func recordedSums(m schema.Medium) (sums []string) {
	hashes := strings.Fields(m.Hashes)
	isSmall := m.Size <= store.MaxBlock
	switch {
	case len(hashes) == 3 && isSmall:
		return hashes[1:]
	case len(hashes) == 3:
		return hashes[2:]
	case isSmall:
		return slices.Compact(hashes)
	}
	return nil
}

// listing returns the mutations that let a purge find a file by what it was made from.
func listing(id string, m schema.Medium) (ms []store.Mutation) {
	for _, sum := range recordedSums(m) {
		ms = append(ms, store.Mutation{Key: schema.FileSum(id, sum), Op: store.Put})
	}
	return ms
}

// ListSums returns the task that adds the listing of files that lack it, such as restored ones.
func (s *Service) ListSums() tasks.Task {
	return tasks.Sweep("list_media_sums", func(f store.Family) bool { return f == schema.FamilyFile }, s.listSums)
}

func (s *Service) listSums(ctx context.Context, files []store.Entry) error {
	var ms []store.Mutation
	var keys []store.Key
	for _, e := range files {
		m, _, _ := schema.DecodeMedium(e.Key.Sort, e.Row) // any other file has no hashes
		for _, put := range listing(e.Key.Sort, m) {
			ms, keys = append(ms, put), append(keys, put.Key)
		}
	}
	if len(keys) == 0 {
		return nil
	}
	rows, err := s.cfg.Rows.GetMany(ctx, keys)
	var missing []store.Mutation
	for i, row := range rows {
		if !row.Exists() {
			missing = append(missing, ms[i])
		}
	}
	if err == nil && len(missing) > 0 {
		_, err = s.cfg.Rows.Write(ctx, store.Write{Mutations: missing})
	}
	return err
}

// Hashes identifies the content of files, of which some may be gone or not be media. If thorough, it also downloads
// those of other servers.
func (s *Service) Hashes(ctx context.Context, thorough bool, ids ...string) (schema.FileHashes, error) {
	var each []schema.FileHashes
	for _, id := range ids {
		m, err := s.find(ctx, id)
		if err != nil && social.KindOf(err) != social.NotFound {
			return schema.FileHashes{}, err
		}
		if isConverted(m) {
			converted, err := s.Hashes(ctx, false, m.Conversion)
			if err != nil {
				return schema.FileHashes{}, err
			}
			each = append(each, converted)
		}
		if thorough && m.Source != "" {
			m = s.withCachedHashes(ctx, m)
		}
		h, err := s.hashesOfFile(ctx, id, m)
		if err != nil {
			return schema.FileHashes{}, err
		}
		each = append(each, h)
	}
	return schema.Union(each...), nil
}

// hashesOfFile is Hashes for one file. m is zero if that is not media.
func (s *Service) hashesOfFile(ctx context.Context, id string, m schema.Medium) (schema.FileHashes, error) {
	h := schema.FileHashes{Files: []string{id}, Cached: strings.Fields(m.Copy), Sums: recordedSums(m)}
	if hashes := strings.Fields(m.Hashes); len(hashes) >= 2 {
		h.Heads = hashes[:2]
	}
	blocks, err := s.cfg.Files.Blocks(ctx, id)
	if err != nil || len(blocks) == 0 {
		return h, err
	}
	h.Blocks, h.Sums, h.Heads = blocks, append(h.Sums, schema.SumOf(blocks)), append(h.Heads, blocks[0])
	isRecorded := m.Hashes != "" && m.Size <= store.MaxBlock
	if m.ID != "" && m.Size < contentSize(m) && !isRecorded {
		original := s.originalBlocks(ctx, m, blocks)
		h.Sums, h.Heads = append(h.Sums, schema.SumOf(original)), append(h.Heads, original[0])
	}
	return h, nil
}

// originalBlocks returns the blocks that the original would have alone. All but the last are among the stored ones,
// which it returns if it cannot read that.
func (s *Service) originalBlocks(ctx context.Context, m schema.Medium, stored []string) []string {
	full := int(m.Size-1) / store.MaxBlock
	content, err := s.open(ctx, m, original)
	if err != nil || full >= len(stored) {
		return stored
	}
	defer content.Close()
	names := newBlockNames()
	if _, err = content.Seek(int64(full)*store.MaxBlock, io.SeekStart); err == nil {
		_, err = io.Copy(names, content)
	}
	if err != nil {
		return stored
	}
	return slices.Concat(stored[:full], names.all())
}

// withCachedHashes adds the hashes of its copy to a file of another server, if that can be had soon.
func (s *Service) withCachedHashes(ctx context.Context, m schema.Medium) schema.Medium {
	ctx, cancel := context.WithTimeout(ctx, hashTimeout)
	defer cancel()
	if copied, err := s.openCopy(ctx, m); err == nil {
		m.Hashes, m.Size = copied.Hashes, copied.Medium.Size
		_ = copied.Close()
	}
	return m
}
