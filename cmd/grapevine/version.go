package main

import (
	"fmt"
	"runtime"

	"grapevine/node"
	"grapevine/node/client"
	"grapevine/node/ops/health"
)

type versionVerb struct{}

// Help implements kong.HelpProvider.
func (versionVerb) Help() string {
	return `Each release works with the previous one while you upgrade a cluster, node by node; status shows the
version of each. To upgrade from an older release, stop all nodes and upgrade them together.

  grapevine version
  grapevine version -o json | jq .formats.data
  grapevine status -o json | jq '.nodes[] | [.id, .version, .formats]'

The formats:

  data    the data directory format; this version also opens lower numbers
  wire    the format of messages between nodes
  rules   the rules that derive data such as timelines and notifications`
}

// versionReport is the output of version.
type versionReport struct {
	Version string         `json:"version"`
	Go      string         `json:"go"`
	Formats client.Formats `json:"formats"`
}

// Run does not contact a node.
func (v *versionVerb) Run(c *console) error {
	r := versionReport{node.Version(), runtime.Version(), node.Formats()}
	if c.json {
		return c.encode(r)
	}
	fmt.Fprintf(c.out, "grapevine %s, built with %s\nformats: %s\n", r.Version, r.Go, health.Numbers(r.Formats))
	return nil
}
