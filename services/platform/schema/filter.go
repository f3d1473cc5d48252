package schema

import (
	"bytes"
	"fmt"
	"slices"
	"time"

	"grapevine/crdt"
	"grapevine/services/social"
	"grapevine/store"
)

// FilterPart is the key of a keyword or post of a user's filter or, if part is the filter's own id,
// of its rule. Separate rows let concurrent changes to different parts all take effect.
func FilterPart(user, filter, part string) store.Key {
	return pair(FamilyContentFilter, user, filter+separator+part)
}

// MutedThread is the key of a thread that a user mutes, by the id of its first post.
func MutedThread(user, thread string) store.Key { return pair(FamilyMutedThread, user, thread) }

// MutedWordsFilter returns the default rule for a user's muted words.
func MutedWordsFilter(user string) social.FilterRule {
	return social.FilterRule{
		ID: social.DerivedID(uint16(slot(user)), social.TimeOf(user), "muted words", user), Title: "Muted words", Action: social.FilterHide,
		Contexts: []social.FilterContext{social.InHome, social.InNotifications, social.InPublic, social.InThread},
	}
}

// MutedWord returns a muted word as a keyword of the filter with an id.
func MutedWord(filter, word string) social.FilterKeyword {
	return social.FilterKeyword{ID: social.DerivedID(uint16(slot(filter)), time.UnixMilli(0), filter, word), Keyword: word, WholeWord: true}
}

// maxFilterRows leaves room for what both sides of a split have added.
const maxFilterRows = 2 * (social.MaxContentFilters + social.MaxFilterEntries)

// Filters is the stored state of a user's filters.
type Filters struct {
	All     []social.ContentFilter // oldest first
	Rows    []store.Entry          // including parts that outlived their filter in a network split
	Account crdt.Row
}

// FilterRows selects the rows of a user's filters.
func FilterRows(user string) store.Range {
	return Of(FamilyContentFilter, user, "", false, maxFilterRows)
}

// DecodeFilters returns all filters of a user, given the account's row and its FilterRows. The muted words, which are a field of the account, are
// keywords of the first.
func DecodeFilters(user string, account crdt.Row, rows []store.Entry) (fs Filters, err error) {
	fs.Account, fs.Rows = account, rows
	if fs.All, err = decodeFilters(fs.Rows); err != nil {
		return fs, err
	}
	words, err := MutedWords(fs.Account)
	muted := MutedWordsFilter(user)
	at := slices.IndexFunc(fs.All, func(f social.ContentFilter) bool { return f.ID == muted.ID })
	if at < 0 && len(words) > 0 {
		at, fs.All = 0, slices.Insert(fs.All, 0, emptyFilter(muted))
	}
	if at >= 0 {
		f := &fs.All[at]
		f.MutedWords = true
		for _, word := range words {
			if k := MutedWord(f.ID, word); !slices.Contains(f.Keywords, k) {
				f.Keywords = append(f.Keywords, k)
			}
		}
	}
	return fs, err
}

func emptyFilter(rule social.FilterRule) social.ContentFilter {
	return social.ContentFilter{FilterRule: rule, Keywords: []social.FilterKeyword{}, Posts: []social.FilteredPost{}}
}

func decodeFilters(rows []store.Entry) (all []social.ContentFilter, _ error) {
	for _, e := range rows {
		var part struct {
			social.FilterRule
			Keyword   string `json:"keyword"`
			WholeWord bool   `json:"whole_word"`
			Post      string `json:"post"`
		}
		if err := decodeDocument([]byte(TextOf(e.Row, FieldFilterPart)), &part); err != nil {
			return nil, fmt.Errorf("filter %s: %w", e.Key, err)
		}
		id := FilterOf(e.Key)
		if len(all) == 0 || all[len(all)-1].ID != id {
			all = append(all, emptyFilter(social.FilterRule{ID: id}))
		}
		switch f := &all[len(all)-1]; {
		case part.ID == id:
			f.FilterRule = part.FilterRule
			if err := overrideRule(&f.FilterRule, e.Row); err != nil {
				return nil, fmt.Errorf("filter %s: %w", e.Key, err)
			}
		case part.Post != "":
			f.Posts = append(f.Posts, social.FilteredPost{ID: part.ID, Post: part.Post})
		default:
			f.Keywords = append(f.Keywords, social.FilterKeyword{ID: part.ID, Keyword: part.Keyword, WholeWord: part.WholeWord})
		}
	}
	return slices.DeleteFunc(all, func(f social.ContentFilter) bool { return f.Action == "" }), nil
}

// ruleMembers returns pointers to the members of a rule, by their fields.
func ruleMembers(r *social.FilterRule) map[uint8]any {
	return map[uint8]any{FieldFilterTitle: &r.Title, FieldFilterContexts: &r.Contexts, FieldFilterAction: &r.Action, FieldFilterExpiry: &r.ExpiresAt}
}

// ChangeFilterRule returns the mutation that turns the rule in a row from old into next. Besides the whole rule, it
// writes each member that changes to a field of its own, so that changes on two sides of a split merge.
func ChangeFilterRule(stored store.Entry, old, next social.FilterRule) store.Mutation {
	m, before := Set(stored.Key, store.FieldValue{ID: FieldFilterPart, Value: Document(next)}), ruleMembers(&old)
	for id, member := range ruleMembers(&next) {
		value := Document(member)
		if f, has := stored.Row.Field(id); !bytes.Equal(value, Document(before[id])) || has && !bytes.Equal(value, f.Value) {
			m.Fields = append(m.Fields, store.FieldValue{ID: id, Value: value})
		}
	}
	return m
}

// overrideRule applies the fields of ChangeFilterRule, unless the rule was last written by a release that does not know them.
func overrideRule(r *social.FilterRule, row crdt.Row) error {
	whole, _ := row.Field(FieldFilterPart)
	if !slices.ContainsFunc(row.Fields, func(f crdt.Field) bool { return f.ID != whole.ID && f.Time >= whole.Time }) {
		return nil
	}
	for id, member := range ruleMembers(r) {
		if f, ok := row.Field(id); ok {
			if err := decodeDocument(f.Value, member); err != nil {
				return err
			}
		}
	}
	return nil
}

// FilterOf returns the id of the filter in a key of FilterPart.
func FilterOf(k store.Key) string { return First(store.Key{Sort: Other(k)}) }
