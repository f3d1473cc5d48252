package config

import (
	"fmt"
	"net/netip"
)

// AddressWarnings describes the listeners for other nodes that the advertised address probably does
// not reach. They are not errors, since the network may translate addresses.
func (c Config) AddressWarnings() (warnings []string) {
	for _, l := range []struct{ flag, addr string }{{"p2p", c.P2P}, {"gossip", c.Gossip}} {
		host, _ := c.AdvertiseHost(l.addr) // the node reports the error
		advertised, err := netip.ParseAddr(host)
		bound, unbound := netip.ParseAddrPort(l.addr)
		if err != nil || unbound != nil || bound.Addr().IsUnspecified() {
			continue
		}
		if bound.Addr().Is4() != advertised.Is4() || bound.Addr().IsLoopback() && !advertised.IsLoopback() {
			warnings = append(warnings, fmt.Sprintf("other nodes connect to %s, but --%s listens only on %s; unless the network forwards it, set --%[2]s :%[4]d",
				advertised, l.flag, bound.Addr(), bound.Port()))
		}
	}
	return warnings
}
