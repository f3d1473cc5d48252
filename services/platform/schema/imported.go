package schema

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"strings"

	"grapevine/crdt"
	"grapevine/store"
)

// Imported is the key of what became here of an account or post that came from elsewhere.
// Source names where from, kind what it is, and id is the one that it has there. The row stays
// for good, so that what was deleted here does not come back with the same file. It holds
// nothing but the id here.
func Imported(source, kind, id string) store.Key {
	sum := sha256.Sum256([]byte(strings.Join([]string{source, kind, id}, "\x00")))
	return store.Key{
		Slot: store.Slot(binary.BigEndian.Uint16(sum[:])), Family: FamilyImported,
		Sort: base64.RawURLEncoding.EncodeToString(sum[2:20]),
	}
}

type importedRecord struct {
	_       struct{} `cbor:",toarray"`
	Version uint8
	ID      string
	Made    bool
}

// EncodeImported returns the value of such a row. Made says that the thing was written. Before,
// the row only keeps its id.
func EncodeImported(id string, made bool) []byte {
	return encode(importedRecord{Version: importedVersion, ID: id, Made: made})
}

// DecodeImported reads such a row. If several requests kept an id at once, on two sides of a
// network split, the first one stands.
func DecodeImported(row crdt.Row) (id string, made bool, err error) {
	for _, birth := range row.Births {
		var rec importedRecord
		if err := decode(birth.Value, &rec, &rec.Version, importedVersion); err != nil {
			return "", false, fmt.Errorf("id elsewhere: %w", err)
		}
		if id == "" || rec.ID < id {
			id = rec.ID
		}
		made = made || rec.Made
	}
	return id, made, nil
}
