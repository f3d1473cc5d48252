package media

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"unicode/utf8"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// Describe is Update for only the description.
func (s *Service) Describe(ctx context.Context, who social.Identity, id, description string) (social.Media, error) {
	return s.Update(ctx, who, id, social.MediaChange{Description: &description})
}

// Update changes one of the user's uploads, and the post that uses it.
func (s *Service) Update(ctx context.Context, who social.Identity, id string, change social.MediaChange) (social.Media, error) {
	return txn.Result(ctx, id, func(tx context.Context) (social.Media, error) {
		m, err := s.own(tx, who, id)
		if err != nil {
			return social.Media{}, err
		}
		var fields []store.FieldValue
		var ms []store.Mutation
		if d := change.Description; d != nil {
			err := checkDescription(*d)
			if err == nil && m.UsedBy != "" && s.cfg.Screen != nil { // otherwise it is screened with its post
				err = s.cfg.Screen(ctx, "description", *d)
			}
			if err != nil {
				return social.Media{}, err
			}
			m.Description, fields = *d, append(fields, schema.Text(schema.FieldDescription, *d))
		}
		if f := change.Focus; f != nil {
			if err := f.Check(); err != nil {
				return social.Media{}, err
			}
			m.Focus, fields = f, append(fields, schema.FocusField(*f))
		}
		if change.Thumbnail != "" && (m.Thumbnail == nil || m.Thumbnail.ID != change.Thumbnail) {
			if ms, err = s.setThumbnail(tx, who, &m, change.Thumbnail); err != nil {
				return social.Media{}, err
			}
			fields = append(fields, schema.ThumbnailField(m.Media))
		}
		if len(fields) == 0 {
			return m.Media, nil
		}
		shown, err := s.updatePost(tx, m)
		if err != nil {
			return social.Media{}, err
		}
		if _, err := s.cfg.Rows.Write(tx, store.Write{Mutations: slices.Concat(ms, shown, []store.Mutation{schema.Set(schema.File(id), fields...)})}); err != nil {
			return social.Media{}, fmt.Errorf("change media %s: %w", id, err)
		}
		return m.Media, nil
	})
}

func checkDescription(d string) error {
	if !utf8.ValidString(d) {
		return social.InvalidField("description", "must be valid UTF-8")
	}
	if n := utf8.RuneCountInString(d); n > social.MaxDescription {
		return social.InvalidField("description", "must have at most %d characters, has %d", social.MaxDescription, n).
			WithCode(social.CodeTooLong).WithLimit(social.MaxDescription)
	}
	return nil
}

// setThumbnail makes an upload the thumbnail of m. It returns the mutations that keep the image for
// as long as m exists, and delete the previous one.
func (s *Service) setThumbnail(
	ctx context.Context, who social.Identity, m *schema.Medium, id string,
) ([]store.Mutation, error) {
	if m.IsPicture() {
		return nil, social.InvalidField("thumbnail", "is only for video and audio; an image is its own preview")
	}
	image, err := s.own(ctx, who, id)
	var content Content
	if err == nil {
		content, err = s.open(ctx, image, original) // see files.Keep
	}
	if social.KindOf(err) == social.NotFound {
		err = social.InvalidField("thumbnail", "%v", err).WithCode(social.CodeUploadUnusable)
	}
	if err != nil {
		return nil, err
	}
	defer content.Close()
	switch {
	case !image.IsPicture():
		return nil, social.InvalidField("thumbnail", "is %s, but must be an image", image.Type)
	case image.UsedBy != "":
		return nil, social.InvalidField("thumbnail", "is already in use; upload it again").WithCode(social.CodeUploadUnusable)
	}
	ms := schema.UseMedia(schema.Thumbnail(m.ID, id))
	if m.Thumbnail != nil {
		ms = append(ms, schema.EndMedia(schema.Thumbnail(m.ID, m.Thumbnail.ID))...)
	}
	if m.Thumbnail != nil && m.UsedBy != "" {
		former, err := s.Remember(ctx, m.UsedBy, m.Thumbnail.ID)
		if err != nil {
			return nil, err
		}
		ms = append(ms, former...)
	}
	m.Thumbnail, m.PreviewURL, m.BlurHash = &social.Thumbnail{ID: id, Width: image.Width, Height: image.Height}, image.PreviewURL, image.BlurHash
	return ms, nil
}

// updatePost returns the mutations that show m in the post that uses it, if there is one.
func (s *Service) updatePost(ctx context.Context, m schema.Medium) ([]store.Mutation, error) {
	if m.UsedBy == "" || m.UsedBy == m.Owner {
		return nil, nil
	}
	row, err := s.cfg.Rows.Get(ctx, schema.Post(m.UsedBy))
	if errors.Is(err, store.ErrNotFound) {
		return nil, nil // m is a thumbnail, or is about to be deleted too
	}
	if err != nil {
		return nil, fmt.Errorf("read the post of media %s: %w", m.ID, err)
	}
	p, err := schema.DecodePost(m.UsedBy, row)
	if err != nil {
		return nil, err
	}
	for i, shown := range p.Media {
		if shown.ID == m.ID {
			p.Media[i] = m.Media
		}
	}
	return s.amend(ctx, p, schema.MediaFields(p.Media)...), nil
}
