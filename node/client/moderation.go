package client

import (
	"context"
	"net/url"
	"strconv"

	"grapevine/services/social"
)

// All but Report, Appeal and Settings need the token of a moderator, an admin or the operator.

const moderationPath = "/v1/moderation/"

// Report reports a post or an account to the moderators.
func (c *Client) Report(ctx context.Context, in social.NewReport) (out social.Report, err error) {
	return out, c.call(ctx, "POST", "/v1/reports", in, &out)
}

// Appeal appeals a moderation action. For a suspended account, use a client without a token.
func (c *Client) Appeal(ctx context.Context, in Appeal) (out social.Report, err error) {
	return out, c.call(ctx, "POST", "/v1/appeals", in, &out)
}

// Reports lists the reports in a state, ReportOpen or ReportResolved, newest first.
func (c *Client) Reports(ctx context.Context, state string, page social.PageRequest) (out Gathered[social.Report], err error) {
	q := pageValues(page)
	q.Set("state", state)
	return out, c.call(ctx, "GET", moderationPath+"reports?"+q.Encode(), nil, &out)
}

// Moderate acts on a post, an account or a report.
func (c *Client) Moderate(ctx context.Context, in social.NewAction) (out social.Action, err error) {
	return out, c.call(ctx, "POST", moderationPath+"actions", in, &out, HeaderIdempotency, in.Key)
}

// ModerateReports acts on up to 100 reports. It can fail for some of them without returning an error.
func (c *Client) ModerateReports(ctx context.Context, in social.NewBulkAction) (out ReportResults, err error) {
	return out, c.call(ctx, "POST", moderationPath+"reports/actions", in, &out, HeaderIdempotency, in.Key)
}

// PlanPurge says what Moderate would destroy with the action purge.
func (c *Client) PlanPurge(ctx context.Context, in social.NewAction) (out social.PurgePlan, err error) {
	q := url.Values{
		"report": {in.Report}, "post": {in.Post}, "object": {in.Object}, "user": {in.User}, "media": {in.Media},
		"profile": {strconv.FormatBool(in.Profile)},
	}
	return out, c.call(ctx, "GET", moderationPath+"purge-plan?"+q.Encode(), nil, &out)
}

// Staff lists the moderators and admins, all on one page.
func (c *Client) Staff(ctx context.Context) (social.Page[social.User], error) {
	return list[social.User](ctx, c, moderationPath+"staff", social.PageRequest{})
}

func inspectedPath(ref string) string { return moderationPath + "users/" + url.PathEscape(ref) }

// ReportsAbout is like Reports, for one account.
func (c *Client) ReportsAbout(ctx context.Context, ref, state string, page social.PageRequest) (out social.Page[social.Report], err error) {
	q := pageValues(page)
	q.Set("state", state)
	return out, c.call(ctx, "GET", inspectedPath(ref)+"/reports?"+q.Encode(), nil, &out)
}

// AuditLogOf is like AuditLog, for the actions on one account.
func (c *Client) AuditLogOf(ctx context.Context, ref string, page social.PageRequest) (social.Page[social.Action], error) {
	return list[social.Action](ctx, c, inspectedPath(ref)+"/log", page)
}

// ModerationNotes lists the moderators' notes on an account, newest first, all on one page.
func (c *Client) ModerationNotes(ctx context.Context, ref string) (social.Page[social.ModerationNote], error) {
	return list[social.ModerationNote](ctx, c, inspectedPath(ref)+"/notes", social.PageRequest{})
}

// AddModerationNote adds a note on an account.
func (c *Client) AddModerationNote(ctx context.Context, ref string, in social.NewModerationNote) (out social.ModerationNote, err error) {
	return out, c.call(ctx, "POST", inspectedPath(ref)+"/notes", in, &out, HeaderIdempotency, in.Key)
}

// RemoveModerationNote deletes a note on an account.
func (c *Client) RemoveModerationNote(ctx context.Context, ref, id string) error {
	return c.call(ctx, "DELETE", inspectedPath(ref)+"/notes/"+url.PathEscape(id), nil, nil)
}

// AuditLog lists moderation actions, newest first.
func (c *Client) AuditLog(ctx context.Context, page social.PageRequest) (out Gathered[social.Action], err error) {
	return out, c.call(ctx, "GET", moderationPath+"log"+pageQuery(page), nil, &out)
}

