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

// maxReported bounds the posts, and the rules, of one request.
const maxReported = 20

type reportInput struct {
	AccountID string   `param:"account_id"`
	StatusIDs []string `param:"status_ids"`
	RuleIDs   []string `param:"rule_ids"`
	Comment   string   `param:"comment"`
	Category  string   `param:"category"`
}

// reason validates the input, and returns what moderators read as the reason.
func (in *reportInput) reason() (string, error) {
	if in.Category = cmp.Or(in.Category, "other"); len(in.RuleIDs) > 0 {
		in.Category = "violation"
	}
	switch {
	case in.AccountID == "":
		return "", social.InvalidField("account_id", "is required: specify the account to report")
	case !slices.Contains([]string{"spam", "legal", "violation", "other"}, in.Category):
		return "", social.InvalidField("category", "must be spam, legal, violation or other")
	case len(in.StatusIDs) > maxReported:
		return "", social.InvalidField("status_ids", "must be at most %d", maxReported)
	case len(in.RuleIDs) > maxReported || slices.ContainsFunc(in.RuleIDs, func(id string) bool { return len(id) > 2 }):
		return "", social.InvalidField("rule_ids", "must be at most %d ids from /api/v1/instance/rules", maxReported)
	case len(in.RuleIDs) > 0:
		return "violation of rule " + strings.Join(in.RuleIDs, ", "), nil
	}
	return in.Category, nil
}

// createReport files a report for each post, since moderators decide on one at a time, or else one for the account.
func (f *Front) createReport(c *call) (any, error) {
	var in reportInput
	if err := c.bind(&in); err != nil {
		return nil, err
	}
	reason, err := in.reason()
	if err != nil {
		return nil, err
	}
	target, err := c.profileOf(in.AccountID)
	if err != nil {
		return nil, err
	}
	posts, err := f.Posts.Views(c.ctx, c.who, in.StatusIDs)
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(posts, func(p *social.Post) bool { return p == nil || p.Author != target.ID }) {
		return nil, social.Errorf(social.NotFound, "status_ids must be posts of the account that you report")
	}
	var filed social.Report
	for i := range max(len(posts), 1) {
		n := social.NewReport{User: target.ID, Reason: reason, Comment: in.Comment}
		if i < len(posts) && posts[i].RepostOf == "" { // reporting a repost would accuse the original's author
			n.Post = posts[i].ID
		}
		if filed, err = f.Publishing.Report(c.ctx, c.who, n); err != nil {
			return nil, err
		}
	}
	return report{
		ID: filed.ID, Category: in.Category, Comment: filed.Comment, CreatedAt: filed.CreatedAt,
		StatusIDs: in.StatusIDs, RuleIDs: in.RuleIDs, TargetAccount: target,
	}, nil
}
