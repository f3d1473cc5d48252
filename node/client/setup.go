package client

import (
	"context"

	"grapevine/node/apitypes"
)

// The types of setting up a cluster. Their comments are in node/apitypes.

type (
	ClusterSettings      = apitypes.ClusterSettings
	ClusterSettingsPatch = apitypes.ClusterSettingsPatch
	TestEmail            = apitypes.TestEmail
	NewJoinToken         = apitypes.NewJoinToken
	JoinToken            = apitypes.JoinToken
)

// ClusterSettings returns the settings that are stored in the cluster. It needs the operator token.
func (c *Client) ClusterSettings(ctx context.Context) (out ClusterSettings, err error) {
	return out, c.call(ctx, "GET", "/v1/cluster/settings", nil, &out)
}

// ChangeClusterSettings changes some of them, and returns them all. It needs the operator token.
func (c *Client) ChangeClusterSettings(ctx context.Context, patch ClusterSettingsPatch) (out ClusterSettings, err error) {
	return out, c.call(ctx, "PATCH", "/v1/cluster/settings", patch, &out)
}

// SendTestEmail has the node send an email at once. It needs the operator token.
func (c *Client) SendTestEmail(ctx context.Context, to string) error {
	return c.call(ctx, "POST", "/v1/cluster/test-email", TestEmail{To: to}, nil)
}

// CreateJoinToken returns a token with which one machine joins the cluster. It needs the operator token.
func (c *Client) CreateJoinToken(ctx context.Context, in NewJoinToken) (out JoinToken, err error) {
	return out, c.call(ctx, "POST", "/v1/cluster/join-tokens", in, &out)
}
