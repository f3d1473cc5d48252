package mastodon

import (
	"context"
	"net/url"
	"strings"

	"grapevine/services/social"
)

func (f *Front) accountRoutes() {
	f.signUpRoutes()
	f.handle("GET /api/v1/accounts", visitor, "read:accounts", f.getAccounts)
	f.handle("GET /api/v1/accounts/{id}", visitor, "read:accounts", f.getAccount)
	f.handle("GET /api/v1/accounts/lookup", visitor, "read:accounts", f.lookUpAccount)
	f.handle("GET /api/v1/directory", visitor, "read:accounts", f.directory)
}

// userPage is a page of users, as services return it.
type userPage = social.Page[social.User]

// accountList answers with a page of a list of accounts, newest account first.
func (c *call) accountList(fetch func(social.PageRequest) (userPage, error)) ([]*account, error) {
	if c.hasPosition() {
		return c.accountsByPosition(fetch)
	}
	users, err := pageByID(c, accountPage, func(u social.User) string { return u.ID }, func(pageReq social.PageRequest) (userPage, error) {
		pageReq.NewestFirst = true
		return fetch(pageReq)
	})
	if err != nil {
		return nil, err
	}
	return c.accounts(users)
}

// accountsOf lists the accounts related to the post or account in the path, as the viewer sees
// them.
func accountsOf(list func(context.Context, social.Identity, string, social.PageRequest) (userPage, error)) handler {
	return func(c *call) (any, error) {
		return c.accountList(func(pageReq social.PageRequest) (userPage, error) { return list(c.ctx, c.who, c.id(), pageReq) })
	}
}

func (f *Front) getAccount(c *call) (any, error) { return c.profileOf(c.id()) }

func (f *Front) lookUpAccount(c *call) (any, error) {
	acct, err := c.text("acct")
	if err != nil {
		return nil, err
	}
	return c.profileOf("@" + c.localName(acct))
}

// profileOf renders the user of a ref, an id or @name.
func (c *call) profileOf(ref string) (*account, error) {
	u, err := c.f.Users.Get(c.ctx, ref)
	if err != nil {
		return nil, err
	}
	return c.account(u)
}

// localName returns the username in a handle such as @ada or ada@example.org. Another server's
// domain is kept, since it is part of a remote account's username.
func (c *call) localName(handle string) string {
	handle = strings.TrimPrefix(strings.TrimSpace(handle), "@")
	name, domain, _ := strings.Cut(handle, "@")
	if base, err := url.Parse(c.base); err == nil && (domain == "" || strings.EqualFold(domain, base.Host) || strings.EqualFold(domain, base.Hostname()) || strings.EqualFold(domain, c.handleDomain())) {
		return name
	}
	return handle
}

func (f *Front) getAccounts(c *call) (any, error) {
	ids, err := c.ids()
	if err != nil {
		return nil, err
	}
	users, err := f.Users.ByID(c.ctx, ids)
	if err != nil {
		return nil, err
	}
	return c.accounts(users)
}
