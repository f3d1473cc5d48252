package schema_test

import (
	"fmt"
	"reflect"
	"slices"
	"testing"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/crdt/hlc"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/social"
	"grapevine/store"
)

// written returns the row of a post, with these fields.
func written(p social.Post, fields ...store.FieldValue) crdt.Row {
	p.Author, p.Visibility = social.NewID(1, at), social.Public
	return with(born(schema.EncodePost(p)), 1, fields...)
}

// with returns a row after the write with sequence number seq has set fields.
func with(row crdt.Row, seq uint64, fields ...store.FieldValue) crdt.Row {
	birth, _ := row.Last()
	for _, v := range fields {
		row.Fields = slices.DeleteFunc(slices.Clone(row.Fields), func(f crdt.Field) bool { return f.ID == v.ID })
		row.Fields = append(row.Fields, crdt.Field{ID: v.ID, Birth: birth.Dot, Dot: causal.Dot{Replica: 1, Seq: seq}, Time: hlc.Timestamp(seq), Value: v.Value})
	}
	return row
}

func leads(t *testing.T, row crdt.Row) string {
	t.Helper()
	p, err := schema.DecodePost(social.NewID(1, at), row)
	if err != nil {
		t.Fatal(err)
	}
	s := fmt.Sprint(p.Tags)
	for _, e := range p.Entities {
		s += fmt.Sprintf(" %s%s>%s", e.Username, e.Tag+e.URL, e.User)
	}
	return s
}

func TestMentionResolvesToOriginalUser(t *testing.T) {
	const s = "@ann and @nobody, #il·lusió"
	found := text.Resolve(text.Entities(s), map[string]string{"ann": "1", "eve": "3"})
	row := written(social.Post{Text: s, Mentions: []string{"1"}}, schema.Named(s, found)...)
	if got, want := leads(t, row), "[il·lusió] ann>1 il·lusió>"; got != want {
		t.Errorf("it leads to %s, want %s", got, want)
	}
	if fields := schema.Named("no signs: https://a.example/", nil); fields != nil {
		t.Errorf("a text that names nobody costs fields: %v", fields)
	}
}

func TestAPostOfAnEarlierBuildKeepsItsMentionsAndHashtags(t *testing.T) {
	for _, c := range []struct {
		text     string
		mentions []string
		want     string
	}{
		{"@ann, @bob: #il·lusió", []string{"1", "2"}, "[il] ann>1 bob>2 il·lusió>"},
		{"https://a.example/@ann/(x)#Plot", []string{"1"}, "[plot] https://a.example/@ann/(x)#Plot>"},
		{"@nobody, @bob #Straße", []string{"2"}, "[strasse] nobody> bob> strasse>"}, // whoever has that name now
		{"@nobody", nil, "[]"},
	} {
		if got := leads(t, written(social.Post{Text: c.text, Mentions: c.mentions})); got != c.want {
			t.Errorf("%q leads to %s, want %s", c.text, got, c.want)
		}
	}
}

func TestTextIsParsedByRulesOfBuildThatWroteIt(t *testing.T) {
	found := text.Resolve(text.Entities("@ann"), map[string]string{"ann": "1"})
	row := written(social.Post{Text: "@ann", Mentions: []string{"1"}}, schema.Named("@ann", found)...)
	edit := store.FieldValue{ID: schema.FieldEdit, Value: schema.EncodeEdit(at, "@ann #il·lusió")}
	if got, want := leads(t, with(row, 2, edit)), "[il] ann> il·lusió>"; got != want {
		t.Errorf("after an edit by an earlier build: %s, want %s", got, want)
	}
	if got, want := leads(t, with(row, 2, append(schema.Named("@ann #", found), edit)...)), "[il·lusió] ann>1 il·lusió>"; got != want {
		t.Errorf("after an edit by this one: %s, want %s", got, want)
	}
}

func FuzzDecodeNamed(f *testing.F) {
	f.Add(schema.Named("@a", []text.Entity{{Username: "a", User: "1"}})[0].Value)
	f.Fuzz(func(t *testing.T, named []byte) {
		p := social.Post{Author: social.NewID(1, at), Text: "@a", Visibility: social.Public}
		got, err := schema.DecodePost(social.NewID(1, at), withField(schema.EncodePost(p), schema.FieldNamed, named))
		if refused(t, err) {
			return
		}
		again, err := schema.DecodePost(got.ID, withField(schema.EncodePost(p), schema.FieldNamed, schema.Named(p.Text, got.Entities)[0].Value))
		if err != nil || !reflect.DeepEqual(got, again) {
			t.Errorf("%+v, and again %+v, %v", got, again, err)
		}
	})
}
