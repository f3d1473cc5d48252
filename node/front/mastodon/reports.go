package mastodon

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"grapevine/services/social"
)

func (f *Front) reportRoutes() {
	f.handle("POST /api/v1/reports", member, "write:reports", f.createReport)
}

// reportDetails is what Mastodon's Report and Admin::Report share.
type reportDetails struct {
	ID            string     `json:"id"`
	ActionTaken   bool       `json:"action_taken"`
	ActionTakenAt *time.Time `json:"action_taken_at"`
	Category      string     `json:"category"`
	Comment       string     `json:"comment"`
	Forwarded     bool       `json:"forwarded"`
	CreatedAt     time.Time  `json:"created_at"`
}

// report is Mastodon's Report.
type report struct {
	reportDetails
	StatusIDs     []string `json:"status_ids"`
	RuleIDs       []string `json:"rule_ids"`
	TargetAccount *account `json:"target_account"`
}

// renderReport puts a reason in the reporter's own words before the comment.
func renderReport(r social.Report, target *account) *report {
	category, rules := social.CategoryOf(r.Reason)
	if category == "" {
		r.Comment = strings.TrimSpace(r.Reason + "\n\n" + r.Comment)
	}
	shown := &report{
		reportDetails: reportDetails{ID: r.ID, Category: cmp.Or(category, "other"), Comment: r.Comment, Forwarded: r.Forwarded, CreatedAt: r.CreatedAt},
		StatusIDs:     strings.Fields(r.Post), RuleIDs: rules, TargetAccount: target,
	}
	if r.Outcome != nil {
		shown.ActionTaken, shown.ActionTakenAt = true, &r.Outcome.CreatedAt
	}
	return shown
}

func (f *Front) createReport(c *call) (any, error) {
	var in struct {
		AccountID     string   `param:"account_id"`
		StatusIDs     []string `param:"status_ids"`
		CollectionIDs []string `param:"collection_ids"`
		RuleIDs       []string `param:"rule_ids"`
		Comment       string   `param:"comment"`
		Category      string   `param:"category"`
		Forward       bool     `param:"forward"`
		ForwardTo     []string `param:"forward_to_domains"`
	}
	switch err := c.bind(&in); {
	case err != nil:
		return nil, err
	case in.AccountID == "":
		return nil, social.InvalidField("account_id", "is required: specify the account to report")
	case len(in.CollectionIDs) > 0:
		return nil, social.InvalidField("collection_ids", "this server has no collections; omit it")
	}
	target, err := c.profileOf(in.AccountID)
	if err == nil {
		err = f.Moderation.CheckRules(c.ctx, in.RuleIDs)
	}
	if err != nil {
		return nil, err
	}
	_, domain, _ := strings.Cut(target.Acct, "@")
	filed, _, err := f.Publishing.Complain(c.ctx, c.who, social.Complaint{
		User: target.ID, Posts: in.StatusIDs, Rules: in.RuleIDs, Category: in.Category, Comment: in.Comment, Distinct: true,
		Forward: in.Forward && (len(in.ForwardTo) == 0 || slices.Contains(in.ForwardTo, domain)), // only the account's own server gets it
	})
	shown := renderReport(filed, target)
	shown.StatusIDs = in.StatusIDs // each has its own report
	return shown, err
}
