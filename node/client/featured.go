package client

import (
	"context"
	"net/url"

	"grapevine/services/social"
)

// FeaturedTag is a hashtag that an account shows on its profile.
type FeaturedTag = social.FeaturedTag

// FeaturedTags lists the hashtags that an account features, most used first and all on one page.
func (c *Client) FeaturedTags(ctx context.Context, ref string) (social.Page[social.FeaturedTag], error) {
	return list[social.FeaturedTag](ctx, c, userPath(ref)+"/featured-tags", social.PageRequest{})
}

// FeatureTag shows a hashtag on the profile of the client's account.
func (c *Client) FeatureTag(ctx context.Context, tag string) error {
	return c.call(ctx, "PUT", "/v1/featured-tags/"+url.PathEscape(tag), nil, nil)
}

// UnfeatureTag undoes FeatureTag.
func (c *Client) UnfeatureTag(ctx context.Context, tag string) error {
	return c.call(ctx, "DELETE", "/v1/featured-tags/"+url.PathEscape(tag), nil, nil)
}