// InspectUsers lists accounts, newest first, including hidden ones. A page can be empty and still have a next one.
func (c *Client) InspectUsers(ctx context.Context, in social.MemberQuery, page social.PageRequest) (out Gathered[social.User], err error) {
	q := pageValues(page)
	for name, value := range map[string]string{"q": in.Name, "state": in.State, "role": string(in.Role)} {
		if value != "" {
			q.Set(name, value)
		}
	}
	if in.Remote {
		q.Set("origin", "remote")
	}
	return out, c.call(ctx, "GET", moderationPath+"users?"+q.Encode(), nil, &out)
}

// InspectUser returns an account, even if it is suspended or awaiting approval.
func (c *Client) InspectUser(ctx context.Context, ref string) (out social.User, err error) {
	return out, c.call(ctx, "GET", inspectedPath(ref), nil, &out)
}

// InspectPosts lists the posts of an account, even if it is silenced or suspended.
func (c *Client) InspectPosts(ctx context.Context, ref string, page social.PageRequest) (social.Page[social.Post], error) {
	return list[social.Post](ctx, c, inspectedPath(ref)+"/posts", page)
}

// SetRole gives an account a role.
func (c *Client) SetRole(ctx context.Context, ref string, role social.Role) (out social.User, err error) {
	return out, c.call(ctx, "PUT", userPath(ref)+"/role", NewRole{Role: role}, &out)
}

// GiveResetCode emails a code for ResetPassword to an account or, if that is impossible, returns it.
func (c *Client) GiveResetCode(ctx context.Context, ref string, how StaffReset) (out ResetCode, err error) {
	q := url.Values{"two_factor": {strconv.FormatBool(how.TwoFactor)}}
	if how.ShowCode {
		q.Set("show_code", "true")
	}
	return out, c.call(ctx, "POST", inspectedPath(ref)+"/reset?"+q.Encode(), nil, &out)
}

// Settings returns the sign-up policy and the restrictions on new accounts.
func (c *Client) Settings(ctx context.Context) (out social.Settings, err error) {
	return out, c.call(ctx, "GET", moderationPath+"settings", nil, &out)
}

// ChangeSettings updates the settings that Settings returns.
func (c *Client) ChangeSettings(ctx context.Context, in social.SettingsPatch) (out social.Settings, err error) {
	return out, c.call(ctx, "PATCH", moderationPath+"settings", in, &out)
}

// Filters lists the words and links that are blocked or held, all on one page.
func (c *Client) Filters(ctx context.Context) (social.Page[social.Filter], error) {
	return list[social.Filter](ctx, c, moderationPath+"filters", social.PageRequest{})
}

// AddFilter blocks words or links, or holds posts that contain them.
func (c *Client) AddFilter(ctx context.Context, in social.NewFilter) (out social.Filter, err error) {
	return out, c.call(ctx, "POST", moderationPath+"filters", in, &out)
}

// RemoveFilter removes a filter.
func (c *Client) RemoveFilter(ctx context.Context, id string) error {
	return c.call(ctx, "DELETE", moderationPath+"filters/"+url.PathEscape(id), nil, nil)
}

// Invites lists the invitations, newest first.
func (c *Client) Invites(ctx context.Context, page social.PageRequest) (out Gathered[social.Invite], err error) {
	return out, c.call(ctx, "GET", moderationPath+"invites"+pageQuery(page), nil, &out)
}

// Invite creates an invitation.
func (c *Client) Invite(ctx context.Context, in social.NewInvite) (out social.Invite, err error) {
	return out, c.call(ctx, "POST", moderationPath+"invites", in, &out, HeaderIdempotency, in.Key)
}

// EndInvite ends an invitation.
func (c *Client) EndInvite(ctx context.Context, code string) error {
	return c.call(ctx, "DELETE", moderationPath+"invites/"+url.PathEscape(code), nil, nil)
}

// OpenReports counts the reports that wait for a moderator, up to 100.
func (c *Client) OpenReports(ctx context.Context) (out Unread, err error) {
	return out, c.call(ctx, "GET", "/v1/moderation/queue", nil, &out)
}
