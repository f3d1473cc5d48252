package graph

import (
	"context"
	"strings"
	"unicode/utf8"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// SetNote replaces the private note of the authenticated user, whom ref must name, about another
// account. A blank text removes it. Relation returns the note.
func (s *Service) SetNote(ctx context.Context, who social.Identity, ref, other, text string) error {
	id, err := s.pair(ctx, who, ref, other, "other")
	if err != nil {
		return err
	}
	if !utf8.ValidString(text) || utf8.RuneCountInString(text) > social.MaxAccountNote {
		return social.InvalidField("text", "must be at most %d characters of UTF-8", social.MaxAccountNote).
			WithCode(social.CodeTooLong).WithLimit(social.MaxAccountNote)
	}
	return s.change(ctx, present(schema.AccountNote(who.User, id), strings.TrimSpace(text) != "", []byte(text)))
}

// Noted lists the accounts about which the authenticated user, whom ref must name, has a note.
func (s *Service) Noted(ctx context.Context, who social.Identity, ref string, pageReq social.PageRequest) (social.Page[social.User], error) {
	return s.private(ctx, who, ref, pageReq, relation{families: []store.Family{schema.FamilyAccountNote}})
}
