package text

import (
	"encoding/binary"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"grapevine/services/platform/text"
)

// The fields of documents.
const (
	fieldWord        = "w"  // of posts: words as written, with positions
	fieldStem        = "s"  // of posts: stems
	fieldTag         = "h"  // of posts: hashtags
	fieldAuthor      = "a"  // of posts: the author's id
	fieldLanguage    = "l"  // of posts
	fieldLength      = "n"  // of public posts: approximate length, for the average
	fieldListed      = "g"  // of public posts: hashtags, each with the partition
	fieldPartition   = "p"  // of all
	fieldName        = "ux" // of users: the name
	fieldNamePrefix  = "ub" // of users: prefixes of the name and of its parts
	fieldDisplayName = "ud" // of users: prefixes of the words of the display name
)

// Post holds the indexed data of a post.
type Post struct {
	ID, Author, Text string
	More             []string // its content warning, descriptions of media and poll options
	Tags             []string // folded
	Public           bool     // otherwise visible only to the author and followers
	LocalOnly        bool     // a public post is visible only to members
	Partition        uint16
}

// User holds the indexed data of a user.
type User struct {
	ID, Name, DisplayName string
	Partition             uint16
}

// Analyzer builds documents in reusable buffers. The zero Analyzer is ready to use.
type Analyzer struct {
	words  []word
	fields []Field
	terms  []Term
}

// Reset invalidates all documents built so far.
func (a *Analyzer) Reset() { a.fields, a.terms = a.fields[:0], a.terms[:0] }

// maxBuffer is the maximum number of elements of each kind that an Analyzer keeps for reuse.
const maxBuffer = 1 << 15

// take returns an empty slice with capacity for n elements from the unused part of buf.
func take[T any](buf *[]T, n int) []T {
	if cap(*buf)-len(*buf) < n {
		*buf = make([]T, 0, max(n, min(2*cap(*buf), maxBuffer)))
	}
	at := len(*buf)
	*buf = (*buf)[:at+n]
	return (*buf)[at : at : at+n]
}

// singleTerm returns the terms of a field that has only one.
func (a *Analyzer) singleTerm(text string) []Term { return append(take(&a.terms, 1), newTerm(text, 0)) }

// uniqueTerms returns one term for each distinct text.
func uniqueTerms(texts ...string) (terms []Term) {
	texts = slices.Clone(texts)
	slices.Sort(texts)
	for _, s := range slices.Compact(texts) {
		terms = append(terms, newTerm(s, 0))
	}
	return terms
}

// Post returns the document of a post, which is valid until Reset.
func (a *Analyzer) Post(p Post) Document {
	const usualOthers = 2
	all := p.Text
	for _, more := range p.More {
		all += "\n" + more
	}
	a.words = wordsIn(a.words, all)
	ws := a.words
	language := languageOf(all, ws)
	end, gaps := len(p.Text), 0 // a gap in the positions keeps a phrase within one text
	for i := range ws {
		for gaps < len(p.More) && ws[i].start > end {
			end, gaps = end+1+len(p.More[gaps]), gaps+1
		}
		ws[i].at += uint32(gaps)
	}
	written, stems := take(&a.terms, len(ws)+usualOthers), take(&a.terms, len(ws)+usualOthers)
	for i := range ws {
		w := &ws[i]
		if !w.run {
			stems = append(stems, w.stemTerm(language))
		}
		written = append(written, w.written())
		for _, form := range w.others() {
			other := newTerm(form, w.at)
			written, stems = append(written, other), append(stems, other)
		}
	}
	d := Document{ID: p.ID, Length: len(ws), Fields: append(take(&a.fields, 8),
		Field{Name: fieldWord, Positions: true, Terms: written},
		Field{Name: fieldStem, Terms: stems},
		Field{Name: fieldTag, Terms: uniqueTerms(p.Tags...)},
		Field{Name: fieldAuthor, Terms: a.singleTerm(p.Author)},
		Field{Name: fieldLanguage, Terms: a.singleTerm(language)},
	)}
	switch {
	case p.Public && p.LocalOnly:
		followersOnlyFields(d.Fields, allMembers)
	case p.Public:
		var listed []string
		for _, tag := range p.Tags {
			listed = append(listed, listedTerm(tag, p.Partition))
		}
		d.Fields = append(d.Fields, Field{Name: fieldListed, Terms: uniqueTerms(listed...)},
			Field{Name: fieldLength, Terms: a.singleTerm(strconv.Itoa(roundLength(len(ws))))})
	default:
		followersOnlyFields(d.Fields, p.Author)
	}
	d.Fields = append(d.Fields, Field{Name: fieldPartition, Terms: a.singleTerm(partitionTerm(p.Partition))})
	return d
}

// maxPrefix is the maximum length of the indexed prefixes of a name, in characters.
const maxPrefix = 20

// Document returns the document of a user.
func (u User) Document() Document {
	name := text.Word(u.Name)
	var begins, shown []string
	own, _, _ := strings.Cut(name, "@") // otherwise "social" would find every account on mastodon.social
	for _, part := range append(strings.FieldsFunc(own, func(r rune) bool { return strings.ContainsRune("_.-", r) }), name) {
		begins = append(begins, prefixes(part)...)
	}
	for _, w := range words(u.DisplayName) {
		for _, form := range w.forms() {
			shown = append(shown, prefixes(form)...)
		}
	}
	return Document{ID: u.ID, Length: 1, Fields: []Field{
		{Name: fieldName, Terms: uniqueTerms(name)},
		{Name: fieldNamePrefix, Terms: uniqueTerms(begins...)},
		{Name: fieldDisplayName, Terms: uniqueTerms(shown...)},
		{Name: fieldPartition, Terms: uniqueTerms(partitionTerm(u.Partition))},
	}}
}

func prefixes(s string) []string {
	var out []string
	for i := range s {
		if i > 0 {
			out = append(out, s[:i])
		}
		if len(out) == maxPrefix {
			return out
		}
	}
	if s != "" {
		out = append(out, s)
	}
	return out
}

// truncatePrefix truncates typed text to the length of indexed prefixes.
func truncatePrefix(s string) string {
	if utf8.RuneCountInString(s) <= maxPrefix {
		return s
	}
	return string([]rune(s)[:maxPrefix])
}

// roundLength rounds a length down by less than an eighth, to keep the number of terms small.
func roundLength(n int) int {
	if n < 16 {
		return n
	}
	step := 1
	for n/step >= 16 {
		step *= 2
	}
	return n / step * step
}

func partitionTerm(p uint16) string { return strconv.Itoa(int(p)) }

// listedTerm returns the term for a tag in a partition. No tag has a zero byte.
func listedTerm(tag string, p uint16) string {
	return string(binary.BigEndian.AppendUint16(append([]byte(tag), 0), p))
}

func parseListed(term string) (tag string, p uint16, ok bool) {
	n := len(term) - 3
	if n < 1 || term[n] != 0 {
		return "", 0, false
	}
	return term[:n], uint16(term[n+1])<<8 | uint16(term[n+2]), true
}
