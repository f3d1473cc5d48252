// Package plan says which rows of a backup make up an account, and in what order they are restored. It
// finds them in a backup. services/transfer/restore then decides which of them may come back.
package plan

import (
	"encoding/binary"
	"fmt"
	"strings"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// Row is a row of a backup. Needs, for a file, is the key of the row that uses it.
type Row struct {
	store.Entry
	Needs store.Key
}

func encodeKey(k store.Key) []byte {
	if k == (store.Key{}) {
		return nil
	}
	return append(append(binary.BigEndian.AppendUint16(nil, uint16(k.Slot)), byte(k.Family)), k.Sort...)
}

func decodeKey(b []byte) (store.Key, bool) {
	if len(b) <= 3 || len(b) > 3+store.MaxSort {
		return store.Key{}, false
	}
	k := store.Key{Slot: store.Slot(binary.BigEndian.Uint16(b)), Family: store.Family(b[2]), Sort: string(b[3:])}
	return k, strings.Count(k.Sort, "/")+1 >= len(schema.KindOf(k.Family).Key)
}

// Encode returns the row as the API takes it.
func (r Row) Encode() social.BackupRow {
	return social.BackupRow{Key: encodeKey(r.Key), Row: r.Row.Append(nil), Needs: encodeKey(r.Needs)}
}

// Decode undoes Encode. It fails with Invalid.
func Decode(encoded []social.BackupRow) ([]Row, error) {
	rows, seen := make([]Row, len(encoded)), map[store.Key]bool{}
	for i, in := range encoded {
		key, isKey := decodeKey(in.Key)
		needs, hasNeeds := decodeKey(in.Needs)
		row, rest, err := crdt.ConsumeRow(in.Row)
		if !isKey || seen[key] || !hasNeeds && len(in.Needs) > 0 || err != nil || len(rest) > 0 || !row.Exists() {
			return nil, social.InvalidField(fmt.Sprintf("rows[%d]", i), "is not a row of a backup, or is repeated; use grapevine restore --account")
		}
		rows[i], seen[key] = Row{store.Entry{Key: key, Row: row}, needs}, true
	}
	return rows, nil
}
