package users

import (
	"cmp"
	"context"
	"fmt"

	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// PostingDefaults returns the defaults for new posts of the authenticated user, whom ref must name.
func (s *Service) PostingDefaults(ctx context.Context, who social.Identity, ref string) (social.PostingDefaults, error) {
	if _, err := s.Own(ctx, who, ref); err != nil {
		return social.PostingDefaults{}, err
	}
	row, err := s.rows.Get(ctx, schema.User(who.User))
	if err != nil {
		return social.PostingDefaults{}, fmt.Errorf("read user %s: %w", who.User, err)
	}
	return schema.PostingDefaults(row), nil
}

// SetPostingDefaults changes those settings, and returns them all. Each merges independently.
func (s *Service) SetPostingDefaults(ctx context.Context, who social.Identity, ref string, patch social.PostingDefaultsPatch) (social.PostingDefaults, error) {
	d, err := s.PostingDefaults(ctx, who, ref)
	if err != nil {
		return d, err
	}
	var fields []store.FieldValue
	if patch.Visibility != nil {
		d.Visibility, fields = *patch.Visibility, append(fields, schema.Text(schema.FieldDefaultVisibility, string(*patch.Visibility)))
	}
	if patch.Language != nil {
		d.Language, err = social.ParseLanguage(*patch.Language)
		fields = append(fields, schema.Text(schema.FieldDefaultLanguage, d.Language))
	}
	if patch.Sensitive != nil {
		d.Sensitive, fields = *patch.Sensitive, append(fields, schema.Flag(schema.FieldDefaultSensitive, *patch.Sensitive))
	}
	if patch.LocalOnly != nil {
		d.LocalOnly, fields = *patch.LocalOnly, append(fields, schema.Flag(schema.FieldDefaultLocalOnly, *patch.LocalOnly))
	}
	if patch.QuotePolicy != nil {
		d.QuotePolicy = patch.QuotePolicy.Limit()
		fields = append(fields, schema.Text(schema.FieldDefaultQuotePolicy, string(d.QuotePolicy)))
	}
	if patch.ReplyPolicy != nil {
		d.ReplyPolicy = patch.ReplyPolicy.Limit()
		fields = append(fields, schema.Text(schema.FieldReplyPolicy, string(d.ReplyPolicy)))
	}
	if err := cmp.Or(err, d.Visibility.Validate(), d.QuotePolicy.Validate(), d.ReplyPolicy.Validate()); err != nil {
		return social.PostingDefaults{}, err
	}
	// The next post must get these defaults, through whichever node.
	err = consistency.WriteEverywhere(ctx, s.rows, store.Write{Mutations: []store.Mutation{schema.Set(schema.User(who.User), fields...)}})
	return d, err
}
