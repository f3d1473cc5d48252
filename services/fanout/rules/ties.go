package rules

import (
	"cmp"
	"context"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// recordTies writes the schema.Ties and the schema.LastState of a deleted member, before the clean-up removes the rows that they describe.
func (d *derivation) recordTies(ctx context.Context, user string, credential crdt.Row) error {
	deletion, _ := credential.Field(schema.FieldGone)
	isRecorded := func() (bool, error) {
		row, err := d.get(schema.TiesOf(user))
		return row.Time() >= deletion.Time, err // an older row is from before a restore
	}
	if recorded, err := isRecorded(); err != nil || recorded || social.IsRemote(user) {
		return err
	}
	ties, err := d.ties(user)
	if err != nil {
		return err
	}
	last, err := d.lastState(user, credential)
	if err != nil {
		return err
	}
	if recorded, err := isRecorded(); err != nil || recorded { // another owner may have begun the clean-up meanwhile
		return err
	}
	for _, k := range schema.DeletionsOf(user) {
		d.since[k] = deletion.Time
		if err := d.add(ctx, present(k, true)); err != nil {
			return err
		}
	}
	for _, put := range []store.Mutation{ // each can fill a write
		{Key: schema.LastStateOf(user), Op: store.Put, Value: schema.EncodeLastState(last)},
		{Key: schema.TiesOf(user), Op: store.Put, Value: schema.EncodeTies(ties)},
	} {
		d.since[put.Key] = deletion.Time
		if err := cmp.Or(d.add(ctx, put), d.flush(ctx)); err != nil {
			return err
		}
	}
	return nil
}

func (d *derivation) lastState(user string, credential crdt.Row) (schema.LastState, error) {
	last, err := schema.NewLastState(user, credential)
	collect := func(families []store.Family, add func(store.Entry)) {
		for _, f := range families {
			err = cmp.Or(err, d.each(f, schema.User(user), func(e store.Entry) error { add(e); return nil }))
		}
	}
	collect(schema.LastStateFamilies(schema.Grants), last.AddGrant)
	collect(schema.LastStateFamilies(schema.Restricts), last.AddRestriction)
	err = cmp.Or(err, d.each(schema.FamilyAuthorPost, schema.User(user), func(e store.Entry) (err error) {
		post := store.Entry{Key: schema.Post(schema.Other(e.Key))}
		post.Row, err = d.get(post.Key)
		last.AddPost(post)
		return err
	}))
	return last, err
}

func (d *derivation) ties(user string) (t schema.Ties, _ error) {
	var ofAccount, ofPosts []store.Key
	collect := func(into *[]store.Key, parent store.Key) error {
		for _, f := range schema.TiesUnder(parent.Family) {
			if len(*into) > schema.MaxTies {
				break
			}
			err := d.each(f, parent, func(e store.Entry) error {
				if len(*into) <= schema.MaxTies {
					*into = append(*into, e.Key)
				}
				return nil
			})
			if err != nil {
				return err
			}
		}
		return nil
	}
	if err := collect(&ofAccount, schema.User(user)); err != nil {
		return t, err
	}
	err := d.each(schema.FamilyAuthorPost, schema.User(user), func(e store.Entry) error {
		return collect(&ofPosts, schema.Post(schema.Other(e.Key)))
	})
	if err != nil {
		return t, err
	}
	blockers, err := d.rows.Scan(d.reads, schema.Of(schema.FamilyBlockedBy, user, "", false, schema.MaxTiedBlockers))
	return schema.Ties{Accounts: schema.NewTieSet(ofAccount), Posts: schema.NewTieSet(ofPosts), Blockers: schema.Others(blockers)}, err
}
