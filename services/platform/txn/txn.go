// Package txn runs transactions on the rows of an account, a post or any other ID, and makes actions
// idempotent. A service that decides inside a transaction needs no knowledge of consistency levels.
package txn

import (
	"context"

	"grapevine/crdt"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/transact"
)

// Run is transact.Run for the slot of an ID. decide uses tx for its write and for the reads that the
// write depends on. Other reads should keep the outer context: they then use caches, and cannot conflict.
func Run(ctx context.Context, id string, decide func(tx context.Context) error) error {
	return transact.Run(ctx, slotOf(id), decide)
}

// RunSerial is like Run, but all zones use one coordinator.
func RunSerial(ctx context.Context, id string, decide func(tx context.Context) error) error {
	return transact.RunSerial(ctx, slotOf(id), decide)
}

// Result is like Run, and returns the result of the last run. If decide only reads, that is the
// coordinator's current state.
func Result[T any](ctx context.Context, id string, decide func(tx context.Context) (T, error)) (result T, err error) {
	err = Run(ctx, id, func(tx context.Context) (err error) {
		result, err = decide(tx)
		return err
	})
	return result, err
}

// Get reads rows of one slot from their coordinator.
func Get(ctx context.Context, rows store.Rows, keys ...store.Key) (found []crdt.Row, err error) {
	err = transact.Run(ctx, keys[0].Slot, func(tx context.Context) (err error) {
		found, err = rows.GetMany(tx, keys)
		return err
	})
	return found, err
}

// ScanSerial reads a range from the coordinator of serial writes.
func ScanSerial(ctx context.Context, rows store.Rows, r store.Range) (found []store.Entry, err error) {
	err = transact.RunSerial(ctx, r.Slot, func(tx context.Context) (err error) {
		found, err = rows.Scan(tx, r)
		return err
	})
	return found, err
}

func slotOf(id string) store.Slot {
	slot, _ := social.SlotOf(id)
	return store.Slot(slot)
}
