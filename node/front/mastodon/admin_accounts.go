package mastodon

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"grapevine/services/moderation"
	"grapevine/services/social"
)

// adminPage is the default number of accounts or reports on a page. It is also the most that services return.
const adminPage pageSize = social.MaxPage

// adminAccount is Mastodon's Admin::Account. Nobody sees email addresses, and only admins IP addresses.
type adminAccount struct {
	ID            string          `json:"id"`
	Username      string          `json:"username"`
	Domain        *string         `json:"domain"`
	CreatedAt     time.Time       `json:"created_at"`
	Email         string          `json:"email"`
	IP            *string         `json:"ip"`
	IPs           []social.UsedIP `json:"ips"`
	Locale        string          `json:"locale"`
	InviteRequest *string         `json:"invite_request"`
	Role          role            `json:"role"`
	Confirmed     bool            `json:"confirmed"` // also if it works without that
	Approved      bool            `json:"approved"`
	Disabled      bool            `json:"disabled"`
	Sensitized    bool            `json:"sensitized"`
	Silenced      bool            `json:"silenced"`
	Suspended     bool            `json:"suspended"`
	Account       *account        `json:"account"`
}

// The permissions of Mastodon that a role can have here.
const (
	viewAuditLog        = 0x4
	manageReports       = 0x10
	manageSettings      = 0x40
	manageBlocks        = 0x80
	manageTaxonomies    = 0x100
	manageAppeals       = 0x200
	manageUsers         = 0x400
	manageInvites       = 0x800
	manageRules         = 0x1000
	manageAnnouncements = 0x2000
	manageEmoji         = 0x4000
	inviteUsers         = 0x10000
	manageRoles         = 0x20000
	manageUserAccess    = 0x40000
	deleteUserData      = 0x80000

	moderatorMay = viewAuditLog | manageReports | manageTaxonomies | manageAppeals | manageUsers | manageInvites | inviteUsers | deleteUserData
	adminMay     = moderatorMay | manageSettings | manageBlocks | manageRules | manageAnnouncements | manageEmoji | manageRoles | manageUserAccess
)

func renderRole(r social.Role) role {
	may := [...]int{0, moderatorMay, adminMay}[r.Rank()]
	return role{accountRole: cmp.Or(roles[r], everyone), Permissions: strconv.Itoa(may), Highlighted: may != 0}
}

func (f *Front) adminAccountRoutes() {
	const path, read, write = " /api/v1/admin/accounts", "admin:read:accounts", "admin:write:accounts"
	f.handle("GET"+path, member, read, (*call).listAdminAccountsV1)
	f.handle("GET /api/v2/admin/accounts", member, read, (*call).listAdminAccountsV2)
	f.handle("GET"+path+"/{id}", member, read, func(c *call) (any, error) { return c.adminAccount() })
	f.handle("POST"+path+"/{id}/action", member, write, (*call).actOnAccount)
	for _, r := range []struct {
		pattern string
		act     social.Act
		on      social.Standing
	}{
		{"POST" + path + "/{id}/approve", social.ActApprove, social.Pending},
		{"POST" + path + "/{id}/reject", social.ActDelete, social.Pending},
		{"POST" + path + "/{id}/unsilence", social.ActRestore, social.Silenced},
		{"POST" + path + "/{id}/unsuspend", social.ActRestore, social.Suspended},
		{"DELETE" + path + "/{id}", social.ActDelete, social.Suspended},
	} {
		f.handle(r.pattern, member, write, func(c *call) (any, error) { return c.changeStanding(r.act, r.on) })
	}
	for verb, act := range map[string]social.Act{"enable": social.ActDisable, "unsensitive": social.ActSensitive} {
		f.handle("POST"+path+"/{id}/"+verb, member, write, func(c *call) (any, error) { return c.lift(act) })
	}
}

// accountFilters are the parameters that both versions of the list have.
type accountFilters struct {
	Username    string `param:"username"`
	DisplayName string `param:"display_name"`
	Domain      string `param:"by_domain"`
	Email       string `param:"email"`
	IP          string `param:"ip"`
}

