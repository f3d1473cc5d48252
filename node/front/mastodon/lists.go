package mastodon

import (
	"cmp"
	"context"

	"grapevine/node/apitypes"
	"grapevine/services/social"
)

func (f *Front) listRoutes() {
	f.handle("GET /api/v1/lists", member, "read:lists", func(c *call) (any, error) {
		page, err := f.Lists.List(c.ctx, c.who, social.PageRequest{Limit: social.MaxLists})
		return renderLists(page.Items, err)
	})
	f.handle("GET /api/v1/accounts/{id}/lists", member, "read:lists", func(c *call) (any, error) {
		return renderLists(f.Lists.Containing(c.ctx, c.who, c.id()))
	})
	f.handle("GET /api/v1/lists/{id}", member, "read:lists", func(c *call) (any, error) {
		return renderList(f.Lists.Get(c.ctx, c.who, c.id()))
	})
	f.handle("POST /api/v1/lists", member, "write:lists", f.createList)
	f.handle("PUT /api/v1/lists/{id}", member, "write:lists", f.updateList)
	f.handle("DELETE /api/v1/lists/{id}", member, "write:lists", func(c *call) (any, error) {
		return nil, f.Lists.Delete(c.ctx, c.who, c.id())
	})
	f.handle("GET /api/v1/lists/{id}/accounts", member, "read:lists", f.listMembers)
	f.handle("POST /api/v1/lists/{id}/accounts", member, "write:lists", changeMembers(f.Lists.Add))
	f.handle("DELETE /api/v1/lists/{id}/accounts", member, "write:lists", changeMembers(f.Lists.Remove))
}

// list is Mastodon's List.
type list struct {
	ID            string               `json:"id"`
	Title         string               `json:"title"`
	RepliesPolicy social.RepliesPolicy `json:"replies_policy"`
	Exclusive     bool                 `json:"exclusive"`
}

func renderList(l social.List, err error) (list, error) {
	if l.RepliesPolicy == social.RepliesAll {
		l.RepliesPolicy = social.RepliesFollowed // which is what its concise timeline shows
	}
	return list{ID: l.ID, Title: l.Title, RepliesPolicy: l.RepliesPolicy, Exclusive: l.Exclusive}, err
}

func renderLists(lists []social.List, err error) ([]list, error) {
	all := make([]list, len(lists))
	for i, l := range lists {
		all[i], _ = renderList(l, nil)
	}
	return all, err
}

// listPatch returns what a request sets of a list.
func (c *call) listPatch() (social.ListPatch, error) {
	var in struct {
		Title         *string               `param:"title"`
		RepliesPolicy *social.RepliesPolicy `param:"replies_policy"`
		Exclusive     *bool                 `param:"exclusive"`
	}
	err := c.bind(&in)
	if p := in.RepliesPolicy; err == nil && p != nil && (p.Validate() != nil || *p == social.RepliesAll) {
		err = social.InvalidField("replies_policy", "must be followed, list or none")
	}
	return social.ListPatch(in), err
}

func (f *Front) createList(c *call) (any, error) {
	in, err := c.listPatch()
	if err != nil {
		return nil, err
	}
	return renderList(f.Lists.Create(c.ctx, c.who, social.NewList{
		Title: *cmp.Or(in.Title, new("")), RepliesPolicy: *cmp.Or(in.RepliesPolicy, new(social.RepliesList)), Exclusive: *cmp.Or(in.Exclusive, new(false)),
		Key: c.Request.Header.Get(apitypes.HeaderIdempotency),
	}))
}

func (f *Front) updateList(c *call) (any, error) {
	patch, err := c.listPatch()
	if err != nil {
		return nil, err
	}
	if patch == (social.ListPatch{}) {
		return renderList(f.Lists.Get(c.ctx, c.who, c.id()))
	}
	return renderList(f.Lists.Update(c.ctx, c.who, c.id(), patch))
}

func (f *Front) listMembers(c *call) (any, error) {
	fetch := func(pageReq social.PageRequest) (userPage, error) {
		return f.Lists.Members(c.ctx, c.who, c.id(), pageReq)
	}
	if c.param("limit") != "0" { // 0 means all
		return c.accountList(fetch)
	}
	users, err := collect(social.MaxListMembers, fetch)
	if err != nil {
		return nil, err
	}
	return c.accounts(users)
}

func changeMembers(change func(ctx context.Context, who social.Identity, list, ref string) error) handler {
	return func(c *call) (any, error) {
		var in struct {
			IDs []string `param:"account_ids"`
		}
		if err := c.bind(&in); err != nil {
			return nil, err
		}
		if len(in.IDs) == 0 || len(in.IDs) > social.MaxListMembers {
			return nil, social.InvalidField("account_ids", "must be 1 to %d ids", social.MaxListMembers)
		}
		for _, id := range in.IDs {
			if err := change(c.ctx, c.who, c.id(), id); err != nil {
				return nil, err
			}
		}
		return nil, nil
	}
}
