package schema

import (
	"context"
	"fmt"

	"grapevine/services/social"
	"grapevine/store"
)

// RemovedTrend is the key of the Document of a social.RemovedTrend. It is in the slot of the
// community's settings.
func RemovedTrend(id string) store.Key { return pair(FamilyRemovedTrend, social.Operators, id) }

// RemovedTrends returns all removed trends.
func RemovedTrends(ctx context.Context, rows store.Rows) ([]social.RemovedTrend, error) {
	entries, err := rows.Scan(ctx, Of(FamilyRemovedTrend, social.Operators, "", false, 2*social.MaxRemovedTrends)) // both sides of a split may add some
	if err != nil {
		return nil, fmt.Errorf("read the removed trends: %w", err)
	}
	all := make([]social.RemovedTrend, len(entries))
	for i, e := range entries {
		if all[i], err = DecodeDocument[social.RemovedTrend](e.Row); err != nil {
			return nil, err
		}
	}
	return all, nil
}
