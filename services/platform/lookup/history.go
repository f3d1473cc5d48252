package lookup

import (
	"context"
	"fmt"
	"slices"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// History reads what moderators have done to an account. The audit log outlives the account.
func History(ctx context.Context, rows store.Rows, user string) (schema.History, error) {
	return Actions(ctx, rows, user, func(a social.Action) bool { return a.User == user })
}

// Actions returns the matching entries of the audit log in the slot of an ID, oldest first.
func Actions(ctx context.Context, rows store.Rows, id string, matches func(social.Action) bool) (h schema.History, _ error) {
	for r := schema.ActionsInSlot(id, "", 500); ; {
		page, err := rows.Scan(ctx, r)
		if err != nil {
			return nil, fmt.Errorf("read the audit log of %s: %w", id, err)
		}
		for _, e := range page {
			if a, err := schema.DecodeLoggedAction(e.Row); err == nil && matches(a.Action) {
				h = append(h, a)
			}
			r.After = e.Key.Sort
		}
		if len(page) < r.Limit {
			slices.Reverse(h)
			return h, nil
		}
	}
}
