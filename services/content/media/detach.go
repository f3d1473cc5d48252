package media

import (
	"context"
	"fmt"
	"slices"

	"grapevine/crdt"
	"grapevine/services/platform/files"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/tasks"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// What shows a file has its own description of it, with a BlurHash. So a purged file is also taken out of that.

// Remove deletes a file with purged content, and takes it out of what shows it.
func (s *Purges) Remove(ctx context.Context, id string) error { return s.remove(ctx, id, "") }

// remove is Remove, but leaves one post or profile as it is.
func (s *Purges) remove(ctx context.Context, id, except string) error {
	err := txn.Run(ctx, id, func(tx context.Context) error {
		rows, err := s.rows.GetMany(tx, []store.Key{schema.File(id)})
		if err != nil {
			return err
		}
		if usedBy := schema.TextOf(rows[0], schema.FieldUsedBy); usedBy != "" && usedBy != except {
			return s.detach(tx, usedBy, id)
		}
		_, err = s.rows.Write(tx, store.Write{Mutations: []store.Mutation{files.Remove(id)}})
		return err
	})
	if err != nil {
		return fmt.Errorf("delete file %s: %w", id, err)
	}
	return nil
}

// DetachPurged returns the task that finds the purged files which are still shown: after the purges of earlier
// releases, and in what was restored.
func (s *Purges) DetachPurged() tasks.Task {
	isUse := func(f store.Family) bool {
		return f == schema.FamilyPostMedia || f == schema.FamilyProfilePicture || f == schema.FamilyThumbnail
	}
	return tasks.Sweep("detach_purged_files", isUse, func(ctx context.Context, uses []store.Entry) error {
		for _, e := range uses {
			usedBy, id, _ := schema.Split(e.Key)
			if !s.IsPurged(id) {
				continue
			}
			if err := txn.Run(ctx, id, func(tx context.Context) error { return s.detach(tx, usedBy, id) }); err != nil {
				return fmt.Errorf("detach file %s: %w", id, err)
			}
		}
		return nil
	})
}

// detach deletes a file, and takes it out of the post, recording, profile or community that uses it.
func (s *Purges) detach(tx context.Context, usedBy, id string) error {
	rows, err := s.rows.GetMany(tx, []store.Key{schema.File(usedBy), schema.User(usedBy)})
	if err != nil {
		return err
	}
	var ms []store.Mutation
	use := schema.ProfilePicture(usedBy, id)
	switch recording, user := rows[0], rows[1]; {
	case usedBy == social.Operators:
		ms, err = s.outOfCommunity(tx, id)
	case user.Exists():
		ms = outOfProfile(usedBy, user, id)
	case recording.Exists():
		use = schema.Thumbnail(usedBy, id)
		ms, err = s.outOfRecording(tx, usedBy, recording, id)
	default:
		use = schema.PostMedia(usedBy, id)
		ms, err = s.outOfPost(tx, usedBy, id, social.Media{})
	}
	if err == nil {
		_, err = s.rows.Write(tx, store.Write{Mutations: append(ms, schema.EndMedia(use)...)})
	}
	return err
}

// outOfPost returns the mutations that take a file out of a post, which may be hidden. If the file is a thumbnail,
// recording is what remains of its attachment.
func (s *Purges) outOfPost(tx context.Context, post, id string, recording social.Media) ([]store.Mutation, error) {
	rows, err := s.rows.GetMany(tx, []store.Key{schema.Post(post), schema.HiddenPost(post)})
	if err != nil || !slices.ContainsFunc(rows, crdt.Row.Exists) {
		return nil, err
	}
	row, isHidden := rows[0], !rows[0].Exists()
	var hidden schema.Hidden
	if isHidden {
		if hidden, err = schema.DecodeDocument[schema.Hidden](rows[1]); err != nil {
			return nil, err
		}
		row = hidden.Row()
	}
	p, err := schema.DecodePost(post, row)
	if err != nil {
		return nil, err
	}
	fields, card := fieldsWithout(p, id, recording), schema.PreviewOf(row)
	isOfCard := card.Image != nil && card.Image.ID == id
	if isOfCard {
		card.Image = nil
		fields = append(fields, store.FieldValue{ID: schema.FieldPreview, Value: schema.Document(card)})
	}
	switch {
	case len(fields) == 0:
		return nil, nil
	case isHidden:
		return []store.Mutation{hidden.Set(post, fields...)}, nil
	case isOfCard: // other servers make their own cards
		return []store.Mutation{schema.Set(schema.Post(post), fields...)}, nil
	}
	return s.amend(tx, p, fields...), nil
}

// fieldsWithout returns the fields that change the attachments of a post for outOfPost, if any.
func fieldsWithout(p social.Post, id string, recording social.Media) []store.FieldValue {
	if at := indexOf(p, recording.ID); at >= 0 {
		return schema.OnlyMediaFields(p, slices.Replace(slices.Clone(p.Media), at, at+1, recording))
	}
	if at := indexOf(p, id); at >= 0 {
		return schema.OnlyMediaFields(p, slices.Delete(slices.Clone(p.Media), at, at+1))
	}
	return nil
}

// amend returns the mutations that change a post without an edit, and tell the servers that have it.
func (s *Purges) amend(ctx context.Context, p social.Post, fields ...store.FieldValue) []store.Mutation {
	if s.hasFederated == nil || !s.hasFederated(ctx) {
		return schema.ChangePost(p, fields...)
	}
	return schema.Amend(p, s.now(), fields...)
}

// outOfRecording returns the mutations that take its thumbnail from video or audio.
func (s *Purges) outOfRecording(tx context.Context, file string, row crdt.Row, id string) ([]store.Mutation, error) {
	m, _, err := schema.DecodeMedium(file, row)
	if err != nil || m.Thumbnail == nil || m.Thumbnail.ID != id {
		return nil, err
	}
	m.Thumbnail, m.PreviewURL, m.BlurHash = nil, "", "" // a duplicate has the thumbnail's BlurHash as its own
	fields := append(schema.EncodeMedium(m), schema.ThumbnailField(m.Media))
	ms := []store.Mutation{schema.Set(schema.File(file), fields...)}
	if m.UsedBy == "" {
		return ms, nil
	}
	shown, err := s.outOfPost(tx, m.UsedBy, id, schema.Shown(file, m))
	return append(ms, shown...), err
}

func outOfProfile(user string, row crdt.Row, id string) (ms []store.Mutation) {
	for _, place := range []Place{Avatar, Header} {
		if social.MediaOf(schema.TextOf(row, place.field)) == id {
			ms = append(ms, schema.Set(schema.User(user), schema.Text(place.field, "")))
		}
	}
	return ms
}

// outOfCommunity returns the mutations that remove the emoji or the community's image with a file.
func (s *Purges) outOfCommunity(tx context.Context, id string) (ms []store.Mutation, _ error) {
	found, err := s.rows.ScanMany(tx, schema.AllEmoji(2*social.MaxEmoji), schema.CommunityParts())
	if err != nil {
		return nil, err
	}
	for _, e := range found[0] {
		if social.MediaOf(schema.DecodeEmoji("", e.Row).URL) == id {
			ms = append(ms, store.Mutation{Key: e.Key, Op: store.Remove})
		}
	}
	for _, e := range found[1] {
		var c social.Community
		if err := schema.DecodeDocumentInto(e.Row, &c); err != nil {
			return nil, err
		}
		for which, m := range c.Images() {
			if m != nil && m.ID == id {
				none := schema.Document(map[social.CommunityImage]any{which: nil})
				ms = append(ms, store.Mutation{Key: e.Key, Op: store.Put, Value: none})
			}
		}
	}
	return ms, nil
}
