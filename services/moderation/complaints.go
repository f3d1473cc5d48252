package moderation

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"
	"sync"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// ComplaintQuery selects users' reports in a state. Reporter and User are ids, and empty for any.
type ComplaintQuery struct{ State, Reporter, User string }

func (q ComplaintQuery) matches(r social.Report) bool {
	return r.Kind == social.ReportComplaint && (q.Reporter == "" || q.Reporter == r.Reporter) && (q.User == "" || q.User == r.User)
}

// Complaints is Reports for users' reports alone, with the cursors of a paging.Timeline.
func (s *Service) Complaints(ctx context.Context, who social.Identity, q ComplaintQuery, pageReq social.PageRequest) (social.Page[social.Report], error) {
	page, _, err := s.reports(ctx, who, q.State, &q, pageReq)
	return page, err
}

// Complaint returns a user's report. It fails with NotFound for one about the requesting user.
func (s *Service) Complaint(ctx context.Context, who social.Identity, id string) (social.Report, error) {
	if _, err := s.staff(ctx, who, social.RoleModerator); err != nil {
		return social.Report{}, err
	}
	r, err := s.report(ctx, who, id)
	if err == nil && r.Kind != social.ReportComplaint {
		return social.Report{}, missing(schema.Report(social.ReportOpen, id))
	}
	return s.describe(ctx, r), err
}

// ActOnComplaint performs the action, if any, that choose returns for a user's report. choose runs again if the report
// changes meanwhile.
func (s *Service) ActOnComplaint(ctx context.Context, who social.Identity, id string, choose func(social.Report) (social.NewAction, error)) error {
	return txn.Run(ctx, id, func(tx context.Context) error {
		r, err := s.Complaint(tx, who, id)
		if err != nil {
			return err
		}
		n, err := choose(r)
		if n.Report = r.ID; err == nil && n.Action != "" {
			_, err = s.Act(tx, who, n)
		}
		return err
	})
}

// cite adds rules to a new report's reason. It stores the texts of all rules that the reason names,
// since admins may change or reorder them.
func (s *Service) cite(ctx context.Context, r *social.Report, rules *[]int) error {
	if rules != nil && len(*rules) > 0 {
		if r.Reason != "violation" {
			return social.InvalidField("rules", "must be empty unless the reason is violation")
		}
		c, err := s.Community(ctx)
		if err != nil {
			return err
		}
		var numbers []string
		for _, n := range slices.Compact(slices.Sorted(slices.Values(*rules))) {
			if n < 1 || n > len(c.Rules) {
				return social.InvalidField("rules", "the community has no rule %d; it has %s", n, count(len(c.Rules), "rule"))
			}
			numbers = append(numbers, strconv.Itoa(n))
		}
		if r.Reason, err = (social.Complaint{Rules: numbers}).Reason(); err != nil {
			return err
		}
	}
	r.Rules = citedRules(*r, s.lazyRules(ctx))
	return nil
}

// citedRules returns the rules that a report's reason names now, which a moderator may have changed.
// The texts that the report has stored take precedence over the current ones.
func citedRules(r social.Report, current func() []string) (cited []social.CitedRule) {
	_, numbers := social.CategoryOf(r.Reason)
	for _, number := range numbers[:min(len(numbers), social.MaxComplained)] {
		n, err := strconv.Atoi(number)
		if err != nil || n < 1 {
			continue // a reporter's own words can look like a list of rules
		}
		rule := social.CitedRule{Number: n}
		if i := slices.IndexFunc(r.Rules, func(stored social.CitedRule) bool { return stored.Number == n }); i >= 0 {
			rule = r.Rules[i]
		} else if all := current(); n <= len(all) {
			rule.Text, _, _ = strings.Cut(all[n-1], social.RuleHint)
		}
		cited = append(cited, rule)
	}
	return cited
}

// lazyRules returns a function that reads the community's rules on its first call. Reports are still
// listed if they cannot be read.
func (s *Service) lazyRules(ctx context.Context) func() []string {
	return sync.OnceValue(func() []string {
		c, _ := s.Community(ctx)
		return c.Rules
	})
}

// CheckRules fails with Invalid unless the community has rules with these numbers, counted from 1.
func (s *Service) CheckRules(ctx context.Context, numbers []string) error {
	if len(numbers) == 0 {
		return nil
	}
	c, err := s.Community(ctx)
	if err != nil {
		return err
	}
	for _, number := range numbers {
		if n, _ := strconv.Atoi(number); n < 1 || n > len(c.Rules) || strconv.Itoa(n) != number {
			return social.InvalidField("broken_rules", "the community has no rule %.10q; use the ids of its rules", number)
		}
	}
	return nil
}

// maxReason is the maximum length of a report's reason in characters.
const maxReason = 500

// changeReport returns the mutations of an action that concerns only a report.
func (s *Service) changeReport(a social.Action, c complaint) ([]store.Mutation, error) {
	r := c.Report
	switch {
	case r.Kind != social.ReportComplaint:
		return nil, social.InvalidField("report", "must be a user's report for %s", a.Action)
	case a.Action == social.ActReopen && r.State == social.ReportOpen:
		return nil, nil
	case a.Action == social.ActReopen:
		r.State, r.Outcome = social.ReportOpen, nil
		return []store.Mutation{{Key: schema.Report(social.ReportResolved, r.ID), Op: store.Remove}, c.putAs(r)}, nil
	}
	field := schema.Text(schema.FieldAssignee, "")
	switch {
	case a.Action == social.ActAssign:
		field = schema.Text(schema.FieldAssignee, cmp.Or(a.Assignee, a.Moderator))
	case a.Action == social.ActUnassign:
	case !text.Visible(a.Reason) || len([]rune(a.Reason)) > maxReason:
		return nil, social.InvalidField("reason", "must have 1 to %d characters", maxReason)
	default:
		field = schema.Text(schema.FieldReportReason, a.Reason)
	}
	return []store.Mutation{schema.Set(schema.Report(r.State, r.ID), field)}, nil
}
