package posts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/social"
	"grapevine/store"
)

// Revise changes a post by who. The previous text is kept. The mentions change with the text,
// except for direct posts. Recipients never change. Media
// that the post no longer has are deleted.
func (s *Service) Revise(ctx context.Context, who social.Identity, id string, patch social.PostPatch) (social.Post, error) {
	if patch.Text != nil {
		patch.Text = new(text.Lines(*patch.Text))
	} else if patch == (social.PostPatch{Host: patch.Host}) {
		return social.Post{}, social.InvalidField("text", "is required unless you set media").WithCode(social.CodeRequired)
	}
	var p social.Post
	err := s.changeOwn(ctx, who, id, func(tx context.Context, stored social.Post) (err error) {
		if p, err = s.single(ctx, who, stored); err != nil {
			return err
		}
		if err := cmp.Or(s.editable(tx, p), validatePatch(stored, patch), s.checkPollEdit(tx, p, patch)); err != nil {
			return err
		}
		edit, err := s.applyPatch(tx, who, stored, &p, patch)
		if err == nil {
			err = s.vet(ctx, p, false)
		}
		if err != nil {
			return err
		}
		edit[1].Fields = append(edit[1].Fields, store.FieldValue{ID: schema.FieldReplaced, Value: schema.Document(detailsOf(stored))})
		edit[1].Fields = append(edit[1].Fields, s.federates(ctx, p)...)
		edit = append(edit, schema.ChangedAttempt(stored, edit[0].Fields)...)
		if stored.Poll != nil || p.Poll != nil || stored.QuotePolicy != p.QuotePolicy { // the next vote or quote depends on it
			err = consistency.WriteEverywhere(tx, s.rows, store.Write{Mutations: edit})
		} else {
			_, err = s.rows.Write(tx, store.Write{Mutations: edit})
		}
		if err != nil {
			return fmt.Errorf("edit post %s: %w", id, err)
		}
		return nil
	})
	if err != nil {
		return social.Post{}, err
	}
	p.Card = p.CurrentCard()
	if patch.Sensitive != nil || patch.Poll != nil {
		return s.Get(ctx, who, p.ID) // a moderator's sensitive flag still applies, and votes may
	}
	return p, nil
}

// applyPatch changes p, and returns the mutations for that. The first two are those of newText. They set only the
// fields that change, so that edits on two sides of a split merge.
func (s *Service) applyPatch(tx context.Context, who social.Identity, stored social.Post, p *social.Post, patch social.PostPatch) ([]store.Mutation, error) {
	edit, err := s.setText(tx, p, *cmp.Or(patch.Text, &stored.Text), patch.Host)
	if err != nil {
		return nil, err
	}
	if p.Text == stored.Text && slices.Equal(p.Entities, stored.Entities) && slices.Equal(p.Mentions, stored.Mentions) {
		edit[0].Fields = []store.FieldValue{schema.Time(schema.FieldEditedAt, *p.EditedAt)}
	}
	if patch.Media != nil {
		if edit, err = s.replaceMedia(tx, who, p, *patch.Media, edit); err != nil {
			return nil, err
		}
	}
	setWarning(p, patch, &edit[0])
	if err := setData(p, patch.Data, &edit[0]); err != nil {
		return nil, err
	}
	if err := cmp.Or(setLanguage(p, patch.Language, &edit[0]), s.setQuotePolicy(p, patch.QuotePolicy, &edit[0])); err != nil {
		return nil, err
	}
	return s.replacePoll(p, patch, edit)
}

// validatePatch checks the texts that a post would have after a patch.
func validatePatch(p social.Post, patch social.PostPatch) error {
	t, hasMedia := *cmp.Or(patch.Text, &p.Text), len(p.Media) > 0
	if patch.Media != nil {
		hasMedia = len(*patch.Media) > 0
	}
	switch {
	case t != "" || hasMedia || p.Quote != "" || p.MissingQuote != "":
		return validateTexts(t, *cmp.Or(patch.ContentWarning, &p.ContentWarning))
	case patch.Text != nil:
		return blank("text")
	}
	return social.InvalidField("media", "a post without text needs at least one attachment; add text, or delete the post")
}

