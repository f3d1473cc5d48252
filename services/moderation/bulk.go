package moderation

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"slices"

	"grapevine/services/platform/txn"
	"grapevine/services/social"
)

// ActOnReports performs an action for several reports: once for each account, post or report, whichever it applies to.
// Each is a write of its own, so some can fail, as one does for a report that another moderator has resolved.
// The outcomes are in the order of the reports.
func (s *Service) ActOnReports(ctx context.Context, who social.Identity, n social.NewBulkAction) ([]social.BulkOutcome, error) {
	o, err := s.authorize(ctx, who, social.NewAction{Action: n.Action, Reason: n.Reason, Assignee: n.Assignee, EndsAt: n.EndsAt})
	if err = cmp.Or(err, txn.CheckKey(n.Key)); err != nil {
		return nil, err
	}
	outcomes := make([]social.BulkOutcome, len(n.Reports))
	reports := make([]social.Report, len(n.Reports))
	var subjects []string
	positions := map[string][]int{}
	for i, id := range n.Reports {
		outcomes[i].Report = id
		if reports[i], outcomes[i].Err = s.report(ctx, who, id); outcomes[i].Err != nil {
			continue
		}
		subject := subjectOf(n.Action, reports[i])
		if positions[subject] == nil {
			subjects = append(subjects, subject)
		}
		positions[subject] = append(positions[subject], i)
	}
	for _, subject := range subjects {
		at := positions[subject]
		firstOpen := slices.IndexFunc(at, func(i int) bool { return reports[i].State == social.ReportOpen })
		o.Report, o.selected = reports[at[max(firstOpen, 0)]].ID, nil
		for _, i := range at {
			o.selected = append(o.selected, reports[i].ID)
		}
		if n.Key != "" {
			o.Key = fmt.Sprintf("%x", sha256.Sum256([]byte(subject+" "+n.Key)))
		}
		a, err := s.act(ctx, o)
		for _, i := range at {
			outcomes[i].Action, outcomes[i].Err = a, err
			if earlier := reports[i].Outcome; err == nil && !n.Action.OnReport() && earlier != nil && earlier.ID != a.ID {
				outcomes[i].Err = checkOpen(reports[i])
			}
		}
	}
	return outcomes, nil
}

// subjectOf returns the id of what an action on a report applies to.
func subjectOf(act social.Act, r social.Report) string {
	switch act {
	case social.ActWarn, social.ActSilence, social.ActSuspend, social.ActDisable, social.ActSensitive, social.ActDelete:
		return r.User
	case social.ActRemove, social.ActPurge, social.ActMarkSensitive:
		return cmp.Or(r.Post, r.Message, r.Channel, r.Object, r.ID)
	}
	return r.ID
}

// checkOpen fails with Conflict for a resolved report.
func checkOpen(r social.Report) error {
	if r.State == social.ReportOpen {
		return nil
	}
	by := "the operator"
	if r.Outcome != nil && r.Outcome.ModeratorName != "" {
		by = "@" + r.Outcome.ModeratorName
	}
	return social.Errorf(social.Conflict, "%s has already resolved this report; see the account's history", by)
}
