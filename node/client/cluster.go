package client

import (
	"context"
	"net/url"

	"grapevine/services/social"
)

// Members returns the nodes that the node has seen and not forgotten.
func (c *Client) Members(ctx context.Context) ([]Member, error) {
	page, err := list[Member](ctx, c, "/v1/cluster/members", social.PageRequest{})
	return page.Items, err
}

// Ring returns the node's ring view.
func (c *Client) Ring(ctx context.Context) (out Ring, err error) {
	return out, c.call(ctx, "GET", "/v1/cluster/ring", nil, &out)
}

// Partitions returns all partitions. With digest, the node reads all its rows to compute
// the digests.
func (c *Client) Partitions(ctx context.Context, digest bool) ([]Partition, error) {
	path := "/v1/cluster/partitions"
	if digest {
		path += "?digest=true"
	}
	page, err := list[Partition](ctx, c, path, social.PageRequest{})
	return page.Items, err
}

// Locate returns the location of an id, an @name or a key.
func (c *Client) Locate(ctx context.Context, key string) (out Locate, err error) {
	return out, c.call(ctx, "GET", "/v1/cluster/locate?key="+url.QueryEscape(key), nil, &out)
}

// SetFaults replaces the faults of the node's links to its peers. It needs the
// operator token and a node that runs with --unsafe-faults.
func (c *Client) SetFaults(ctx context.Context, f Faults) error {
	f.Block = append([]string{}, f.Block...)
	return c.call(ctx, "POST", "/v1/unsafe/faults", f, nil)
}

// CancelLeave keeps the node in the ring if it is still waiting to leave, and fails with 409 if it
// has left. It needs the operator token.
func (c *Client) CancelLeave(ctx context.Context) (out Departure, err error) {
	return out, c.call(ctx, "DELETE", "/v1/cluster/leave", nil, &out)
}

// RenewCertificate makes the cluster order a new certificate, with a new key, and returns the one
// that will be replaced. It needs the operator token, and fails with 409 without --acme.
func (c *Client) RenewCertificate(ctx context.Context) (out Certificate, err error) {
	return out, c.call(ctx, "POST", "/v1/cluster/certificate/renew", nil, &out)
}

// ConfirmCluster tells a node that the cluster which it has started is intended, whatever other
// nodes call it. It needs the operator token.
func (c *Client) ConfirmCluster(ctx context.Context) error {
	return c.call(ctx, "POST", "/v1/cluster/confirm", nil, nil)
}

// Leave makes the node hand its data to the others and leave the ring. Its process exits
// when they have everything. Leave needs the operator token.
func (c *Client) Leave(ctx context.Context) (out Departure, err error) {
	return out, c.call(ctx, "POST", "/v1/cluster/leave", nil, &out)
}

// RemovalOptions says what the removal of a node may cost.
type RemovalOptions struct {
	// AcceptLoss allows it to drop the last copy of a partition. That partition is then unavailable until one of
	// its disks returns, or StartEmpty is called.
	AcceptLoss bool
}

func (o RemovalOptions) query() string {
	if o.AcceptLoss {
		return "?accept_loss=true"
	}
	return ""
}

// Forget removes a node that will not return, given its id or short id. The other owners
// restore its copies. Data that only that node had is lost, unless it returns after all.
// Forget needs the operator token, and fails with 409 if the node is alive or may have the last copy of a partition.
func (c *Client) Forget(ctx context.Context, node string, o RemovalOptions) (out Departure, err error) {
	return out, c.call(ctx, "POST", "/v1/cluster/forget/"+url.PathEscape(node)+o.query(), nil, &out)
}

// ChangeRing starts to change the number of copies. Until that is done, the new number is Ring.NextCopies.
// It needs the operator token.
func (c *Client) ChangeRing(ctx context.Context, patch RingPatch) (out Ring, err error) {
	return out, c.call(ctx, "PATCH", "/v1/cluster/ring", patch, &out)
}

// StartEmpty serves the lost partitions again, without their data, and closes sign-up. It needs the operator
// token, and fails with 409 while a member does not answer.
func (c *Client) StartEmpty(ctx context.Context) (out Loss, err error) {
	return out, c.call(ctx, "POST", "/v1/cluster/start-empty", nil, &out)
}

// Repair makes the node compare its data with all other nodes at once, instead of one
// after another. It needs the operator token.
func (c *Client) Repair(ctx context.Context) error {
	return c.call(ctx, "POST", "/v1/cluster/repair", nil, nil)
}

// Plan returns the data that changes to the ring would move. It changes nothing.
func (c *Client) Plan(ctx context.Context, ch RingChanges) (out Plan, err error) {
	q := url.Values{"add": ch.Add, "remove": ch.Remove, "weight": ch.Weight, "zone": ch.Zone}
	return out, c.call(ctx, "GET", "/v1/cluster/plan?"+q.Encode(), nil, &out)
}
