package accountarchive

import (
	"cmp"
	"context"
	"io"
	"regexp"
	"slices"
	"strings"

	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/sheet"
	"grapevine/services/platform/text"
	"grapevine/services/social"
)

// kindOf maps the list types that an import accepts to line types.
var kindOf = map[string]string{"following": typeFollowing, "blocks": typeBlock, "mutes": typeMute, "lists": typeMember, "bookmarks": typeBookmark, "domains": typeDomain}

var (
	fullAddress = regexp.MustCompile(`^@?[0-9A-Za-z_.-]+@[^\s@,;]+$`)
	anyAddress  = regexp.MustCompile(`^@?[0-9A-Za-z_.-]+(@[^\s@,;]+)?$`)
)

// table is a CSV file: a list of accounts, bookmarks or domains.
type table struct {
	sheet.Sheet          // without the header
	header      []string // nil if the file has none
	kind        string
	declared    []string // the kinds that the file itself indicates
	account     int      // the column with the addresses, URLs or domains
	address     *regexp.Regexp
}

// readTable reads a CSV file with any separator. If kind is "", it is inferred from the
// file. A file that contradicts kind is rejected.
func readTable(r io.Reader, kind string) (*table, error) {
	sheets, err := sheet.Read(r, func(cell string) bool {
		if isValue := valueChecks[kind]; isValue != nil {
			return isValue(cell)
		}
		return fullAddress.MatchString(cell)
	})
	if err != nil {
		return nil, err
	}
	// A header decides the separator. Addresses alone could also be found with a wrong one.
	for _, find := range []func(*table) bool{(*table).findHeader, (*table).findAddresses, (*table).findValues} {
		for _, s := range sheets {
			t := &table{Sheet: s, kind: kind, address: fullAddress}
			if kind != "" {
				t.address = anyAddress
			}
			if !find(t) {
				continue
			}
			if t.header != nil {
				s = t.Sheet // whose cells may have several lines
			}
			return t, cmp.Or(t.resolveKind(), s.CheckQuotes(t.isValue), t.checkColumn())
		}
	}
	if kind != "" {
		err = sheets[0].CheckQuotes(anyAddress.MatchString)
	}
	return nil, cmp.Or(err, error(errNoFile))
}

// checkColumn refuses a list of accounts if only a guess could choose its column. That of lists is the last.
func (t *table) checkColumn() error {
	if t.header != nil || t.kind == typeMember || valueChecks[t.kind] != nil {
		return nil
	}
	if found := t.accountsIn(t.Rows[0]); len(found) > 1 {
		return social.InvalidField("body", "may have accounts in both column %d and column %d; put one on each line, "+
			"or say which to import with a header: Account address", found[0]+1, found[1]+1)
	}
	return nil
}

// accountsIn returns the columns of a row that have full addresses or, if there are none, usernames. Row numbers and
// options count as those only if nothing else does.
func (t *table) accountsIn(row []string) (columns []int) {
	isName := func(cell string) bool {
		_, isOption := sheet.ParseBool(cell)
		return t.address.MatchString(cell) && (t.kind == typeMember || !isOption && !isNumber(cell))
	}
	for _, isAccount := range []func(string) bool{fullAddress.MatchString, isName, t.address.MatchString} {
		for i, cell := range row {
			if isAccount(cell) {
				columns = append(columns, i)
			}
		}
		if columns != nil {
			break
		}
	}
	return columns
}

func isNumber(cell string) bool { return strings.Trim(cell, "0123456789.") == "" }

// isValue reports whether a cell could be in the column of the accounts, URLs or domains.
func (t *table) isValue(cell string) bool {
	if isValue := valueChecks[t.kind]; isValue != nil {
		return isValue(cell)
	}
	return t.address.MatchString(cell)
}

// valueChecks recognizes the cells of the lists that are not of accounts.
var valueChecks = map[string]func(string) bool{
	typeBookmark: func(cell string) bool { return activitypub.Host(cell) != "" },
	typeDomain:   text.IsDomainName,
}

// findValues finds the column with the URLs or domains in a list without a header.
func (t *table) findValues() bool {
	for i, row := range t.Rows {
		for kind, isValue := range valueChecks {
			if slices.ContainsFunc(row, isValue) && (t.kind == "" || t.kind == kind) {
				t.DropTitles(i)
				t.account = t.KeyColumns(isValue)[0]
				return true
			}
		}
	}
	return false
}

