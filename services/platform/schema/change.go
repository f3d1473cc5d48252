package schema

import (
	"fmt"
	"time"

	"github.com/zeebo/xxh3"

	"grapevine/services/social"
	"grapevine/store"
)

// ChangePosition is the key of a consumer group's position in the changes of a partition.
// services/integrations/changes defines its value.
func ChangePosition(group string, p store.Partition) store.Key {
	return store.Key{Slot: groupSlot(group), Family: FamilyChangePosition, Sort: fmt.Sprintf("%s%s%05d", group, separator, p)}
}

// ChangePositions selects a group's ChangePosition rows.
func ChangePositions(group string) store.Range {
	return store.Range{Slot: groupSlot(group), Family: FamilyChangePosition, Prefix: group + separator, Limit: store.Slots}
}

func groupSlot(group string) store.Slot {
	return store.Slot(uint16(xxh3.HashString("group\x00" + group)))
}

// NeverPublic is the key that records that a deleted post or account was never public, so that the
// public change feed does not name it. The key contains a hash of the id.
func NeverPublic(id string) store.Key {
	return single(FamilyNeverPublic, social.DerivedID(uint16(slot(id)), time.UnixMilli(0), "never public", id))
}

// NeverPublicFollows is like NeverPublic, for the follows of a deleted account that kept them private.
func NeverPublicFollows(user string) store.Key {
	return single(FamilyNeverPublic, social.DerivedID(uint16(slot(user)), time.UnixMilli(0), "private follows", user))
}
