package plan

import (
	"slices"

	"grapevine/services/platform/schema"
	"grapevine/store"
)

// IsKeyringOf reports whether a row holds the secrets that preceded one of those with the given IDs.
func IsKeyringOf(k store.Key, secrets []string) bool {
	return k.Family == schema.FamilyKeyring && slices.Contains(secrets, schema.Last(k))
}
