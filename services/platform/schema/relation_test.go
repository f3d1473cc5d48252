package schema_test

import (
	"testing"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

func TestRelationRowsAreInFirstAccountsSlot(t *testing.T) {
	user, other := social.NewID(7, at), social.NewID(9, at)
	for _, k := range []store.Key{
		schema.Agreed(user, other), schema.Asked(user, other), schema.Block(user, other),
		schema.BlockedBy(user, other), schema.Mute(user, other), schema.MutedBy(user, other),
	} {
		if owner, _, _ := schema.Split(k); k.Slot != 7 || owner != user || len(k.Sort) > store.MaxSort {
			t.Errorf("%v", k)
		}
	}
}
