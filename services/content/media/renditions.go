package media

import (
	"bytes"
	"context"
	"io"

	"grapevine/services/content/media/rendition"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

// OpenRendition is like Open for the original, but makes a picture fit the limits of other servers. The node
// that is asked makes the rendition, and keeps it in its cache. So uploads of any age have one.
func (s *Service) OpenRendition(ctx context.Context, id string) (Content, error) {
	return s.openShown(ctx, id, fitted)
}

// renditionSuffix follows the ID of a file in the name of its rendition.
const renditionSuffix = "-rendition"

func useOf(m schema.Medium) rendition.Use {
	switch m.Owner {
	case social.Operators:
		return rendition.Emoji
	case m.UsedBy:
		return rendition.Profile
	}
	return rendition.Attachment
}

func (s *Service) openRendition(ctx context.Context, m schema.Medium) (Content, error) {
	if m.Source != "" || !m.IsPicture() || rendition.Fits(m.Media, useOf(m)) {
		return s.open(ctx, m, original)
	}
	name := m.ID + renditionSuffix
	copied, err := await(ctx, func() (cachedFile, error) {
		return s.cachedOrMade(name, m.Owner, maxDownloads, func(ctx context.Context) error { return s.makeRendition(ctx, m, name) })
	})
	if social.KindOf(err) == social.Invalid { // this node allows fewer pixels than the one that took the upload
		return s.open(ctx, m, previewIf(m.PreviewSize > 0))
	}
	if err != nil {
		return Content{}, err
	}
	return Content{ReadSeekCloser: copied, ID: name, Type: copied.Type, Size: copied.Medium.Size}, nil
}

func (s *Service) makeRendition(ctx context.Context, m schema.Medium, name string) error {
	content, err := s.open(ctx, m, original)
	if err != nil {
		return err
	}
	defer content.Close()
	file, size, err := s.spool(content, m.Size) // decoders seek, and read in small pieces
	if err != nil {
		return err
	}
	defer discard(file)
	kind, width, height := rendition.Of(m.Media, useOf(m))
	p, err := s.processor.Reduce(ctx, m.Type, io.NewSectionReader(file, 0, size), kind, max(width, height))
	if err != nil {
		return timeoutAsOverload(err)
	}
	return s.cache.put(name, schema.Medium{Media: social.Media{Type: p.Type, Size: int64(len(p.Data))}}, bytes.NewReader(p.Data))
}
