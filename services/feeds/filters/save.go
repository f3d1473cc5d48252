package filters

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// save validates f and writes it in place of old, which is zero for a new filter. remember may be
// nil.
func (s *Service) save(ctx context.Context, who social.Identity, stored schema.Filters, old, f social.ContentFilter, remember txn.Remember) (social.ContentFilter, error) {
	if err := validate(f); err != nil {
		return f, err
	}
	if err := fits(stored, old, f); err != nil {
		return f, err
	}
	s.identify(old, &f)
	w := store.Write{Mutations: changes(who.User, stored, old, f)}
	if words := mutedWords(f); !slices.Equal(words, mutedWords(old)) {
		w.Mutations = append(w.Mutations, muting(who.User, words))
	} else if !schema.IsSet(stored.Account, schema.FieldFilters) {
		w.Mutations = append(w.Mutations, schema.Set(schema.User(who.User), schema.Flag(schema.FieldFilters, true)))
	}
	if remember != nil {
		if err := remember(&w, f.ID); err != nil {
			return f, err
		}
	}
	return f, s.write(ctx, w)
}

func (s *Service) write(ctx context.Context, w store.Write) error {
	if _, err := s.Rows.Write(ctx, w); err != nil {
		return fmt.Errorf("write a filter: %w", err)
	}
	return nil
}

func validate(f social.ContentFilter) error {
	if err := validateLine("title", f.Title, social.MaxFilterTitle); err != nil {
		return err
	}
	unknown := func(in social.FilterContext) bool { return !slices.Contains(social.FilterContexts(), in) }
	switch {
	case len(f.Contexts) == 0 || slices.ContainsFunc(f.Contexts, unknown):
		return social.InvalidField("contexts", "must be one or more of home, notifications, public, thread and account")
	case f.Action != social.FilterHide && f.Action != social.FilterWarn && f.Action != social.FilterBlur:
		return social.InvalidField("action", "must be hide, warn or blur")
	case len(mutedWords(f)) > social.MaxMutedWords:
		return social.InvalidField("keywords", "you can mute at most %d words; create another filter for more", social.MaxMutedWords)
	}
	for i, k := range f.Keywords {
		field := fmt.Sprintf("keywords[%d].keyword", i)
		limit := social.MaxKeyword
		if f.MutedWords && k.WholeWord {
			limit = social.MaxPhrase
		}
		if err := validateLine(field, k.Keyword, limit); err != nil {
			return err
		}
		if k.WholeWord && text.NewPhrases([]string{k.Keyword}).Len() == 0 {
			return social.InvalidField(field, "must contain a word")
		}
	}
	for i, p := range f.Posts {
		if _, ok := social.SlotOf(p.Post); !ok {
			return social.InvalidField(fmt.Sprintf("posts[%d].post", i), "must be the id of a post")
		}
	}
	return nil
}

func validateLine(field, s string, limit int) error {
	if !utf8.ValidString(s) || !text.Visible(s) || utf8.RuneCountInString(s) > limit || strings.ContainsFunc(s, unicode.IsControl) {
		return social.InvalidField(field, "must be one line of 1 to %d characters", limit)
	}
	return nil
}

// fits fails with Conflict if replacing old by f would take the account beyond its limits.
func fits(stored schema.Filters, old, f social.ContentFilter) error {
	size := func(f social.ContentFilter) int { return len(f.Keywords) + len(f.Posts) }
	entries := size(f) - size(old)
	for _, other := range stored.All {
		entries += size(other)
	}
	switch {
	case old.ID == "" && len(stored.All) >= social.MaxContentFilters:
		return social.Errorf(social.Conflict, "you can have at most %d filters; delete one first", social.MaxContentFilters).
			WithCode(social.CodeLimitReached)
	case size(f) > size(old) && entries > social.MaxFilterEntries:
		return social.Errorf(social.Conflict,
			"your filters can have at most %d keywords and posts in all; remove some first", social.MaxFilterEntries).
			WithCode(social.CodeLimitReached)
	}
	return nil
}

