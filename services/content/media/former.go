package media

import (
	"context"
	"fmt"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// A file that a post loses is deleted, but its blocks stay on the disks for a day, and others may have copies. So the
// post keeps its hashes, for a purge.

// Remember returns the mutations that keep the hashes of files for as long as the post that is about to lose them.
func (s *Service) Remember(ctx context.Context, post string, files ...string) (ms []store.Mutation, _ error) {
	for _, id := range files {
		h, err := s.Hashes(ctx, false, id)
		if err != nil {
			return nil, fmt.Errorf("identify media %s: %w", id, err)
		}
		ms = append(ms, schema.PutFormerFile(post, id, h))
	}
	return ms, nil
}

// FormerFiles identifies up to limit files that a post no longer shows, the newest first.
func (s *Service) FormerFiles(ctx context.Context, post string, limit int) (none schema.FileHashes, _ error) {
	card, err := s.formerCard(ctx, post)
	if err != nil {
		return none, err
	}
	each := []schema.FileHashes{card}
	for after := ""; limit > 0; limit -= social.MaxPage {
		page, err := s.cfg.Rows.Scan(ctx, schema.Of(schema.FamilyFormerFile, post, after, true, min(limit, social.MaxPage)))
		if err != nil {
			return none, fmt.Errorf("read the former files of post %s: %w", post, err)
		}
		for _, e := range page {
			h, err := schema.DecodeDocument[schema.FileHashes](e.Row)
			if err != nil {
				return none, err
			}
			each, after = append(each, h), schema.Other(e.Key)
		}
		if len(page) < social.MaxPage {
			break
		}
	}
	return schema.Union(each...), nil
}

// formerCard identifies the picture of a card that an edit has hidden. That stays attached to its post.
func (s *Service) formerCard(ctx context.Context, post string) (none schema.FileHashes, _ error) {
	rows, err := s.cfg.Rows.GetMany(ctx, []store.Key{schema.Post(post)})
	if err != nil {
		return none, fmt.Errorf("read post %s: %w", post, err)
	}
	card := schema.PreviewOf(rows[0])
	if !card.IsCard || card.Image == nil {
		return none, nil
	}
	if p, err := schema.DecodePost(post, rows[0]); err != nil || p.Card != nil {
		return none, err
	}
	return s.Hashes(ctx, false, card.Image.ID)
}
