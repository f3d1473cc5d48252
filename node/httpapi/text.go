package httpapi

import (
	"bytes"
	"encoding/json/jsontext"
	"errors"
	"unicode/utf8"
)

// invalidText reports whether a body has invalid UTF-8, or is JSON with an unpaired surrogate in an escape. field is
// the member that has it, if the body is a JSON object. Other errors are left to the operation's decoder.
func invalidText(body jsontext.Value) (field string, found bool) {
	twice := jsontext.AllowDuplicateNames(true) // as in that decoder
	if body.IsValid(twice) {
		return "", false
	}
	if !body.IsValid(twice, jsontext.AllowInvalidUTF8(true)) {
		return "", !utf8.Valid(body)
	}
	_, err := jsontext.NewDecoder(bytes.NewReader(body), twice).ReadValue()
	if at, ok := errors.AsType[*jsontext.SyntacticError](err); ok && body.Kind() == jsontext.KindBeginObject {
		for member := range at.JSONPointer.Tokens() {
			return member, true
		}
	}
	return "", true
}
