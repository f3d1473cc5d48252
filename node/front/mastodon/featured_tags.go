package mastodon

import (
	"errors"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"grapevine/services/social"
)

func (f *Front) featuredTagRoutes() {
	f.handle("GET /api/v1/accounts/{id}/featured_tags", visitor, "read:accounts", func(c *call) (any, error) { return c.featuredTags(c.id()) })
	f.handle("GET /api/v1/featured_tags", member, "read:accounts", func(c *call) (any, error) { return c.featuredTags(c.who.User) })
	f.handle("POST /api/v1/featured_tags", member, "write:accounts", f.featureTag)
	f.handle("DELETE /api/v1/featured_tags/{id}", member, "write:accounts", func(c *call) (any, error) {
		return nil, f.Posts.UnfeatureTag(c.ctx, c.who, c.id())
	})
	f.handle("GET /api/v1/featured_tags/suggestions", member, "read:accounts", func(c *call) (any, error) {
		names, err := f.Posts.TagsToFeature(c.ctx, c.who)
		if err != nil {
			return nil, err
		}
		return c.tags(names)
	})
	f.handle("POST /api/v1/tags/{id}/feature", member, "write:accounts", func(c *call) (any, error) {
		return c.namedTag(f.Posts.FeatureTag)
	}).idempotent()
	f.handle("POST /api/v1/tags/{id}/unfeature", member, "write:accounts", func(c *call) (any, error) {
		return c.namedTag(f.Posts.UnfeatureTag)
	}).idempotent()
}

// featuredTag is Mastodon's FeaturedTag. Its id is the folded hashtag.
type featuredTag struct {
	ID            string  `json:"id"`
	Name          string  `json:"name"`
	URL           string  `json:"url"`
	StatusesCount string  `json:"statuses_count"`
	LastStatusAt  *string `json:"last_status_at"`
}

// featuredTags renders the hashtags that an account features.
func (c *call) featuredTags(ref string) ([]featuredTag, error) {
	u, err := c.f.Users.Get(c.ctx, ref)
	if err != nil {
		return nil, err
	}
	featured, err := c.f.Posts.FeaturedTags(c.ctx, c.who, u.ID)
	all := make([]featuredTag, len(featured))
	for i, t := range featured {
		all[i] = featuredTag{ID: c.f.Foreign.Shown(c.ctx, u.ID, t.Tag), Name: t.Name, URL: c.profileURL(u.Username) + "/tagged/" + url.PathEscape(t.Tag), StatusesCount: strconv.Itoa(t.Posts)}
		if t.LastPostAt != nil {
			all[i].LastStatusAt = new(t.LastPostAt.Format(time.DateOnly))
		}
	}
	return all, err
}

func (f *Front) featureTag(c *call) (any, error) {
	name := strings.TrimSpace(c.param("name"))
	if err := f.Posts.FeatureTag(c.ctx, c.who, name); err != nil {
		if e, ok := errors.AsType[*social.Error](err); ok && e.Field == "tag" {
			return nil, social.InvalidField("name", "%s", e.Detail)
		}
		return nil, err
	}
	all, err := c.featuredTags(c.who.User)
	if err != nil {
		return nil, err
	}
	at := slices.IndexFunc(all, func(t featuredTag) bool { return social.FoldTag(t.Name) == social.FoldTag(name) })
	if at < 0 {
		return nil, social.Errorf(social.Conflict, "the hashtag was removed meanwhile; feature it again")
	}
	return all[at], nil
}
