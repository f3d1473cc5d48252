package moderation

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"grapevine/crdt"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/paging"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/social"
	"grapevine/store"
)

// Account is an account as moderators see it. They do not see its email address or its logins.
type Account struct {
	social.User
	Silenced  bool            // also while it is suspended
	Request   string          // the reason for joining, if its sign-up needed approval
	Applicant bool            // it awaits that
	IPs       []social.UsedIP // only for admins
}

// AccountQuery selects accounts. The zero value selects all members.
type AccountQuery struct {
	Active, Pending, Silenced, Suspended bool // Active means neither pending nor suspended
	Disabled, Sensitive                  bool
	Roles                                []social.Role // if not nil, only accounts with one of these
	Username, DisplayName                string        // how the names begin, ignoring case
	Remote                               bool          // accounts of other servers instead of members
	Domain                               string        // if not empty, only accounts of this server
	Nobody                               bool          // selects no account
}

func (q AccountQuery) matches(a Account) bool {
	return (!q.Active || !a.Standing.Hidden()) && (!q.Silenced || a.Silenced) && (!q.Disabled || a.Disabled) && (!q.Sensitive || a.Sensitive) &&
		(!q.Pending || a.Standing == social.Pending) && (!q.Suspended || a.Standing == social.Suspended) &&
		(q.Roles == nil || slices.ContainsFunc(q.Roles, func(r social.Role) bool { return r.Rank() == a.Role.Rank() })) &&
		(q.Domain == "" || a.isOn(q.Domain)) &&
		a.hasName(q.Username) && strings.HasPrefix(strings.ToLower(a.DisplayName), strings.ToLower(q.DisplayName))
}

// hasName reports whether a username begins with a prefix, whichever way its domain is written.
func (a Account) hasName(prefix string) bool {
	name, prefix := strings.ToLower(a.Username), text.Username(prefix)
	return strings.HasPrefix(name, prefix) || strings.HasPrefix(text.UnicodeAddress(name), prefix)
}

// isOn reports whether a domain is the host of a remote account, or the one in its address.
func (a Account) isOn(domain string) bool {
	domain, _ = text.ASCIIHost(domain)
	return a.Origin != nil && (a.Origin.Domain == domain || strings.HasSuffix(a.Username, "@"+domain))
}

func decodeAccount(id string, row crdt.Row) (Account, error) {
	u, err := schema.InspectUser(id, row)
	return Account{User: u, Silenced: schema.IsSet(row, schema.FieldSilenced), Applicant: schema.IsSet(row, schema.FieldPending)}, err
}

// Accounts lists accounts, newest first, including hidden ones.
func (s *Service) Accounts(ctx context.Context, who social.Identity, q AccountQuery, pageReq social.PageRequest) (social.Page[Account], error) {
	by, err := s.staff(ctx, who, social.RoleModerator)
	if err != nil || q.Nobody {
		return social.Page[Account]{}, err
	}
	page, _, err := s.scanAccounts(ctx, q, pageReq, func(Account) bool { return true })
	if err != nil {
		return page, err
	}
	return page, cmp.Or(s.addRequests(ctx, page.Items), s.addIPs(ctx, by, page.Items))
}

// list returns the name of a schema.AccountList that has all selected accounts, or "".
func (q AccountQuery) list() string {
	switch domain, _ := text.ASCIIHost(q.Domain); {
	case q.Roles != nil && !slices.ContainsFunc(q.Roles, func(r social.Role) bool { return r.Rank() == 0 }):
		return schema.StaffList
	case q.Pending:
		return string(social.Pending)
	case q.Domain != "":
		return "@" + domain
	case q.Silenced:
		return string(social.Silenced)
	case q.Suspended:
		return string(social.Suspended)
	}
	return ""
}

// scanAccounts returns a page of those accounts of all partitions that match both q and a function. It reads a bounded number
// of accounts, so the page of a search by name can be short or empty and still have a next one.
func (s *Service) scanAccounts(ctx context.Context, q AccountQuery, pageReq social.PageRequest, matches func(Account) bool) (social.Page[Account], store.Coverage, error) {
	decode := func(e store.Entry) (Account, error) { return decodeAccount(e.Key.Sort, e.Row) }
	hidden := func(a Account) bool { return !q.matches(a) || !matches(a) }
	if list := q.list(); list != "" && s.Rows.UsesIndexes() {
		return paging.Listed(ctx, s.Rows, schema.AccountList(list, q.Remote), pageReq, schema.User, decode, hidden)
	}
	return paging.Index(ctx, accountIndex{s.Rows, q.Remote}, schema.User(""), pageReq, decode, hidden)
}

// accountIndex narrows scans of all accounts to the members or to the remote accounts, which sort after
// them. So a page of one kind never has to read through the other.
type accountIndex struct {
	store.Rows
	remote bool
}

func (x accountIndex) ScanIndex(ctx context.Context, r store.IndexRange) ([]store.Entry, store.Coverage, error) {
	switch {
	case r.Reverse && !x.remote:
		r.After = min(r.After, social.RemotePrefix)
	case !r.Reverse && x.remote:
		r.After = max(r.After, social.RemotePrefix)
	}
	entries, coverage, err := x.Rows.ScanIndex(ctx, r)
	return slices.DeleteFunc(entries, func(e store.Entry) bool { return social.IsRemote(e.Key.Sort) != x.remote }), coverage, err
}

// AccountsOf returns the accounts with some ids, including hidden ones. It omits those that do not exist.
func (s *Service) AccountsOf(ctx context.Context, who social.Identity, ids ...string) (found []Account, _ error) {
	by, err := s.staff(ctx, who, social.RoleModerator)
	if err != nil {
		return nil, err
	}
	var keys []store.Key
	for _, id := range slices.Compact(slices.Sorted(slices.Values(ids))) {
		if _, ok := social.SlotOf(id); ok {
			keys = append(keys, schema.User(id))
		}
	}
	rows, err := consistency.GetConfirmed(ctx, s.Rows, keys...)
	if err != nil {
		return nil, fmt.Errorf("read %d accounts: %w", len(keys), err)
	}
	for i, row := range rows {
		if !row.Exists() {
			continue
		}
		a, err := decodeAccount(keys[i].Sort, row)
		if err != nil {
			return nil, err
		}
		found = append(found, a)
	}
	return found, cmp.Or(s.addRequests(ctx, found), s.addIPs(ctx, by, found))
}

// addRequests sets Request from the reports of sign-ups, which have the ids of their accounts.
func (s *Service) addRequests(ctx context.Context, accounts []Account) error {
	keys := make([]store.Key, len(accounts))
	for i, a := range accounts {
		if keys[i] = schema.Report(social.ReportResolved, a.ID); a.Applicant {
			keys[i] = schema.Report(social.ReportOpen, a.ID)
		}
	}
	rows, err := s.Rows.GetMany(ctx, keys)
	if err != nil {
		return fmt.Errorf("read %d sign-ups: %w", len(keys), err)
	}
	for i, row := range rows {
		if r, err := schema.DecodeReport(row); err == nil {
			accounts[i].Request = r.Reason
		}
	}
	return nil
}
