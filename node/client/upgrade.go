package client

import (
	"context"

	"grapevine/node/apitypes"
)

// Upgrade is the state of an upgrade, as in Health.
type Upgrade = apitypes.Upgrade

// FinalizeUpgrade enables the features of the nodes' build. No node can go back to the previous release
// afterwards. It needs the operator token.
func (c *Client) FinalizeUpgrade(ctx context.Context) (out Upgrade, err error) {
	return out, c.call(ctx, "POST", "/v1/cluster/upgrade/finalize", nil, &out)
}