// setWarning changes the content warning and sensitive flag of p, and adds them to the mutation of
// its row.
func setWarning(p *social.Post, patch social.PostPatch, m *store.Mutation) {
	if patch.ContentWarning != nil && *patch.ContentWarning != p.ContentWarning {
		p.ContentWarning, m.Fields = *patch.ContentWarning, append(m.Fields, schema.Text(schema.FieldWarning, *patch.ContentWarning))
	}
	if hasMediaAndWarning(*p) {
		patch.Sensitive = new(true)
	}
	if patch.Sensitive != nil && (*patch.Sensitive || p.Sensitive) { // p does not tell the author's flag from a moderator's
		p.Sensitive, m.Fields = *patch.Sensitive, append(m.Fields, schema.Flag(schema.FieldSensitive, *patch.Sensitive))
	}
}

// setLanguage changes the language of p unless to is nil, and adds that to the mutation of its row.
func setLanguage(p *social.Post, to *string, m *store.Mutation) error {
	if to == nil {
		return nil
	}
	language, err := social.ParseLanguage(*to)
	if language != p.Language {
		p.Language, m.Fields = language, append(m.Fields, schema.Text(schema.FieldLanguage, language))
	}
	return err
}

// setData replaces the data of p unless to is nil, and adds that to the mutation of its row.
func setData(p *social.Post, to *social.Data, m *store.Mutation) error {
	if to == nil {
		return nil
	}
	data, err := social.ParseData(*to)
	if data != p.Data {
		p.Data, m.Fields = data, append(m.Fields, schema.Text(schema.FieldData, string(data)))
	}
	return err
}

// setText replaces the text of p, and returns the mutations for that. The first one changes the
// post row, and the second creates the edit row.
func (s *Service) setText(ctx context.Context, p *social.Post, t, host string) ([]store.Mutation, error) {
	at := p.NextUpdate(s.now())
	hosts := append(s.hosts(host), text.HostsOf(p.Text, p.Entities)...)
	found, users, err := s.resolveNames(ctx, t, hosts, nil)
	switch {
	case errors.Is(err, store.ErrUnavailable):
		for _, e := range p.Entities { // the users that the post mentioned before
			users[e.Username] = cmp.Or(users[e.Username], e.User)
		}
	case err != nil:
		return nil, err
	}
	users, _ = s.addAddresses(ctx, t, found, users, lookupWait(p.LocalOnly, false)) // the others are resolved later
	found = text.ResolveAddresses(t, found, users)
	var mentioning []store.FieldValue
	if p.Visibility != social.Direct {
		p.Mentions = union(text.UsersOf(found), p.To)
		mentioning = []store.FieldValue{{ID: schema.FieldEditMentions, Value: schema.EncodeTexts(p.Mentions)}}
	}
	edit := newText(p.ID, at, t, mentioning)
	edit[0].Fields = append(edit[0].Fields, schema.Named(t, found)...)
	p.Text, p.EditedAt, p.Tags, p.Entities = t, &at, text.TagsOf(found), found
	return append(edit, pendingMentions(p.ID, t, hosts, users)...), nil
}

func (s *Service) editable(ctx context.Context, p social.Post) error {
	if p.RepostOf != "" {
		return social.Errorf(social.Conflict, "a repost has no text to edit")
	}
	edits, err := s.rows.Count(ctx, schema.Of(schema.FamilyEdit, p.ID, "", false, social.MaxEdits))
	if err != nil {
		return fmt.Errorf("count edits of post %s: %w", p.ID, err)
	}
	if edits == social.MaxEdits {
		return social.Errorf(social.Conflict, "the post has reached the limit of %d edits", social.MaxEdits)
	}
	return nil
}

// newText returns the mutations that replace the text of a post, along with the given
// fields, and record the edit in its history.
func newText(id string, at time.Time, text string, with []store.FieldValue) []store.Mutation {
	edit := schema.EncodeEdit(at, text)
	slot, _ := social.SlotOf(id)
	return []store.Mutation{
		{
			Key: schema.Post(id), Op: store.Update, If: store.IfExists,
			Fields: append([]store.FieldValue{{ID: schema.FieldEdit, Value: edit}}, with...),
		},
		{Key: schema.Edit(id, social.NewID(slot, at)), Op: store.Put, Value: edit, Fields: with},
	}
}
