package takeout

import (
	"bytes"
	"context"
	"encoding/csv"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"grapevine/services/social"
)

// MaxTable is the maximum size in bytes of a CSV list of accounts.
const MaxTable = 4 << 20

// kindOf maps the list types that an import accepts to line types.
var kindOf = map[string]string{"following": typeFollowing, "blocks": typeBlock, "mutes": typeMute, "lists": typeMember}

var (
	fullAddress = regexp.MustCompile(`^@?([0-9A-Za-z_.-]+)@[^\s@,;]+$`)
	anyAddress  = regexp.MustCompile(`^@?([0-9A-Za-z_.-]+)(@[^\s@,;]+)?$`)
)

// table is a list of accounts as CSV.
type table struct {
	header   []string // nil if the file has none
	rows     [][]string
	lines    []int // the line number at which each row starts
	kind     string
	declared []string // the kinds that the file itself indicates
	account  int      // the column with the addresses
	address  *regexp.Regexp
}

// readTable reads a list of accounts with any separator. If kind is "", it is inferred from the
// file. A file that contradicts kind is rejected.
func readTable(r io.Reader, kind string) (*table, error) {
	file, err := io.ReadAll(io.LimitReader(r, MaxTable+1))
	if err != nil {
		return nil, fmt.Errorf("read list of accounts: %w", err)
	}
	if len(file) > MaxTable {
		return nil, social.InvalidField("body", "is a list of accounts larger than %d bytes; split it", MaxTable)
	}
	separators := ",;\t"
	if first, rest, _ := bytes.Cut(file, []byte("\n")); bytes.HasPrefix(first, []byte("sep=")) && len(first) == len("sep=,") {
		separators, file = string(first[4:]), append([]byte("\n"), rest...) // for spreadsheets
	}
	// A header decides the separator. Addresses alone could also be found with a wrong one.
	for _, find := range []func(*table) bool{(*table).findHeader, (*table).findAddresses} {
		for _, separator := range separators {
			t := &table{kind: kind, address: fullAddress}
			if kind != "" {
				t.address = anyAddress
			}
			t.split(file, separator)
			if len(t.rows) > 0 {
				if other := otherColumns[strings.ToLower(t.rows[0][0])]; other != "" {
					return nil, social.InvalidField("body", "has the column %s, so it is a list of %s, which cannot be imported; send a list of accounts", t.rows[0][0], other)
				}
			}
			if find(t) {
				return t, t.resolveKind()
			}
		}
	}
	return nil, errNoFile
}

// resolveKind sets the kind from the file if none was given, and checks that the two agree.
func (t *table) resolveKind() error {
	says := slices.Compact(t.declared)
	switch {
	case len(says) > 1:
		return social.InvalidField("body", "has columns of both %s and %s; remove those that do not belong", nameOf(says[0]), nameOf(says[1]))
	case len(says) == 0 && t.kind == "":
		return social.InvalidField("type", "is required, because the file does not say what kind of list it is: following, blocks or mutes")
	case len(says) == 0:
	case t.kind == "":
		t.kind = says[0]
	case t.kind != says[0]:
		return social.InvalidField("type", "is %s, but the file has the columns of %s; send the right file, or omit type to import this one as %[2]s",
			nameOf(t.kind), nameOf(says[0]))
	}
	return nil
}

// nameOf returns the name of a list type as it is given to Import.
func nameOf(kind string) string {
	for name, k := range kindOf {
		if k == kind {
			return name
		}
	}
	return kind
}

func (t *table) split(file []byte, separator rune) {
	r := csv.NewReader(bytes.NewReader(file))
	r.Comma, r.LazyQuotes, r.FieldsPerRecord, r.TrimLeadingSpace = separator, true, -1, separator != '\t'
	for {
		row, err := r.Read()
		if err != nil {
			return // end of file, or an invalid separator
		}
		for i, cell := range row {
			row[i] = norm.NFC.String(strings.Join(strings.Fields(cell), " "))
		}
		line, _ := r.FieldPos(0)
		t.rows, t.lines = append(t.rows, row), append(t.lines, line)
	}
}

