package simulation

import (
	"context"
	"time"

	"grapevine/crdt"
	"grapevine/node"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/memo"
)

// newRowMemo returns a memo of the simulation's rows. Sessions read through it, so that every check of
// their reads also covers the caches of the services.
func newRowMemo(n *node.Node) *memo.Memo[crdt.Row] {
	keys := map[string]store.Key{}
	for row := range rows + 1 {
		keys[idsOf(key(row))[0]] = key(row)
	}
	return memo.New(n.Cache(), memo.Func[crdt.Row]{
		Name: "simulated_rows", Size: func(crdt.Row) int { return 0 },
		Compute: func(ctx context.Context, ids []string) ([]crdt.Row, error) {
			wanted := make([]store.Key, len(ids))
			for i, id := range ids {
				wanted[i] = keys[id]
			}
			return n.Store().GetMany(ctx, wanted)
		},
	})
}

// idsOf returns an ID in the slot of each row. No two rows share a slot.
func idsOf(keys ...store.Key) []string {
	ids := make([]string, len(keys))
	for i, k := range keys {
		ids[i] = social.DerivedID(uint16(k.Slot), time.UnixMilli(0))
	}
	return ids
}
