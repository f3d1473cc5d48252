package main

import (
	"context"
	"errors"
	"time"

	"grapevine/node/client"
	"grapevine/node/ops/health"
)

// fetchOverview has the queried node collect the reports of all nodes over the peer links, since
// each node's API may listen only on its own loopback interface. The operator gets more detail.
func fetchOverview(c *console, wait time.Duration, operates bool) (client.Overview, error) {
	ctx, cancel := context.WithTimeout(c.ctx, wait)
	defer cancel()
	if operates {
		return c.client.Overview(ctx, false, false)
	}
	return c.client.Status(ctx)
}

// reportParts extracts one part from the report of each ring member.
func reportParts[T any](o client.Overview, part func(client.NodeReport) *T) (out []answer[T]) {
	for _, r := range o.Nodes {
		if !health.InRing(r.Member) && !r.Member.Self {
			continue
		}
		a := answer[T]{member: r.Member}
		switch said := part(r); {
		case r.Error != "":
			a.err = errors.New(r.Error)
		case said == nil:
			a.err = errors.New("no reason given")
		default:
			a.value = *said
		}
		out = append(out, a)
	}
	return out
}

func loadOf(r client.NodeReport) *client.Load { return r.Load }

func linksOf(r client.NodeReport) *client.Links { return r.Links }
