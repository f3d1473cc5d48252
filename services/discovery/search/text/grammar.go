package text

import (
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"grapevine/services/social"
)

// Limits of a query.
const (
	MaxQuery     = 500          // characters
	maxCanonical = 4 * MaxQuery // in the form returned by Canonical
	maxLeafs     = 64           // words, phrases, tags etc.
	maxWide      = 8            // leafs with * or ~
	maxDepth     = 8            // nested parentheses
	allOf        = 4            // up to this many adjacent words are all required
)

type kind uint8

const (
	wordLeaf   kind = iota // a word, in any of its forms
	phraseLeaf             // consecutive words, exactly as written
	prefixLeaf             // any word with this prefix
	fuzzyLeaf              // any word with a similar spelling
	tagLeaf                // a hashtag
)

// leaf is an elementary part of a query: a word, a phrase, a tag etc.
type leaf struct {
	kind     kind
	typed    string   // without the syntax that marks its kind
	words    []word   // one, except for a phrase
	compound string   // the words of a phrase joined, if they are also written as one word
	stems    []string // of a word, in each relevant language
	tag      string
	edits    int // maximum edit distance of a fuzzy word
}

// node is a query or a part of it. It matches its leaf, or else at least min of kids and none of
// not. A node with neither leaf nor kids only excludes documents.
type node struct {
	leaf *leaf
	min  int
	kids []*node
	not  []*node
}

func malformed(format string, args ...any) error {
	return social.InvalidField("q", format, args...)
}

// parser reads
//
//	query  = all { "OR" all }
//	all    = { [ "AND" | "+" | "NOT" | "-" ] clause }
//	clause = "(" query ")" | '"' words '"' | word [ "*" | "~" [ "1" | "2" ] ] | "#" tag
//
// The parser is lenient: anything that does not fit this grammar, such as an unmatched quote or
// parenthesis or an operator without an operand, is treated as text.
type parser struct {
	rest  string
	leafs []*leaf // in the order of the query
	wide  int
}

// parse parses a query. It returns a nil node if the query has no words. Errors are
// Invalid and name q.
func parse(q string) (*node, []*leaf, error) {
	if !utf8.ValidString(q) {
		return nil, nil, malformed("is not valid UTF-8")
	}
	if n := utf8.RuneCountInString(q); n > maxCanonical {
		return nil, nil, malformed("has %d characters, more than %d", n, maxCanonical)
	}
	p := &parser{rest: replaceUnpaired(q)}
	return p.query().positive(), p.leafs, nil
}

const quotes = `"“”„`

// replaceUnpaired replaces quotes and parentheses that are unmatched or nested too deeply. A quote
// within or after a word, as in 12" or צה"ל, does not open a phrase.
func replaceUnpaired(q string) string {
	rs := []rune(q)
	var open []int
	before := ' '
	for i := 0; i < len(rs); i++ {
		switch r := rs[i]; {
		case strings.ContainsRune(quotes, r):
			end := slices.IndexFunc(rs[i+1:], func(r rune) bool { return strings.ContainsRune(`"“”`, r) })
			if end < 0 || letter(before) {
				rs[i] = '״' // not an operator, but part of a Hebrew word
				break
			}
			i += end + 1
		case r == '(' && len(open) < maxDepth:
			open = append(open, i)
		case r == ')' && len(open) > 0:
			open = open[:len(open)-1]
		case r == '(' || r == ')':
			rs[i] = ' '
		}
		before = rs[i]
	}
	for _, i := range open {
		rs[i] = ' '
	}
	return string(rs)
}

// peek skips spaces and returns the next character, 0 at the end.
func (p *parser) peek() rune {
	p.rest = strings.TrimLeftFunc(p.rest, unicode.IsSpace)
	if p.rest == "" {
		return 0
	}
	r, _ := utf8.DecodeRuneInString(p.rest)
	return r
}

// operator reports whether the next word is the given operator and has something after it, and
// returns that remainder.
func (p *parser) operator(word string) (after string, is bool) {
	p.peek()
	after, is = strings.CutPrefix(p.rest, word)
	next := strings.TrimLeftFunc(after, unicode.IsSpace)
	if next == "" || next[0] == ')' || next == after && next[0] != '(' && !strings.HasPrefix(next, `"`) {
		return "", false
	}
	return after, is
}

