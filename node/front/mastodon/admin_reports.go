package mastodon

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"grapevine/services/moderation"
	"grapevine/services/platform/text"
	"grapevine/services/social"
)

// adminReport is Mastodon's Admin::Report.
type adminReport struct {
	reportDetails
	UpdatedAt     time.Time     `json:"updated_at"`
	Account       *adminAccount `json:"account"`
	TargetAccount *adminAccount `json:"target_account"`
	Assigned      *adminAccount `json:"assigned_account"`
	ActionTakenBy *adminAccount `json:"action_taken_by_account"`
	Statuses      []*status     `json:"statuses"`
	Rules         []rule        `json:"rules"`
}

func (f *Front) adminReportRoutes() {
	const path, read, write = " /api/v1/admin/reports", "admin:read:reports", "admin:write:reports"
	f.handle("GET"+path, member, read, (*call).listAdminReports)
	f.handle("GET"+path+"/{id}", member, read, (*call).adminReport)
	for _, method := range updates {
		f.handle(method+path+"/{id}", member, write, func(c *call) (any, error) { return c.changeReport(c.classification) })
	}
	for verb, act := range map[string]social.Act{
		"assign_to_self": social.ActAssign, "unassign": social.ActUnassign, "resolve": social.ActDismiss, "reopen": social.ActReopen,
	} {
		f.handle("POST"+path+"/{id}/"+verb, member, write, func(c *call) (any, error) {
			return c.changeReport(func(r social.Report) (social.NewAction, error) {
				if act == social.ActDismiss && r.State == social.ReportResolved || act == social.ActReopen && r.State == social.ReportOpen {
					return social.NewAction{}, nil
				}
				return social.NewAction{Action: act}, nil
			})
		})
	}
}

func (c *call) listAdminReports() (any, error) {
	var in struct {
		Resolved bool   `param:"resolved"`
		Reporter string `param:"account_id"`
		Target   string `param:"target_account_id"`
	}
	if err := c.bind(&in); err != nil {
		return nil, err
	}
	q := moderation.ComplaintQuery{State: social.ReportOpen, Reporter: in.Reporter, User: in.Target}
	if in.Resolved {
		q.State = social.ReportResolved
	}
	found, err := pageByID(c, adminPage, func(r social.Report) string { return r.ID }, func(pageReq social.PageRequest) (social.Page[social.Report], error) {
		pageReq.Limit = min(pageReq.Limit, social.MaxPage)
		return c.f.Moderation.Complaints(c.ctx, c.who, q, pageReq)
	})
	if err != nil {
		return nil, err
	}
	return c.adminReports(found)
}

// adminReport returns the report in the path.
func (c *call) adminReport() (any, error) {
	r, err := c.f.Moderation.Complaint(c.ctx, c.who, c.id())
	if err != nil {
		return nil, err
	}
	all, err := c.adminReports([]social.Report{r})
	if err != nil {
		return nil, err
	}
	return all[0], nil
}

// changeReport performs the action, if any, that choose returns for the report in the path. It returns the report.
func (c *call) changeReport(choose func(social.Report) (social.NewAction, error)) (any, error) {
	if err := c.f.Moderation.ActOnComplaint(c.ctx, c.who, c.id(), choose); err != nil {
		return nil, err
	}
	return c.adminReport()
}

// classification returns the action that gives a report the requested category and rules.
func (c *call) classification(r social.Report) (social.NewAction, error) {
	var in struct {
		Category string    `param:"category"`
		Rules    *[]string `param:"rule_ids"`
	}
	if err := c.bind(&in); err != nil || in.Category == "" && in.Rules == nil {
		return social.NewAction{}, err
	}
	category, rules := social.CategoryOf(r.Reason)
	switch {
	case in.Rules != nil:
		rules = *in.Rules
		if len(rules) > 0 && in.Category != "" && in.Category != "violation" {
			return social.NewAction{}, social.InvalidField("rule_ids", "must be empty unless the category is violation")
		}
	case in.Category != "violation":
		rules = nil
	}
	reason, err := social.Complaint{Category: cmp.Or(in.Category, category), Rules: rules}.Reason()
	return social.NewAction{Action: social.ActClassify, Reason: reason}, cmp.Or(err, c.f.Moderation.CheckRules(c.ctx, rules))
}

