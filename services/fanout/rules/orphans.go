package rules

import (
	"context"
	"maps"
	"slices"

	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/store"
)

// One node may write a consequence of an action while another deletes the acting account. The
// removal ends only the births that it knows, so the row survives as an orphan. Most such rows are
// compared with their source later. For the others, the review checks the account that they name.

// mayBeOrphaned reports whether a family's rows name the acting account and belong to no pair.
func mayBeOrphaned(f store.Family) bool {
	return f == schema.FamilyDirect || f == schema.FamilyNotification
}

// orphans is the check for rows that name a deleted account.
func (s *Set) orphans(ctx context.Context, keys []store.Key) (orphaned []store.Key, ms []store.Mutation, unread []store.Key) {
	rows, err := s.cfg.Rows.GetMany(ctx, keys)
	if err != nil {
		return nil, nil, keys
	}
	actors := make([]string, len(keys))
	for i, row := range rows {
		if row.Exists() {
			actors[i], _ = actorOf(keys[i], row) // a malformed row names nobody
		}
	}
	deleted := s.deleted(ctx, actors)
	suspects := slices.DeleteFunc(slices.Clone(actors), func(id string) bool { return !deleted[id] })
	for _, id := range suspects {
		delete(deleted, id)
	}
	if len(suspects) > 0 { // one owner may not know yet that an account has been restored
		maps.Copy(deleted, s.deleted(consistency.Everyone(ctx), suspects))
	}
	for i, k := range keys {
		switch is, known := deleted[actors[i]]; {
		case is:
			orphaned = append(orphaned, k)
			ms = append(ms, store.Mutation{Key: k, Op: store.Remove, Ends: dots(rows[i].Births)})
		case !known && actors[i] != "":
			unread = append(unread, k)
		}
	}
	return orphaned, ms, unread
}

// deleted returns, for each account that can be read, whether its deletion is recorded. A missing
// account proves nothing, since it may not have arrived yet.
func (s *Set) deleted(ctx context.Context, accounts []string) map[string]bool {
	accounts = slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(accounts))), func(id string) bool { return id == "" })
	apart := map[store.Partition][]string{}
	var keys []store.Key
	for _, id := range accounts {
		p := s.cfg.PartitionOf(schema.User(id).Slot)
		apart[p] = append(apart[p], id)
		keys = append(keys, schema.Credential(id), schema.Departed(id))
	}
	deleted := map[string]bool{}
	switch rows, err := s.cfg.Rows.GetMany(ctx, keys); {
	case err == nil:
		for i, id := range accounts {
			deleted[id] = schema.IsGone(rows[2*i]) || rows[2*i+1].Exists()
		}
	case len(apart) > 1: // unreachable owners do not affect the accounts of others
		for _, some := range apart {
			maps.Copy(deleted, s.deleted(ctx, some))
		}
	}
	return deleted
}
