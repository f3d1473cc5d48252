package text

import (
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// nothing is a query that no post matches.
const nothing = "a -a"

// Canonical returns a query for posts in the strict form of the grammar, without text that looks
// like an operator. All builds parse this form in the same way, so nodes send it to one another.
// Errors are Invalid and name q.
func Canonical(typed string) (string, error) {
	if n := utf8.RuneCountInString(typed); n > MaxQuery {
		return "", malformed("has %d characters, more than %d", n, MaxQuery)
	}
	root, _, err := parse(typed)
	switch {
	case err != nil || strings.TrimSpace(typed) == "":
		return "", err
	case root == nil:
		return nothing, nil
	}
	if root.leaf == nil && ambiguous(typed) {
		literal := &node{leaf: asPhrase(strings.Map(unquoted, typed))}
		root = &node{min: 1, kids: []*node{root, literal}}
	}
	var b strings.Builder
	root.write(&b)
	return b.String(), nil
}

// ambiguous reports whether an apparent operator may be a word, as in READY OR NOT and in "this is
// NOT a drill".
func ambiguous(s string) bool {
	operator, loud := false, false
	for word := range strings.FieldsSeq(s) {
		switch word {
		case "NOT":
			return true
		case "OR", "AND":
			operator = true
		default:
			loud = loud || strings.ContainsFunc(word, unicode.IsUpper)
		}
	}
	return operator && loud && !strings.ContainsFunc(s, unicode.IsLower)
}

func unquoted(r rune) rune {
	if strings.ContainsRune(quotes, r) {
		return ' '
	}
	return r
}

func (n *node) write(b *strings.Builder) {
	if n.leaf != nil {
		n.leaf.write(b)
		return
	}
	// If there are few adjacent clauses, all are required; otherwise the parser decides how many.
	before := " "
	switch {
	case n.min == 1 && len(n.kids) > 1:
		before = " OR "
	case n.min == len(n.kids) && n.min > allOf:
		before = " AND "
	}
	for i, kid := range n.kids {
		if i > 0 {
			b.WriteString(before)
		}
		kid.within(b)
	}
	for _, not := range n.not {
		b.WriteString(" -")
		not.within(b)
	}
}

// within writes a part of a query.
func (n *node) within(b *strings.Builder) {
	if n.leaf != nil {
		n.leaf.write(b)
		return
	}
	b.WriteByte('(')
	n.write(b)
	b.WriteByte(')')
}

func (l *leaf) write(b *strings.Builder) {
	typed := strings.ToLower(l.typed) // lower-case words are never operators
	switch l.kind {
	case phraseLeaf:
		b.WriteString(`"` + strings.Map(unquoted, typed) + `"`)
	case tagLeaf:
		b.WriteString("#" + typed)
	case prefixLeaf:
		b.WriteString(typed + "*")
	case fuzzyLeaf:
		b.WriteString(typed + "~" + strconv.Itoa(max(1, l.edits)))
	default:
		b.WriteString(typed)
	}
}
