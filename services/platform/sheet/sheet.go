// Package sheet reads CSV files as people and spreadsheets save them, and writes files that are safe to open
// in a spreadsheet.
package sheet

import (
	"bytes"
	"encoding/csv"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/unicode/norm"

	"grapevine/services/social"
)

// MaxBytes is the maximum size of a file.
const MaxBytes = 4 << 20

// Sheet is a file that was split into cells. White space in a cell is collapsed.
type Sheet struct {
	Rows  [][]string
	Lines []int // the line at which each row starts, counted from 1
	// Titles are the first rows that NoteTitle was called for, as text, and then how many more there are.
	Titles []string

	titles    int // the number of those rows
	keyed     int // the number of rows with a key
	separator rune
	wrapped   map[int][]byte // the text of the rows that have several lines, by their first line
}

const maxTitles = 10

// NoteTitle records that a row is taken for a title. It could also be an entry with a mistake, so it is reported.
func (s *Sheet) NoteTitle(row []string) {
	text := strings.Join(slices.DeleteFunc(slices.Clone(row), func(cell string) bool { return cell == "" }), ", ")
	if text == "" {
		return
	}
	if s.titles++; s.titles <= maxTitles {
		s.Titles = append(s.Titles, fmt.Sprintf("%.80s", text))
	} else {
		s.Titles = append(s.Titles[:maxTitles], fmt.Sprintf("(+%d)", s.titles-maxTitles))
	}
}

// DropTitles removes the rows above the header or the first entry, and notes those that are not comments.
func (s *Sheet) DropTitles(n int) {
	for _, row := range s.Rows[:n] {
		if !strings.HasPrefix(Cell(row, 0), "#") {
			s.NoteTitle(row)
		}
	}
	s.Drop(n)
}

// DropHeader removes the header, which is at an index, and the titles above it.
func (s *Sheet) DropHeader(at int) {
	s.DropTitles(at)
	s.Drop(1)
}

// CheckQuotes returns an Invalid error if a stray quote has swallowed rows with a key. Read has already
// called it for the first sheet.
func (s *Sheet) CheckQuotes(isKey func(cell string) bool) error {
	for _, line := range s.Lines {
		if text, ok := s.wrapped[line]; ok && swallowsRows(text, s.separator, isKey) {
			return social.InvalidField("body",
				`has a " in line %d that is not closed, so the next rows would be lost; close or remove it`, line)
		}
	}
	return nil
}

// Drop removes the first n rows.
func (s *Sheet) Drop(n int) { s.Rows, s.Lines = s.Rows[n:], s.Lines[n:] }

// Read returns a file as it is split by each separator that it may have. The split in which the most rows have a
// key, such as an address, comes first. A JSON array is one column. The error is Invalid for a file that is empty or
// too large, has a quote that is not closed, or is malformed JSON.
func Read(r io.Reader, isKey func(cell string) bool) ([]Sheet, error) {
	file, err := io.ReadAll(io.LimitReader(Normalize(r), MaxBytes+1))
	if err != nil {
		return nil, fmt.Errorf("read a CSV file: %w", err)
	}
	if len(file) > MaxBytes {
		return nil, social.InvalidField("body", "is a list larger than %d bytes; split it", MaxBytes)
	}
	if len(bytes.TrimSpace(file)) == 0 {
		return nil, social.InvalidField("body", "is empty, so there is nothing to import")
	}
	if !utf8.Valid(file) { // as Excel saves it by default
		file, _ = charmap.Windows1252.NewDecoder().Bytes(file)
	}
	if arrayStart.Match(file) {
		array, err := readArray(file)
		return []Sheet{array}, err
	}
	separators := ",;\t"
	if first, rest, _ := bytes.Cut(file, []byte("\n")); bytes.HasPrefix(first, []byte("sep=")) && len(first) == len("sep=,") {
		separators, file = string(first[4:]), append([]byte("\n"), rest...)
	}
	var all []Sheet
	for _, separator := range separators {
		s := split(file, separator)
		for _, row := range s.Rows {
			if slices.ContainsFunc(row, isKey) {
				s.keyed++
			}
		}
		all = append(all, s)
	}
	slices.SortStableFunc(all, func(a, b Sheet) int { return b.keyed - a.keyed })
	if err := all[0].CheckQuotes(isKey); err != nil {
		return nil, err
	}
	return all, nil
}

func split(file []byte, separator rune) Sheet {
	s := Sheet{separator: separator, wrapped: map[int][]byte{}}
	r := newReader(file, separator)
	r.LazyQuotes = true
	for {
		begin := r.InputOffset()
		row, err := r.Read()
		if err != nil {
			return s // end of file, or an invalid separator
		}
		line, _ := r.FieldPos(0)
		if slices.ContainsFunc(row, hasSeveralLines) {
			s.wrapped[line] = file[begin:r.InputOffset()]
		}
		for i, cell := range row {
			row[i] = tidy(unescape(cell))
		}
		s.Rows, s.Lines = append(s.Rows, row), append(s.Lines, line)
	}
}

// swallowsRows reports whether a row of several lines is malformed, has a line that looks like a row of its own, or
// continues only with keys.
func swallowsRows(text []byte, separator rune, isKey func(cell string) bool) bool {
	row, err := newReader(text, separator).Read()
	if err != nil {
		return true
	}
	column := max(slices.IndexFunc(row, isKey), 0)
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	isRow := func(line string) bool {
		cells := strings.Split(line, string(separator))
		return len(cells) == len(row) && isKey(strings.Trim(cells[column], ` "`))
	}
	isText := func(line string) bool { return line != "" && !isKey(strings.Trim(line, ` "`)) }
	return slices.ContainsFunc(lines[1:], isRow) || !slices.ContainsFunc(lines[1:], isText)
}

func newReader(file []byte, separator rune) *csv.Reader {
	r := csv.NewReader(bytes.NewReader(file))
	r.Comma, r.FieldsPerRecord, r.TrimLeadingSpace = separator, -1, separator != '\t'
	return r
}

func hasSeveralLines(cell string) bool { return strings.Contains(strings.TrimSpace(cell), "\n") }

func tidy(cell string) string { return norm.NFC.String(strings.Join(strings.Fields(cell), " ")) }

// ParseBool reads true and false as people type them, and as spreadsheets save them in common languages.
func ParseBool(cell string) (on, ok bool) {
	cell = strings.ToLower(cell)
	on = slices.Contains(strings.Fields("true t yes y on 1 x wahr vrai verdadero verdadeiro vero waar"), cell)
	return on, on || slices.Contains(strings.Fields("false f no n off 0 falsch faux falso onwaar"), cell)
}
