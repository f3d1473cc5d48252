package mastodon

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/services/transfer/takeover/oldids"
)

// If the community has taken over a Mastodon server, apps know that server's numbers. Requests are translated
// before a handler sees them, and replies after it has made them.

// notificationKind stands for notifications, which have no rows in services/transfer/takeover/oldids.
const notificationKind schema.ForeignKind = "notification"

// kindsByPath says what the {id} after the end of a path is. The longest match applies.
var kindsByPath = map[string]schema.ForeignKind{
	"/statuses": schema.ForeignPost, "/quotes": schema.ForeignPost, "/polls": schema.ForeignPoll, "/media": schema.ForeignMedia,
	"/accounts": schema.ForeignAccount, "/follow_requests": schema.ForeignAccount, "/suggestions": schema.ForeignAccount,
	"/relationships": schema.ForeignAccount, "/familiar_followers": schema.ForeignAccount,
	"/lists": schema.ForeignList, "/list": schema.ForeignList, "/notifications": notificationKind, "/conversations": schema.ForeignConversation,
	"/v1/filters": schema.ForeignKeyword, "/v2/filters": schema.ForeignFilter, "/keywords": schema.ForeignKeyword, "/filters/statuses": schema.ForeignFilteredPost,
	"/scheduled_statuses": schema.ForeignScheduled, "/announcements": schema.ForeignAnnouncement, "/reports": schema.ForeignReport,
	"/featured_tags": schema.ForeignFeaturedTag, "/admin/domain_blocks": schema.ForeignDomainBlock, "/admin/domain_allows": schema.ForeignDomainAllow,
}

func kindAfter(path string) (kind schema.ForeignKind) {
	longest := 0
	for end, k := range kindsByPath {
		if strings.HasSuffix(path, end) && len(end) > longest {
			kind, longest = k, len(end)
		}
	}
	return kind
}

// kindsByParam says what a parameter names. For an object, that is what its id or last_read_id names.
var kindsByParam = map[string]schema.ForeignKind{
	"account_id": schema.ForeignAccount, "account_ids": schema.ForeignAccount, "target_account_id": schema.ForeignAccount, "allowed_mentions": schema.ForeignAccount,
	"status_id": schema.ForeignPost, "status_ids": schema.ForeignPost, "in_reply_to_id": schema.ForeignPost, "quoted_status_id": schema.ForeignPost,
	"media_ids": schema.ForeignMedia, "media_attributes": schema.ForeignMedia, "keywords_attributes": schema.ForeignKeyword,
	"report_id": schema.ForeignReport, "home": schema.ForeignPost, "notifications": notificationKind,
}

// boundKind returns what the bounds of a list's pages are. It is "" if they have no ids here, as in positionRows.
func boundKind(path string) schema.ForeignKind {
	switch {
	case strings.HasSuffix(path, "/favourites"):
		return schema.ForeignLike
	case strings.HasSuffix(path, "/bookmarks"):
		return schema.ForeignBookmark
	case strings.Contains(path, "/timelines/"), strings.HasSuffix(path, "/conversations"), strings.HasSuffix(path, "/search"):
		return schema.ForeignPost
	case strings.Contains(path, "/notifications") && !strings.HasSuffix(path, "/requests"):
		return notificationKind
	case strings.Contains(path, "/admin/"), strings.HasSuffix(path, "statuses"), strings.HasSuffix(path, "/quotes"):
		return kindAfter(path)
	}
	return ""
}

// useOwnIDs replaces the numbers in the path and the parameters of a request with our ids.
func (c *call) useOwnIDs() (err error) {
	path := c.routePath()
	for _, name := range [...]string{"id", "quote"} {
		value := c.Request.PathValue(name)
		number := strings.TrimPrefix(value, ungrouped)
		if oldids.Number(number) != 0 {
			before, _, _ := strings.Cut(path, "/{"+name+"}")
			c.Request.SetPathValue(name, value[:len(value)-len(number)]+c.ownID(kindAfter(before), number, &err))
		}
	}
	for name, value := range c.params {
		switch name {
		case "max_id", "min_id", "since_id":
			c.useOwnBound(name, path, &err)
		case "id":
			c.params[name] = c.ownIDs(kindAfter(path), value, &err)
		default:
			c.params[name] = c.ownIDs(kindsByParam[name], value, &err)
		}
	}
	return err
}

func (c *call) useOwnBound(name, path string, failed *error) {
	bound := c.param(name)
	if oldids.Number(bound) == 0 || !c.f.Foreign.Takeover(c.ctx).Exists() {
		return
	}
	if kind := boundKind(path); kind != "" {
		c.params[name] = c.ownID(kind, bound, failed)
	} else if positionRows[path] == nil {
		delete(c.params, name) // the list begins again, which is better than ending early
	}
}

// ownIDs is ownID for a parameter of any shape.
func (c *call) ownIDs(kind schema.ForeignKind, value any, failed *error) any {
	if kind == "" {
		return value
	}
	switch v := value.(type) {
	case []any:
		for i := range v[:min(len(v), social.MaxListMembers)] { // no route takes more
			v[i] = c.ownIDs(kind, v[i], failed)
		}
	case *nested:
		for _, key := range v.keys[:min(len(v.keys), social.MaxListMembers)] {
			if key == "id" || key == "last_read_id" || strings.Trim(key, "0123456789") == "" {
				v.members[key] = c.ownIDs(kind, v.members[key], failed)
			}
		}
	default:
		if text, _ := scalar(v); oldids.Number(text) != 0 {
			return c.ownID(kind, text, failed)
		}
	}
	return value
}

// ownID returns our id for a number, or the number. It keeps the first error in failed.
func (c *call) ownID(kind schema.ForeignKind, number string, failed *error) (id string) {
	switch id = number; {
	case kind == "" || *failed != nil:
	case kind == notificationKind:
		id, *failed = c.f.Foreign.Notification(c.ctx, c.who.User, number)
	case kind == schema.ForeignPoll && oldids.Number(number) >= 1<<32: // see pollID
		id, *failed = c.f.Foreign.ID(c.ctx, schema.ForeignPost, number)
	default:
		id, *failed = c.f.Foreign.Bound(c.ctx, kind, number)
	}
	return id
}

// forApp returns a reply as an app gets it.
func (c *call) forApp(doc []byte) []byte {
	doc, _ = c.f.Foreign.Show(c.ctx, c.base, c.signMedia(doc)) // our own names work too
	return doc
}

// pollID returns the id of a post's poll. That is the post's, unless the poll had a number that can be read.
func (c *call) pollID(post string) string {
	if social.IsForeign(post) {
		if e, _ := c.f.Foreign.Lookup(c.ctx, schema.ForeignPost, oldids.Numbered(post)); e.Number != 0 {
			return strconv.FormatInt(e.Number, 10)
		}
	}
	return post
}

// handleDomain returns the domain in the addresses of members.
func (c *call) handleDomain() string {
	return cmp.Or(c.f.Foreign.Takeover(c.ctx).HandleDomain, c.site().Host)
}

// isNumbered reports whether the Link header of a list has the numbers of its items, as Mastodon's has.
func (c *call) isNumbered() bool {
	return !slices.Contains([]schema.ForeignKind{"", schema.ForeignLike, schema.ForeignBookmark}, boundKind(c.routePath()))
}

// routePath returns the pattern of the request's route, without its method.
func (c *call) routePath() string {
	_, path, _ := strings.Cut(c.Request.Pattern, " ")
	return path
}