var staffRoles = []social.Role{social.RoleModerator, social.RoleAdmin}

func (c *call) listAdminAccountsV1() (any, error) {
	var in struct {
		accountFilters
		Local      bool `param:"local"` // the default
		Remote     bool `param:"remote"`
		Active     bool `param:"active"`
		Pending    bool `param:"pending"`
		Disabled   bool `param:"disabled"`
		Silenced   bool `param:"silenced"`
		Suspended  bool `param:"suspended"`
		Sensitized bool `param:"sensitized"`
		Staff      bool `param:"staff"`
	}
	if err := c.bind(&in); err != nil {
		return nil, err
	}
	q := moderation.AccountQuery{
		Active:  in.Active || !in.Pending && !in.Silenced && !in.Suspended, // Mastodon's default in this version
		Pending: in.Pending, Silenced: in.Silenced, Suspended: in.Suspended, Remote: in.Remote, Disabled: in.Disabled, Sensitive: in.Sensitized,
	}
	if in.Staff {
		q.Roles = staffRoles
	}
	return c.listAdminAccounts(in.accountFilters, q)
}

func (c *call) listAdminAccountsV2() (any, error) {
	var in struct {
		accountFilters
		Origin      string   `param:"origin"`
		Status      string   `param:"status"`
		Permissions string   `param:"permissions"`
		RoleIDs     []string `param:"role_ids"`
		InvitedBy   string   `param:"invited_by"`
	}
	switch err := c.bind(&in); {
	case err != nil:
		return nil, err
	case !slices.Contains([]string{"", "local", "remote"}, in.Origin):
		return nil, social.InvalidField("origin", "must be local or remote")
	case !slices.Contains([]string{"", "active", "pending", "silenced", "suspended", "disabled", "sensitized"}, in.Status):
		return nil, social.InvalidField("status", "must be active, pending, disabled, silenced or suspended")
	case in.Permissions != "" && in.Permissions != "staff":
		return nil, social.InvalidField("permissions", "must be staff")
	case in.InvitedBy != "":
		return nil, social.InvalidField("invited_by", "this server does not record who invited an account; omit it")
	}
	q := moderation.AccountQuery{
		Active: in.Status == "active", Pending: in.Status == "pending", Silenced: in.Status == "silenced", Suspended: in.Status == "suspended",
		Remote: in.Origin == "remote", Nobody: in.Origin == "local" && in.Domain != "", Disabled: in.Status == "disabled", Sensitive: in.Status == "sensitized",
	}
	q.Roles = slices.DeleteFunc([]social.Role{social.RoleMember, social.RoleModerator, social.RoleAdmin}, func(r social.Role) bool {
		return in.Permissions != "" && r == social.RoleMember || len(in.RoleIDs) > 0 && !slices.Contains(in.RoleIDs, renderRole(r).ID)
	})
	return c.listAdminAccounts(in.accountFilters, q)
}

func (c *call) listAdminAccounts(in accountFilters, q moderation.AccountQuery) (any, error) {
	if in.Email != "" {
		return nil, social.InvalidField("email", "moderators do not see email addresses on this server; search by username")
	}
	q.Username, q.DisplayName, q.Domain = c.localName(in.Username), in.DisplayName, in.Domain
	q.Remote = q.Remote || q.Domain != "" || strings.Contains(q.Username, "@")
	found, err := pageByID(c, adminPage, func(a moderation.Account) string { return a.ID }, func(pageReq social.PageRequest) (social.Page[moderation.Account], error) {
		pageReq.Limit = min(pageReq.Limit, social.MaxPage)
		if in.IP != "" {
			all, err := c.f.Moderation.AccountsAt(c.ctx, c.who, in.IP, q)
			return social.Page[moderation.Account]{Items: all}, err
		}
		return c.f.Moderation.Accounts(c.ctx, c.who, q, pageReq)
	})
	if err != nil {
		return nil, err
	}
	return c.adminAccounts(found, map[string]person{})
}

