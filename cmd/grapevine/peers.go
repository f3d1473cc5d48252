package main

import (
	"cmp"
	"fmt"

	"grapevine/node/client"
)

type peersVerb struct {
	operator `embed:""`
	watching `embed:""`
}

// Help implements kong.HelpProvider.
func (peersVerb) Help() string {
	return `The node that answers is marked with *. With the operator token, RTT is the round-trip time from it to
each other node, and CLOCK is how far the other's clock is ahead of its own.

  grapevine peers --data /var/lib/grapevine
  grapevine peers --node http://10.0.0.7:7400 --secret-file secret
  grapevine peers -o json | jq -r '.[] | select(.alive | not) | .id'`
}

func (v *peersVerb) Run(c *console) error {
	within, measures, err := v.withToken(c)
	if err != nil {
		return err
	}
	return v.run(within, func(c *console) error { return listPeers(c, measures) })
}

func listPeers(c *console, measures bool) error {
	members, err := c.client.Members(c.ctx)
	if err != nil {
		return c.withAdvice(err)
	}
	var measured client.Links
	if measures {
		if measured, err = c.client.Links(c.ctx); err != nil {
			return c.withAdvice(err)
		}
	}
	links := map[string]client.Link{}
	for _, l := range measured.Links {
		links[l.To] = l
	}
	t := head("node", "alive", "reachable", "ring", "zone", "http", "p2p", "gossip", "rtt ms", "clock ms", "id")
	for i, m := range members {
		rtt, clock := "-", "-"
		if l := links[m.ID]; l.Answers {
			members[i].RTTMillis = l.RTTMillis
			rtt, clock = fmt.Sprintf("%.2f", l.RTTMillis), ahead(l.OffsetMillis)
		}
		t.add(nodeName(m), yes(m.Alive), yes(m.Reachable), orDash(ringRole(m.RingState, m.Edge)), orDash(m.Zone),
			orDash(m.HTTP), orDash(m.P2P), orDash(m.Gossip), rtt, clock, m.ID)
	}
	return c.show(members, t)
}

// ringRole returns a node's state in the ring, or says that it is an edge node.
func ringRole(ringState string, edge bool) string {
	if edge {
		return "edge"
	}
	return ringState
}

// nodeName returns a node's name, marked with * for the queried node.
func nodeName(m client.Member) string {
	name := cmp.Or(m.Name, m.Short)
	if m.Self {
		return name + "*"
	}
	return name
}

// nameOf returns the name of the node with this id, or its short id if the queried node does not
// know the name.
func (c *console) nameOf(id string) string {
	if c.names == nil && c.client != nil {
		members, _ := c.operator.withOptionalToken(c).client.Members(c.ctx) // on error, fall back to short ids
		c.cacheNames(members)
	}
	return cmp.Or(c.names[id], short(id))
}

// cacheNames stores the members' names for nameOf.
func (c *console) cacheNames(members []client.Member) {
	c.names = map[string]string{}
	for _, m := range members {
		c.names[m.ID] = m.Name
	}
}

func yes(b bool) string {
	if b {
		return "yes"
	}
	return "NO"
}

func orDash(s string) string {
	if s == "" {
		return "-"
	}
	return s
}

// short returns the last 8 characters of a node id, which are enough to tell nodes apart.
func short(id string) string { return id[max(0, len(id)-8):] }
