package lookup

import (
	"context"

	"grapevine/services/platform/schema"
	"grapevine/store"
)

// Webhooks returns the enabled webhooks of a user.
// Only their sender checks their issuers, which may be in another partition.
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
		h, err := schema.DecodeWebhook(schema.Other(e.Key), e.Row)
		if err != nil {
			return nil, err
		}
		if h.Enabled && schema.IsAuthorized(e.Row, credential[0]) {
			hooks = append(hooks, h)
		}
	}
	return hooks, nil
}
