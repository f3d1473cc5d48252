package main

import (
	"context"
	"errors"
	"net/http"
	"time"

	"grapevine/node/client"
	"grapevine/node/ops/health"
)

// look has the asked node gather the reports of all nodes over the links between them,
// since the API of each may listen on the loopback of its own machine. An operator sees
// more.
func look(c *console, wait time.Duration, operates bool) (client.Overview, error) {
	ctx, cancel := context.WithTimeout(c.ctx, wait)
	defer cancel()
	if operates {
		return c.client.Overview(ctx, false, false)
	}
	o, err := c.client.Status(ctx)
	if client.StatusOf(err) == http.StatusNotFound { // an earlier build
		return lookAtEach(c.ctx, c.client, wait)
	}
	return o, err
}

// lookAtEach asks every node over its own API.
func lookAtEach(ctx context.Context, c *client.Client, wait time.Duration) (o client.Overview, err error) {
	answers, err := everyone(ctx, c, wait, func(ctx context.Context, c *client.Client) (r client.NodeReport, err error) {
		h, err := c.Health(ctx)
		if err != nil {
			return r, err
		}
		l, err := c.Load(ctx)
		return client.NodeReport{Health: &h, Load: &l}, err
	}, func(r client.NodeReport) string {
		if r.Health == nil {
			return ""
		}
		return r.Health.Node
	})
	if err != nil {
		return o, err
	}
	if o.Ring, err = c.Ring(ctx); err != nil {
		return o, err
	}
	members := make([]client.Member, 0, len(answers))
	for _, a := range answers {
		members = append(members, a.member)
	}
	for _, a := range answers {
		r := a.said
		if a.err != nil {
			r = client.NodeReport{Error: a.err.Error()}
		}
		if r.Member = a.member; a.member.Self {
			r.Sees = health.Contacts(members)
		}
		o.Nodes = append(o.Nodes, r)
	}
	o.Verdict = health.Of(reportsOf(o))
	return o, nil
}

// reportsOf returns the input of health.Of, as far as an overview has it.
func reportsOf(o client.Overview) health.Reports {
	s := health.Reports{Ring: o.Ring}
	for _, r := range o.Nodes {
		s.Nodes = append(s.Nodes, health.ViewOf(r))
	}
	return s
}

// told returns a part of the report of each member of the ring.
func told[T any](o client.Overview, part func(client.NodeReport) *T) (out []answer[T]) {
	for _, r := range o.Nodes {
		if !health.Counts(r.Member) && !r.Member.Self {
			continue
		}
		a := answer[T]{member: r.Member}
		switch said := part(r); {
		case r.Error != "":
			a.err = errors.New(r.Error)
		case said == nil:
			a.err = errors.New("no reason given")
		default:
			a.said = *said
		}
		out = append(out, a)
	}
	return out
}

func loadOf(r client.NodeReport) *client.Load { return r.Load }

func linksOf(r client.NodeReport) *client.Links { return r.Links }
