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
	keyed int   // the number of rows with a key
	// unclosed is the line of the first row in which a stray quote has swallowed further lines, or 0.
	unclosed int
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
		s := split(file, separator, isKey)
		for _, row := range s.Rows {
			if slices.ContainsFunc(row, isKey) {
				s.keyed++
			}
		}
		all = append(all, s)
	}
	slices.SortStableFunc(all, func(a, b Sheet) int { return b.keyed - a.keyed })
	if line := all[0].unclosed; line > 0 {
		return nil, social.InvalidField("body",
			`has a " in line %d that is not closed, so the next rows would be lost; close or remove it`, line)
	}
	return all, nil
}

func split(file []byte, separator rune, isKey func(cell string) bool) (s Sheet) {
	r := newReader(file, separator)
	r.LazyQuotes = true
	for {
		begin := r.InputOffset()
		row, err := r.Read()
		if err != nil {
			return s // end of file, or an invalid separator
		}
		line, _ := r.FieldPos(0)
		text := file[begin:r.InputOffset()]
		if s.unclosed == 0 && slices.ContainsFunc(row, hasSeveralLines) && swallowsRows(text, separator, isKey) {
			s.unclosed = line
		}
		for i, cell := range row {
			row[i] = tidy(unescape(cell))
		}
		s.Rows, s.Lines = append(s.Rows, row), append(s.Lines, line)
	}
}

// swallowsRows reports whether a row of several lines is malformed, or has a line that looks like a row of its own.
func swallowsRows(text []byte, separator rune, isKey func(cell string) bool) bool {
	row, err := newReader(text, separator).Read()
	if err != nil {
		return true
	}
	column := max(slices.IndexFunc(row, isKey), 0)
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	return slices.ContainsFunc(lines[1:], func(line string) bool {
		cells := strings.Split(line, string(separator))
		return len(cells) == len(row) && isKey(strings.Trim(cells[column], ` "`))
	})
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