// keyword consumes an operator, and reports whether it did.
func (p *parser) keyword(word string) bool {
	after, is := p.operator(word)
	if is {
		p.rest = after
	}
	return is
}

// sign consumes the sign c if it directly precedes an operand.
func (p *parser) sign(c byte) bool {
	p.peek()
	if len(p.rest) < 2 || p.rest[0] != c {
		return false
	}
	if r, _ := utf8.DecodeRuneInString(p.rest[1:]); !letter(r) && !sign(r) && !strings.ContainsRune(`(#@'`+quotes, r) {
		return false
	}
	p.rest = p.rest[1:]
	return true
}

func (p *parser) query() *node {
	var kids []*node
	for {
		n := p.all()
		if n != nil {
			kids = append(kids, n)
		}
		if !p.keyword("OR") {
			break
		}
	}
	switch len(kids) {
	case 0:
		return nil
	case 1:
		return kids[0]
	}
	for i, kid := range kids {
		kids[i] = kid.positive()
	}
	return &node{min: 1, kids: kids}
}

// positive returns a query that can match: in a query with only negations, the negated clauses are
// treated as text.
func (n *node) positive() *node {
	if n == nil || n.leaf != nil || len(n.kids) > 0 {
		return n
	}
	return (&group{may: n.not}).node()
}

// group holds adjacent clauses.
type group struct{ must, may, not []*node }

// all parses clauses up to an OR between two of them, a closing parenthesis or the end.
func (p *parser) all() *node {
	var g group
	for first := true; ; first = false {
		if r := p.peek(); r == 0 || r == ')' {
			return g.node()
		}
		joined := false // an AND precedes the clause
		if !first {
			if _, or := p.operator("OR"); or {
				return g.node()
			}
			if joined = p.keyword("AND"); joined {
				g.requireLast()
			}
		}
		p.clauseInto(&g, joined, first)
	}
}

// requireLast makes the last optional clause required.
func (g *group) requireLast() {
	if n := len(g.may); n > 0 {
		g.must, g.may = append(g.must, g.may[n-1]), g.may[:n-1]
	}
}

func (p *parser) clauseInto(g *group, joined, first bool) {
	negated := p.keyword("NOT") || !(first && p.atNegativeNumber()) && p.sign('-')
	necessary := !negated && p.sign('+') || joined
	n := p.clause()
	switch {
	case n == nil:
	case n.leaf == nil && len(n.kids) == 0 && negated:
		g.may = append(g.may, n.not...)
	case n.leaf == nil && len(n.kids) == 0:
		g.not = append(g.not, n.not...)
	case negated:
		g.not = append(g.not, n)
	case necessary:
		g.must = append(g.must, n)
	default:
		g.may = append(g.may, n)
	}
}

// atNegativeNumber reports whether a negative number is next.
func (p *parser) atNegativeNumber() bool {
	p.peek()
	return len(p.rest) > 1 && p.rest[0] == '-' && p.rest[1] >= '0' && p.rest[1] <= '9'
}

// node combines the clauses. All clauses in must are required. Of those in may, all are required if
// there are few, and a third if there are many, as in whole sentences.
func (g *group) node() *node {
	if len(g.must)+len(g.may) == 0 {
		if len(g.not) > 0 {
			return &node{not: g.not}
		}
		return nil
	}
	min := len(g.may)
	if min > allOf {
		min = (min + 2) / 3
	}
	may := &node{min: min, kids: g.may}
	switch {
	case len(g.must) == 0 && len(g.not) == 0 && len(g.may) == 1:
		return g.may[0]
	case len(g.must) == 0:
		may.not = g.not
		return may
	case len(g.may) > 0:
		g.must = append(g.must, may)
	}
	return &node{min: len(g.must), kids: g.must, not: g.not}
}

func (p *parser) clause() *node {
	switch r := p.peek(); {
	case r == '(':
		p.rest = p.rest[1:]
		n := p.query()
		p.peek()
		p.rest = p.rest[1:] // the closing character
		return n
	case strings.ContainsRune(quotes, r):
		_, size := utf8.DecodeRuneInString(p.rest)
		p.rest = p.rest[size:]
		end := strings.IndexAny(p.rest, `"“”`)
		inner := p.rest[:end]
		_, size = utf8.DecodeRuneInString(p.rest[end:])
		p.rest = p.rest[end+size:]
		return p.leaf(asPhrase(inner))
	}
	end := strings.IndexFunc(p.rest, func(r rune) bool { return unicode.IsSpace(r) || strings.ContainsRune(`()`+quotes, r) })
	if end < 0 {
		end = len(p.rest)
	}
	chunk := p.rest[:end]
	p.rest = p.rest[end:]
	return p.leaf(p.chunk(chunk))
}

