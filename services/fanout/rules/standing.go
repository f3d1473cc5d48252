package rules

import (
	"cmp"
	"context"
	"math"

	"grapevine/crdt"
	"grapevine/services/platform/lookup"
	"grapevine/services/platform/schema"
	"grapevine/store"
)

// standing applies a change of an account's standing. If the sides of a split have both changed it, the later
// write need not be what follows from the actions of both. A correction is itself such a change, so one that
// is based on too few actions is corrected in turn.
func (d *derivation) standing(ctx context.Context, user string, change crdt.Row) error {
	fields, err := d.corrections(user, change)
	if err != nil {
		return err
	}
	if len(fields) == 0 {
		return d.withholdAll(ctx, user)
	}
	ms := schema.SetStanding(user, fields...)
	ms[0].If = store.Always             // it shares a write with other derived rows, which must not fail with it
	d.since[ms[1].Key] = math.MaxUint64 // it is put even if it exists
	return d.add(ctx, ms...)
}

// corrections returns the fields of an account that do not follow from its audit log.
func (d *derivation) corrections(user string, change crdt.Row) ([]store.FieldValue, error) {
	account, err := d.get(schema.User(user))
	if err != nil || !account.Exists() {
		return nil, err
	}
	history, err := lookup.History(d.reads, d.rows, user)
	fields := history.Corrections(account, schema.AccountSanctions()...)
	if err != nil || len(fields) == 0 {
		return nil, err
	}
	if again, err := d.get(schema.User(user)); err != nil || again.Time() != account.Time() {
		return nil, cmp.Or(err, errPostponed) // an action may have come between the two reads
	}
	if restored, err := d.restoredAt(schema.User(user).Slot); err != nil || change.Time() < restored {
		return nil, err // a part of the log may still be in the backup
	}
	return fields, nil
}
