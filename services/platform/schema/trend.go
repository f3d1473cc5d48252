package schema

import (
	"grapevine/services/social"
	"grapevine/store"
)

// RemovedTrend is the key of the Document of a social.RemovedTrend. It is in the slot of the
// community's settings.
func RemovedTrend(id string) store.Key { return pair(FamilyRemovedTrend, social.Operators, id) }
