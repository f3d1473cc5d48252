package plan_test

import (
	"testing"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/services/transfer/restore/plan"
)

func FuzzARowFromAClientIsRefusedOrHasAllPartsOfItsKey(f *testing.F) {
	f.Add([]byte{0, 1, byte(schema.FamilyListMember), 'a'}, []byte{})
	f.Fuzz(func(_ *testing.T, key, row []byte) {
		rows, _ := plan.Decode([]social.BackupRow{{Key: key, Row: row}})
		for _, r := range rows {
			schema.References(r.Key)
			schema.Parent(r.Key)
		}
	})
}
