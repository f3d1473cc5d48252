package schema

import (
	"cmp"
	"fmt"

	"grapevine/crdt"
	"grapevine/services/social"
	"grapevine/store"
)

// A node that cannot read an account still accepts its posts. A post that needs the account's default
// visibility is then undecided: it is stored as a direct post to nobody, with FieldUndecided. Fan-out runs
// where the account is, and adds FieldDecided, which replaces the audience in the records of both rows.

// PostingDefaults reads the defaults for new posts from a user row.
func PostingDefaults(row crdt.Row) social.PostingDefaults {
	return social.PostingDefaults{
		Visibility: cmp.Or(social.Visibility(TextOf(row, FieldDefaultVisibility)), social.Public),
		Language:   TextOf(row, FieldDefaultLanguage),
		Sensitive:  IsSet(row, FieldDefaultSensitive),
		LocalOnly:  IsSet(row, FieldDefaultLocalOnly),

		QuotePolicy: social.QuotePolicy(TextOf(row, FieldDefaultQuotePolicy)),
		ReplyPolicy: social.ReplyPolicy(TextOf(row, FieldReplyPolicy)),
	}
}

// Undecided returns the widest visibility that the post of an author post row may get, or "" if it has its own.
func Undecided(row crdt.Row) social.Visibility {
	if IsSet(row, FieldDecided) {
		return ""
	}
	return social.Visibility(TextOf(row, FieldUndecided))
}

// decision is the Document in FieldDecided.
type decision struct {
	Visibility social.Visibility `json:"visibility"`
	Mentions   []string          `json:"mentions,omitempty"`
	To         []string          `json:"to,omitempty"`
}

// Decide returns the mutations that give an undecided post the visibility, mentions and recipients of p.
func Decide(p social.Post) []store.Mutation {
	decided := store.FieldValue{ID: FieldDecided, Value: Document(decision{p.Visibility, p.Mentions, p.To})}
	return []store.Mutation{
		{Key: Post(p.ID), Op: store.Update, Fields: []store.FieldValue{decided}},
		{Key: AuthorPost(p.Author, p.ID), Op: store.Update, Fields: append(NewAuthorPost(p, "").Fields, decided)},
	}
}

// DecideLocalOnly returns the mutations that give a post with FieldMayBeLocal its author's default.
func DecideLocalOnly(author, id string, localOnly bool) []store.Mutation {
	return []store.Mutation{
		{Key: Post(id), Op: store.Update, Fields: []store.FieldValue{Flag(FieldLocalOnly, localOnly)}},
		{Key: AuthorPost(author, id), Op: store.Update, Fields: []store.FieldValue{Flag(FieldLocalOnly, localOnly), Flag(FieldMayBeLocal, false)}},
	}
}

// applyDecision sets the audience of p if its post or author post row has FieldDecided.
func applyDecision(p *social.Post, row crdt.Row) error {
	f, ok := row.Field(FieldDecided)
	if !ok {
		return nil
	}
	var d decision
	if err := decodeDocument(f.Value, &d); err != nil {
		return err
	}
	if d.Visibility.Validate() != nil {
		return fmt.Errorf("%w: visibility %q", ErrMalformed, d.Visibility)
	}
	p.Visibility, p.Mentions, p.To = d.Visibility, d.Mentions, d.To
	return nil
}
