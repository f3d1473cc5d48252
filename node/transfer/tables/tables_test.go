package tables

import (
	"slices"
	"testing"
	"time"

	"grapevine/services/social"
)

var (
	at     = time.Date(2026, 1, 2, 3, 4, 5, 6e6, time.UTC)
	fields = []social.ProfileField{{Name: "web", Value: "https://ada.example"}}
	// samples has an object of each type, and its id.
	samples = map[string]struct {
		id     string
		object any
	}{
		social.TypeUser:   {"U", social.User{ID: "U", Username: "ada", Avatar: "/a", Fields: &fields, CreatedAt: at}},
		social.TypeFollow: {"U/V", social.Tie{User: "U", Other: "V", CreatedAt: at}},
		social.TypeFriend: {"U/V", social.Tie{User: "U", Other: "V", CreatedAt: at}},
		social.TypeBlock:  {"U/V", social.Tie{User: "U", Other: "V", CreatedAt: at}},
		social.TypeMute:   {"U/V", social.Tie{User: "U", Other: "V", CreatedAt: at}},
		social.TypePost: {"P", social.Post{
			ID: "P", Author: "U", Text: "Hi", Visibility: social.Public, CreatedAt: at, EditedAt: &at, Mentions: []string{"V", "W"}, Tags: []string{"tea"},
			Media: []social.Media{{ID: "M", Type: "image/png", Size: 7, Width: 2, Height: 1, URL: "/m"}},
			Poll:  &social.Poll{Options: []social.PollOption{{Text: "yes", Votes: 1}}, EndsAt: at, Voters: 1},
		}},
		social.TypeLike:       {"U/P", social.Reaction{User: "U", Post: "P", CreatedAt: at}},
		social.TypeRepost:     {"U/P", social.Reaction{User: "U", Post: "P", Repost: "R", CreatedAt: at}},
		social.TypeList:       {"L", social.OwnedList{List: social.List{ID: "L", Title: "Tea", CreatedAt: at}, User: "U"}},
		social.TypeListMember: {"L/V", social.Listing{List: "L", Member: "V", CreatedAt: at}},
	}
)

func TestEachObjectHasARowInEachTableOfItsType(t *testing.T) {
	t.Parallel()
	filled := map[string]int{}
	for kind, sample := range samples {
		object, err := social.JSON(sample.object)
		if err != nil {
			t.Fatal(err)
		}
		rows, err := Rows(kind, object)
		if err != nil {
			t.Fatal(err)
		}
		for _, r := range rows {
			filled[r.Table.Name]++
			checkRow(t, r, sample.id)
		}
	}
	for _, table := range All() {
		if filled[table.Name] == 0 {
			t.Errorf("no object has a row in %s", table.Name)
		}
	}
	if filled["mentions"] != 2 {
		t.Errorf("%d rows for two mentions", filled["mentions"])
	}
}

// checkRow checks that the values of a row are of the kinds that its columns declare, and begin
// with the id of the object.
func checkRow(t *testing.T, r Row, id string) {
	t.Helper()
	if len(r.Values) != len(r.Table.Columns) {
		t.Fatalf("%s: %d values for %d columns", r.Table.Name, len(r.Values), len(r.Table.Columns))
	}
	parts, err := r.Table.Parts(id)
	if err != nil {
		t.Fatal(err)
	}
	for i, part := range parts {
		if r.Values[i] != part {
			t.Errorf("%s begins with %v, not with the parts of %s", r.Table.Name, r.Values, id)
		}
	}
	for i, c := range r.Table.Columns {
		kind := Kind(0)
		switch v := r.Values[i].(type) {
		case string:
			kind = Text
		case bool:
			kind = Boolean
		case int64:
			kind = Integer
		case time.Time:
			if kind = Time; !v.Equal(at) {
				t.Errorf("%s.%s is %v, want %v", r.Table.Name, c.Name, v, at)
			}
		}
		if r.Values[i] == nil && !c.Optional || r.Values[i] != nil && kind != c.Kind {
			t.Errorf("%s.%s is %#v", r.Table.Name, c.Name, r.Values[i])
		}
	}
}

func TestReferencedTablesAreDeclaredFirst(t *testing.T) {
	t.Parallel()
	var before []string
	for _, table := range All() {
		for _, c := range table.Columns {
			if c.Refers != "" && !slices.Contains(before, c.Refers) {
				t.Errorf("%s.%s refers to %s", table.Name, c.Name, c.Refers)
			}
		}
		for _, name := range table.Indexes {
			if !slices.ContainsFunc(table.Columns, func(c Column) bool { return c.Name == name }) {
				t.Errorf("%s has no column %s for its index", table.Name, name)
			}
		}
		before = append(before, table.Name)
	}
}

func TestInvalidObjectHasNoRows(t *testing.T) {
	t.Parallel()
	if rows, err := Rows("later", []byte(`{}`)); len(rows) > 0 || err != nil {
		t.Errorf("%v, %v of an unknown type", rows, err)
	}
	if _, err := Rows(social.TypePost, []byte(`{"id":7}`)); err == nil {
		t.Error("a malformed post has rows")
	}
	if _, err := Of(social.TypeFollow)[0].Parts("U"); err == nil {
		t.Error("half an id is one")
	}
}
