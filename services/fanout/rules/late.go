package rules

import (
	"context"
	"errors"
	"time"

	"grapevine/crdt"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/store"
)

// A node that has not received a deletion, for instance during a network split, may accept further
// writes to the deleted object. These arrive after the clean-up. An account's rows are in the same
// slot as its departed row, and the rows under a post, list, webhook or file are in the same slot
// as their parent, so whichever arrives second sees the other. Reverse index rows in other slots
// are checked when they arrive.

// removeIfLate removes a row that arrived after the deletion of its account, of the account whose
// action it records, or of its parent post, list, webhook or file. It returns the row and whether
// it was removed.
func (d *derivation) removeIfLate(ctx context.Context, k store.Key) (row crdt.Row, late bool, err error) {
	row, departed, err := d.getWithDeparted(k)
	if err != nil || !row.Exists() {
		return row, false, err
	}
	if departed {
		return row, true, d.purgeAccount(ctx, schema.Account(k))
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
	if parent, ok := schema.Parent(k); ok {
		if gone, err := d.parentDeleted(parent, row); err != nil || !gone {
			return row, false, err
		}
		e := store.Entry{Key: k, Row: row}
		if parent.Family == schema.FamilyPost {
			if to, err := d.mergedInto(parent.Sort); err != nil {
				return row, false, err
			} else if to != "" {
				return row, true, d.move(ctx, to, e)
			}
		}
		if err := d.tellOfDeletion(ctx, e); err != nil {
			return row, false, err
		}
		return row, true, d.removeCascading(ctx, e)
	}
	return row, false, nil
}

// getWithDeparted returns a row and, if it belongs to an account, whether that account is deleted.
// Both rows are in the account's slot, so this takes one read.
func (d *derivation) getWithDeparted(k store.Key) (row crdt.Row, departed bool, err error) {
	user := schema.Account(k)
	if user == "" {
		row, err = d.get(k)
		return row, false, err
	}
	rows, err := d.rows.GetMany(d.reads, []store.Key{k, schema.Departed(user)})
	if err != nil {
		return row, false, err
	}
	if rows[0].Exists() && rows[1].Exists() {
		departed, err = d.stillDeparted(user)
	}
	return rows[0], departed, err
}

// departed reports whether an account is known to be deleted.
func (d *derivation) departed(user string) (bool, error) {
	if user == "" {
		return false, nil
	}
	departed, known := d.deletedAccounts[user]
	if !known {
		row, err := d.get(schema.Departed(user))
		if departed = row.Exists(); err != nil {
			return false, err
		}
	}
	if !departed {
		return false, nil
	}
	return d.stillDeparted(user)
}

// stillDeparted asks all reachable owners whether an account is deleted. If it has been restored, its rows
// can reach a node before the removal of its departed row does.
func (d *derivation) stillDeparted(user string) (bool, error) {
	rows, err := d.rows.GetMany(consistency.Everyone(d.reads), []store.Key{schema.Departed(user)})
	return err == nil && rows[0].Exists(), err
}

// errPostponed postpones the consequences of one row.
var errPostponed = errors.New("the parent row may still arrive")

// MaxPostponement is how long a row may be postponed. Meanwhile its change holds back the cursor.
const MaxPostponement = 10 * time.Minute

// parentDeleted is like gone, but for a parent row, whose children cannot be derived again once
// they are removed. It returns errInDoubt instead of true while another node may have the parent, and
// errPostponed while the restore that wrote the child may still write it.
func (d *derivation) parentDeleted(parent store.Key, child crdt.Row) (bool, error) {
	keys := []store.Key{parent}
	if parent.Family == schema.FamilyPost { // a hidden post exists, and its row moves between these keys
		keys = append(keys, schema.HiddenPost(parent.Sort))
	}
	if exists, err := d.anyExists(d.reads, keys); err != nil || exists {
		return false, err
	}
	restored, err := d.restoredAt(parent.Slot)
	if err != nil {
		return false, err
	}
	if child.Time() < restored && parent.Family != schema.FamilyPost && !d.overdue { // posts are restored first
		return false, errPostponed
	}
	exists, err := d.existsAnywhere(keys...)
	if errors.Is(err, errInDoubt) && parent == d.removedPost {
		return true, nil
	}
	return err == nil && !exists, err
}

// gone reports whether getFromAnyOwner finds no row.
func (d *derivation) gone(k store.Key) (bool, error) {
	row, err := d.getFromAnyOwner(k)
	return err == nil && !row.Exists(), err
}

// getFromAnyOwner returns this node's copy of a row or, if it is missing here, that of other
// owners. A majority must respond, but is not enough: a row written on the minority side of a split
// may reach the majority later than the actions that refer to it.
func (d *derivation) getFromAnyOwner(k store.Key) (crdt.Row, error) {
	row, err := d.get(k)
	if err != nil || row.Exists() {
		return row, err
	}
	if row, err = d.getFromMajority(k); err != nil || row.Exists() {
		return row, err
	}
	if row, err = d.rows.Get(consistency.Everyone(d.reads), k); errors.Is(err, store.ErrNotFound) {
		return crdt.Row{}, nil
	}
	return row, err
}

// actorOf returns the account that performed the action, for a row that records an action in the
// slot of another account, a post or a channel. It returns "" for other rows.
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
		stored, err := schema.DecodeNotification(row)
		return stored.Actor, err
	}
	return "", nil
}
