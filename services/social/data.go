package social

import (
	"cmp"
	"encoding/json/jsontext"
	"errors"
	"io"
	"strconv"
	"strings"
)

// Data is an app's own JSON object on a post or a profile, or "" for none. It is kept as JSON text, so that
// numbers keep their digits and the types that hold it can be compared. Nodes never interpret it.
type Data string

// Limits of an app's own data on a post or a profile.
const (
	MaxDataBytes = 4096 // bytes of JSON, without white space and optional escapes
	MaxDataDepth = 8    // levels of objects and arrays, including the outer object
)

const emptyObject = "{}"

// MarshalJSON returns the object, which is empty if there is none.
func (d Data) MarshalJSON() ([]byte, error) { return []byte(cmp.Or(d, emptyObject)), nil }

// UnmarshalJSON takes any value, so that ParseData can say what is wrong with it. Null changes nothing.
func (d *Data) UnmarshalJSON(value []byte) error {
	if string(value) == "null" {
		return nil
	}
	*d, _ = Data(value).compact()
	return nil
}

// compact removes white space and optional escapes, which encoders add as they like. It returns d and an error
// for malformed JSON, invalid Unicode and duplicate keys.
func (d Data) compact() (Data, error) {
	value := jsontext.Value(d)
	if err := value.Format(); err != nil {
		return d, err
	}
	return Data(value), nil
}

// ParseData returns data as it is stored: compact, and "" for an empty object. The error is Invalid.
func ParseData(d Data) (Data, error) {
	if d == "" {
		return "", nil
	}
	d, err := d.compact()
	switch {
	case errors.Is(err, jsontext.ErrDuplicateName):
		return "", InvalidField("data", "must not have the same key twice in one object")
	case err != nil:
		return "", InvalidField("data", "must be valid JSON in UTF-8, without unpaired surrogates")
	case d[0] != '{':
		return "", InvalidField("data", "must be a JSON object")
	case len(d) > MaxDataBytes:
		return "", InvalidField("data", "must have at most %d bytes as compact JSON, has %d", MaxDataBytes, len(d)).
			WithCode(CodeDataTooLarge).WithLimit(MaxDataBytes)
	case d == emptyObject:
		return "", nil
	}
	if err := d.checkValues(); err != nil {
		return "", err
	}
	return d, nil
}

// checkValues rejects what common parsers or PostgreSQL's jsonb cannot read, since one such value would make a
// whole page or query fail for other people.
func (d Data) checkValues() error {
	in := jsontext.NewDecoder(strings.NewReader(string(d)))
	for {
		token, err := in.ReadToken()
		switch {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return InvalidField("data", "must be valid JSON")
		case in.StackDepth() > MaxDataDepth:
			return InvalidField("data", "must have at most %d levels of objects and arrays", MaxDataDepth).
				WithCode(CodeDataTooDeep).WithLimit(MaxDataDepth)
		case token.Kind() == '"' && strings.ContainsRune(token.String(), 0):
			return InvalidField("data", `must not contain \u0000`)
		case token.Kind() == '0' && !isPortableNumber(token.String()):
			return InvalidField("data", "must not have a number beyond ±1.79e308, or with an exponent beyond ±999; "+
				"send it as a string")
		}
	}
}

// isPortableNumber reports whether a JSON number is in the range of a float64, and has a short exponent.
func isPortableNumber(number string) bool {
	_, err := strconv.ParseFloat(number, 64)
	_, exponent, _ := strings.Cut(strings.ToLower(number), "e")
	return err == nil && len(strings.TrimLeft(exponent, "+-0")) <= len("999")
}
