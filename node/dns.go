package node

import (
	"context"
	"net"
	"net/netip"
	"strconv"
	"strings"

	"grapevine/node/apitypes"
	"grapevine/node/front/dns"
)

// healthy returns the nodes that can serve requests, the nearest first. Nodes known by a
// host name instead of an IP address are left out.
func (n *Node) healthy() []dns.Node {
	var out []dns.Node
	for _, m := range n.operator.Serving(context.Background()) { // it has its own timeouts
		if n.cfg.ACME { // clients cannot use --http, which is usually on loopback
			host, _, _ := net.SplitHostPort(m.P2P)
			_, port := n.cfg.PublicHost()
			m.HTTP = "https://" + net.JoinHostPort(host, port)
		}
		if node, ok := endpoint(m); ok {
			out = append(out, node)
		}
	}
	return out
}

// endpoint returns the address of a member's API, and false if it has no IP address.
func endpoint(m apitypes.Member) (dns.Node, bool) {
	scheme, hostPort, _ := strings.Cut(apitypes.URL(m.HTTP), "://")
	host, port, err := net.SplitHostPort(hostPort)
	if err != nil {
		return dns.Node{}, false
	}
	addr, err := netip.ParseAddr(host)
	number, portErr := strconv.ParseUint(port, 10, 16)
	if err != nil || portErr != nil {
		return dns.Node{}, false
	}
	return dns.Node{Label: m.Short, Addr: addr.Unmap().WithZone(""), Port: uint16(number), HTTPS: scheme == "https"}, true
}
