package frommastodon

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"
)

// This file has the types that read what years of releases, apps and repairs have left in the columns.

// stamp is a time in the database, to the millisecond. It is zero if it is null, or not between the years 1970 and 9999.
type stamp struct {
	time.Time
	isSet bool // it is not null
}

// UnmarshalJSON implements json.Unmarshaler.
func (s *stamp) UnmarshalJSON(data []byte) error {
	s.isSet = string(data) != "null"
	for _, layout := range []string{`"2006-01-02T15:04:05"`, `"` + time.RFC3339 + `"`} {
		if at, err := time.Parse(layout, string(data)); err == nil && at.Unix() > 0 {
			s.Time = at.UTC().Truncate(time.Millisecond)
			break
		}
	}
	return nil
}

func (s stamp) orNil() *time.Time {
	if s.IsZero() {
		return nil
	}
	return &s.Time
}

// loose is a value that Mastodon has stored as an app sent it: as a string, a number or a boolean.
type loose string

// UnmarshalJSON implements json.Unmarshaler.
func (l *loose) UnmarshalJSON(data []byte) error {
	if json.Unmarshal(data, (*string)(l)) != nil {
		*l = loose(data)
	}
	return nil
}

func (l loose) isTrue() bool {
	return !slices.Contains([]string{"", "0", "f", "false", "off"}, strings.ToLower(string(l)))
}

// flat is an array, which in PostgreSQL can have nulls and any number of dimensions. A single value counts as one element.
type flat[T any] []T

// UnmarshalJSON implements json.Unmarshaler.
func (f *flat[T]) UnmarshalJSON(data []byte) error {
	var nested []flat[T]
	var one T
	switch {
	case string(data) == "null":
	case data[0] == '[':
		err := json.Unmarshal(data, &nested)
		*f = append(flat[T]{}, slices.Concat(nested...)...)
		return err
	default:
		err := json.Unmarshal(data, &one)
		if text, isText := any(&one).(*string); isText && err != nil && data[0] != '{' {
			*text, err = string(data), nil
		}
		*f = flat[T]{one}
		return err
	}
	return nil
}

// lenient is a document that restricts nothing, so its parts of unexpected types can be ignored.
type lenient[T any] struct{ Value T }

// UnmarshalJSON implements json.Unmarshaler.
func (l *lenient[T]) UnmarshalJSON(data []byte) error {
	_ = json.Unmarshal(data, &l.Value)
	return nil
}

// maxText is the size in bytes at which the text of a member is cut, so that its row fits in a write.
const maxText = 100_000

// shorten cuts texts to a size in bytes.
func (r *record) shorten(what string, most int, texts ...*string) {
	for _, s := range texts {
		if len(*s) > most {
			*s = strings.ToValidUTF8((*s)[:most], "") + "…"
			r.note(fmt.Sprintf("shortened: %s with a text of more than %d KB", what, most/1000))
		}
	}
}

// firstOf returns the elements of a list that fit within a limit.
func firstOf[S ~[]T, T any](r *record, what string, most int, all S) S {
	if len(all) > most {
		r.note("shortened: " + fmt.Sprintf(what, most))
	}
	return all[:min(len(all), most)]
}

// isPlain reports whether a part of a URL needs no escaping in JSON and HTML, into which nodes put it as it is.
func isPlain(s string) bool {
	return len(s) < 1000 && !strings.ContainsFunc(s, func(r rune) bool { return r <= ' ' || strings.ContainsRune(`"'\<>&`, r) })
}