// smiley matches emoticons whose letter or digit is not a word, such as :D and <3.
var smiley = regexp.MustCompile(`^>?[:;=<][-'^/]?(D+|P+|p+|3+|O|o|0|S|s|X|x|c|b|L)$`)

// chunk parses the text between spaces: a word with its suffix, a tag, or several words
// such as well-known or a link, which form a phrase.
func (p *parser) chunk(s string) *leaf {
	if tag, ok := strings.CutPrefix(s, "#"); ok {
		tag = strings.TrimRight(tag, ".,;:!?״")
		if name := social.FoldTag(tag); name != "" {
			return &leaf{kind: tagLeaf, typed: tag, tag: name}
		}
	}
	if smiley.MatchString(s) {
		return nil
	}
	ws := words(s)
	if p.wide < maxWide {
		if base, ok := strings.CutSuffix(s, "*"); ok && len(ws) == 1 && strings.HasSuffix(base, s[ws[0].start:ws[0].end]) {
			return &leaf{kind: prefixLeaf, typed: s[ws[0].start:ws[0].end], words: ws}
		}
		base, edits, ok := fuzzySuffix(s)
		if l := words(base); ok && len(l) == 1 && !l[0].run && l[0].end == len(base) {
			return &leaf{kind: fuzzyLeaf, typed: base[l[0].start:], words: l, edits: min(edits, editLimit(l[0].folded))}
		}
	}
	return asPhrase(s)
}

// trimLink returns a link without its optional parts.
func trimLink(s string) string {
	if scheme, rest, ok := strings.Cut(s, "://"); ok {
		before := strings.TrimRightFunc(scheme, letter)
		if !strings.ContainsFunc(before, func(r rune) bool { return letter(r) || sign(r) }) {
			s = rest
		}
	}
	if len(s) > 4 && strings.EqualFold(s[:4], "www.") && letter(rune(s[4])) {
		s = s[4:]
	}
	return s
}

// fuzzySuffix splits word~, word~1 or word~2.
func fuzzySuffix(s string) (base string, edits int, ok bool) {
	base, number, ok := strings.Cut(s, "~")
	switch number {
	case "":
		return base, 2, ok
	case "1", "2":
		return base, int(number[0] - '0'), ok
	}
	return s, 0, false
}

// editLimit returns how many edits a word of this length tolerates before it matches too many
// others.
func editLimit(folded string) int {
	switch n := utf8.RuneCountInString(folded); {
	case n < 3:
		return 0
	case n < 6:
		return 1
	}
	return 2
}

// asPhrase returns the leaf for adjacent words: a phrase, or a word if there is only one.
// A single character of a script without spaces becomes a prefix, which matches any pair
// that begins with it. It returns nil if there are no words.
func asPhrase(s string) *leaf {
	s = trimLink(s)
	ws := words(s)
	if len(ws) == 0 {
		return nil
	}
	if len(ws) == 1 {
		l := &leaf{kind: wordLeaf, typed: s[ws[0].start:ws[0].end], words: ws}
		if ws[0].run {
			l.kind = prefixLeaf
		}
		return l
	}
	l := &leaf{kind: phraseLeaf, typed: s}
	if ws[0].parts == len(ws) {
		l.compound = ws[0].compound
	}
	// The last character of a run is already part of the pair before it, if there is one.
	for i, w := range ws {
		if !w.last || i == 0 || !ws[i-1].run || ws[i-1].end != w.end {
			l.words = append(l.words, w)
		}
	}
	return l
}

// leaf adds a leaf to the query. Leafs beyond the limit are dropped, which truncates a long text.
func (p *parser) leaf(l *leaf) *node {
	if l == nil || len(p.leafs) == maxLeafs {
		return nil
	}
	if l.kind == prefixLeaf || l.kind == fuzzyLeaf {
		if p.wide++; p.wide > maxWide {
			return nil
		}
	}
	p.leafs = append(p.leafs, l)
	return &node{leaf: l}
}
