package client

import (
	"context"
	"io"
	"net/http"

	"grapevine/services/social"
)

const communityPath = "/v1/community"

// Community returns the community's name, description, rules, contact and picture. It needs no token.
func (c *Client) Community(ctx context.Context) (out social.Community, err error) {
	return out, c.call(ctx, "GET", communityPath, nil, &out)
}

// DescribeCommunity changes them, with the token of an admin or the operator.
func (c *Client) DescribeCommunity(ctx context.Context, in social.CommunityPatch) (out social.Community, err error) {
	return out, c.call(ctx, "PATCH", communityPath, in, &out)
}

// SetCommunityPicture uploads the community's picture, with the token of an admin or the operator.
func (c *Client) SetCommunityPicture(ctx context.Context, picture io.Reader) (social.Community, error) {
	return upload[social.Community](ctx, c, http.MethodPut, communityPath+"/picture", picture)
}

// RemoveCommunityPicture removes that picture.
func (c *Client) RemoveCommunityPicture(ctx context.Context) error {
	return c.call(ctx, "DELETE", communityPath+"/picture", nil, nil)
}
