package mastodon

import (
	"time"

	"grapevine/services/social"
)

func (f *Front) reportRoutes() {
	f.handle("POST /api/v1/reports", member, "write:reports", f.createReport)
}

// report is Mastodon's Report.
type report struct {
	ID            string     `json:"id"`
	ActionTaken   bool       `json:"action_taken"`
	ActionTakenAt *time.Time `json:"action_taken_at"`
	Category      string     `json:"category"`
	Comment       string     `json:"comment"`
	Forwarded     bool       `json:"forwarded"`
	CreatedAt     time.Time  `json:"created_at"`
	StatusIDs     []string   `json:"status_ids"`
	RuleIDs       []string   `json:"rule_ids"`
	TargetAccount *account   `json:"target_account"`
}

func (f *Front) createReport(c *call) (any, error) {
	var in struct {
		AccountID string   `param:"account_id"`
		StatusIDs []string `param:"status_ids"`
		RuleIDs   []string `param:"rule_ids"`
		Comment   string   `param:"comment"`
		Category  string   `param:"category"`
	}
	if err := c.bind(&in); err != nil {
		return nil, err
	}
	if in.AccountID == "" {
		return nil, social.InvalidField("account_id", "is required: specify the account to report")
	}
	target, err := c.profileOf(in.AccountID)
	if err != nil {
		return nil, err
	}
	filed, category, err := f.Publishing.Complain(c.ctx, c.who, social.Complaint{
		User: target.ID, Posts: in.StatusIDs, Rules: in.RuleIDs, Category: in.Category, Comment: in.Comment,
	})
	return report{
		ID: filed.ID, Category: category, Comment: filed.Comment, CreatedAt: filed.CreatedAt,
		StatusIDs: in.StatusIDs, RuleIDs: in.RuleIDs, TargetAccount: target,
	}, err
}
