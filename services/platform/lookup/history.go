package lookup

import (
	"context"
	"fmt"
	"slices"

	"grapevine/services/platform/schema"
	"grapevine/store"
)

// History reads what moderators have done to an account. The audit log outlives the account.
func History(ctx context.Context, rows store.Rows, user string) (h schema.History, _ error) {
	for r := schema.ActionsInSlot(user, "", 500); ; {
		page, err := rows.Scan(ctx, r)
		if err != nil {
			return nil, fmt.Errorf("read the audit log of %s: %w", user, err)
		}
		for _, e := range page {
			if a, err := schema.DecodeLoggedAction(e.Row); err == nil && a.User == user {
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
