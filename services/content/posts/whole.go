package posts

import (
	"slices"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/social"
	"grapevine/store"
)

// Whole returns the mutations that store an imported post or repost as it is now, a member's or not. The first two
// are its row and its author post row. earlier has its former versions, oldest first; the CreatedAt of each is when
// it was written. Nothing is checked.
func Whole(r RemotePost, earlier []social.Post, importedAt time.Time) []store.Mutation {
	p := r.Post
	p.Tags, p.QuotePolicy = text.TagsOf(p.Entities), quotePolicy(p.Visibility, p.QuotePolicy)
	ms := creation(p, p.ReplyToAuthor).Mutations
	fields := []store.FieldValue{schema.Time(schema.FieldImported, importedAt)}
	if !p.CreatedAt.Equal(social.TimeOf(p.ID)) {
		fields = append(fields, schema.Time(schema.FieldPublished, p.CreatedAt))
	}
	if p.Origin != nil || p.HTML != "" {
		if markup := schema.MarkupField(p); len(markup.Value) > 0 {
			fields = append(fields, markup)
		}
	}
	if p.Origin != nil {
		fields, ms = append(fields, schema.OriginField(p.Origin)), append(ms, schema.PostAlias(p))
		if ms = append(ms, r.fileMutations(p.ID)...); p.Visibility == social.Public {
			ms = append(ms, store.Mutation{Key: schema.RemotePublic(p.ID), Op: store.Put})
		}
	}
	if p.EditedAt != nil {
		fields = append(fields, store.FieldValue{ID: schema.FieldEdit, Value: schema.EncodeEdit(*p.EditedAt, p.Text)})
	}
	if p.EditedAt != nil && len(earlier) > 0 {
		original := p
		original.Text, original.Tags, p.CreatedAt = earlier[0].Text, union(text.Tags(earlier[0].Text), p.Tags), *p.EditedAt
		ms[0].Value, ms[1] = schema.EncodePost(original), schema.NewAuthorPost(original, p.ReplyToAuthor)
		ms = append(ms, edits(append(slices.Clip(earlier), p))...)
	}
	ms[0].Fields = append(ms[0].Fields, fields...)
	return ms
}

// edits returns the rows of all versions of a post but the first. The last version has the post's id.
func edits(versions []social.Post) (ms []store.Mutation) {
	post := versions[len(versions)-1].ID
	slot, _ := social.SlotOf(post)
	for i, v := range versions[1:] {
		ms = append(ms, store.Mutation{
			Key: schema.Edit(post, importedEdit(slot, v.CreatedAt, post)), Op: store.Put, Value: schema.EncodeEdit(v.CreatedAt, v.Text),
			Fields: []store.FieldValue{
				{ID: schema.FieldReplaced, Value: schema.Document(detailsOf(versions[i]))}, schema.Text(schema.FieldReplacedMarkup, versions[i].HTML),
			},
		})
	}
	return ms
}
