package media

import (
	"bytes"
	"context"
	"io"

	"grapevine/services/content/media/pictures"
	"grapevine/services/content/media/rendition"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

// OpenRendition is like Open for the original, but makes a picture fit the limits of other servers. The node
// that is asked makes the rendition, and keeps it in its cache. So uploads of any age have one.
func (s *Service) OpenRendition(ctx context.Context, id string) (Content, error) {
	return s.openShown(ctx, id, fitted)
}

// OpenIcon is like OpenRendition, for a form of a community's icon or logo.
func (s *Service) OpenIcon(ctx context.Context, id string, form social.IconForm) (Content, error) {
	if form.Side() == 0 {
		return Content{}, social.InvalidField(social.IconParam, "must be heading, tab, small, large or maskable")
	}
	m, err := s.confirmed(ctx, id)
	if err != nil {
		return Content{}, err
	}
	if m.Owner != social.Operators || !m.IsPicture() || m.IsEvidence {
		return Content{}, none(id)
	}
	draw := func(ctx context.Context, file io.ReadSeeker) (pictures.Picture, error) {
		return s.processor.Icon(ctx, m.Type, file, form)
	}
	c, err := s.openMade(ctx, m, "-"+string(form), draw)
	c.Public = true
	return c, err
}

// renditionSuffix follows the ID of a file in the names of the pictures that are made from it.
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
	kind, width, height := rendition.Of(m.Media, useOf(m))
	c, err := s.openMade(ctx, m, "", func(ctx context.Context, file io.ReadSeeker) (pictures.Picture, error) {
		return s.processor.Reduce(ctx, m.Type, file, kind, max(width, height))
	})
	if social.KindOf(err) == social.Invalid { // this node allows fewer pixels than the one that took the upload
		return s.open(ctx, m, previewIf(m.PreviewSize > 0))
	}
	return c, err
}

// maker makes a picture from an original.
type maker func(ctx context.Context, original io.ReadSeeker) (pictures.Picture, error)

// openMade opens a picture that is made from an original, and kept in the cache. variant tells those of one apart.
func (s *Service) openMade(ctx context.Context, m schema.Medium, variant string, how maker) (Content, error) {
	name := m.ID + renditionSuffix + variant
	fill := func(ctx context.Context) error { return s.makeRendition(ctx, m, name, how) }
	copied, err := await(ctx, func() (cachedFile, error) { return s.cachedOrMade(name, m.Owner, maxDownloads, fill) })
	if err != nil {
		return Content{}, err
	}
	return Content{ReadSeekCloser: copied, ID: name, Type: copied.Type, Size: copied.Medium.Size}, nil
}

func (s *Service) makeRendition(ctx context.Context, m schema.Medium, name string, how maker) error {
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
	p, err := how(ctx, io.NewSectionReader(file, 0, size))
	if err != nil {
		return timeoutAsOverload(err)
	}
	return s.cache.put(name, schema.Medium{Media: social.Media{Type: p.Type, Size: int64(len(p.Data))}}, bytes.NewReader(p.Data))
}
