package moderation

import (
	"context"
	"errors"
	"strings"

	"grapevine/services/platform/paging"
	"grapevine/services/platform/text"
	"grapevine/services/social"
	"grapevine/store"
)

// afterAllAccounts is a cursor that sorts after every account.
const afterAllAccounts = social.RemotePrefix + "ZZZZZZZZZZZZZZZZ"

// Members lists accounts, newest first, including hidden ones. A search reads through all accounts, a
// bounded number for each page. So the account with exactly the name is looked up and comes first,
// however old it is.
func (s *Service) Members(ctx context.Context, who social.Identity, q social.MemberQuery, pageReq social.PageRequest) (page social.Page[social.User], _ store.Coverage, err error) {
	if _, err := s.staff(ctx, who, social.RoleModerator); err != nil {
		return page, store.Coverage{}, err
	}
	if pageReq, err = paging.Verify(pageReq); err != nil {
		return page, store.Coverage{}, err
	}
	filter := AccountQuery{Remote: q.Remote, Active: q.State == "active", Pending: q.State == "pending", Silenced: q.State == "silenced", Suspended: q.State == "suspended"}
	filter.Disabled, filter.Sensitive = q.State == "disabled", q.State == "sensitive"
	if q.Role != "" {
		filter.Roles = []social.Role{q.Role}
	}
	name := strings.TrimPrefix(text.Word(strings.TrimSpace(q.Name)), "@")
	exact, err := s.named(ctx, who, name)
	if err != nil {
		return page, store.Coverage{}, err
	}
	page.Items = []social.User{}
	if exact.ID != "" && (!q.Remote || social.IsRemote(exact.ID)) && filter.matches(exact) && pageReq.Cursor == "" {
		page.Items = append(page.Items, exact.User)
		if pageReq.Limit--; pageReq.Limit == 0 {
			page.Next = afterAllAccounts
			return page, store.Coverage{}, nil
		}
	}
	others, coverage, err := s.scanAccounts(ctx, filter, pageReq, func(a Account) bool {
		return a.ID != exact.ID && (strings.Contains(strings.ToLower(a.Username), name) || strings.Contains(text.Word(a.DisplayName), name))
	})
	for _, a := range others.Items {
		page.Items = append(page.Items, a.User)
	}
	page.Next = others.Next
	return page, coverage, err
}

// named returns the account with a username. It returns the zero Account if there is none, or if its
// owners cannot be reached: a list then reports that it is incomplete.
func (s *Service) named(ctx context.Context, who social.Identity, name string) (Account, error) {
	if name == "" {
		return Account{}, nil
	}
	u, _, err := s.Users.Inspect(ctx, "@"+name)
	var found []Account
	if err == nil {
		found, err = s.AccountsOf(ctx, who, u.ID)
	}
	switch {
	case err == nil && len(found) > 0:
		return found[0], nil
	case social.KindOf(err) == social.NotFound, errors.Is(err, store.ErrUnavailable):
		err = nil
	}
	return Account{}, err
}
