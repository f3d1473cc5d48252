package moderation

import (
	"errors"
	"fmt"
	"io"
	"net/netip"
	"slices"
	"strings"

	"go4.org/netipx"

	"grapevine/services/platform/sheet"
	"grapevine/services/social"
)

// columnNames returns the names by which a header says which column to read, the best first.
func columnNames(list social.SignUpList) []string {
	switch list {
	case social.BlockedMailboxes:
		return strings.Fields("email e_mail email_address e_mail_address mail mailbox canonical_email_hash address")
	case social.BlockedNetworks:
		return strings.Fields("ip ip_address network cidr subnet range ip_range address")
	}
	return strings.Fields("domain domain_name mail_domain email_domain")
}

var (
	rangeStartColumns = strings.Fields("start from first start_ip ip_start ip_from from_ip first_ip range_start")
	rangeEndColumns   = strings.Fields("end to last end_ip ip_end ip_to to_ip last_ip range_end")
)

// ruleFile is a text file, a CSV file or a JSON array with the entries of a list of sign-up rules.
type ruleFile struct {
	sheet.Sheet // without comments
	list        social.SignUpList
	header      []string // nil if there is none
	column      int
	rangeEnd    int // the column with the last address of each range, or -1
}

// readRuleFile reads a file, and chooses its column once. It fails if that is in doubt.
func readRuleFile(list social.SignUpList, file io.Reader) (*ruleFile, error) {
	f := &ruleFile{list: list, rangeEnd: -1}
	sheets, err := sheet.Read(file, f.isEntry)
	if err != nil {
		return nil, err
	}
	f.Sheet = sheets[0]
	for i, row := range f.Rows {
		if !isComment(row) {
			f.Rows[i] = f.withoutRemark(row)
		}
	}
	isNamed := f.findHeader()
	for i, row := range f.Rows {
		mayBeMeant := isNamed && len(row) == len(f.header) && f.isEntry(sheet.Cell(row, f.column))
		if isComment(row) && !mayBeMeant {
			f.Rows[i] = nil
		}
	}
	if isNamed {
		return f, nil
	}
	return f, f.findColumn()
}

func isComment(row []string) bool {
	line := strings.Join(row, "")
	return line == "" || strings.ContainsAny(line[:1], "#;!") || strings.HasPrefix(line, "//")
}

// withoutRemark cuts off a comment that follows an entry.
func (f *ruleFile) withoutRemark(row []string) []string {
	for i, cell := range row {
		at := strings.IndexAny(cell, "#;")
		if at < 0 || f.isEntry(cell) || !f.isEntry(cell[:at]) {
			continue
		}
		if isSecondEntry := cell[at] == ';' && f.isEntry(cell[at+1:]); !isSecondEntry {
			return append(row[:i], cell[:at])
		}
	}
	return row
}

// findHeader looks for the name of the list's column above the first entry.
func (f *ruleFile) findHeader() (isFound bool) {
	first := slices.IndexFunc(f.Rows, func(row []string) bool {
		return !isComment(row) && slices.ContainsFunc(row, f.isEntry)
	})
	for i, row := range slices.Backward(f.Rows[:max(first, 0)]) {
		names := sheet.Names(row)
		column, end := indexOfAny(names, columnNames(f.list)), -1
		if last := indexOfAny(names, rangeEndColumns); column < 0 && last >= 0 && f.list == social.BlockedNetworks {
			column, end = indexOfAny(names, rangeStartColumns), last
		}
		if column < 0 {
			continue
		}
		isTitleOrComment := isComment(row) || strings.Join(row, "") == row[column]
		if isTitleOrComment && !slices.Contains(f.KeyColumns(f.isEntry), column) {
			return false
		}
		f.header, f.column, f.rangeEnd = row, column, end
		f.DropHeader(i)
		return true
	}
	return false
}

func indexOfAny(names, wanted []string) int {
	for _, name := range wanted {
		if i := slices.Index(names, name); i >= 0 {
			return i
		}
	}
	return -1
}