// adminAccounts renders accounts in order, and adds them to people.
func (c *call) adminAccounts(found []moderation.Account, people map[string]person) ([]*adminAccount, error) {
	users := make([]social.User, len(found))
	for i, a := range found {
		users[i] = a.User
	}
	if err := c.addPeople(people, users); err != nil {
		return nil, err
	}
	all := make([]*adminAccount, len(found))
	for i, a := range found {
		username, domain, _ := strings.Cut(a.Username, "@")
		all[i] = &adminAccount{
			ID: a.ID, Username: username, Domain: nullable(domain), CreatedAt: a.CreatedAt, Locale: "en", InviteRequest: nullable(a.Request), Role: renderRole(a.Role),
			Confirmed: !a.Unconfirmed, Approved: !a.Applicant, Silenced: a.Silenced, Suspended: a.Standing == social.Suspended,
			Disabled: a.Disabled, Sensitized: a.Sensitive, IPs: append([]social.UsedIP{}, a.IPs...), Account: c.renderAccount(people[a.ID]),
		}
		if len(a.IPs) > 0 {
			all[i].IP = &a.IPs[0].IP
		}
	}
	return all, nil
}

// adminAccount returns the account in the path.
func (c *call) adminAccount() (*adminAccount, error) {
	found, err := c.f.Moderation.AccountsOf(c.ctx, c.who, c.id())
	if err != nil {
		return nil, err
	}
	if len(found) == 0 {
		return nil, social.Errorf(social.NotFound, "there is no user %.40q", c.id())
	}
	all, err := c.adminAccounts(found, map[string]person{})
	if err != nil {
		return nil, err
	}
	return all[0], nil
}

// changeStanding acts on the account in the path, which must have a standing. It returns the account or,
// if that is deleted, how it was.
func (c *call) changeStanding(act social.Act, on social.Standing) (any, error) {
	before, err := c.adminAccount()
	if err != nil || on == social.Silenced && !before.Silenced {
		return before, err
	}
	_, err = c.f.Moderation.Act(c.ctx, c.who, social.NewAction{Action: act, User: before.ID, Standing: on, ReasonOptional: true})
	if err != nil || act == social.ActDelete {
		return before, err
	}
	return c.adminAccount()
}

// lift undoes disable or sensitive for the account in the path, and returns it.
func (c *call) lift(act social.Act) (any, error) {
	a, err := c.adminAccount()
	if err != nil || act == social.ActDisable && !a.Disabled || act == social.ActSensitive && !a.Sensitized {
		return a, err
	}
	if _, err = c.f.Moderation.Act(c.ctx, c.who, social.NewAction{Action: social.ActRestore, User: a.ID, Only: act}); err != nil {
		return nil, err
	}
	return c.adminAccount()
}

func (c *call) actOnAccount() (any, error) {
	in := struct {
		Type   string `param:"type"`
		Report string `param:"report_id"`
		Preset string `param:"warning_preset_id"`
		Text   string `param:"text"`
		Email  bool   `param:"send_email_notification"`
	}{Email: true}
	if err := c.bind(&in); err != nil {
		return nil, err
	}
	target, err := c.adminAccount()
	act := map[string]social.Act{"none": social.ActWarn, "silence": social.ActSilence, "suspend": social.ActSuspend, "disable": social.ActDisable, "sensitive": social.ActSensitive}[in.Type]
	switch {
	case err != nil:
		return nil, err
	case act == "":
		return nil, social.InvalidField("type", "must be none, sensitive, disable, silence or suspend")
	case in.Preset != "":
		return nil, social.InvalidField("warning_preset_id", "this server has no warning presets; send text instead")
	}
	_, err = c.f.Moderation.Act(c.ctx, c.who, social.NewAction{
		Action: act, User: target.ID, Report: in.Report, Reason: in.Text, ReasonOptional: true, NoEmail: !in.Email,
	})
	return nil, err
}
