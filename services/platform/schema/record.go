package schema

import (
	"encoding/json"
	"errors"
	"fmt"

	"github.com/fxamacker/cbor/v2"

	"grapevine/crdt"
)

// ErrMalformed is wrapped by the error for a row whose value does not match its family.
// Reading it again does not help.
var ErrMalformed = errors.New("schema: malformed record")

// Records are CBOR arrays that begin with a version number, so that later releases can identify the
// format. Equal records have equal bytes.
const (
	userVersion       = 1
	credentialVersion = 1
	postVersion       = 1
	audienceVersion   = 1
	editVersion       = 1
	noticeVersion     = 1
	profileVersion    = 1
	logInVersion      = 1
	importedVersion   = 1
)

// encoding and decoding are fixed modes: deterministic output, bounded input. Any string
// that can be encoded can be decoded: the headers of an object, for one, need not be UTF-8.
var (
	encoding = must(cbor.CoreDetEncOptions().EncMode())
	decoding = must(cbor.DecOptions{DupMapKey: cbor.DupMapKeyEnforcedAPF, MaxNestedLevels: 4, UTF8: cbor.UTF8DecodeInvalid}.DecMode())
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err) // the options above are constants
	}
	return v
}

func encode(record any) []byte { return must(encoding.Marshal(record)) }

// decode reads a record and checks its version, to which version points.
func decode(value []byte, record any, version *uint8, want uint8) error {
	if err := decoding.Unmarshal(value, record); err != nil {
		return fmt.Errorf("%w: %w", ErrMalformed, err)
	}
	if *version != want {
		return fmt.Errorf("%w: version %d of %T", ErrMalformed, *version, record)
	}
	return nil
}

// birthValue returns the value of a row's latest birth, or ErrMalformed if the row does
// not exist.
func birthValue(row crdt.Row) ([]byte, error) {
	birth, ok := row.Last()
	if !ok {
		return nil, fmt.Errorf("%w: the row does not exist", ErrMalformed)
	}
	return birth.Value, nil
}

// Document encodes the value of a row that is rarely read, and is stored in its API form. It needs
// no version, since the API only ever gains fields.
func Document(v any) []byte { return must(json.Marshal(v)) }

// DecodeDocument reads a row whose value is a Document.
func DecodeDocument[T any](row crdt.Row) (v T, err error) {
	err = DecodeDocumentInto(row, &v)
	return v, err
}

// DecodeDocumentInto sets the fields of v that a row's Document contains, and leaves the others
// unchanged.
func DecodeDocumentInto(row crdt.Row, v any) error {
	value, err := birthValue(row)
	if err != nil {
		return err
	}
	return decodeDocument(value, v)
}

func decodeDocument(value []byte, v any) error {
	if err := json.Unmarshal(value, v); err != nil {
		return fmt.Errorf("%w: %w", ErrMalformed, err)
	}
	return nil
}

// DecodeDocumentValue reads a Document that is part of a row's value.
func DecodeDocumentValue[T any](value []byte) (v T, err error) {
	err = decodeDocument(value, &v)
	return v, err
}
