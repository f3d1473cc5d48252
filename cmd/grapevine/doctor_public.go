package main

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"grapevine/node/client"
	"grapevine/node/ops/health"
)

// publicNodes returns the nodes that report a --public-url.
func (x examination) publicNodes() (nodes []client.NodeReport) {
	for _, r := range x.overview.Nodes {
		if r.Settings != nil && r.Settings.PublicURL != "" {
			nodes = append(nodes, r)
		}
	}
	return nodes
}

// unfitForPublic finds what public nodes lack. It reports each risk once, with the nodes that have it.
func (x examination) unfitForPublic() (found []client.Finding) {
	nodes := x.publicNodes()
	for _, risk := range health.Risks() {
		var at []string
		for _, n := range nodes {
			if risk.Applies(n) {
				at = append(at, short(n.Member.ID))
			}
		}
		switch {
		case len(at) == 0:
		case len(at) == len(x.overview.Nodes):
			found = append(found, client.Finding{What: risk.What, Do: risk.Do})
		default:
			found = append(found, client.Finding{What: "on " + strings.Join(at, ", ") + ", " + risk.What, Do: risk.Do})
		}
	}
	return append(found, differentPublicURLs(nodes)...)
}

func differentPublicURLs(nodes []client.NodeReport) []client.Finding {
	byURL := grouped(nodes, func(n client.NodeReport) string { return n.Settings.PublicURL })
	if len(byURL) < 2 {
		return nil
	}
	var uses []string
	for _, url := range slices.Sorted(maps.Keys(byURL)) {
		uses = append(uses, fmt.Sprintf("%s on %s", url, strings.Join(byURL[url], ", ")))
	}
	return []client.Finding{{
		What: "links depend on the node that made them, because --public-url is " + strings.Join(uses, " and "),
		Do:   "give all nodes the same --public-url, restarting one at a time",
	}}
}
