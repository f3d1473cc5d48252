package lookup

import (
	"context"

	"grapevine/services/platform/schema"
	"grapevine/store"
)

// Webhooks returns the enabled webhooks of a user.
func Webhooks(ctx context.Context, rows store.Rows, user string) ([]schema.Hook, error) {
	found, err := rows.Scan(ctx, schema.Of(schema.FamilyWebhook, user, "", false, 500))
	if err != nil || len(found) == 0 {
		return nil, err
	}
	credential, err := rows.GetMany(ctx, []store.Key{schema.Credential(user)})
	if err != nil {
		return nil, err
	}
	var hooks []schema.Hook
	for _, e := range found {
		h, err := schema.DecodeWebhookOf(credential[0], schema.Other(e.Key), e.Row)
		if err != nil {
			return nil, err
		}
		if h.Enabled {
			hooks = append(hooks, h)
		}
	}
	return hooks, nil
}
