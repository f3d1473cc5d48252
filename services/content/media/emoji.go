package media

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

// emojiSide is the maximum width and height of the static version of an emoji.
const emojiSide = 256

// UploadEmoji stores an image that belongs to no account. It keeps its animation, and its preview
// has none. Like any upload, it is deleted after a day unless something uses it.
func (s *Service) UploadEmoji(ctx context.Context, r io.Reader) (social.Media, error) {
	if err := s.cfg.Files.CheckWritable(ctx); err != nil {
		return social.Media{}, err
	}
	r, add := s.screened(r, s.add)
	body := bufio.NewReaderSize(r, headBytes)
	kind, err := detectPicture(body)
	if err != nil {
		return social.Media{}, err
	}
	file, err := io.ReadAll(io.LimitReader(body, social.MaxEmojiBytes+1))
	if err != nil {
		return social.Media{}, fmt.Errorf("read an upload: %w", err)
	}
	if len(file) > social.MaxEmojiBytes {
		return social.Media{}, social.Errorf(social.TooLarge,
			"the image of an emoji can have at most %d KiB; make it smaller",
			social.MaxEmojiBytes>>10).WithCode(social.CodeFileTooLarge).WithLimit(social.MaxEmojiBytes)
	}
	p, err := s.picture(ctx, kind, bytes.NewReader(file), 0)
	if err != nil {
		return social.Media{}, err
	}
	still, err := s.picture(ctx, p.Type, bytes.NewReader(p.Data), emojiSide)
	if err != nil {
		return social.Media{}, err
	}
	p.Preview, p.PreviewType = still.Data, still.Type
	return storePicture(ctx, schema.Medium{Owner: social.Operators}, p, nil, add)
}