// identify removes repeated contexts and posts from f, and gives ascending ids to the keywords and
// posts that old does not have.
func (s *Service) identify(old social.ContentFilter, f *social.ContentFilter) {
	unused := map[string]bool{}
	for id := range parts(old) {
		unused[id] = id != f.ID && id != ""
	}
	slot, _ := social.SlotOf(f.ID)
	at := s.Now()
	id := func(given string) string {
		if unused[given] {
			delete(unused, given)
			return given
		}
		at = at.Add(time.Microsecond)
		return social.OrderedID(slot, at)
	}
	f.Contexts = distinct(f.Contexts, func(in social.FilterContext) string { return string(in) })
	f.Posts = distinct(f.Posts, func(p social.FilteredPost) string { return p.Post })
	for i, p := range f.Posts {
		f.Posts[i].ID = id(p.ID)
	}
	f.Keywords = append([]social.FilterKeyword{}, f.Keywords...)
	for i, k := range f.Keywords {
		if f.Keywords[i].ID = id(k.ID); f.MutedWords && k.WholeWord {
			f.Keywords[i] = schema.MutedWord(f.ID, k.Keyword)
		}
	}
}

// distinct returns the first item with each key, in a new slice.
func distinct[T any](all []T, key func(T) string) []T {
	seen := map[string]bool{}
	return slices.DeleteFunc(append([]T{}, all...), func(one T) bool {
		again := seen[key(one)]
		seen[key(one)] = true
		return again
	})
}

// parts returns the contents of a filter's rows, by the last part of their keys.
func parts(f social.ContentFilter) map[string][]byte {
	all := map[string][]byte{f.ID: schema.Document(f.FilterRule)}
	for _, k := range f.Keywords {
		if !f.MutedWords || !k.WholeWord {
			all[k.ID] = schema.Document(k)
		}
	}
	for _, p := range f.Posts {
		all[p.ID] = schema.Document(p)
	}
	return all
}

// changes returns the mutations that turn old into f. Existing rows are updated and not put again,
// so that a concurrent deletion wins.
func changes(user string, stored schema.Filters, old, f social.ContentFilter) (ms []store.Mutation) {
	before, after := parts(old), parts(f)
	for _, id := range slices.Sorted(maps.Keys(after)) {
		m := store.Mutation{Key: schema.FilterPart(user, f.ID, id), Op: store.Put, Fields: []store.FieldValue{{ID: schema.FieldFilterPart, Value: after[id]}}}
		at := slices.IndexFunc(stored.Rows, func(e store.Entry) bool { return e.Key == m.Key })
		switch {
		case at < 0:
			ms = append(ms, m)
		case id == f.ID && !bytes.Equal(before[id], after[id]):
			ms = append(ms, schema.ChangeFilterRule(stored.Rows[at], old.FilterRule, f.FilterRule))
		case !bytes.Equal(before[id], after[id]):
			ms = append(ms, schema.Set(m.Key, m.Fields...))
		case id == f.ID: // so that the write fails if the filter is gone, and is never empty
			ms = append(ms, schema.Set(m.Key))
		}
	}
	for _, id := range slices.Sorted(maps.Keys(before)) {
		if id != "" && after[id] == nil {
			ms = append(ms, store.Mutation{Key: schema.FilterPart(user, f.ID, id), Op: store.Remove})
		}
	}
	return ms
}

// mutedWords returns the keywords of a filter that are stored in the account's row.
func mutedWords(f social.ContentFilter) []string {
	words := []string{}
	for _, k := range f.Keywords {
		if f.MutedWords && k.WholeWord {
			words = append(words, k.Keyword)
		}
	}
	return words
}

// muting returns the mutation that replaces the muted words of a user.
func muting(user string, words []string) store.Mutation {
	return schema.Set(schema.User(user), store.FieldValue{ID: schema.FieldMutedWords, Value: schema.EncodeTexts(words)})
}
