package mastodon

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"time"

	"grapevine/services/social"
)

func (f *Front) tagRoutes() {
	f.handle("GET /api/v1/tags/{id}", visitor, "read:statuses", func(c *call) (any, error) { return c.namedTag(nil) })
	f.handle("POST /api/v1/tags/{id}/follow", member, "write:follows", func(c *call) (any, error) {
		return c.namedTag(f.Posts.FollowTag)
	}).idempotent()
	f.handle("POST /api/v1/tags/{id}/unfollow", member, "write:follows", func(c *call) (any, error) {
		return c.namedTag(f.Posts.UnfollowTag)
	}).idempotent()
	f.handle("GET /api/v1/followed_tags", member, "read:follows", f.followedTags)
	f.featuredTagRoutes()
}

// tag is Mastodon's Tag. Its id is its name.
type tag struct {
	ID        string   `json:"id"`
	Name      string   `json:"name"`
	URL       string   `json:"url"`
	History   []tagDay `json:"history"`
	Following bool     `json:"following"`
	Featuring bool     `json:"featuring"`
}

// tagDay is the use of a hashtag on one day. Mastodon sends these numbers as strings.
type tagDay struct {
	Day      string `json:"day"`
	Uses     string `json:"uses"`
	Accounts string `json:"accounts"`
}

// tags renders folded hashtags in their order.
func (c *call) tags(names []string) ([]tag, error) {
	followed, err := c.f.Posts.TagSpellings(c.ctx, c.who)
	if unlessUnavailable(err) != nil {
		return nil, err
	}
	featured, err := c.f.Posts.Featuring(c.ctx, c.who)
	if unlessUnavailable(err) != nil {
		return nil, err
	}
	histories, err := c.f.Trends.Histories(c.ctx, names)
	if unlessUnavailable(err) != nil {
		return nil, err
	}
	today := c.f.Now().UTC().Truncate(24 * time.Hour)
	all := make([]tag, len(names))
	for i, name := range names {
		all[i] = tag{ID: name, Name: cmp.Or(followed[name], name), URL: c.tagURL(name), Following: followed[name] != "", Featuring: slices.Contains(featured, name)}
		for ago, n := range histories[i] {
			all[i].History = append(all[i].History, tagDay{unixText(today.AddDate(0, 0, -ago)), strconv.Itoa(n.Posts), strconv.Itoa(n.Authors)})
		}
	}
	return all, nil
}

func unixText(t time.Time) string { return strconv.FormatInt(t.Unix(), 10) }

// namedTag answers with the hashtag in the path, after applying action to it unless that is nil.
// Every valid hashtag exists, whether or not it has been used.
func (c *call) namedTag(action func(context.Context, social.Identity, string) error) (any, error) {
	name := social.FoldTag(c.id())
	if name == "" {
		return nil, social.Errorf(social.NotFound, "%.70q is not a hashtag", c.id())
	}
	if action != nil {
		if err := action(c.ctx, c.who, c.id()); err != nil {
			return nil, err
		}
	}
	all, err := c.tags([]string{name})
	if err != nil {
		return nil, err
	}
	return all[0], nil
}

// followedTags lists them alphabetically. The bounds of a page are names.
func (f *Front) followedTags(c *call) (any, error) {
	p, err := c.paging(social.MaxFollowedTags)
	if err != nil {
		return nil, err
	}
	names, err := f.Posts.FollowedTags(c.ctx, c.who)
	if err != nil {
		return nil, err
	}
	if c.hasPosition() {
		if names, err = c.namesByPosition(social.MaxFollowedTags, names); err != nil {
			return nil, err
		}
		return c.tags(names)
	}
	before := cmp.Or(p.MinID, p.SinceID)
	names = slices.DeleteFunc(names, func(name string) bool { return name <= p.MaxID || before != "" && name >= before })
	more := len(names) > p.Limit
	if more && p.MinID != "" {
		names = names[len(names)-p.Limit:]
	}
	if names = names[:min(len(names), p.Limit)]; more {
		c.link(names[len(names)-1], names[0])
	} else if len(names) > 0 {
		c.link("", names[0])
	}
	return c.tags(names)
}
