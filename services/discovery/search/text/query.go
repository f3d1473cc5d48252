package text

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"grapevine/services/platform/text"
	"grapevine/services/social"
)

// Query is a parsed query for posts or users. It is safe for concurrent use.
type Query struct {
	root    *node
	leafs   []*leaf
	filters []filter
	users   [][]word
	whole   []string // each name as typed, folded
}

// filter is a term that a document must have.
type filter struct{ field, term string }

// Filter restricts a search for posts. The zero value restricts nothing.
type Filter struct {
	Author   string // a user's id
	Tag      string
	Language string
}

// ParsePosts parses a query for posts. It must have a word, a tag, or a filter by author
// or tag. Errors are Invalid and name the parameter.
func ParsePosts(q string, f Filter) (*Query, error) {
	root, leafs, err := parse(q)
	if err != nil {
		return nil, err
	}
	out := &Query{root: root, leafs: leafs}
	if f.Author != "" {
		out.filters = append(out.filters, filter{fieldAuthor, f.Author})
	}
	if f.Tag != "" {
		tag := social.FoldTag(f.Tag)
		if tag == "" {
			return nil, social.InvalidField("tag", "must be letters, digits and underscores, not only digits, and at most %d characters", social.MaxTag)
		}
		out.filters = append(out.filters, filter{fieldTag, tag})
	}
	for _, l := range leafs {
		if l.kind == wordLeaf {
			l.stems = l.words[0].stems(f.Language)
		}
	}
	if root == nil && len(out.filters) == 0 {
		return nil, malformed("has no word to search for; add one, or set author or tag")
	}
	if f.Language != "" {
		out.filters = append(out.filters, filter{fieldLanguage, strings.ToLower(f.Language)})
	}
	return out, nil
}

// ParseUsers parses prefixes of words in users' names. A user must match all of them. It returns
// nil if the text has no words.
func ParseUsers(q string) (*Query, error) {
	if err := validateNameQuery(q); err != nil {
		return nil, err
	}
	out := &Query{}
	for chunk := range strings.FieldsSeq(q) {
		ws := words(chunk)
		if len(ws) == 0 || len(out.users) == maxLeafs {
			continue
		}
		name := strings.TrimFunc(chunk, func(r rune) bool { return !letter(r) && !attached(r) && r != '_' })
		out.whole, out.users = append(out.whole, text.Word(name)), append(out.users, ws)
	}
	if len(out.users) == 0 {
		return nil, nil
	}
	return out, nil
}

// validateNameQuery validates a query for a name.
func validateNameQuery(q string) error {
	if n := utf8.RuneCountInString(q); n > MaxQuery {
		return malformed("has %d characters, more than %d", n, MaxQuery)
	}
	switch {
	case !utf8.ValidString(q):
		return malformed("is not valid UTF-8")
	case strings.TrimSpace(q) == "":
		return malformed("must contain the start of a name")
	}
	return nil
}

// ParseTag parses a hashtag prefix, and removes characters that no hashtag begins with. It returns
// "" if nothing remains.
func ParseTag(q string) (string, error) {
	if err := validateNameQuery(q); err != nil {
		return "", err
	}
	plain := strings.Map(func(r rune) rune {
		if letter(r) || unicode.Is(unicode.M, r) || r == '_' {
			return r
		}
		return -1
	}, q)
	// A tag prefix may consist only of digits, which FoldTag rejects as a whole tag.
	for _, begin := range []string{strings.TrimSpace(q), plain} {
		if tag := social.FoldTag(begin + "a"); tag != "" {
			return strings.TrimSuffix(tag, "a"), nil
		}
	}
	return "", nil
}

// Keys returns a key for each leaf. Words with the same key have the same statistics. Other
// leafs have "".
func (q *Query) Keys() []string {
	keys := make([]string, len(q.leafs))
	for i, l := range q.leafs {
		keys[i] = strings.Join(l.stems, "\x00")
	}
	return keys
}

// Leafs returns the number of leafs of the query, which is the length of
// Statistics.Found.
func (q *Query) Leafs() int { return len(q.leafs) }
