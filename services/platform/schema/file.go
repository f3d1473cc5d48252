package schema

import (
	"encoding/hex"
	"fmt"
	"strings"

	"grapevine/crdt"
	"grapevine/services/social"
	"grapevine/store"
)

// contentVersion is the version of the record in FieldContent.
const contentVersion = 1

// Content describes the content of a file.
type Content struct {
	_       struct{} `cbor:",toarray"`
	Version uint8
	Size    int64
	MD5     []byte
	Pieces  int // the number of Piece rows
}

// File is the key of a file. Its id has the slot of the file's owner.
func File(file string) store.Key { return single(FamilyFile, file) }

// UnreferencedFile is the key of an index row for a new file. It is used to find the file when it
// expires, unless something refers to it by then.
func UnreferencedFile(file string) store.Key { return single(FamilyUnreferencedFile, file) }

// Piece is the key that records that a file contains a block at an offset.
func Piece(file string, offset int64, block string) store.Key {
	return pair(FamilyPiece, file, fmt.Sprintf("%016x%s%s", offset, separator, block))
}

// Pieces selects up to limit rows of Piece, of one file, that begin at an offset or later, in
// order.
func Pieces(file string, offset int64, limit int) store.Range {
	return Of(FamilyPiece, file, fmt.Sprintf("%016x", offset), false, limit)
}

// PieceAt selects the Piece row that contains the given offset of a file.
func PieceAt(file string, offset int64) store.Range {
	return Of(FamilyPiece, file, fmt.Sprintf("%016x", offset+1), true, 1)
}

// SplitPiece returns the parts of a key of Piece.
func SplitPiece(k store.Key) (file string, offset int64, block string, err error) {
	parts := strings.Split(k.Sort, separator)
	if len(parts) != 3 {
		return "", 0, "", fmt.Errorf("%w: key %s of a piece", ErrMalformed, k)
	}
	if _, err := fmt.Sscanf(parts[1], "%016x", &offset); err != nil {
		return "", 0, "", fmt.Errorf("%w: key %s of a piece: %w", ErrMalformed, k, err)
	}
	return parts[0], offset, parts[2], nil
}

// blockSlot returns the slot of a block, which is the beginning of its name.
func blockSlot(block string) store.Slot {
	b, err := hex.DecodeString(block[:min(4, len(block))])
	if err != nil || len(b) < 2 {
		return 0
	}
	return store.Slot(b[0])<<8 | store.Slot(b[1])
}

// EncodeContent returns the value of FieldContent.
func EncodeContent(c Content) []byte {
	c.Version = contentVersion
	return encode(c)
}

// DecodeContent reads the Content of a file's row. It returns false if the file is incomplete.
func DecodeContent(file string, row crdt.Row) (c Content, complete bool, err error) {
	f, complete := row.Field(FieldContent)
	if !complete {
		return c, false, nil
	}
	if err := decode(f.Value, &c, &c.Version, contentVersion); err != nil {
		return c, false, fmt.Errorf("file %s: %w", file, err)
	}
	return c, true, nil
}

// KeepFile returns the mutation that marks a file as kept. Write it together with the row that
// refers to the file. The write fails with store.ErrNotFound if the file is gone.
func KeepFile(file string) store.Mutation {
	return store.Mutation{Key: File(file), Op: store.Update, If: store.IfExists, Fields: []store.FieldValue{{ID: FieldKept, Value: []byte{1}}}}
}

// IsKept reports whether something refers to the file of a row.
func IsKept(row crdt.Row) bool {
	_, kept := row.Field(FieldKept)
	return kept
}

// HoldFile returns the mutation that retains a file for as long as a user's job exists. Write it
// together with the job. The write fails with store.ErrNotFound if the file is gone.
func HoldFile(file, user, job string) store.Mutation {
	return store.Mutation{Key: File(file), Op: store.Update, If: store.IfExists, Fields: []store.FieldValue{{ID: FieldHeld, Value: []byte(Job(user, job).Sort)}}}
}

// Holder returns the key of the job, open report or ActionEvidence that last held the file of a row, and false if
// it was never held.
func Holder(row crdt.Row) (store.Key, bool) {
	if action := TextOf(row, FieldAction); action != "" {
		return keyOf(FamilyEvidence, action), true
	}
	if report := TextOf(row, FieldReport); report != "" {
		return Report(social.ReportOpen, report), true
	}
	f, held := row.Field(FieldHeld)
	return keyOf(FamilyJob, string(f.Value)), held
}

// IsUnreferenced reports whether the file of a row will be deleted when it is a day old.
func IsUnreferenced(row crdt.Row) bool {
	_, held := row.Field(FieldHeld)
	return !held && !IsKept(row) && !IsSet(row, FieldReport)
}
