package text

import (
	"html"
	"slices"
	"strings"
	"unicode/utf8"

	"grapevine/services/platform/text"
)

// snippet is the maximum length of a highlight in characters.
const snippet = 240

// Highlight returns the part of a text around the first match as HTML. Matches are in <mark>, and
// everything else is escaped, so a text cannot inject markup. If nothing in s matches, it uses the
// first of the other texts that has a match.
func (q *Query) Highlight(s string, others ...string) string {
	s = strings.ToValidUTF8(s, "\uFFFD")
	spans := q.spans(s)
	for i := 0; len(spans) == 0 && i < len(others); i++ {
		other := strings.ToValidUTF8(others[i], "\uFFFD")
		if spans = q.spans(other); len(spans) > 0 {
			s = other
		}
	}
	from, to := window(s, spans)
	var b strings.Builder
	if from > 0 {
		b.WriteString("…")
	}
	at := from
	for _, sp := range spans {
		if sp.start < at || sp.end > to {
			continue
		}
		b.WriteString(html.EscapeString(s[at:sp.start]))
		b.WriteString("<mark>" + html.EscapeString(s[sp.start:sp.end]) + "</mark>")
		at = sp.end
	}
	b.WriteString(html.EscapeString(s[at:to]))
	if to < len(s) {
		b.WriteString("…")
	}
	return b.String()
}

type interval struct{ start, end int }

// spans returns the parts of a text that match the query, in order, without overlaps.
func (q *Query) spans(s string) []interval {
	const bytesPerWord = 5 // seldom less
	ws := wordsIn(make([]word, 0, len(s)/bytesPerWord+1), s)
	language := languageOf(s, ws)
	stems := make([]string, len(ws))
	for i := range ws {
		if w := &ws[i]; !w.run {
			stems[i] = w.stem(language)
		}
	}
	var found []interval
	for _, l := range q.positiveLeafs() {
		spell := newSpeller(l.first(), l.edits)
		for i := range ws {
			if n := l.matches(ws[i:], stems[i], spell, s); n > 0 {
				start := ws[i].start
				if l.kind == tagLeaf {
					start -= precedingHash(s, start)
				}
				found = append(found, interval{start, ws[i+n-1].end})
			}
		}
	}
	slices.SortFunc(found, func(a, b interval) int { return a.start - b.start })
	var out []interval
	for _, f := range found {
		if last := len(out) - 1; last >= 0 && f.start < out[last].end {
			out[last].end = max(out[last].end, f.end)
		} else {
			out = append(out, f)
		}
	}
	return out
}

func precedingHash(s string, start int) int {
	tag := strings.TrimRight(s[:start], "_")
	r, size := utf8.DecodeLastRuneInString(tag)
	if r == '#' || r == '＃' {
		return start - len(tag) + size
	}
	return 0
}

// positiveLeafs returns the leafs that are not negated.
func (q *Query) positiveLeafs() []*leaf {
	var out []*leaf
	var walk func(n *node)
	walk = func(n *node) {
		if n.leaf != nil {
			out = append(out, n.leaf)
		}
		for _, kid := range n.kids {
			walk(kid)
		}
	}
	if q.root != nil {
		walk(q.root)
	}
	for _, f := range q.filters {
		if f.field == fieldTag {
			out = append(out, &leaf{kind: tagLeaf, tag: f.term})
		}
	}
	return out
}

// first returns the first word of a leaf.
func (l *leaf) first() string {
	if len(l.words) == 0 {
		return ""
	}
	return l.words[0].folded
}

// matches returns how many words at the start of ws the leaf matches, 0 for none.
func (l *leaf) matches(ws []word, stem string, spell *speller, s string) int {
	w := &ws[0]
	either := func(fits func(form string) bool) int {
		switch {
		case fits(w.folded) || slices.ContainsFunc(w.also, fits):
			return 1
		case w.compound != "" && fits(w.compound):
			return w.parts
		}
		return 0
	}
	switch l.kind {
	case wordLeaf:
		if !w.run && slices.Contains(l.stems, stem) {
			return 1
		}
		asked := &l.words[0]
		return either(func(form string) bool { return form == asked.folded || slices.Contains(asked.others(), form) })
	case prefixLeaf:
		return either(func(form string) bool { return strings.HasPrefix(form, l.first()) })
	case fuzzyLeaf:
		return either(func(form string) bool { return spell.distance(form) <= l.edits })
	case tagLeaf:
		return l.matchesTag(ws, s)
	case phraseLeaf:
		if n := l.matchesPhrase(ws); n > 0 || l.compound == "" {
			return n
		}
		return either(func(form string) bool { return form == l.compound })
	}
	return 0
}

func (l *leaf) matchesTag(ws []word, s string) int {
	if precedingHash(s, ws[0].start) == 0 {
		return 0
	}
	for n := range ws {
		if text.Word(s[ws[0].start:ws[n].end]) == text.Word(l.tag) {
			return n + 1
		}
		if ws[n].end-ws[0].start > 4*maxWord {
			break
		}
	}
	return 0
}

// matchesPhrase compares words by their positions relative to the first, since the last
// character of a run may lie between them.
func (l *leaf) matchesPhrase(ws []word) int {
	n := 0
	for _, asked := range l.words {
		at := asked.at - l.words[0].at + ws[0].at
		for n < len(ws) && (ws[n].at < at || ws[n].at == at && ws[n].folded != asked.folded) {
			n++
		}
		if n == len(ws) || ws[n].at != at || ws[n].folded != asked.folded {
			return 0
		}
		n++
	}
	return n
}

// window returns the part of a text to show: whole words around the first match.
func window(s string, spans []interval) (from, to int) {
	if utf8.RuneCountInString(s) <= snippet {
		return 0, len(s)
	}
	if len(spans) > 0 {
		from = back(s, spans[0].start, snippet/4)
	}
	to = from
	for n := 0; to < len(s) && n < snippet; n++ {
		_, size := utf8.DecodeRuneInString(s[to:])
		to += size
	}
	if from > 0 {
		if space := strings.IndexByte(s[from:spans[0].start], ' '); space >= 0 {
			from += space + 1
		}
	}
	if len(spans) > 0 {
		to = max(to, min(len(s), spans[0].end))
	}
	if to < len(s) {
		if space := strings.LastIndexByte(s[from:to], ' '); space > 0 && (len(spans) == 0 || from+space >= spans[0].end) {
			to = from + space
		}
	}
	return from, to
}

// back returns the offset of the n-th character before at.
func back(s string, at, n int) int {
	for ; n > 0 && at > 0; n-- {
		_, size := utf8.DecodeLastRuneInString(s[:at])
		at -= size
	}
	return at
}
