package social_test

import (
	"reflect"
	"testing"
	"time"

	"grapevine/services/social"
)

func TestTimesInJSONHaveThreeDecimalsAndListsAreNeverNull(t *testing.T) {
	t.Parallel()
	at := time.Date(2026, 1, 2, 3, 4, 5, 0, time.FixedZone("", 3600))
	for _, c := range []struct {
		value any
		want  string
	}{
		{at, `"2026-01-02T02:04:05.000Z"`},
		{at.Add(120 * time.Millisecond), `"2026-01-02T02:04:05.120Z"`},
		{at.Add(999_999_999), `"2026-01-02T02:04:05.999Z"`},
		{map[string]any{"at": &at, "none": (*time.Time)(nil)}, `{"at":"2026-01-02T02:04:05.000Z","none":null}`},
		{social.Page[social.User]{}, `{"items":[]}`},
	} {
		if got, err := social.JSON(c.value); err != nil || string(got) != c.want {
			t.Errorf("%v is encoded as %s, %v, want %s", c.value, got, err, c.want)
		}
	}
}

// encodedAlike compares a post that may take the short way with one that cannot.
func encodedAlike(t *testing.T, p social.Post) {
	t.Helper()
	type other social.Post
	got, err := social.JSON(&p)
	if want, _ := social.JSON(other(p)); err != nil || string(got) != string(want) {
		t.Errorf("got %s, %v, want %s", got, err, want)
	}
}

func FuzzAPlainPostIsEncodedAsByReflection(f *testing.F) {
	for _, s := range []string{"", "Grüße 🍇", "\"\\/\n\b\f\x00\x7f", "<", ">", "&", "\u2028", "\u2029", "\xff"} {
		f.Add(s, int64(1_790_000_000_123))
	}
	f.Fuzz(func(t *testing.T, s string, ms int64) {
		encodedAlike(t, social.Post{ID: "id", Author: "ada", Text: s, Visibility: social.Public, CreatedAt: time.UnixMilli(ms)})
	})
}

func TestNoMemberOfAPostIsLostInJSON(t *testing.T) {
	t.Parallel()
	for i := range reflect.TypeFor[social.Post]().NumField() {
		var p social.Post
		switch member := reflect.ValueOf(&p).Elem().Field(i); member.Kind() {
		case reflect.String:
			member.SetString("a")
		case reflect.Bool:
			member.SetBool(true)
		case reflect.Slice:
			member.Set(reflect.MakeSlice(member.Type(), 1, 1))
		case reflect.Pointer:
			member.Set(reflect.New(member.Type().Elem()))
		default:
			member.Set(reflect.ValueOf(time.Unix(1, 0)))
		}
		encodedAlike(t, p)
	}
}
