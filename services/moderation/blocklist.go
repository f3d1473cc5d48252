package moderation

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"grapevine/services/platform/sheet"
	"grapevine/services/platform/text"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// A block list is Mastodon's CSV file of domain blocks. Other programs write its header without the #,
// in another order, or only the domains.

// blocklistColumns are the columns that Mastodon writes. A file without a header has them in this order.
var blocklistColumns = []string{"domain", "severity", "reject_media", "reject_reports", "public_comment", "obfuscate"}

// ExportDomainRules returns the rules that restrict a domain, as a block list. It lacks the comments for moderators.
func (s *Service) ExportDomainRules(ctx context.Context, who social.Identity) ([]byte, error) {
	rules, err := s.DomainRules(ctx, who)
	rows := [][]string{strings.Split("#"+strings.Join(blocklistColumns, " #"), " ")}
	for _, r := range rules {
		if r.Restricts() {
			rows = append(rows, []string{
				r.Domain, r.Action.Severity(), strconv.FormatBool(r.RejectMedia), strconv.FormatBool(r.RejectReports), r.PublicComment, strconv.FormatBool(r.Obfuscate),
			})
		}
	}
	return sheet.Encode(rows), err
}

// ImportDomainRules adds the rules in a block list, as an admin. A domain that has a rule keeps it, so an
// import can be repeated. With dryRun, it only says what it would do.
func (s *Service) ImportDomainRules(ctx context.Context, who social.Identity, file io.Reader, dryRun bool) (done social.ImportedDomainRules, _ error) {
	by, err := s.staff(ctx, who, social.RoleAdmin)
	if err != nil {
		return done, err
	}
	list, err := readBlocklist(file)
	if err != nil {
		return done, err
	}
	existing, err := s.DomainRules(ctx, who)
	if err != nil {
		return done, err
	}
	rules := s.newRulesOf(list, existing, &done)
	if err := s.checkRoomForRules(ctx, len(rules)); err != nil {
		return done, err
	}
	if done.Impact, err = s.impact(ctx, rules...); err != nil || dryRun {
		return done, err
	}
	for len(rules) > 0 {
		var ms []store.Mutation
		for size := 0; len(rules) > 0 && size < store.MaxWrite/2; rules = rules[1:] {
			ms = append(ms, putDomainRule(rules[0]))
			size += 2*len(ms[len(ms)-1].Value) + 100
		}
		err := txn.Run(ctx, social.Operators, func(tx context.Context) error {
			if err := s.checkRoomForRules(tx, len(ms)); err != nil {
				return err
			}
			return s.changeDomains(tx, s.entry(by, social.ActImportDomainRules, social.Operators, count(len(ms), "domain")), ms...)
		})
		if err != nil {
			return done, err
		}
	}
	return done, nil
}

// newRulesOf returns the rules of a list for the domains that have none, and reports on all rows.
func (s *Service) newRulesOf(list blocklist, existing []social.DomainRule, done *social.ImportedDomainRules) (rules []social.DomainRule) {
	taken := map[string]bool{}
	for _, r := range existing {
		taken[r.Domain] = true
	}
	s.eachRule(list, done, func(rule social.DomainRule) error {
		if taken[rule.Domain] {
			done.Kept++
		} else {
			rules, taken[rule.Domain] = append(rules, rule), true
		}
		return nil
	}, func(string) {})
	done.Added = len(rules)
	return rules
}

// eachRule visits the rules of a list. It reports the rows that cannot be read or that visit refuses, and calls failed
// with their domains.
func (s *Service) eachRule(list blocklist, done *social.ImportedDomainRules, visit func(social.DomainRule) error, failed func(domain string)) {
	done.Failed, done.SkippedColumns, done.Titles = []social.FailedRow{}, list.unknown, list.Titles
	for i, row := range list.Rows {
		if strings.Join(row, "") == "" || strings.HasPrefix(row[0], "#") {
			continue
		}
		domain, n, err := list.read(row)
		var rule social.DomainRule
		if err == nil {
			rule, err = s.newDomainRule(domain, n)
		}
		if err == nil {
			err = visit(rule)
		}
		if err == nil {
			continue
		}
		failed(domain)
		if done.FailedRows++; len(done.Failed) < social.MaxFailedRows {
			done.Failed = append(done.Failed, social.FailedRow{Line: list.Lines[i], Value: fmt.Sprintf("%.255s", domain), Reason: err.Error()})
		}
	}
}

// blocklist is a block list without its header.
type blocklist struct {
	sheet.Sheet
	columns []string // their names, as in blocklistColumns
	unknown []string
}

func readBlocklist(file io.Reader) (blocklist, error) {
	sheets, err := sheet.Read(file, text.IsDomainName)
	if err != nil {
		return blocklist{}, err
	}
	for _, find := range []func(*blocklist) bool{(*blocklist).findHeader, (*blocklist).findDomains} {
		for _, s := range sheets {
			if list := (blocklist{Sheet: s}); find(&list) {
				return list, nil
			}
		}
	}
	return blocklist{}, social.InvalidField("body", "must be a CSV file with the column #domain, as Mastodon exports it, or have one domain on each line")
}

// findHeader finds the names of the columns, which may follow a title.
func (l *blocklist) findHeader() bool {
	for i, row := range l.Rows {
		if l.columns = sheet.Names(row); !slices.Contains(l.columns, "domain") {
			continue
		}
		for j, name := range l.columns {
			if name != "" && !slices.Contains(blocklistColumns, name) && name != "private_comment" && name != "comment" && len(l.unknown) < 100 {
				l.unknown = append(l.unknown, fmt.Sprintf("%.80s", row[j]))
			}
		}
		l.DropHeader(i)
		return true
	}
	return false
}

// findDomains finds the first row and column of a list without a header.
func (l *blocklist) findDomains() bool {
	columns := l.KeyColumns(text.IsDomainName)
	if len(columns) == 0 {
		return false
	}
	l.columns = append(make([]string, columns[0]), blocklistColumns...)
	l.DropTitles(l.FirstWith(text.IsDomainName))
	return true
}

// read returns the domain and the rule in a row. Without a severity, the domain is suspended.
func (l *blocklist) read(row []string) (domain string, n social.NewDomainRule, err error) {
	cell := func(name string) string { return sheet.Cell(row, slices.Index(l.columns, name)) }
	flag := func(name string) bool {
		on, ok := sheet.ParseBool(cell(name))
		if !ok && cell(name) != "" {
			err = social.InvalidField(name, "must be true or false, not %.40q", cell(name))
		}
		return on
	}
	n = social.NewDomainRule{
		Action:      social.ParseSeverity(strings.ToLower(cmp.Or(cell("severity"), "suspend"))),
		RejectMedia: flag("reject_media"), RejectReports: flag("reject_reports"), Obfuscate: flag("obfuscate"),
		Comment: cmp.Or(cell("private_comment"), cell("comment")), PublicComment: cell("public_comment"),
	}
	switch domain = cell("domain"); {
	case strings.Contains(strings.TrimPrefix(domain, "*."), "*"):
		err = social.InvalidField("domain", "is obfuscated; ask the list's author for the full name")
	case !text.IsDomainName(domain):
		err = social.InvalidField("domain", "must be a domain name such as example.org")
	case n.Action == "":
		err = social.InvalidField("severity", "must be suspend, silence or noop, not %.40q", cell("severity"))
	}
	return domain, n, err
}
