package posts

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"time"

	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// Media is the part of services/content/media that concerns purges.
type Media interface {
	// Remember returns the mutations that let a purge of a post find files that it is about to lose.
	Remember(ctx context.Context, post string, files ...string) ([]store.Mutation, error)
	IsPurged(names ...string) bool
}

// media returns who's uploads for a post, in the order of ids. A file belongs to only one post, and
// is deleted with it.
func (s *Service) media(ctx context.Context, who social.Identity, post string, ids []string) ([]social.Media, error) {
	if len(ids) > social.MaxPictures {
		return nil, social.InvalidField("media",
			"a post can have at most %d images, or one video or audio file", social.MaxPictures).
			WithCode(social.CodeTooManyAttachments).WithLimit(social.MaxPictures)
	}
	var all []social.Media
	for i, id := range ids {
		field := fmt.Sprintf("media[%d]", i)
		if slices.Contains(ids[:i], id) {
			return nil, social.InvalidField(field, "is listed twice")
		}
		m, err := consistency.Confirm(ctx, func(ctx context.Context) (schema.Medium, error) { return s.medium(ctx, who, id) })
		if social.KindOf(err) == social.NotFound {
			return nil, social.InvalidField(field, "%v", err).WithCode(social.CodeUploadUnusable)
		}
		if err != nil {
			return nil, err
		}
		if m.UsedBy != "" && m.UsedBy != post {
			return nil, social.InvalidField(field, "is already in use; upload it again").WithCode(social.CodeUploadUnusable)
		}
		if all = append(all, m.Media); len(ids) > 1 && !m.IsPicture() {
			return nil, social.InvalidField(field, "a video or audio file must be the only attachment").
				WithCode(social.CodeTooManyAttachments).WithLimit(social.MaxPictures)
		}
	}
	return all, nil
}

// withoutPurged calls publish for a post that has waited. If that misses files because they are purged, it takes
// them out of n, and tries again. A purge is recorded before it deletes any, so one more attempt is enough.
func (s *Service) withoutPurged(
	ctx context.Context, n *social.NewPost, publish func() (social.Post, error),
) (social.Post, error) {
	p, refusal := publish()
	if social.CodeOf(refusal) != social.CodeUploadUnusable {
		return p, refusal
	}
	keys := make([]store.Key, len(n.Media))
	for i, id := range n.Media {
		keys[i] = schema.Purged(id)
	}
	purges, err := s.rows.GetMany(consistency.Confirming(ctx), keys)
	if err != nil {
		return p, fmt.Errorf("look for purged media: %w", err)
	}
	var kept []string
	for i, id := range n.Media {
		if !purges[i].Exists() {
			kept = append(kept, id)
		}
	}
	if n.Media = kept; isEmpty(*n) {
		return p, social.InvalidField("media", "was removed by a moderator, and the post has nothing else to show").
			WithCode(social.CodeContentNotAllowed)
	}
	return publish()
}

// uploadLife is how long an upload can be attached to a post. It is removed after a day, possibly
// before a post that attached it at the last moment has reached all owners.
const uploadLife = 23 * time.Hour

// medium returns one of who's uploads, or NotFound.
func (s *Service) medium(ctx context.Context, who social.Identity, id string) (schema.Medium, error) {
	none := social.Errorf(social.NotFound,
		"you have no upload %.40q; uploads that are not attached to a post expire after a day", id).
		WithCode(social.CodeUploadUnusable)
	if _, ok := social.SlotOf(id); !ok {
		return schema.Medium{}, none
	}
	row, err := s.rows.Get(ctx, schema.File(id))
	if errors.Is(err, store.ErrNotFound) {
		return schema.Medium{}, none
	}
	if err != nil {
		return schema.Medium{}, fmt.Errorf("read media %s: %w", id, err)
	}
	m, ok, err := schema.DecodeMedium(id, row)
	late := schema.IsUnreferenced(row) && s.now().Sub(social.TimeOf(id)) > uploadLife
	if err == nil && (!ok || m.Owner != who.User || late) {
		err = none
	}
	return m, err
}

// changeMedia returns the mutations that change a post's media from had to has.
func changeMedia(post string, had, has []social.Media) []store.Mutation {
	missing := func(m social.Media, in []social.Media) bool {
		return !slices.ContainsFunc(in, func(o social.Media) bool { return o.ID == m.ID })
	}
	var ms []store.Mutation
	for _, m := range has {
		if missing(m, had) {
			ms = append(ms, schema.UseMedia(schema.PostMedia(post, m.ID))...)
		}
	}
	for _, m := range had {
		if missing(m, has) {
			ms = append(ms, schema.EndMedia(schema.PostMedia(post, m.ID))...)
		}
	}
	return ms
}

// replaceMedia replaces the media of p, and appends the mutations for that to edit.
func (s *Service) replaceMedia(ctx context.Context, who social.Identity, p *social.Post, ids []string, edit []store.Mutation) ([]store.Mutation, error) {
	has, err := s.media(ctx, who, p.ID, ids)
	if err != nil {
		return nil, err
	}
	if !reflect.DeepEqual(has, p.Media) {
		edit[0].Fields = append(edit[0].Fields, schema.MediaFields(has)...)
	}
	had := p.Media
	p.Media = has
	former, err := s.rememberMedia(ctx, p.ID, had, has)
	return slices.Concat(edit, changeMedia(p.ID, had, has), former), err
}

// rememberMedia returns the mutations that let a purge find the files that an edit takes out of a post.
func (s *Service) rememberMedia(ctx context.Context, post string, had, has []social.Media) ([]store.Mutation, error) {
	if s.files == nil {
		return nil, nil
	}
	var lost []string
	for _, m := range had {
		if slices.ContainsFunc(has, func(kept social.Media) bool { return kept.ID == m.ID }) {
			continue
		}
		if lost = append(lost, m.ID); m.Thumbnail != nil {
			lost = append(lost, m.Thumbnail.ID)
		}
	}
	return s.files.Remember(ctx, post, lost...)
}
