package mastodon

import (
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

// list is Mastodon's List. A list shows all replies of its members; "followed" is the closest
// replies policy.
type list struct {
	ID            string `json:"id"`
	Title         string `json:"title"`
	RepliesPolicy string `json:"replies_policy"`
	Exclusive     bool   `json:"exclusive"`
}

func renderList(l social.List, err error) (list, error) {
	return list{ID: l.ID, Title: l.Title, RepliesPolicy: "followed"}, err
}

func renderLists(lists []social.List, err error) ([]list, error) {
	all := make([]list, len(lists))
	for i, l := range lists {
		all[i], _ = renderList(l, nil)
	}
	return all, err
}

// listTitle returns the title that a request gives a list. Apps always send a replies_policy, so that is ignored.
func (c *call) listTitle() (string, error) {
	var in struct {
		Title     string `param:"title"`
		Exclusive bool   `param:"exclusive"`
	}
	err := c.bind(&in)
	if err == nil && in.Exclusive {
		err = unsupported("hiding a list's members from the home timeline")
	}
	return in.Title, err
}

func (f *Front) createList(c *call) (any, error) {
	title, err := c.listTitle()
	if err != nil {
		return nil, err
	}
	return renderList(f.Lists.Create(c.ctx, c.who, social.NewList{Title: title, Key: c.Request.Header.Get(apitypes.HeaderIdempotency)}))
}

func (f *Front) updateList(c *call) (any, error) {
	title, err := c.listTitle()
	if err != nil {
		return nil, err
	}
	if c.params["title"] == nil {
		return renderList(f.Lists.Get(c.ctx, c.who, c.id()))
	}
	return renderList(f.Lists.Rename(c.ctx, c.who, c.id(), title))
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