// resolveKind sets the kind from the file if none was given, and checks that the two agree.
func (t *table) resolveKind() error {
	says := slices.Compact(t.declared)
	switch {
	case len(says) > 1:
		return social.InvalidField("body", "has columns of both %s and %s; remove those that do not belong", nameOf(says[0]), nameOf(says[1]))
	case len(says) == 0 && t.kind == "":
		return social.InvalidField("type", "is required, because the file does not say what kind of list it is: "+
			"following, blocks, mutes, bookmarks or domains").WithCode(social.CodeImportTypeRequired)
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

// findHeader finds the column names, which may follow a title, and drops the rows above the
// accounts.
func (t *table) findHeader() bool {
	for i, row := range t.Rows {
		names := make([]string, len(row))
		for j, name := range row {
			names[j] = strings.ToLower(name)
		}
		if t.account = slices.Index(names, accountColumn); t.account < 0 {
			if t.account = slices.IndexFunc(names, func(name string) bool { return valueColumns[name] != "" }); t.account < 0 {
				continue
			}
			t.declared = []string{valueColumns[names[t.account]]}
		}
		for _, name := range names {
			if kind := columns[name].kind; kind != "" {
				t.declared = append(t.declared, kind)
			}
		}
		t.header, t.address = row, anyAddress
		t.DropHeader(i)
		return true
	}
	return false
}

// findAddresses finds the column with the addresses in a list without a header.
func (t *table) findAddresses() bool {
	if valueChecks[t.kind] != nil {
		return false
	}
	for i, row := range t.Rows {
		found := t.accountsIn(row)
		if found == nil {
			continue // a title
		}
		t.account = found[len(found)-1]
		// Mastodon's lists have a title and an address. A number in place of the title is a
		// spreadsheet's row number.
		titled := len(row) == 2 && t.account == 1 && !isNumber(row[0])
		_, isOption := sheet.ParseBool(t.title(row)) // of follows or mutes whose header was removed
		if titled && fullAddress.MatchString(row[1]) || t.kind == "" && t.title(row) != "" && !isOption {
			t.declared = []string{typeMember}
		}
		t.DropTitles(i)
		return true
	}
	return false
}

// title returns the title of the list to which the account of a row belongs.
func (t *table) title(row []string) string { return sheet.Cell(row, t.titleAt(row)) }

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

// importTable imports a CSV file.
func (im *importer) importTable(ctx context.Context, t *table) error {
	im.table, im.done.Titles = t, t.Titles
	for i, row := range t.Rows {
		im.advance(ctx, i-im.waiting(), len(t.Rows))
		if im.line = t.Lines[i]; strings.Join(row, "") == "" {
			continue
		}
		if err := im.importRow(ctx, t, row); err != nil {
			return err
		}
	}
	im.done.Complete = true
	return nil
}

// value returns the address, URL or domain in a row.
func (t *table) value(row []string) string { return sheet.Cell(row, t.account) }

func (im *importer) importRow(ctx context.Context, t *table, row []string) error {
	if valueChecks[t.kind] != nil {
		_ = im.readCells(t, row, nil) // all other columns are unknown, and are reported
	}
	switch value := t.value(row); {
	case t.kind == typeDomain && valueChecks[t.kind](value):
		return im.blockDomain(ctx, value)
	case t.kind == typeDomain:
		im.skip(t.kind, social.SkipMalformed, "not a domain like example.org", im.line)
	case t.kind == typeBookmark && valueChecks[t.kind](value):
		return im.bookmark(ctx, value)
	case t.kind == typeBookmark:
		im.skip(t.kind, social.SkipMalformed, "not the https URL of a post", im.line)
	case t.address.MatchString(value):
		return im.importAccount(ctx, t, row)
	default:
		im.skip(t.kind, social.SkipMalformed, "not an address like ada@example.org", im.line)
	}
	return nil
}

func (im *importer) importAccount(ctx context.Context, t *table, row []string) error {
	l := personLine{person: person{address: t.value(row)}}
	if err := im.readCells(t, row, &l); err != nil {
		im.skip(t.kind, social.SkipInvalid, err.Error(), im.line)
		return nil
	}
	if t.kind == typeMember {
		return im.addTo(ctx, t.title(row), l.person)
	}
	if r := im.relationOf(t.kind); queueItem(im, &r.pending, l) {
		return im.flushPeople(ctx, r)
	}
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
		made, err := im.Lists.Create(ctx, im.who, social.NewList{Title: title})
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
