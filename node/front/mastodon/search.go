package mastodon

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"grapevine/services/social"
)

func (f *Front) searchRoutes() {
	f.handle("GET /api/v2/search", visitor, "read:search", f.search)
	f.handle("GET /api/v1/accounts/search", member, "read:accounts", func(c *call) (any, error) {
		var in searchInput
		if err := c.bind(&in); err != nil {
			return nil, err
		}
		return c.findAccounts(in, accountPage)
	})
}

type searchInput struct {
	paging
	Query     string `param:"q"`
	Type      string `param:"type"`
	Following bool   `param:"following"`
	AccountID string `param:"account_id"`
	// Resolve applies to URLs. There are no other servers to ask for an account.
	Resolve *bool `param:"resolve"`
	// OnlyReviewed excludes nothing, because hashtags need no review.
	OnlyReviewed bool `param:"exclude_unreviewed"`
}

// searchResults is Mastodon's Search.
type searchResults struct {
	Accounts []*account `json:"accounts"`
	Statuses []*status  `json:"statuses"`
	Hashtags []tag      `json:"hashtags"`
}

func (f *Front) search(c *call) (any, error) {
	var in searchInput
	err := c.bind(&in)
	switch in.Query = strings.TrimSpace(in.Query); {
	case err != nil:
		return nil, err
	case !slices.Contains([]string{"", "accounts", "statuses", "hashtags"}, in.Type):
		return nil, social.InvalidField("type", "must be accounts, statuses or hashtags")
	}
	if path, ours := strings.CutPrefix(in.Query, c.base+"/@"); ours && (in.Resolve == nil || *in.Resolve) {
		return c.resolve(path, in.Type)
	}
	var found searchResults
	wanted := func(kind string) bool { return err == nil && (in.Type == "" || in.Type == kind) }
	if wanted("accounts") {
		found.Accounts, err = c.findAccounts(in, statusPage)
	}
	if wanted("statuses") {
		found.Statuses, err = c.findStatuses(in)
	}
	if wanted("hashtags") {
		found.Hashtags, err = c.findTags(in)
	}
	return found, err
}

// resolve finds the profile or post at a URL, given the part of its path after the @, if it is of
// the wanted type.
func (c *call) resolve(path, wanted string) (found searchResults, err error) {
	if name, id, _ := strings.Cut(path, "/"); id != "" && cmp.Or(wanted, "statuses") == "statuses" {
		var s *status
		if s, err = c.statusByID(id); err == nil {
			found.Statuses = []*status{s}
		}
	} else if id == "" && cmp.Or(wanted, "accounts") == "accounts" {
		var a *account
		if a, err = c.profileOf("@" + name); err == nil {
			found.Accounts = []*account{a}
		}
	}
	return found, unlessNoMatch(err)
}

// unlessNoMatch drops the error of a query that can match nothing. Apps search for all three types
// while the user types, so a query is often incomplete or meant for another type.
func unlessNoMatch(err error) error {
	if kind := social.KindOf(err); kind == social.Invalid || kind == social.NotFound {
		return nil
	}
	return err
}

func (c *call) findAccounts(in searchInput, size pageSize) ([]*account, error) {
	name := c.localName(in.Query)
	if name == "" || strings.Contains(name, "@") { // of another server
		return nil, nil
	}
	users, err := pageByOffset(c, size, func(pageReq social.PageRequest) (userPage, error) {
		return c.f.Search.UsersByName(c.ctx, c.who, name, in.Following, pageReq)
	})
	if err != nil {
		return nil, err
	}
	return c.accounts(users)
}

// findStatuses finds posts, newest first as in Mastodon.
func (c *call) findStatuses(in searchInput) ([]*status, error) {
	if in.Query == "" {
		return nil, nil
	}
	query, above, below := social.Search{Query: in.Query, Author: in.AccountID, Order: social.NewestFirst}, "", lastID
	if in.MaxID != "" {
		below = idAtOrAbove(in.MaxID)
	}
	if below != lastID {
		query.Until = social.TimeOf(below).Add(time.Millisecond)
	}
	if lower := cmp.Or(in.MinID, in.SinceID); lower != "" {
		above = idAtOrBelow(lower)
		query.Since = social.TimeOf(above)
	}
	posts, err := pageByOffset(c, statusPage, func(pageReq social.PageRequest) (postPage, error) {
		found, _, err := c.f.Search.Posts(c.ctx, c.who, query, pageReq)
		page := postPage{Next: found.Next}
		for _, hit := range found.Items {
			if above < hit.Post.ID && hit.Post.ID < below {
				page.Items = append(page.Items, hit.Post)
			}
		}
		return page, unlessNoMatch(err)
	})
	if err != nil {
		return nil, err
	}
	return c.statuses(posts)
}

func (c *call) findTags(in searchInput) ([]tag, error) {
	found, err := pageByOffset(c, statusPage, func(pageReq social.PageRequest) (social.Page[social.TagFinding], error) {
		page, _, err := c.f.Search.Tags(c.ctx, social.Search{Query: in.Query}, pageReq)
		return page, unlessNoMatch(err)
	})
	if err != nil {
		return nil, err
	}
	names := make([]string, len(found))
	for i, t := range found {
		names[i] = t.Tag
	}
	return c.tags(names)
}
