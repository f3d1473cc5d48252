package client

import (
	"context"
	"io"
	"net/http"

	"grapevine/node/apitypes"
	"grapevine/services/social"
)

const communityPath = "/v1/community"

// Community returns the community's name, description, rules, contact and image. It needs no token.
func (c *Client) Community(ctx context.Context) (out social.Community, err error) {
	return out, c.call(ctx, "GET", communityPath, nil, &out)
}

// DescribeCommunity updates the community's details. It needs an admin's or the operator's token.
func (c *Client) DescribeCommunity(ctx context.Context, in social.CommunityPatch) (out social.Community, err error) {
	return out, c.call(ctx, "PATCH", communityPath, in, &out)
}

type (
	// CommunityImage names one of a community's images.
	CommunityImage = social.CommunityImage
	// IconForm is a way of drawing a community's icon or logo.
	IconForm = social.IconForm
	// AdminOverview is what admins see of the cluster.
	AdminOverview = apitypes.AdminOverview
	// ActivityWeek counts what members have done in a week.
	ActivityWeek = apitypes.ActivityWeek
)

// The images of a community.
const (
	CommunityPicture = social.CommunityPicture
	CommunityLogo    = social.CommunityLogo
	CommunityIcon    = social.CommunityIcon
)

// The forms of an icon.
const (
	IconHeading  = social.IconHeading
	IconTab      = social.IconTab
	IconSmall    = social.IconSmall
	IconLarge    = social.IconLarge
	IconMaskable = social.IconMaskable
)

// SetCommunityImage uploads one of the community's images. It needs an admin's or the operator's token.
func (c *Client) SetCommunityImage(ctx context.Context, which CommunityImage, image io.Reader) (social.Community, error) {
	return upload[social.Community](ctx, c, http.MethodPut, communityPath+"/"+string(which), image)
}

// RemoveCommunityImage removes one of them.
func (c *Client) RemoveCommunityImage(ctx context.Context, which CommunityImage) error {
	return c.call(ctx, "DELETE", communityPath+"/"+string(which), nil, nil)
}

// AdminOverview returns the health and the activity of the community. It needs an admin's or the operator's token.
func (c *Client) AdminOverview(ctx context.Context) (out AdminOverview, err error) {
	return out, c.call(ctx, "GET", "/v1/moderation/overview", nil, &out)
}
