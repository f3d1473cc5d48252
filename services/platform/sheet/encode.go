package sheet

import (
	"bytes"
	"regexp"
	"strings"
)

// otherSeparators are those at which a spreadsheet may split a file in place of the comma.
const otherSeparators = ";\t\r\n"

var (
	innerFormula  = regexp.MustCompile(`([;\t\r\n])([=+\-@])`)
	escapedInside = regexp.MustCompile(`([;\t\r\n])'([=+\-@])`)
)

func isFormula(cell string) bool {
	return cell != "" && strings.ContainsRune("=+-@\t\r", rune(cell[0]))
}

// Encode returns rows as CSV. A cell that a spreadsheet would run as a formula gets an apostrophe, which Read removes.
func Encode(rows [][]string) []byte {
	var file bytes.Buffer
	for _, row := range rows {
		for i, cell := range row {
			if i > 0 {
				file.WriteByte(',')
			}
			file.WriteString(quote(escape(cell)))
		}
		file.WriteByte('\n')
	}
	return file.Bytes()
}

// escape adds apostrophes. A spreadsheet that splits at semicolons heeds quotes only in the first column. So a part
// between two separators needs one too, while the last part has the closing quote, and is no formula.
func escape(cell string) string {
	if last := strings.LastIndexAny(cell, otherSeparators); last >= 0 {
		cell = innerFormula.ReplaceAllString(cell[:last], "$1'$2") + cell[last:]
	}
	if isFormula(cell) {
		return "'" + cell
	}
	return cell
}

func unescape(cell string) string {
	if !strings.Contains(cell, "'") {
		return cell
	}
	if rest, ok := strings.CutPrefix(cell, "'"); ok && isFormula(rest) {
		cell = rest
	}
	return escapedInside.ReplaceAllString(cell, "$1$2")
}

// quote differs from encoding/csv in that it also quotes a cell with one of the otherSeparators.
func quote(cell string) string {
	if !strings.ContainsAny(cell, `,"`+otherSeparators) && !strings.HasPrefix(cell, " ") {
		return cell
	}
	return `"` + strings.ReplaceAll(cell, `"`, `""`) + `"`
}
