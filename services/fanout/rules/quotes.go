package rules

import (
	"context"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/store"
)

// A quote has a row under the post that it quotes, and a second one if anyone may read it. The second
// rows are the post's count.

// quoteRows returns the mutations that make both rows match a quoting post, given its author post row.
func (d *derivation) quoteRows(author, id string, row crdt.Row, listed bool) (quote, counted store.Mutation, err error) {
	links, err := schema.DecodeLinks(row)
	if err != nil {
		return quote, counted, err
	}
	audience, err := schema.DecodeAudience(row)
	if err != nil {
		return quote, counted, err
	}
	rows, err := d.rows.GetMany(d.reads, []store.Key{schema.Post(id), schema.User(author)})
	if err != nil {
		return quote, counted, err
	}
	at, err := d.notificationTime(id, row, links)
	match := func(k store.Key, exists bool) store.Mutation {
		m := present(k, exists)
		if exists {
			m.Value = schema.EncodeCause(schema.Cause{At: at, By: author, Answers: links.ReplyAuthor})
		}
		return m
	}
	listed = listed && !schema.IsSet(rows[0], schema.FieldQuoteRevoked)
	open := audience.Visibility.Open() && schema.StandingOf(rows[1]) == ""
	return match(schema.Quote(links.Quote, id), listed), match(schema.CountedQuote(links.Quote, id), listed && open), err
}

// recountQuotes makes the counts of the posts that an account has quoted match its new standing.
func (d *derivation) recountQuotes(ctx context.Context, user string) error {
	return d.each(schema.FamilyAuthorPost, schema.User(user), func(e store.Entry) error {
		if !schema.IsSet(e.Row, schema.FieldQuoted) {
			return nil
		}
		_, counted, err := d.quoteRows(user, schema.Other(e.Key), e.Row, !schema.IsGone(e.Row))
		if err != nil {
			return err
		}
		return d.add(ctx, counted)
	})
}
