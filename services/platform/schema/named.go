package schema

import (
	"fmt"
	"slices"
	"strings"

	"grapevine/crdt"
	"grapevine/services/platform/text"
	"grapevine/services/social"
	"grapevine/store"
)

// Named returns the field of a post row that says which users a text calls by which names,
// and that services/platform/text found its hashtags. Found are the entities of the text. A text in
// which nobody could find a mention or a hashtag needs no field. The hosts of mentions that are
// written as addresses are kept too, each after an @, so that every node finds the same mentions.
func Named(s string, found []text.Entity) []store.FieldValue {
	if !text.HasSigns(s) {
		return nil
	}
	users := map[string]string{}
	for _, e := range found {
		if e.User != "" {
			users[e.Username] = e.User
		}
	}
	for _, host := range text.HostsOf(s, found) {
		users["@"+host] = ""
	}
	return []store.FieldValue{{ID: FieldNamed, Value: encode(users)}}
}

// MayHaveTags is false for most rows of posts without hashtags, and is quicker than decoding.
func MayHaveTags(row crdt.Row) bool {
	_, edited := row.Field(FieldEdit)
	return edited || slices.ContainsFunc(row.Births, func(b crdt.Birth) bool { return text.MayHaveSigns(b.Value) })
}

// target sets the hashtags and entities of a post, whose text and mentions are set. A
// mention has the name that the text calls.
func target(p *social.Post, row crdt.Row) error {
	edit, edited := row.Field(FieldEdit)
	named, ok := row.Field(FieldNamed)
	if !ok || edited && named.Dot != edit.Dot {
		targetFormer(p, text.Entities(p.Text), edited)
		return nil
	}
	var users map[string]string
	if err := decoding.Unmarshal(named.Value, &users); err != nil {
		return fmt.Errorf("%w: field %d: %w", ErrMalformed, FieldNamed, err)
	}
	var hosts []string
	for name := range users {
		if host, ok := strings.CutPrefix(name, "@"); ok {
			hosts = append(hosts, host)
		}
	}
	found := text.Entities(p.Text, hosts...)
	p.Tags, p.Entities = text.TagsOf(found), text.Leading(found, users)
	return nil
}
