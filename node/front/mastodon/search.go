package mastodon

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"grapevine/services/federation"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/social"
)

func (f *Front) searchRoutes() {
	f.handle("GET /api/v2/search", viewer, "read:search", f.search).resolves = true
	f.handle("GET /api/v1/accounts/search", member, "read:accounts", func(c *call) (any, error) {
		var in searchInput
		if err := c.bind(&in); err != nil {
			return nil, err
		}
		in.Type = "accounts"
		if found, isFinal, err := c.resolveRemote(in); isFinal || err != nil {
			return found.Accounts, err
		}
		return c.findAccounts(in, accountPage)
	}).resolves = true
}

type searchInput struct {
	paging
	Query     string `param:"q"`
	Type      string `param:"type"`
	Following bool   `param:"following"`
	AccountID string `param:"account_id"`
	// Resolve asks other servers for an address or a URL.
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
	found, isFinal, err := c.resolveRemote(in)
	if isFinal || err != nil {
		return found, err
	}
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
		if id, err = c.f.Foreign.ID(c.ctx, schema.ForeignPost, id); err != nil {
			return found, err
		}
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

// resolveRemote finds the account or post at an address or a URL, if the input asks for that. isFinal is
// set if there is one. A server that does not answer has no match, as in Mastodon.
func (c *call) resolveRemote(in searchInput) (found searchResults, isFinal bool, _ error) {
	if in.Resolve == nil || !*in.Resolve || c.who.Anonymous() || in.Following || !federation.IsResolvable(in.Query) || c.f.Federation.IsOff(c.ctx) {
		return found, false, nil
	}
	if _, isMember := text.LocalName(strings.TrimSpace(in.Query), c.site().Host); isMember { // who may have opted out of search
		return found, false, nil
	}
	resolved, err := c.f.Federation.Resolve(c.ctx, c.who, in.Query)
	offset, _ := strconv.Atoi(c.param("offset"))
	switch _, isRemote := errors.AsType[*social.RetryError](err); {
	case isRemote:
		return found, false, nil
	case err != nil:
		return found, false, unlessNoMatch(err)
	case offset > 0:
	case resolved.User != nil && cmp.Or(in.Type, "accounts") == "accounts":
		found.Accounts = make([]*account, 1)
		found.Accounts[0], err = c.account(*resolved.User)
	case resolved.Post != nil && cmp.Or(in.Type, "statuses") == "statuses":
		found.Statuses, err = c.statuses([]*social.Post{resolved.Post})
	}
	return found, true, err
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
	if name == "" {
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
