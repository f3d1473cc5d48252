package client

import (
	"context"
	"net/url"

	"grapevine/node/apitypes"
)

// The types of the cluster secret. Their comments are in node/apitypes.

type (
	Secret     = apitypes.Secret
	Rotation   = apitypes.Rotation
	NewSecret  = apitypes.NewSecret
	Unreadable = apitypes.Unreadable
)

// RevokeNode is like Forget, but also bars the node's identity for good, even if it is running.
func (c *Client) RevokeNode(ctx context.Context, node string, o RemovalOptions) (out Departure, err error) {
	return out, c.call(ctx, "POST", "/v1/cluster/revoke/"+url.PathEscape(node)+o.query(), nil, &out)
}

// Secret describes the cluster secret, without revealing it. It needs the operator token.
func (c *Client) Secret(ctx context.Context) (out Secret, err error) {
	return out, c.call(ctx, "GET", "/v1/cluster/secret", nil, &out)
}

// RotateSecret begins to change the cluster secret. Follow its progress with Secret, and with the
// operator token of the new secret.
func (c *Client) RotateSecret(ctx context.Context, in NewSecret) (out Secret, err error) {
	return out, c.call(ctx, "POST", "/v1/cluster/secret/rotate", in, &out)
}
