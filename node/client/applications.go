package client

import (
	"context"

	"grapevine/services/social"
)

const applicationKeysPath = "/v1/cluster/application-keys"

// CreateApplicationKey creates a key for the change feed. The key itself appears only in this
// reply. It needs the operator token.
func (c *Client) CreateApplicationKey(ctx context.Context, in NewApplicationKey) (out ApplicationKey, err error) {
	return out, c.call(ctx, "POST", applicationKeysPath, in, &out)
}

// ApplicationKeys lists the keys that the cluster has created or seen. It needs the operator token.
func (c *Client) ApplicationKeys(ctx context.Context) (out social.Page[ApplicationKey], err error) {
	return out, c.call(ctx, "GET", applicationKeysPath, nil, &out)
}

// RevokeApplicationKeys revokes keys on all nodes, and returns those of them that are known. It needs
// the operator token.
func (c *Client) RevokeApplicationKeys(ctx context.Context, in KeyRevocation) (out social.Page[ApplicationKey], err error) {
	return out, c.call(ctx, "POST", applicationKeysPath+"/revoke", in, &out)
}
