package rules

import (
	"context"
	"slices"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/social"
	"grapevine/store"
)

// This file has the rules for what only releases up to 0.7.0 write: posts that were accepted while their author's
// defaults were unreachable, and ended relations.

// decide gives an undecided post its author's default visibility, or widest if that is narrower. The
// author post row changes with it, so the post's consequences are derived next.
func (d *derivation) decide(ctx context.Context, author, id string, listed crdt.Row, widest social.Visibility) error {
	account, err := d.getFromAnyOwner(schema.User(author))
	if err != nil {
		return err
	}
	row, err := d.getFromAnyOwner(schema.Post(id))
	switch {
	case err != nil:
		return err
	case !account.Exists() && !d.overdue:
		return errPostponed
	case !account.Exists() || !row.Exists():
		return nil
	}
	p, err := schema.DecodePost(id, row)
	if err != nil {
		return err
	}
	p.Visibility, p.Mentions, p.To = schema.PostingDefaults(account).Visibility.Narrower(widest), text.UsersOf(p.Entities), nil
	if answered := schema.TextOf(listed, schema.FieldReplyAuthor); answered != "" && answered != author && !p.Visibility.Open() {
		if p.Visibility == social.Followers {
			p.To = []string{answered}
		}
		if !slices.Contains(p.Mentions, answered) {
			p.Mentions = append(p.Mentions, answered)
		}
	}
	return d.add(ctx, schema.Decide(p)...)
}

// decideLocalOnly is like decide, for a post with schema.FieldMayBeLocal.
func (d *derivation) decideLocalOnly(ctx context.Context, author, id string) error {
	account, err := d.getFromAnyOwner(schema.User(author))
	switch {
	case err != nil:
		return err
	case !account.Exists() && !d.overdue:
		return errPostponed
	}
	return d.add(ctx, schema.DecideLocalOnly(author, id, !account.Exists() || schema.PostingDefaults(account).LocalOnly)...)
}

// ended applies a row of schema.FamilyEnded. It removes the other account's friendship or follow as far as that is
// older, and then the row.
func (d *derivation) ended(ctx context.Context, action store.Key, row crdt.Row) error {
	if !row.Exists() {
		return nil
	}
	sources, err := schema.EndedSources(store.Entry{Key: action, Row: row})
	if err != nil {
		return err
	}
	for _, k := range sources {
		source, err := d.getFromMajority(k)
		if err != nil {
			return err
		}
		// A later birth must not save an earlier one, which may have been approved.
		older := slices.DeleteFunc(slices.Clone(source.Births), func(b crdt.Birth) bool { return b.Time >= row.Time() })
		if len(older) > 0 {
			if err := d.add(ctx, store.Mutation{Key: k, Op: store.Remove, Ends: dots(older)}); err != nil {
				return err
			}
		}
	}
	if err := d.flush(ctx); err != nil {
		return err
	}
	return d.add(ctx, present(action, false))
}