// findColumn chooses the column of a file whose header, if any, does not name it.
func (f *ruleFile) findColumn() error {
	what := strings.ReplaceAll(string(f.list), "-", " ")
	first, columns := f.FirstWith(f.isEntry), f.KeyColumns(f.isEntry)
	if first < 0 {
		return social.InvalidField("body", "has no %s; it must have one on each line, or be a CSV file or a JSON array", what)
	}
	isFilled := func(row []string) bool { return row != nil }
	isOneLine := !slices.ContainsFunc(f.Rows[:first], isFilled) && !slices.ContainsFunc(f.Rows[first+1:], isFilled)
	mayBeRange := f.list == social.BlockedNetworks && len(columns) == 2 &&
		f.isEntry(sheet.Cell(f.Rows[first], columns[0])+"-"+sheet.Cell(f.Rows[first], columns[1]))
	switch {
	case len(columns) == 1:
		f.column = columns[0]
	case isOneLine && !mayBeRange:
		cells, line := f.Rows[first], f.Lines[first]
		f.Rows, f.Lines = slices.Collect(slices.Chunk(cells, 1)), slices.Repeat([]int{line}, len(cells))
		return nil
	default:
		header := columnNames(f.list)[0]
		if f.list == social.BlockedNetworks {
			header += ", or start and end"
		}
		return social.InvalidField("body", "has %s in both column %d and column %d; put one on each line, "+
			"or say which to import with a header: %s", what, columns[0]+1, columns[1]+1, header)
	}
	for i, row := range f.Rows[:first] {
		if isMistake := strings.ContainsAny(sheet.Cell(row, f.column), ".@"); !isMistake {
			f.NoteTitle(row)
			f.Rows[i] = nil
		}
	}
	return nil
}

func (f *ruleFile) isEntry(cell string) bool {
	_, err := f.valuesOf(cell)
	return err == nil
}

// valuesOf returns the values of the rules for an entry. A range of addresses may need several networks.
func (f *ruleFile) valuesOf(entry string) ([]string, error) {
	from, to, isRange := strings.Cut(entry, "-")
	if !isRange || f.list != social.BlockedNetworks {
		_, err := ruleValue(f.list, entry)
		return []string{entry}, err
	}
	first, _ := netip.ParseAddr(strings.TrimSpace(from))
	last, _ := netip.ParseAddr(strings.TrimSpace(to))
	var values []string
	for _, network := range netipx.IPRangeFrom(first, last).Prefixes() {
		values = append(values, network.String())
	}
	if values == nil {
		return nil, social.InvalidField("value",
			"must be a range such as 192.0.2.0-192.0.2.255, with the lower address first")
	}
	return values, nil
}

// values returns the values in the file that pass a check, and reports the other rows and columns.
func (f *ruleFile) values(check func(value string) error, done *social.ImportedSignUpRules) (all []string, _ error) {
	done.Failed, done.SkippedColumns, done.Titles = []social.FailedRow{}, f.skippedColumns(), f.Titles
	for i, row := range f.Rows {
		if row == nil {
			continue
		}
		entry := sheet.Cell(row, f.column)
		if f.rangeEnd >= 0 {
			entry += "-" + sheet.Cell(row, f.rangeEnd)
		}
		values, err := f.valuesOf(entry)
		if isComment(row) {
			err = errors.New("is in a row that begins like a comment; change its first character to import it")
		}
		for i := 0; i < len(values) && err == nil; i++ {
			err = check(values[i])
		}
		if err == nil {
			all = append(all, values...)
		} else if done.FailedRows++; len(done.Failed) < social.MaxFailedRows {
			reason := strings.TrimPrefix(err.Error(), "value: ")
			done.Failed = append(done.Failed, social.FailedRow{
				Line: f.Lines[i], Value: fmt.Sprintf("%.255s", entry), Reason: reason,
			})
		}
		if len(values) > 1 && len(all) > social.MaxSignUpRules {
			return nil, social.InvalidField("body", "has ranges of more than %d networks; import fewer", social.MaxSignUpRules)
		}
	}
	return all, nil
}

const maxSkippedColumns = 100

// skippedColumns returns the names or numbers of the columns that have something, and are not imported.
func (f *ruleFile) skippedColumns() (names []string) {
	isFilled := make([]bool, maxSkippedColumns)
	for _, row := range f.Rows {
		for i, cell := range row[:min(len(row), len(isFilled))] {
			isFilled[i] = isFilled[i] || cell != "" && i != f.column && i != f.rangeEnd
		}
	}
	for i, filled := range isFilled {
		if name := sheet.Cell(f.header, i); filled && name != "" {
			names = append(names, fmt.Sprintf("%.80s", name))
		} else if filled {
			names = append(names, fmt.Sprint("column ", i+1))
		}
	}
	return names
}
