package files

import (
	"context"
	"crypto/md5"
	"errors"
	"fmt"

	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/store"
)

// pageRows is the maximum number of pieces read at once.
const pageRows = 500

// errIncomplete means that the queried owner lacks pieces of a file: either they have not reached
// it yet, or it has already received the file's removal.
var errIncomplete = fmt.Errorf("%w: pieces are missing", store.ErrNotFound)

// Join creates a file in the slot of owner by concatenating other files. No block is copied. A
// single part gives a copy with the same hashes. As with CreateFor, the file exists once the
// returned mutations are written.
func (s *Service) Join(ctx context.Context, owner string, parts []string) (File, []store.Mutation, error) {
	d, f, err := s.joined(withSession(ctx), owner, parts)
	if err != nil {
		return File{}, nil, err
	}
	return f, d.finalMutations(f), nil
}

// Copy creates a file with the content of another, in the same slot and with extra fields in its
// row, and returns its id. No block is copied. Like any new file, it is deleted after a day unless
// it is kept or held.
func (s *Service) Copy(ctx context.Context, id string, fields ...store.FieldValue) (string, error) {
	ctx = withSession(ctx)
	d, f, err := s.joined(ctx, id, []string{id})
	if err != nil {
		return "", err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	return f.ID, d.write(ctx, append(d.content(f), fields...))
}

// joined returns a draft with the pieces of the parts. If some are missing, it reads from a
// majority.
func (s *Service) joined(ctx context.Context, owner string, parts []string) (d *draft, f File, err error) {
	for _, reads := range []context.Context{ctx, consistency.Majority(ctx)} {
		if d, err = s.draft(owner); err != nil {
			break
		}
		if f, err = s.join(ctx, reads, d, parts); err != nil {
			d.abandon(ctx)
		}
		if !errors.Is(err, errIncomplete) {
			break
		}
	}
	return d, f, err
}

func (s *Service) join(ctx, reads context.Context, d *draft, parts []string) (File, error) {
	f := File{ID: d.id}
	sum := md5.New()
	for _, id := range parts {
		part, err := s.stat(ctx, id)
		if err != nil {
			return f, err
		}
		if err := s.copyPieces(ctx, reads, d, part, f.Size); err != nil {
			return f, err
		}
		f.Size += part.Size
		sum.Write(part.MD5)
		if len(parts) == 1 {
			f.MD5 = part.MD5
			return f, nil
		}
	}
	f.MD5 = sum.Sum(nil)
	return f, nil
}

// copyPieces adds the pieces of a part to the draft, starting at offset begin.
func (s *Service) copyPieces(ctx, reads context.Context, d *draft, part File, begin int64) error {
	for next, left := int64(0), part.pieces; left > 0; left -= pageRows {
		entries, err := s.cfg.Rows.Scan(reads, schema.Pieces(part.ID, next, pageRows))
		if err == nil && len(entries) < min(left, pageRows) {
			err = errIncomplete
		}
		if err != nil {
			return fmt.Errorf("pieces of file %s: %w", part.ID, err)
		}
		for _, e := range entries {
			_, offset, block, err := schema.SplitPiece(e.Key)
			if err != nil {
				return err
			}
			if err := d.add(ctx, begin+offset, block); err != nil {
				return err
			}
			next = offset + 1
		}
	}
	return nil
}

// Blocks returns the names of the blocks of a file, in order. It returns none for a file that is gone.
func (s *Service) Blocks(ctx context.Context, id string) (blocks []string, _ error) {
	for next := int64(0); ; {
		entries, err := s.cfg.Rows.Scan(ctx, schema.Pieces(id, next, pageRows))
		if err != nil {
			return nil, fmt.Errorf("pieces of file %s: %w", id, err)
		}
		for _, e := range entries {
			_, offset, block, err := schema.SplitPiece(e.Key)
			if err != nil {
				return nil, err
			}
			blocks, next = append(blocks, block), offset+1
		}
		if len(entries) < pageRows {
			return blocks, nil
		}
	}
}