// adminReports renders reports in order.
func (c *call) adminReports(found []social.Report) ([]*adminReport, error) {
	posts, err := c.reportedPosts(found)
	if err != nil {
		return nil, err
	}
	people, err := c.peopleIn(posts)
	if err != nil {
		return nil, err
	}
	if people == nil {
		people = map[string]person{}
	}
	accounts, err := c.accountsIn(found, people)
	if err != nil {
		return nil, err
	}
	all := make([]*adminReport, len(found))
	for i, r := range found {
		plain := renderReport(r, nil)
		all[i] = &adminReport{
			reportDetails: plain.reportDetails, UpdatedAt: *cmp.Or(plain.ActionTakenAt, &r.CreatedAt),
			Account: accounts[r.Reporter], TargetAccount: accounts[r.User], Assigned: accounts[r.Assignee],
		}
		for _, cited := range r.Rules {
			if cited.Text != "" {
				all[i].Rules = append(all[i].Rules, rule{ID: strconv.Itoa(cited.Number), Text: cited.Text})
			}
		}
		if r.Outcome != nil {
			all[i].ActionTakenBy = accounts[r.Outcome.Moderator]
		}
		if s := c.renderStatus(posts[i], people); s != nil {
			all[i].Statuses = []*status{s}
		}
	}
	return all, nil
}

// reportedPosts returns the post of each report, or nil. For one that the moderator cannot see, it is
// the text that the open report has kept.
func (c *call) reportedPosts(found []social.Report) ([]*social.Post, error) {
	var ids []string
	for _, r := range found {
		ids = append(ids, strings.Fields(r.Post)...)
	}
	seen, err := c.f.Posts.Views(c.ctx, c.who, ids)
	if err != nil {
		return nil, err
	}
	posts := make([]*social.Post, len(found))
	for i, r := range found {
		if r.Post != "" {
			posts[i], seen = seen[0], seen[1:]
		}
		// The copy stands in for a post that is hidden, deleted or edited since, and for anything else that is not in the account.
		if (posts[i] == nil || posts[i].UpdatedAt().After(r.CreatedAt)) && len(r.Text)+len(r.Media) > 0 && !r.Profile {
			id := cmp.Or(r.Post, r.Message, r.ID)
			posts[i] = &social.Post{
				ID: id, Author: r.User, CreatedAt: social.TimeOf(id), Visibility: social.Followers,
				Text: r.Text, HTML: r.HTML, Entities: text.Resolve(text.Entities(r.Text), nil),
			}
		}
	}
	return posts, nil
}

// accountsIn renders the accounts that reports name, by id, and adds them to people. A report outlives its
// reporter, and apps require one, so a deleted reporter gets a placeholder.
func (c *call) accountsIn(reports []social.Report, people map[string]person) (map[string]*adminAccount, error) {
	var ids []string
	for _, r := range reports {
		if ids = append(ids, r.User, r.Reporter, r.Assignee); r.Outcome != nil {
			ids = append(ids, r.Outcome.Moderator)
		}
	}
	found, err := c.f.Moderation.AccountsOf(c.ctx, c.who, ids...)
	if err != nil {
		return nil, err
	}
	for _, r := range reports {
		for _, id := range []string{r.User, r.Reporter} {
			if !slices.ContainsFunc(found, func(a moderation.Account) bool { return a.ID == id }) {
				name := "deleted"
				if id == r.User {
					name = r.Username
				}
				found = append(found, moderation.Account{User: social.User{ID: id, Username: name, DisplayName: "Deleted account", CreatedAt: social.TimeOf(id)}})
			}
		}
	}
	all, err := c.adminAccounts(found, people)
	byID := make(map[string]*adminAccount, len(all))
	for _, a := range all {
		byID[a.ID] = a
	}
	return byID, err
}
