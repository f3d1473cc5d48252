package schema

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"grapevine/crdt"
	"grapevine/services/platform/text"
	"grapevine/services/social"
	"grapevine/store"
)

// Named returns the field of a post row that maps the names in its text to users, and records that
// services/platform/text found its hashtags. found holds the text's entities. A text that cannot
// contain a mention or hashtag needs no field. The hosts of mentions written as addresses are
// stored too, each prefixed with @, so that every node finds the same mentions.
func Named(s string, found []text.Entity) []store.FieldValue {
	if !text.HasSigils(s) {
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

// PutPendingMention records a name in a post that could not be looked up. hosts are those in the post's mentions.
func PutPendingMention(post, name string, hosts []string) store.Mutation {
	return store.Mutation{Key: pair(FamilyPendingMention, post, name), Op: store.Put, Value: []byte(strings.Join(hosts, " "))}
}

// ResolvedMention returns what a pending mention adds to its post's LateNames, given the name's holder.
func ResolvedMention(pending store.Entry, user string) map[string]string {
	names := map[string]string{Other(pending.Key): user}
	last, _ := pending.Row.Last()
	for host := range strings.FieldsSeq(string(last.Value)) {
		names["@"+host] = ""
	}
	return names
}

// LateNames reads the FieldLateNames of a post row, which adds to its FieldNamed.
func LateNames(row crdt.Row) map[string]string {
	var names map[string]string
	if decodeOptional(row, FieldLateNames, &names) != nil || names == nil {
		return map[string]string{} // without them, the names are plain text
	}
	return names
}

// AddLateNames returns the mutation that adds to the LateNames of a post row.
func AddLateNames(id string, row crdt.Row, names map[string]string) store.Mutation {
	all := maps.Clone(names)
	maps.Copy(all, LateNames(row))
	return Set(Post(id), store.FieldValue{ID: FieldLateNames, Value: Document(all)})
}

// MayHaveTags returns false for most rows of posts without hashtags, and is faster than decoding.
func MayHaveTags(row crdt.Row) bool {
	_, edited := row.Field(FieldEdit)
	return edited || slices.ContainsFunc(row.Births, func(b crdt.Birth) bool { return text.MayHaveSigils(b.Value) })
}

// setEntities sets the hashtags and entities of a post whose text and mentions are already set.
// Each mention has the name used in the text.
func setEntities(p *social.Post, row crdt.Row) error {
	if declared, err := setMarkup(p, row); declared || err != nil {
		return err
	}
	edit, edited := row.Field(FieldEdit)
	named, ok := row.Field(FieldNamed)
	if !ok || edited && named.Dot != edit.Dot {
		setLegacyEntities(p, text.Entities(p.Text), edited)
		return nil
	}
	var users map[string]string
	if err := decoding.Unmarshal(named.Value, &users); err != nil {
		return fmt.Errorf("%w: field %d: %w", ErrMalformed, FieldNamed, err)
	}
	if IsSet(row, FieldLateNames) {
		late := LateNames(row)
		maps.Copy(late, users) // an edit has resolved these since
		users = late
	}
	var hosts []string
	for name := range users {
		if host, ok := strings.CutPrefix(name, "@"); ok {
			hosts = append(hosts, host)
		}
	}
	found := text.Entities(p.Text, hosts...)
	p.Tags, p.Entities = text.TagsOf(found), text.ResolveAddresses(p.Text, found, users)
	if IsSet(row, FieldLateNames) {
		for _, user := range text.UsersOf(p.Entities) {
			if !slices.Contains(p.Mentions, user) {
				p.Mentions = append(p.Mentions, user)
			}
		}
	}
	return nil
}
