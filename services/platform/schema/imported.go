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

// Imported is the key of the mapping from an imported account or post to its local id. source names
// the origin, kind is the type of object, and id is its id at the origin. The row is permanent, so
// that importing the same file again does not restore deleted data. It holds only the local id.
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

// EncodeImported returns the value of an Imported row. made means that the object was written;
// until then the row only reserves its id.
func EncodeImported(id string, made bool) []byte {
	return encode(importedRecord{Version: importedVersion, ID: id, Made: made})
}

// DecodeImported reads an Imported row. If requests on two sides of a network split each reserved
// an id, the lowest wins.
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
