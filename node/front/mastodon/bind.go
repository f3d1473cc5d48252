package mastodon

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"grapevine/services/social"
)

// bind fills the struct that into points to from the request parameters, using its param tags.
// Fields may be strings, booleans, integers, times and structs, and pointers to, maps and slices of
// these. An absent or null parameter leaves its field unchanged, as does an empty one unless the
// field is a string or a slice.
func (c *call) bind(into any) error {
	return assign(reflect.ValueOf(into).Elem(), "", &nested{members: c.params})
}

// text is bind for one string.
func (c *call) text(name string) (text string, err error) {
	err = assign(reflect.ValueOf(&text).Elem(), name, c.params[name])
	return text, err
}

// param is like text, but returns "" for a malformed value. Use it only where that is rejected too, or was checked.
func (c *call) param(name string) string {
	text, _ := scalar(c.params[name])
	return text
}

// scalar returns a single value as text. If a parameter is repeated, the last value wins.
func scalar(value any) (string, bool) {
	switch v := value.(type) {
	case nil, *nested:
		return "", false
	case []any:
		if len(v) == 0 {
			return "", false
		}
		return scalar(v[len(v)-1])
	}
	return fmt.Sprint(value), true
}

func assign(to reflect.Value, name string, value any) error {
	t := to.Type()
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	if value == nil || value == "" && t.Kind() != reflect.String && t.Kind() != reflect.Slice {
		return nil
	}
	if to.Kind() == reflect.Pointer {
		to.Set(reflect.New(t))
		to = to.Elem()
	}
	switch {
	case t.Kind() == reflect.Slice:
		return assignList(to, name, value)
	case t.Kind() == reflect.Map:
		return assignMap(to, name, value)
	case t.Kind() == reflect.Struct && t != reflect.TypeFor[time.Time]():
		return assignObject(to, name, value)
	}
	text, ok := scalar(value)
	if !ok {
		return social.InvalidField(name, "must be a single value")
	}
	return assignText(to, name, text)
}

func assignObject(to reflect.Value, name string, value any) error {
	object, ok := value.(*nested)
	if !ok {
		return social.InvalidField(name, "must be an object")
	}
	for i := range to.NumField() {
		field := to.Type().Field(i)
		key := field.Tag.Get("param")
		inner, path := object.members[key], key
		switch {
		case field.Anonymous:
			inner, path = object, name
		case name != "":
			path = name + "[" + key + "]"
		}
		if err := assign(to.Field(i), path, inner); err != nil {
			return err
		}
	}
	return nil
}

// assignMap accepts an object whose members are not known in advance.
func assignMap(to reflect.Value, name string, value any) error {
	object, ok := value.(*nested)
	if !ok {
		return social.InvalidField(name, "must be an object")
	}
	to.Set(reflect.MakeMap(to.Type()))
	for _, key := range object.keys {
		element := reflect.New(to.Type().Elem()).Elem()
		if err := assign(element, name+"["+key+"]", object.members[key]); err != nil {
			return err
		}
		to.SetMapIndex(reflect.ValueOf(key), element)
	}
	return nil
}

// assignList accepts a list, an object whose keys are indexes, or a single value. Empty strings are
// omitted: forms send one for an empty list.
func assignList(to reflect.Value, name string, value any) error {
	var items []any
	switch v := value.(type) {
	case []any:
		items = v
	case *nested:
		items = v.items(to.Type().Elem().Kind() == reflect.Struct)
	default:
		items = []any{v}
	}
	to.Set(reflect.MakeSlice(to.Type(), 0, len(items)))
	for _, item := range items {
		if item == nil || item == "" {
			continue
		}
		element := reflect.New(to.Type().Elem()).Elem()
		if err := assign(element, name, item); err != nil {
			return err
		}
		to.Set(reflect.Append(to, element))
	}
	return nil
}

// items returns the list for which an object stands. As in Mastodon, records keep the order in which they
// were sent, whatever their keys, and an object with an id is itself the only record. Plain values, which
// Mastodon does not accept in this form, are ordered by their indexes.
func (n *nested) items(areRecords bool) (items []any) {
	keys := n.keys
	if _, hasID := n.members["id"]; areRecords && hasID {
		return []any{n}
	} else if !areRecords {
		keys = slices.SortedFunc(slices.Values(keys), func(a, b string) int { return cmp.Or(cmp.Compare(len(a), len(b)), cmp.Compare(a, b)) })
	}
	for _, key := range keys {
		items = append(items, n.members[key])
	}
	return items
}

func assignText(to reflect.Value, name, text string) error {
	switch {
	case to.Kind() == reflect.String:
		to.SetString(text)
	case to.Kind() == reflect.Bool: // as in Mastodon, everything else is true
		to.SetBool(!slices.Contains([]string{"0", "f", "false", "off"}, strings.ToLower(text)))
	case to.CanInt():
		n, err := strconv.ParseInt(strings.TrimSuffix(text, ".0"), 10, 32)
		if err != nil {
			return social.InvalidField(name, "must be a whole number of at most nine digits")
		}
		to.SetInt(n)
	default:
		at, err := parseTime(text)
		if err != nil {
			return social.InvalidField(name, "must be a time such as 2030-01-31T12:00:00Z")
		}
		to.Set(reflect.ValueOf(at))
	}
	return nil
}

// parseTime reads the forms of ISO 8601 that apps send. A time without a zone is in UTC.
func parseTime(text string) (at time.Time, err error) {
	for _, layout := range []string{time.RFC3339, "2006-01-02T15:04:05Z0700", "2006-01-02T15:04:05", "2006-01-02T15:04Z07:00", "2006-01-02 15:04:05Z07:00"} {
		if at, err = time.Parse(layout, text); err == nil {
			break
		}
	}
	return at, err
}

// ids returns the values of id[] or id, without duplicates and malformed ids.
func (c *call) ids() ([]string, error) {
	var in struct {
		IDs []string `param:"id"`
	}
	if err := c.bind(&in); err != nil {
		return nil, err
	}
	if len(in.IDs) > social.MaxPage {
		return nil, social.InvalidField("id", "must be at most %d ids", social.MaxPage)
	}
	var ids []string
	for _, id := range in.IDs {
		if _, ok := social.SlotOf(id); ok && !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	return ids, nil
}
