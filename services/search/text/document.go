package text

import (
	"encoding/binary"
	"math"
	"strconv"
	"strings"
	"unicode/utf8"

	"grapevine/services/text"
)

// The fields of documents.
const (
	fieldWord      = "w"  // of posts: words as written, with positions
	fieldStem      = "s"  // of posts: stems
	fieldTag       = "h"  // of posts: hashtags
	fieldAuthor    = "a"  // of posts: the author's id
	fieldLanguage  = "l"  // of posts
	fieldLength    = "n"  // of public posts: approximate length, for the average
	fieldListed    = "g"  // of public posts: hashtags, each with the partition
	fieldPartition = "p"  // of all
	fieldName      = "ux" // of users: the name
	fieldNameBegin = "ub" // of users: beginnings of the name and of its parts
	fieldShown     = "ud" // of users: beginnings of words of the display name
)

// HasPositions reports whether the terms of a field have positions.
func HasPositions(field string) bool { return field == fieldWord || field == confined+fieldWord }

// Post holds the indexed data of a post.
type Post struct {
	ID, Author, Text string
	Tags             []string // folded
	Public           bool     // or for the author and the followers
	Partition        uint16
}

// User holds the indexed data of a user.
type User struct {
	ID, Name, DisplayName string
	Partition             uint16
}

// terms collects the terms of a field.
type terms struct {
	list   []Term
	first  [128]uint8     // 1 + the place in list of the first term with a hash, 0 if there is none
	others map[string]int // the places of those that are not in first
	room   []uint32       // for the first occurrences of each
}

// Analyzer makes documents in memory that it uses again. The zero Analyzer is ready.
type Analyzer struct {
	words     []word
	fields    []Field
	terms     []Term
	positions []uint32
}

// Reset makes the documents so far invalid.
func (a *Analyzer) Reset() {
	a.fields, a.terms, a.positions = a.fields[:0], a.terms[:0], a.positions[:0]
}

// maxRoom bounds the elements of each kind that an Analyzer keeps for later documents.
const maxRoom = 1 << 15

// take returns an empty slice for n elements from the unused part of room.
func take[T any](room *[]T, n int) []T {
	if cap(*room)-len(*room) < n {
		*room = make([]T, 0, max(n, min(2*cap(*room), maxRoom)))
	}
	at := len(*room)
	*room = (*room)[:at+n]
	return (*room)[at : at : at+n]
}

// occurrences is for how many of them a term has room at first.
const occurrences = 4

func (a *Analyzer) newTerms(n int) terms {
	return terms{list: take(&a.terms, n), room: take(&a.positions, occurrences*n)}
}

// only returns the terms of a field that has one.
func (a *Analyzer) only(text string) []Term {
	return append(take(&a.terms, 1), Term{text, append(take(&a.positions, 1), 0), Hash(text)})
}

// find returns the place of a term and, if it is new, notes that it will have the next.
func (t *terms) find(text hashed) (at int, found bool) {
	at = len(t.list)
	for hash, try := text.hash, 0; try < 4; hash, try = hash>>8, try+1 {
		first := &t.first[hash%uint64(len(t.first))]
		if *first == 0 && at < math.MaxUint8 {
			*first = uint8(at + 1)
			return at, false
		}
		if *first > 0 && t.list[*first-1].Hash == text.hash && t.list[*first-1].Text == text.text {
			return int(*first - 1), true
		}
	}
	if known, found := t.others[text.text]; found {
		return known, true
	}
	if t.others == nil {
		t.others = map[string]int{}
	}
	t.others[text.text] = at
	return at, false
}

func (t *terms) add(text hashed, at uint32) {
	if i, found := t.find(text); found {
		t.list[i].At = append(t.list[i].At, at)
	} else {
		t.begin(text, at)
	}
}

func (t *terms) begin(text hashed, at uint32) {
	n := len(t.room)
	t.room = append(append(t.room, at), make([]uint32, occurrences-1)...)
	t.list = append(t.list, Term{})
	term := &t.list[len(t.list)-1]
	term.Text, term.Hash, term.At = text.text, text.hash, t.room[n:n+1:n+occurrences]
}

func (t *terms) once(texts ...string) []Term {
	for _, s := range texts {
		text := hash(s)
		if _, ok := t.find(text); !ok {
			t.begin(text, 0)
		}
	}
	return t.list
}

func once(texts ...string) []Term { return new(terms).once(texts...) }

// hashed is a text with its Hash.
type hashed struct {
	text string
	hash uint64
}

func hash(text string) hashed { return hashed{text, Hash(text)} }

// Document returns the document of a post.
func (p Post) Document() Document { return new(Analyzer).Post(p) }

// Post returns the document of a post, which is valid until Reset.
func (a *Analyzer) Post(p Post) Document {
	a.words = wordsIn(a.words, p.Text)
	ws := a.words
	language := languageOf(p.Text, ws)
	written, stems := a.newTerms(len(ws)), a.newTerms(len(ws))
	for i := range ws {
		w := &ws[i]
		if !w.run {
			stems.add(w.stemmed(language), w.at)
		}
		written.add(w.written(), w.at)
		for _, form := range w.others() {
			written.add(hash(form), w.at)
			stems.add(hash(form), w.at)
		}
	}
	d := Document{ID: p.ID, Length: len(ws), Fields: append(take(&a.fields, 8),
		Field{Name: fieldWord, Positions: true, Terms: written.list},
		Field{Name: fieldStem, Terms: stems.list},
		Field{Name: fieldTag, Terms: once(p.Tags...)},
		Field{Name: fieldAuthor, Terms: a.only(p.Author)},
		Field{Name: fieldLanguage, Terms: a.only(language)},
	)}
	if p.Public {
		var listed terms
		for _, tag := range p.Tags {
			listed.once(listedTerm(tag, p.Partition))
		}
		d.Fields = append(d.Fields, Field{Name: fieldListed, Terms: listed.list},
			Field{Name: fieldLength, Terms: a.only(strconv.Itoa(roughly(len(ws))))})
	} else {
		confine(d.Fields, p.Author)
	}
	d.Fields = append(d.Fields, Field{Name: fieldPartition, Terms: a.only(partitionTerm(p.Partition))})
	return d
}

// maxBegin bounds the length of the indexed prefixes of a name, in characters.
const maxBegin = 20

// Document returns the document of a user.
func (u User) Document() Document {
	name := text.Word(u.Name)
	var begins, shown terms
	for _, part := range append(strings.FieldsFunc(name, func(r rune) bool { return strings.ContainsRune("_.-", r) }), name) {
		begins.once(beginnings(part)...)
	}
	for _, w := range words(u.DisplayName) {
		for _, form := range w.forms() {
			shown.once(beginnings(form)...)
		}
	}
	return Document{ID: u.ID, Length: 1, Fields: []Field{
		{Name: fieldName, Terms: once(name)},
		{Name: fieldNameBegin, Terms: begins.list},
		{Name: fieldShown, Terms: shown.list},
		{Name: fieldPartition, Terms: once(partitionTerm(u.Partition))},
	}}
}

func beginnings(s string) []string {
	var out []string
	for i := range s {
		if i > 0 {
			out = append(out, s[:i])
		}
		if len(out) == maxBegin {
			return out
		}
	}
	if s != "" {
		out = append(out, s)
	}
	return out
}

// beginning truncates typed text to the length of indexed prefixes.
func beginning(s string) string {
	if utf8.RuneCountInString(s) <= maxBegin {
		return s
	}
	return string([]rune(s)[:maxBegin])
}

// roughly rounds a length down by less than an eighth, to keep the number of terms small.
func roughly(n int) int {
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
