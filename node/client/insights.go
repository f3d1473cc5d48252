package client

import (
	"context"
	"net/url"

	"grapevine/services/social"
	"grapevine/store"
)

// Insights has figures of the whole community.
type Insights struct {
	social.Insights
	Coverage store.Coverage `json:"coverage" doc:"How many partitions the figures cover."`
}

// Insights counts sign-ups, active accounts, posts and follows by day, week or month. While nodes
// are still counting, its Coverage is not whole: ask again. It needs the operator token.
func (c *Client) Insights(ctx context.Context, by string) (out Insights, err error) {
	return out, c.call(ctx, "GET", "/v1/cluster/insights?by="+url.QueryEscape(by), nil, &out)
}
