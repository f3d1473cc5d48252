package posts

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// ArchiveEdits visits the edits of a post that Archive has returned, latest first.
func (s *Service) ArchiveEdits(ctx context.Context, p social.ArchivedPost, visit func(social.ArchivedEdit) error) error {
	h := history{Service: s, post: p.Post}
	if err := h.read(ctx); err != nil {
		return err
	}
	for _, e := range h.edits {
		versions, err := h.load(ctx, []string{e.id})
		if err != nil || versions[0].At.IsZero() { // the post was deleted meanwhile
			return err
		}
		edit := social.ArchivedEdit{Post: p.ID, At: versions[0].At, Text: versions[0].Text}
		if d := e.replaced; d != nil {
			edit.Replaced = &social.ArchivedDetails{
				ContentWarning: d.ContentWarning, Sensitive: d.Sensitive, Poll: d.Poll, Data: d.Data,
			}
			for i, m := range p.Media {
				if slices.Contains(d.Media, m.ID) {
					edit.Replaced.Media = append(edit.Replaced.Media, i)
				}
			}
		}
		if err := visit(edit); err != nil {
			return err
		}
	}
	return nil
}

// ImportEdits records archived edits of posts that Import created for
// who. For each it returns the reason for skipping it, or "".
func (s *Service) ImportEdits(ctx context.Context, who social.Identity, edits []social.ArchivedEdit) (skipped []string, err error) {
	im := s.newImporter(who, len(edits))
	var keys []store.Key
	var valid []int
	for i, e := range edits {
		if err := im.checkEdit(ctx, e); social.KindOf(err) == social.Invalid {
			im.skipped[i] = social.SkipInvalid
			continue
		} else if err != nil {
			return nil, err
		}
		post := im.derived(e.Post)
		keys = append(keys, schema.Edit(post, importedEdit(im.slot, e.At, post)), schema.Post(post), schema.AuthorPost(who.User, e.Post))
		valid = append(valid, i)
	}
	if len(keys) == 0 {
		return im.skipped, nil
	}
	rows, err := s.rows.GetMany(ctx, keys)
	if err != nil {
		return nil, fmt.Errorf("look for imported edits: %w", err)
	}
	var next batch
	for n, i := range valid {
		switch key, edit, post, original := keys[3*n], rows[3*n], rows[3*n+1], rows[3*n+2]; {
		case edit.Exists(), !post.Exists() && original.Exists():
			im.skipped[i] = social.SkipExists
		case !post.Exists():
			im.skipped[i] = social.SkipNoSuchPost
		case slices.Contains(keys[:3*n], key):
			im.skipped[i] = social.SkipRepeated
		default:
			if err := im.addEdit(ctx, &next, key, edits[i], post); err != nil {
				return nil, err
			}
		}
	}
	return im.skipped, next.flush(ctx, s.rows)
}

// checkEdit fails with Invalid if the author could not have made an edit here. Readers see every version.
func (im *importer) checkEdit(ctx context.Context, e social.ArchivedEdit) error {
	if _, isID := social.SlotOf(e.Post); !isID || !im.validEditTime(e.Post, e.At) {
		return social.InvalidField("at", "must be between the time of the post and now")
	}
	d := cmp.Or(e.Replaced, &social.ArchivedDetails{})
	if err := cmp.Or(validateTexts(e.Text, ""), validateTexts("", d.ContentWarning), validatePoll(d.Poll, time.Time{})); err != nil {
		return err
	}
	if _, err := social.ParseData(d.Data); err != nil {
		return err
	}
	return im.vet(ctx, social.Post{Author: im.who.User, Text: e.Text, ContentWarning: d.ContentWarning, Poll: d.Poll.Poll(), ImportedAt: new(im.now())}, false)
}

// addEdit adds the row of an edit to a batch. post is the row of the imported post.
func (im *importer) addEdit(ctx context.Context, to *batch, key store.Key, e social.ArchivedEdit, post crdt.Row) error {
	put := store.Mutation{Key: key, Op: store.Put, Value: schema.EncodeEdit(e.At, e.Text)}
	if e.Replaced == nil {
		return to.add(ctx, im.rows, len(e.Text), put)
	}
	p, err := schema.DecodePost(schema.First(key), post)
	if err != nil {
		return err
	}
	d := schema.Details{ContentWarning: e.Replaced.ContentWarning, Sensitive: e.Replaced.Sensitive, Poll: e.Replaced.Poll}
	d.Data, _ = social.ParseData(e.Replaced.Data) // checkEdit has accepted it
	for i, m := range p.Media {
		if slices.Contains(e.Replaced.Media, i) {
			d.Media = append(d.Media, m.ID)
		}
	}
	put.Fields = []store.FieldValue{{ID: schema.FieldReplaced, Value: schema.Document(d)}}
	return to.add(ctx, im.rows, len(e.Text)+len(put.Fields[0].Value), put)
}

// importedEdit returns the id of an imported edit.
func importedEdit(slot uint16, at time.Time, post string) string {
	return social.DerivedID(slot, at, "edit", post)
}
