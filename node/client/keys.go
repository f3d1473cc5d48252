package client

import (
	"context"
	"net/url"

	"grapevine/services/social"
)

// CreateAccessKey creates an object store key for the client's account. Its secret appears only in
// this reply.
func (c *Client) CreateAccessKey(ctx context.Context, in NewAccessKey) (out social.AccessKey, err error) {
	return out, c.call(ctx, "POST", keysPath, in, &out, HeaderIdempotency, in.Key)
}

// AccessKeys lists the access keys of the client's account.
func (c *Client) AccessKeys(ctx context.Context) (out social.Page[social.AccessKey], err error) {
	return out, c.call(ctx, "GET", keysPath, nil, &out)
}

// RevokeAccessKey revokes an access key of the client's account.
func (c *Client) RevokeAccessKey(ctx context.Context, accessKey string) error {
	return c.call(ctx, "DELETE", keysPath+"/"+url.PathEscape(accessKey), nil, nil)
}

const keysPath = "/v1/users/" + Me + "/keys"
