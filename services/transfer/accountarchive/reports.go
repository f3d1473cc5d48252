package accountarchive

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"grapevine/crdt"
	"grapevine/services/platform/lookup"
	"grapevine/services/platform/paging"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// A stored report also has the evidence, and what moderators have done with it. So these lines do not embed it: they
// have only what the member has sent.
type (
	reportLine struct {
		Type      string    `json:"type"`
		ID        string    `json:"id"`
		CreatedAt time.Time `json:"created_at"`
		User      string    `json:"user"`
		Username  string    `json:"username"`
		Post      string    `json:"post,omitempty"`
		social.Item
		Reason    string             `json:"reason,omitempty"` // empty if a moderator has replaced it
		Comment   string             `json:"comment,omitempty"`
		Rules     []social.CitedRule `json:"rules,omitempty"`
		Forwarded bool               `json:"forwarded,omitempty"`
	}
	appealLine struct {
		Type      string    `json:"type"`
		ID        string    `json:"id"`
		CreatedAt time.Time `json:"created_at"`
		Action    string    `json:"action"`
		Text      string    `json:"text"`
	}
	signUpLine struct {
		Type      string    `json:"type"`
		CreatedAt time.Time `json:"created_at"`
		Reason    string    `json:"reason"`
	}
)

var errReportsUnreachable = social.Errorf(social.Unavailable,
	"some nodes do not answer, so the export could lack your reports; try again later")

// isWrittenBy reports whether a report has words of a user. Those about the user that others wrote do not.
func isWrittenBy(r social.Report, user string) bool {
	switch r.Kind {
	case social.ReportComplaint:
		return r.Reporter == user
	case social.ReportAppeal:
		return r.User == user
	case social.ReportSignUp:
		return r.User == user && r.Reason != ""
	}
	return false
}

// reportIDs collects the IDs of reports that a user may have written.
type reportIDs struct {
	user  string
	found map[string]bool
}

// add takes a row of a report, or of its index. That does not say whether the report is by the user or about them.
func (ids reportIDs) add(e store.Entry) error {
	if e.Key.Family == schema.FamilyReport {
		if r, err := schema.DecodeReport(e.Row); err != nil || !isWrittenBy(r, ids.user) {
			return err
		}
	}
	ids.found[schema.Last(e.Key)] = true
	return nil
}

// findReports returns the IDs of the reports that a user may have written, oldest first. Reports on others are stored
// with those accounts, so it needs all partitions.
func (s *Service) findReports(ctx context.Context, user string) ([]string, error) {
	ids := reportIDs{user, map[string]bool{}}
	// The state is part of the key. The third pass finds a report that was reopened between the first two.
	for _, state := range []string{social.ReportOpen, social.ReportResolved, social.ReportOpen} {
		if err := s.eachRow(ctx, schema.OldestReportsInSlot(user, state, "", batch), ids.add); err != nil {
			return nil, err
		}
		list := schema.ComplaintList(state, user)
		if !s.Rows.UsesIndexes() {
			list = schema.Report(state, "")
		}
		if err := s.eachListed(ctx, list, ids.add); err != nil {
			return nil, err
		}
	}
	return slices.Sorted(maps.Keys(ids.found)), nil
}

// eachListed visits the rows of all partitions whose keys are a prefix and the ID of a report.
func (s *Service) eachListed(ctx context.Context, prefix store.Key, visit func(store.Entry) error) error {
	for after := ""; ; {
		var coverage store.Coverage
		entries, err := paging.ScanPrefix(ctx, s.Rows, prefix, after, true, batch, &coverage)
		if err != nil {
			return err
		}
		if coverage.Answered < coverage.Asked {
			return errReportsUnreachable
		}
		for _, e := range entries {
			if err := visit(e); err != nil {
				return err
			}
			after = schema.Last(e.Key)
		}
		if len(entries) < batch {
			return nil
		}
	}
}

// exportReports writes those of the reports that the user has written.
func (s *Service) exportReports(ctx context.Context, out *writer, user string, ids []string) error {
	for some := range slices.Chunk(ids, batch) {
		var keys []store.Key
		for _, id := range some {
			keys = append(keys, schema.Report(social.ReportResolved, id), schema.Report(social.ReportOpen, id))
		}
		rows, err := s.Rows.GetMany(ctx, keys)
		if err != nil {
			return fmt.Errorf("read the reports of %s: %w", user, err)
		}
		logs := map[string]schema.History{}
		for states := range slices.Chunk(rows, 2) {
			i := slices.IndexFunc(states, crdt.Row.Exists)
			if i < 0 {
				continue // it was deleted with the account that it is about
			}
			if err := s.exportReport(ctx, out, user, states[i], logs); err != nil {
				return err
			}
		}
	}
	return nil
}

// exportReport keeps the audit logs that it reads in logs, by account.
func (s *Service) exportReport(
	ctx context.Context, out *writer, user string, row crdt.Row, logs map[string]schema.History,
) error {
	r, err := schema.DecodeDocument[social.Report](row) // without the fields that moderators set
	switch {
	case err != nil || !isWrittenBy(r, user):
		return err
	case r.Kind == social.ReportAppeal:
		return out.line(appealLine{typeAppeal, r.ID, r.CreatedAt, r.Against, r.Comment})
	case r.Kind == social.ReportSignUp:
		return out.line(signUpLine{typeSignUp, r.CreatedAt, r.Reason})
	}
	if _, isRead := logs[r.User]; !isRead {
		if logs[r.User], err = lookup.History(ctx, s.Rows, r.User); err != nil {
			return err
		}
	}
	r = asFiled(r, logs[r.User])
	return out.line(reportLine{
		Type: typeReport, ID: r.ID, CreatedAt: r.CreatedAt, User: r.User, Username: r.Username, Post: r.Post,
		Item: r.Item, Reason: r.Reason, Comment: r.Comment, Rules: r.Rules, Forwarded: r.Forwarded,
	})
}

// asFiled removes the reasons that moderators have given to a report. An earlier release that resolves it stores the
// latest in place of the reporter's, and moves others to the start of the comment: see schema.DecodeReport.
func asFiled(r social.Report, log schema.History) social.Report {
	for _, a := range slices.Backward(log) {
		if a.Action.Action != social.ActClassify || a.Report != r.ID {
			continue
		}
		if r.Reason == a.Reason {
			r.Reason = ""
		}
		if rest, isMoved := strings.CutPrefix(r.Comment+"\n\n", strings.TrimSpace(a.Reason)+"\n\n"); isMoved {
			r.Comment = strings.TrimSpace(rest)
		}
	}
	return r
}
