package rules

import (
	"context"
	"slices"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/social"
)

// This file resolves the undecided posts of releases up to 0.7.0, which accepted a post while its author's defaults
// were unreachable.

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
