package mastodon

import (
	"slices"

	"grapevine/services/social"
)

// activePosts is the number of recent public posts that decide which accounts are active.
const activePosts = 200

// directory lists the discoverable accounts: the authors of the latest public posts, unless the order
// is new, and then the others, newest first.
func (f *Front) directory(c *call) (any, error) {
	var in struct {
		Order string `param:"order"`
		Local bool   `param:"local"` // it lists only members anyway
	}
	var active []social.User
	err := c.bind(&in)
	switch {
	case err != nil, in.Order == "new":
	case in.Order == "" || in.Order == "active":
		active, err = c.latestAuthors()
	default:
		err = social.InvalidField("order", "must be active or new")
	}
	if err != nil {
		return nil, err
	}
	users, err := pageByOffset(c, accountPage, func(pageReq social.PageRequest) (userPage, error) {
		page, _, err := f.Users.List(c.ctx, pageReq)
		if err != nil {
			return page, err
		}
		page.Items = slices.DeleteFunc(page.Items, func(u social.User) bool {
			return slices.ContainsFunc(active, func(a social.User) bool { return a.ID == u.ID })
		})
		if pageReq.Cursor == "" {
			page.Items = slices.Concat(active, page.Items)
		}
		page.Items, err = f.Graph.Discoverable(c.ctx, c.who, page.Items)
		return page, err
	})
	if err != nil {
		return nil, err
	}
	return c.accounts(users)
}

// latestAuthors returns the members who wrote the latest public posts, most recent first.
func (c *call) latestAuthors() ([]social.User, error) {
	posts, err := collect(activePosts, func(pageReq social.PageRequest) (postPage, error) {
		page, _, err := c.f.Timelines.Public(c.ctx, c.who, social.PostFilter{Local: true}, pageReq)
		return page, err
	})
	if err != nil {
		return nil, err
	}
	var ids []string
	for _, p := range posts {
		if !slices.Contains(ids, p.Author) {
			ids = append(ids, p.Author)
		}
	}
	return c.f.Users.GetMany(c.ctx, ids)
}
