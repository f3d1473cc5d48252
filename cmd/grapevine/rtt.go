package main

import (
	"fmt"
	"slices"
	"time"

	"grapevine/node/client"
	"grapevine/node/ops/health"
)

type rttVerb struct {
	operator `embed:""`
	watching `embed:""`
	Timeout  time.Duration `default:"5s" help:"Time to wait for the answer. (${default})"`
}

// Help implements kong.HelpProvider.
func (rttVerb) Help() string {
	return `Rows are the nodes that measure, columns the nodes they measure to. NO means that there was no answer; if
only one direction shows NO, the link works one way only. CLOCK is how far a node's clock is ahead of
the cluster's median. Exit code 1 means that a link is down. This needs the operator token.

  grapevine rtt --secret-file secret
  grapevine rtt --secret-file secret --watch
  grapevine rtt --secret-file secret -o json | jq '.one_way'`
}

func (v *rttVerb) Run(c *console) error {
	api, err := v.client(c)
	if err != nil {
		return err
	}
	within := *c
	within.client = api
	return v.run(&within, func(c *console) error {
		o, err := fetchOverview(c, v.Timeout, true)
		if err != nil {
			return c.withAdvice(err)
		}
		r := matrix(reportParts(o, linksOf))
		if c.json {
			err = c.encode(r)
		} else {
			r.print(c)
		}
		if err == nil && len(r.Missing)+len(r.Silent) > 0 {
			return errQuiet
		}
		return err
	})
}

// rttReport is the output of rtt.
type rttReport struct {
	Nodes   []rttNode    `json:"nodes"`
	Links   []rttLink    `json:"links"`
	Missing []rttLink    `json:"missing"` // broken links between nodes that answer
	OneWay  []rttLink    `json:"one_way"` // of those, the ones that work in the opposite direction
	Silent  []silentNode `json:"silent"`
}

type rttNode struct {
	ID     string  `json:"id"`
	Offset float64 `json:"clock_offset_ms"` // ahead of the median of the cluster
}

type rttLink struct {
	From  string  `json:"from"`
	To    string  `json:"to"`
	RTT   float64 `json:"rtt_ms"`
	Works bool    `json:"works"`
	Error string  `json:"error,omitempty"`
}

type silentNode struct {
	ID  string `json:"id"`
	Why string `json:"why"`
}

// matrix combines the measurements of all nodes. It is pure.
func matrix(all []answer[client.Links]) rttReport {
	r := rttReport{Nodes: []rttNode{}, Links: []rttLink{}, Missing: []rttLink{}, OneWay: []rttLink{}, Silent: []silentNode{}}
	answers := map[string]bool{}
	for _, a := range all {
		answers[a.member.ID] = a.err == nil
		r.Nodes = append(r.Nodes, rttNode{ID: a.member.ID})
		if a.err != nil {
			r.Silent = append(r.Silent, silentNode{a.member.ID, a.err.Error()})
			continue
		}
		for _, l := range a.value.Links {
			r.Links = append(r.Links, rttLink{a.member.ID, l.To, l.RTTMillis, l.Answers, l.Error})
		}
	}
	for _, l := range r.Links {
		if l.Works || !answers[l.To] {
			continue
		}
		r.Missing = append(r.Missing, l)
		if back, ok := r.link(l.To, l.From); ok && back.Works {
			r.OneWay = append(r.OneWay, l)
		}
	}
	offsets := clocks(all)
	for i := range r.Nodes {
		r.Nodes[i].Offset = offsets[r.Nodes[i].ID]
	}
	return r
}

func (r rttReport) link(from, to string) (rttLink, bool) {
	i := slices.IndexFunc(r.Links, func(l rttLink) bool { return l.From == from && l.To == to })
	if i < 0 {
		return rttLink{}, false
	}
	return r.Links[i], true
}

func (r rttReport) adviceOn(s silentNode) string {
	if slices.ContainsFunc(r.Links, func(l rttLink) bool { return l.To == s.ID && l.Works }) {
		return "other nodes reach it, so fix the network between it and the node that you have asked"
	}
	return "start it, or fix the network to it"
}

// clocks returns how far each node's clock is ahead of the cluster's median, in milliseconds.
func clocks(all []answer[client.Links]) map[string]float64 {
	measured := map[string][]client.Link{}
	for _, a := range all {
		if a.err == nil {
			measured[a.member.ID] = a.value.Links
		}
	}
	return health.ClockOffsets(measured)
}

func (r rttReport) print(c *console) {
	names := []any{"MS FROM \\ TO"}
	for _, n := range r.Nodes {
		names = append(names, c.nameOf(n.ID))
	}
	t := head(append(names, "CLOCK MS")...)
	t.asIs = true
	for _, from := range r.Nodes {
		row := []any{c.nameOf(from.ID)}
		for _, to := range r.Nodes {
			row = append(row, r.cell(c, from.ID, to.ID))
		}
		t.add(append(row, ahead(from.Offset))...)
	}
	c.table(t)
	for _, s := range r.Silent {
		fmt.Fprintf(c.out, "\n- node %s does not answer here: %s\n  To do: %s\n", c.nameOf(s.ID), s.Why, r.adviceOn(s))
	}
	for _, l := range r.Missing {
		what := fmt.Sprintf("node %s gets no answer from %s: %s", c.nameOf(l.From), c.nameOf(l.To), l.Error)
		if slices.Contains(r.OneWay, l) {
			what += "; the reverse direction works"
		}
		fmt.Fprintf(c.out, "\n- %s\n  To do: allow TCP from %s to the --p2p address of %s\n", what, c.nameOf(l.From), c.nameOf(l.To))
	}
}

func (r rttReport) cell(c *console, from, to string) string {
	l, ok := r.link(from, to)
	switch {
	case from == to:
		return "-"
	case !ok:
		return "?"
	case !l.Works:
		return c.paint(red, "NO")
	}
	return fmt.Sprintf("%.2f", l.RTT)
}

// ahead formats how far a clock is ahead, in milliseconds.
func ahead(millis float64) string {
	if text := fmt.Sprintf("%+.1f", millis); text != "-0.0" {
		return text
	}
	return "+0.0"
}
