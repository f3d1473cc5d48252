package fanout

import (
	"context"
	"errors"
	"time"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/store"
)

// A node that has not received a deletion, for instance during a network split, may accept
// further writes that belong to what was deleted. These arrive after the clean-up. Rows of
// an account lie beside its departed row, and rows under a post, list, webhook or file beside the
// row of that, so whichever arrives second finds the other. Reverse index rows in other slots are
// checked when they arrive.

// late removes a row that arrived after the deletion of its account, of the account whose
// act it records, or of the post, list, webhook or file under which it lies. It reports whether
// it did, and returns the row.
func (d *derivation) late(ctx context.Context, k store.Key) (row crdt.Row, late bool, err error) {
	row, departed, err := d.withDeparture(k)
	if err != nil || !row.Exists() {
		return row, false, err
	}
	if departed {
		return row, true, d.depart(ctx, schema.Account(k))
	}
	actor, err := actorOf(k, row)
	if err != nil {
		return row, false, err
	}
	if departed, err = d.departed(actor); err != nil {
		return row, false, err
	}
	if departed {
		return row, true, d.add(ctx, present(k, false))
	}
	if thing, ok := schema.Thing(k); ok {
		if gone, err := d.deleted(thing, row); err != nil || !gone {
			return row, false, err
		}
		return row, true, d.end(ctx, store.Entry{Key: k, Row: row})
	}
	return row, false, nil
}

// withDeparture returns a row and, if it lies under an account, whether that is deleted.
// Both lie in the account's slot, so this is one read.
func (d *derivation) withDeparture(k store.Key) (row crdt.Row, departed bool, err error) {
	user := schema.Account(k)
	if user == "" {
		row, err = d.get(k)
		return row, false, err
	}
	rows, err := d.rows.GetMany(d.reads, []store.Key{k, schema.Departed(user)})
	if err != nil {
		return row, false, err
	}
	return rows[0], rows[1].Exists(), nil
}

// departed reports whether an account is known to be deleted.
func (d *derivation) departed(user string) (bool, error) {
	if user == "" {
		return false, nil
	}
	if departed, known := d.departures[user]; known {
		return departed, nil
	}
	row, err := d.get(schema.Departed(user))
	return row.Exists(), err
}

// errDoubt postpones the consequences of one row.
var errDoubt = errors.New("the parent row may still arrive")

// doubtFor is how long a row may be in doubt. Its change holds back the cursor meanwhile.
const doubtFor = 10 * time.Minute

// deleted is gone for a row under which others lie, which cannot be derived again once they are
// removed. It returns errDoubt instead of true while an owner is out of reach, and while a
// restore that brought the row below may still bring the thing.
func (d *derivation) deleted(thing store.Key, below crdt.Row) (bool, error) {
	if row, err := d.get(thing); err != nil || row.Exists() {
		return false, err
	}
	restored, err := d.restoredAt(thing.Slot)
	if err != nil {
		return false, err
	}
	if below.Time() < restored && thing.Family != schema.FamilyPost && !d.overdue { // posts are restored first
		return false, errDoubt
	}
	everyone := schema.Everyone(d.reads)
	if _, err := d.rows.Get(everyone, thing); !errors.Is(err, store.ErrNotFound) {
		return false, err
	}
	if store.RequestOf(everyone).Missed() && !d.overdue {
		return false, errDoubt
	}
	row, err := d.surely(thing)
	return err == nil && !row.Exists(), err
}

// gone reports whether a row is gone: see held.
func (d *derivation) gone(k store.Key) (bool, error) {
	row, err := d.held(k)
	return err == nil && !row.Exists(), err
}

// held returns a row as this node has it or, if it is missing here, as other owners have it. A
// majority must answer, and does not suffice: what the smaller side of a split has written may
// reach it later than what was done with that.
func (d *derivation) held(k store.Key) (crdt.Row, error) {
	row, err := d.get(k)
	if err != nil || row.Exists() {
		return row, err
	}
	if row, err = d.surely(k); err != nil || row.Exists() {
		return row, err
	}
	if row, err = d.rows.Get(schema.Everyone(d.reads), k); errors.Is(err, store.ErrNotFound) {
		return crdt.Row{}, nil
	}
	return row, err
}

// actorOf returns the account whose act a row records beside another account, a post or a
// channel, and "" for other rows.
func actorOf(k store.Key, row crdt.Row) (string, error) {
	switch kind := schema.KindOf(k.Family); {
	case kind.IsReverse():
		source, _, _ := schema.Pair(k)
		return schema.Account(source), nil
	case kind.NamesActor():
		cause, err := schema.DecodeCause(row)
		return cause.By, err
	case k.Family == schema.FamilyDirect:
		direct, err := schema.DecodeDirect(row)
		return direct.By, err
	case k.Family == schema.FamilyNotification:
		told, err := schema.DecodeTold(row)
		return told.Actor, err
	}
	return "", nil
}
