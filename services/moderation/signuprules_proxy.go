package moderation

import (
	"context"
	"net/netip"
	"slices"

	"grapevine/services/moderation/policy"
	"grapevine/services/platform/ratelimit"
	"grapevine/services/social"
)

// Behind a proxy that the nodes do not trust, all clients have its address, and a rule for that applies to everybody.

// localNetworks are those from which a proxy usually connects.
var localNetworks = []netip.Prefix{
	netip.MustParsePrefix("127.0.0.1/32"), netip.MustParsePrefix("::1/128"), netip.MustParsePrefix("fd00::/8"),
	netip.MustParsePrefix("10.0.0.0/8"), netip.MustParsePrefix("172.16.0.0/12"), netip.MustParsePrefix("192.168.0.0/16"),
}

const proxyAdvice = "behind a proxy, the nodes need --trusted-proxies"

func coversLocal(network netip.Prefix) bool {
	return slices.ContainsFunc(localNetworks, func(local netip.Prefix) bool {
		return network.Overlaps(local) && network.Bits() <= local.Bits()
	})
}

// checkNotProxy refuses a network that probably has the proxy, if the nodes are known to be behind one that they do not
// trust.
func (s *Service) checkNotProxy(ctx context.Context, value string) error {
	network, _ := policy.ParseNetwork(value)
	client, _ := policy.ParseNetwork(ratelimit.Client(ctx))
	if s.UntrustedProxy && (network.Overlaps(client) || coversLocal(network)) {
		return social.InvalidField("value", "may include your proxy, whose address all clients have; %s", proxyAdvice)
	}
	return nil
}

// checkSparesOthers is the stricter check, for a network that gets no access or that comes from somebody else's list.
func (s *Service) checkSparesOthers(ctx context.Context, by staff, value string) error {
	network, _ := policy.ParseNetwork(value)
	client, _ := policy.ParseNetwork(ratelimit.Client(ctx))
	switch {
	case by != operator && network.Overlaps(client):
		return social.InvalidField("value", "includes your own address, and would lock you out; %s", proxyAdvice)
	case coversLocal(network):
		return social.InvalidField("value", "includes local addresses, and could lock everybody out; %s", proxyAdvice)
	}
	return s.checkNotProxy(ctx, value)
}
