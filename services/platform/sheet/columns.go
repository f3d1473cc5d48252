package sheet

import (
	"slices"
	"strings"
)

var nameSeparators = strings.NewReplacer(" ", "_", "-", "_")

// Names returns the cells of a header as they are compared: "#Public comment" is "public_comment".
func Names(header []string) []string {
	names := make([]string, len(header))
	for i, cell := range header {
		names[i] = nameSeparators.Replace(strings.ToLower(strings.TrimLeft(cell, "# ")))
	}
	return names
}

// Cell returns a cell of a row, which may be too short to have it.
func Cell(row []string, column int) string {
	if column < 0 || column >= len(row) {
		return ""
	}
	return row[column]
}

// FirstWith returns the index of the first row that has a key, or -1. The rows above it are a title or a header.
func (s *Sheet) FirstWith(isKey func(cell string) bool) int {
	return slices.IndexFunc(s.Rows, func(row []string) bool { return slices.ContainsFunc(row, isKey) })
}

// KeyColumns returns, from left to right, the columns that could be the list: the one with the most keys, and those in
// which at least half of the filled cells are keys. No single row decides, because any row may have a mistake.
func (s *Sheet) KeyColumns(isKey func(cell string) bool) (columns []int) {
	first := s.FirstWith(isKey)
	if first < 0 {
		return nil
	}
	var keys, filled []int
	for _, row := range s.Rows[first:] {
		for i, cell := range row {
			if i == len(keys) {
				keys, filled = append(keys, 0), append(filled, 0)
			}
			if cell != "" {
				filled[i]++
			}
			if isKey(cell) {
				keys[i]++
			}
		}
	}
	most := slices.Max(keys)
	for i, n := range keys {
		if n == most || n > 0 && 2*n >= filled[i] {
			columns = append(columns, i)
		}
	}
	return columns
}
