package client

import (
	"context"
	"io"
	"net/url"
	"time"

	"grapevine/services/social"
)

// Links makes the node measure the connection to every other. It needs the operator
// token.
func (c *Client) Links(ctx context.Context) (out Links, err error) {
	return out, c.call(ctx, "GET", "/v1/cluster/links", nil, &out)
}

// Load returns the node's load metrics. Hot keys are included only with the operator
// token.
func (c *Client) Load(ctx context.Context) (out Load, err error) {
	return out, c.call(ctx, "GET", "/v1/cluster/load", nil, &out)
}

// Explain returns the copies that all owners have of a user, a post or a name, or of a
// relation: FOLLOWER:FOLLOWEE or POST:READER.
func (c *Client) Explain(ctx context.Context, id string) (out Explanation, err error) {
	return out, c.call(ctx, "GET", "/v1/cluster/explain/"+url.PathEscape(id), nil, &out)
}

// Metrics returns the node's metrics in the text format of Prometheus. The caller closes
// the reader. It needs a token as Status does.
func (c *Client) Metrics(ctx context.Context) (io.ReadCloser, error) {
	resp, err := c.open(ctx, "GET", "/metrics", nil)
	if err != nil {
		return nil, err
	}
	return resp.Body, nil
}

// Health returns the node's report on itself. It needs a token as Status does.
func (c *Client) Health(ctx context.Context) (out Health, err error) {
	return out, c.call(ctx, "GET", "/v1/cluster/health", nil, &out)
}

// ReadyOptions says what a node is to be ready for.
type ReadyOptions struct {
	ForRestart bool // the next node of a rolling restart may be stopped
}

// Ready returns nil if the node serves, and a *Problem with the reason if it runs but
// does not serve.
func (c *Client) Ready(ctx context.Context, o ReadyOptions) error {
	path := "/readyz"
	if o.ForRestart {
		path += "?for=restart"
	}
	return c.call(ctx, "GET", path, nil, nil)
}

// Overview makes the node gather the reports of all nodes. With partitions, the reports
// list the partitions that each node holds; with digest, also digests, for which the
// nodes read all their rows. It needs the operator token.
func (c *Client) Overview(ctx context.Context, partitions, digest bool) (out Overview, err error) {
	q := url.Values{}
	if partitions || digest {
		q.Set("partitions", "true")
	}
	if digest {
		q.Set("digest", "true")
	}
	return out, c.call(ctx, "GET", "/v1/cluster/overview?"+q.Encode(), nil, &out)
}

// Status makes the node gather the reports of all nodes, without the operator-only parts: links,
// settings, hot keys, and partition contents. It needs the monitoring token or the operator's.
func (c *Client) Status(ctx context.Context) (out Overview, err error) {
	return out, c.call(ctx, "GET", "/v1/cluster/status", nil, &out)
}

// History makes the node query all nodes for their load in the past hour, day or week. Only steps
// that ended later than after are included. It needs the operator token.
func (c *Client) History(ctx context.Context, span string, after time.Time) (out History, err error) {
	q := url.Values{"span": {span}}
	if !after.IsZero() {
		q.Set("after", after.UTC().Format(time.RFC3339))
	}
	return out, c.call(ctx, "GET", "/v1/cluster/history?"+q.Encode(), nil, &out)
}

// Events makes the node collect the events that all nodes have observed, latest first. It needs the
// operator token.
func (c *Client) Events(ctx context.Context) ([]Event, error) {
	page, err := list[Event](ctx, c, "/v1/cluster/events", social.PageRequest{})
	return page.Items, err
}

// Insights counts sign-ups, active accounts, posts and follows by day, week or month. While nodes
// are still counting, its Coverage is incomplete: call it again. It needs the operator token.
func (c *Client) Insights(ctx context.Context, by string) (out Insights, err error) {
	return out, c.call(ctx, "GET", "/v1/cluster/insights?by="+url.QueryEscape(by), nil, &out)
}
