package accountarchive

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"grapevine/services/platform/sheet"
	"grapevine/services/social"
)

// The columns of Mastodon's files, in lower case. Its files of blocks, and of lists with their titles,
// have no header.
const (
	accountColumn   = "account address"
	titleColumn     = "list name"
	languagesColumn = "languages"
)

// column describes a column other than accountColumn.
type column struct {
	kind string // the type of the lines of a file that has it
	// read copies a cell to a line. It is nil for titleColumn.
	read func(l *personLine, cell string) error
}

var columns = map[string]column{
	"show boosts":         {typeFollowing, boolean(func(l *personLine, on bool) { l.HideReposts = new(!on) })},
	"notify on new posts": {typeFollowing, boolean(func(l *personLine, on bool) { l.Notify = &on })},
	languagesColumn:       {typeFollowing, readLanguages},
	"hide notifications":  {typeMute, boolean(func(l *personLine, on bool) { l.KeepNotifications = !on })},
	titleColumn:           {kind: typeMember},
}

// valueColumns has the columns of Mastodon's files that are not lists of accounts, with the types of their lines.
var valueColumns = map[string]string{"#domain": typeDomain, "#uri": typeBookmark}

// boolean returns the reader of a column of true and false. An empty cell sets nothing.
func boolean(set func(l *personLine, on bool)) func(*personLine, string) error {
	return func(l *personLine, cell string) error {
		if on, ok := sheet.ParseBool(cell); ok {
			set(l, on)
		} else if cell != "" {
			return fmt.Errorf("must be true or false, not %.40q", cell)
		}
		return nil
	}
}

// readLanguages reads a list of language codes. An empty cell means all languages.
func readLanguages(l *personLine, cell string) error {
	codes := strings.FieldsFunc(cell, func(r rune) bool { return r == ',' || r == ';' || unicode.IsSpace(r) })
	for _, code := range codes {
		if _, err := social.ParseLanguage(code); err != nil {
			return fmt.Errorf("must be language codes such as en or pt-BR, not %.40q", code)
		}
	}
	l.Languages = &codes
	return nil
}

// maxSkippedColumns is the maximum number of unknown columns that an import names.
const maxSkippedColumns = 100

// readCells copies the settings in a row to a line. It reports the unknown columns that have a
// value, and returns an error that names the column of an invalid cell.
func (im *importer) readCells(t *table, row []string, l *personLine) error {
	if n := len(t.header); n > 0 && len(row) > n && strings.EqualFold(t.header[n-1], languagesColumn) { // typed without quotes
		row = append(row[:n-1:n-1], strings.Join(row[n-1:], ","))
	}
	title := -1
	if t.kind == typeMember {
		title = t.titleAt(row)
	}
	for i, cell := range row {
		name := fmt.Sprint("column ", i+1)
		if i < len(t.header) {
			name = cmp.Or(t.header[i], name)
		}
		switch read := columns[strings.ToLower(name)].read; {
		case read != nil:
			if err := read(l, cell); err != nil {
				return fmt.Errorf("%s %w", name, err)
			}
		case cell == "" || i == t.account || i == title:
		default:
			if name = fmt.Sprintf("%.80s", name); len(im.done.SkippedColumns) < maxSkippedColumns && !slices.Contains(im.done.SkippedColumns, name) {
				im.done.SkippedColumns = append(im.done.SkippedColumns, name)
			}
		}
	}
	return nil
}