// findHeader finds the column names, which may follow a title, and drops the rows above the
// accounts.
func (t *table) findHeader() bool {
	for i, row := range t.rows {
		names := make([]string, len(row))
		for j, name := range row {
			names[j] = strings.ToLower(name)
		}
		if t.account = slices.Index(names, accountColumn); t.account < 0 {
			continue
		}
		for _, name := range names {
			if kind := columns[name].kind; kind != "" {
				t.declared = append(t.declared, kind)
			}
		}
		t.header, t.address = row, anyAddress
		t.rows, t.lines = t.rows[i+1:], t.lines[i+1:]
		return true
	}
	return false
}

// findAddresses finds the column with the addresses in a list without a header.
func (t *table) findAddresses() bool {
	for i, row := range t.rows {
		if t.account = last(row, fullAddress); t.account < 0 {
			t.account = last(row, t.address)
		}
		if t.account < 0 {
			continue // a title
		}
		// Mastodon's lists have a title and an address. A number in place of the title is a
		// spreadsheet's row number.
		titled := len(row) == 2 && t.account == 1 && strings.Trim(row[0], "0123456789.") != ""
		_, isOption := parseBool(t.title(row)) // of follows or mutes whose header was removed
		if titled && fullAddress.MatchString(row[1]) || t.kind == "" && t.title(row) != "" && !isOption {
			t.declared = []string{typeMember}
		}
		t.rows, t.lines = t.rows[i:], t.lines[i:]
		return true
	}
	return false
}

// last returns the index of the last cell that matches, or -1.
func last(row []string, address *regexp.Regexp) int {
	for i, cell := range slices.Backward(row) {
		if address.MatchString(cell) {
			return i
		}
	}
	return -1
}

// title returns the title of the list to which the account of a row belongs.
func (t *table) title(row []string) string {
	if i := t.titleAt(row); i >= 0 && i < len(row) {
		return row[i]
	}
	return ""
}

// titleAt returns the column of the title: the one with that name, or else the first other cell
// that is not empty, or -1.
func (t *table) titleAt(row []string) int {
	if i := slices.IndexFunc(t.header, func(name string) bool { return strings.EqualFold(name, titleColumn) }); i >= 0 {
		return i
	}
	for i, cell := range row {
		if i != t.account && cell != "" {
			return i
		}
	}
	return -1
}

// importTable imports a list of accounts. Unless the community federates, they are matched by name only.
func (im *importer) importTable(ctx context.Context, t *table) error {
	for i, row := range t.rows {
		im.line = t.lines[i]
		if strings.Join(row, "") == "" {
			continue
		}
		var address []string
		if t.account < len(row) {
			address = t.address.FindStringSubmatch(row[t.account])
		}
		if address == nil {
			im.skip(t.kind, social.SkipMalformed, "not an address like ada@example.org", im.line)
			continue
		}
		l := personLine{person: person{Username: address[1], address: address[0]}}
		err := im.readCells(t, row, &l)
		if err != nil {
			im.skip(t.kind, social.SkipInvalid, err.Error(), im.line)
			continue
		}
		if t.kind == typeMember {
			err = im.addTo(ctx, t.title(row), l.person)
		} else if r := im.relationOf(t.kind); queueItem(im, &r.pending, l) {
			err = im.flushPeople(ctx, r)
		}
		if err != nil {
			return err
		}
	}
	im.done.Complete = true
	return nil
}

// addTo adds an account to the list with a title, and creates the list if necessary.
func (im *importer) addTo(ctx context.Context, title string, p person) error {
	if im.titled == nil {
		lists, err := im.ownLists(ctx, im.who)
		if err != nil {
			return err
		}
		im.titled = map[string]string{}
		for _, l := range lists {
			im.titled[l.Title] = l.ID
		}
	}
	if im.titled[title] == "" {
		made, err := im.lists.Create(ctx, im.who, social.NewList{Title: title})
		if reason, failed := skipReason(err, social.SkipNoSuchList); failed != nil || reason != "" {
			if failed == nil {
				im.skip(typeList, reason, err.Error(), im.line)
			}
			return failed
		}
		im.titled[title] = made.ID
		im.done.Lists++
	}
	if queueItem(im, &im.pendingMembers, member{im.titled[title], p}) {
		return im.flushMembers(ctx)
	}
	return nil
}
