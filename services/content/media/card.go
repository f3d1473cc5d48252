package media

import (
	"context"
	"io"

	"grapevine/services/content/media/pictures"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

// UploadCardPicture stores the image of a linked page for a post by owner, at the size of a preview.
// Like any upload, it is deleted after a day unless something uses it.
func (s *Service) UploadCardPicture(ctx context.Context, owner string, r io.Reader) (social.Media, error) {
	return s.uploadPicture(ctx, owner, r, pictures.PreviewSide)
}

// CopyCardPicture copies the result of UploadCardPicture for a post by owner, or fails with NotFound.
// The copies share their blocks.
func (s *Service) CopyCardPicture(ctx context.Context, owner, id string) (social.Media, error) {
	m, err := s.confirmed(ctx, id)
	if err != nil {
		return social.Media{}, err
	}
	content, err := s.open(ctx, m, original)
	if err != nil {
		return social.Media{}, err
	}
	defer content.Close()
	m.Description = "" // its owner may have written one
	return s.add(ctx, schema.Medium{Media: m.Media, Owner: owner, Hashes: m.Hashes}, content)
}
