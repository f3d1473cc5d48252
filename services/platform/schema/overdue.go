package schema

import (
	"fmt"
	"time"

	"grapevine/services/social"
	"grapevine/store"
)

// HeldUntil returns the due time of a job or a webhook delivery that a restore holds back. It never comes,
// so whatever runs them needs no other check, and their owners can still list, cancel and retry them.
func HeldUntil() time.Time { return time.Date(3000, 1, 1, 0, 0, 0, 0, time.UTC) }

// OverdueWork is the Document of a row that lists work which a restore holds back.
type OverdueWork struct {
	Kind   social.OverdueKind `json:"kind"`
	Family store.Family       `json:"family"`
	Sort   string             `json:"sort"`
	Due    time.Time          `json:"due"`
}

// Overdue returns the key of the row that lists some work. It is in the slot of the work's own row.
func Overdue(kind social.OverdueKind, work store.Key) store.Key {
	return store.Key{Slot: work.Slot, Family: FamilyOverdue, Sort: fmt.Sprint(kind, separator, uint8(work.Family), separator, work.Sort)}
}
