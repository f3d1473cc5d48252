package moderation

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// Document returns the community's terms or privacy policy. Its text is empty if there is none.
func (s *Service) Document(ctx context.Context, kind social.DocumentKind) (social.Document, error) {
	row, err := s.Rows.Get(ctx, schema.CommunityDocument(kind))
	if errors.Is(err, store.ErrNotFound) {
		return social.Document{}, nil
	} else if err != nil {
		return social.Document{}, fmt.Errorf("read the community's %s: %w", kind, err)
	}
	return schema.DecodeDocument[social.Document](row)
}

// SetDocument replaces a document, or removes it if the text is empty. It requires an admin.
func (s *Service) SetDocument(ctx context.Context, who social.Identity, kind social.DocumentKind, in social.NewDocument) (social.Document, error) {
	by, err := s.staff(ctx, who, social.RoleAdmin)
	if err != nil {
		return social.Document{}, err
	}
	d := social.Document{Text: tidy(in.Text)}
	if utf8.RuneCountInString(d.Text) > social.MaxDocument {
		return social.Document{}, social.InvalidField("text", "must have at most %d characters", social.MaxDocument).
			WithCode(social.CodeTooLong).WithLimit(social.MaxDocument)
	}
	if strings.ContainsFunc(d.Text, func(r rune) bool { return unicode.IsControl(r) && !unicode.IsSpace(r) }) {
		return social.Document{}, social.InvalidField("text", "must be plain text, without control characters")
	}
	entry := s.entry(by, social.ActCommunity, social.Operators, string(kind))
	if d.Text != "" {
		d.UpdatedAt = entry.CreatedAt
	}
	// The description says only that the document exists, so that reading it stays cheap.
	var exists communityChange
	exists.set("has_"+string(kind), d.Text != "")
	put := store.Mutation{Key: schema.CommunityDocument(kind), Op: store.Put, Value: schema.Document(d)}
	return d, s.commit(ctx, entry, append(exists.mutations, put)...)
}
