package moderation

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/sheet"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// rulesAtOnce is the number of imported rules that fit in one write, however long they are.
const rulesAtOnce = 200

// ImportSignUpRules adds the entries of a file to a list, as an admin. A value that has a rule keeps it, so an import can be repeated.
func (s *Service) ImportSignUpRules(ctx context.Context, who social.Identity, list social.SignUpList, effect social.SignUpEffect, file io.Reader) (done social.ImportedSignUpRules, _ error) {
	by, err := s.staff(ctx, who, social.RoleAdmin)
	if err != nil {
		return done, err
	}
	if effect == social.EffectNoAccess {
		return done, social.InvalidField("effect", "must be approval or block for a whole file")
	}
	values, err := readValues(list, file, &done)
	if err != nil {
		return done, err
	}
	taken := map[string]bool{}
	err = s.Policy.EachRule(ctx, list, schema.AllRules, func(r social.SignUpRule) {
		if r.InForce(s.Now()) && r.User == "" {
			taken[schema.RuleValue(r.Value)] = true
		}
	})
	var rules []social.SignUpRule
	for _, value := range values {
		r, invalid := s.newSignUpRule(list, social.NewSignUpRule{Value: value, Effect: effect})
		if key := schema.RuleValue(r.Value); !taken[key] {
			rules, taken[key] = append(rules, r), true
		}
		err = cmp.Or(err, invalid)
	}
	if done.Added, done.Kept = len(rules), len(values)-len(rules); err == nil && len(taken) > social.MaxSignUpRules {
		err = social.Errorf(social.Conflict, "the list would have %d rules, and the limit is %d; import fewer", len(taken), social.MaxSignUpRules)
	}
	entry := s.entry(by, social.ActImportSignUpRules, social.Operators, count(len(rules), "rule")+" for "+strings.ReplaceAll(string(list), "-", " "))
	for some := range slices.Chunk(rules, rulesAtOnce) {
		if err == nil {
			err, entry = s.addMissing(ctx, entry, some), social.Action{}
		}
	}
	return done, err
}

// addMissing adds rules, except for the values that another request has added meanwhile.
func (s *Service) addMissing(ctx context.Context, entry social.Action, rules []social.SignUpRule) error {
	return txn.RunSerial(ctx, social.Operators, func(tx context.Context) error {
		ranges := make([]store.Range, len(rules))
		for i, r := range rules {
			ranges[i] = schema.SignUpRules(r.List, schema.RuleValue(r.Value), "", true, 1)
		}
		found, err := s.Policy.ReadRules(tx, ranges...)
		missing := slices.DeleteFunc(slices.Clone(rules), func(r social.SignUpRule) bool {
			return slices.ContainsFunc(found, func(other social.SignUpRule) bool {
				return other.Value == r.Value && other.User == "" && other.InForce(s.Now())
			})
		})
		if err != nil || len(missing) == 0 {
			return err
		}
		return s.changeSignUpRules(tx, entry, missing, nil)
	})
}

// readValues returns the entries of a text file, a CSV file or a JSON array, and reports the rows without any. A header, comments
// and the other columns of a table are skipped.
func readValues(list social.SignUpList, file io.Reader, done *social.ImportedSignUpRules) (values []string, _ error) {
	isValue := func(cell string) bool {
		_, err := ruleValue(list, cell)
		return err == nil
	}
	table, err := readTable(file, isValue)
	if err != nil {
		return nil, err
	}
	done.Failed = []social.FailedRow{}
	for i, row := range table.Rows {
		if line := strings.Join(row, ""); line == "" || strings.ContainsAny(line[:1], "#;!") || strings.HasPrefix(line, "//") {
			continue
		}
		cells := make([]string, len(row))
		for j, cell := range row {
			cells[j] = cell[:strings.IndexAny(cell+"#", "#;")]
		}
		switch at := slices.IndexFunc(cells, isValue); {
		case len(table.Rows) == 1 && at >= 0: // all on one line
			values = slices.DeleteFunc(cells, func(cell string) bool { return !isValue(cell) })
		case at >= 0:
			values = append(values, cells[at])
		case len(values) > 0 && row[0] != "" || strings.ContainsAny(row[0], ".@"):
			if done.FailedRows++; len(done.Failed) < social.MaxFailedRows {
				_, why := ruleValue(list, cells[0])
				done.Failed = append(done.Failed, social.FailedRow{Line: table.Lines[i], Value: fmt.Sprintf("%.255s", row[0]), Reason: strings.TrimPrefix(why.Error(), "value: ")})
			}
		}
	}
	if len(values) == 0 {
		return nil, social.InvalidField("body", "has no %s; it must have one on each line, or be a CSV file or a JSON array", strings.ReplaceAll(string(list), "-", " "))
	}
	return values, nil
}

func readTable(file io.Reader, isValue func(string) bool) (table sheet.Sheet, _ error) {
	whole, err := io.ReadAll(io.LimitReader(sheet.Normalize(file), sheet.MaxBytes+1))
	if err != nil {
		return table, fmt.Errorf("read a list: %w", err)
	}
	var array []string
	if json.Unmarshal(whole, &array) == nil {
		whole = []byte(strings.Join(array, "\n"))
	}
	sheets, err := sheet.Read(bytes.NewReader(whole), isValue)
	if err != nil {
		return table, err
	}
	return sheets[0], nil
}
