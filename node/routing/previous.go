package routing

// This file exists only for running beside the previous release, whose nodes send an account's requests
// and its session to another home node.

import (
	"cmp"
	"slices"

	"github.com/zeebo/xxh3"

	"grapevine/p2p"
)

// previousOrder sorts owners as the previous release does: this node's zone first, and then by a hash of
// the account and the owner.
func (h *Homes) previousOrder(v *homeView, account string, owners []p2p.NodeID) {
	seed := xxh3.HashString(account)
	score := func(node p2p.NodeID) uint64 {
		s := xxh3.HashStringSeed(string(node), seed) >> 1
		if h.cfg.Zone != "" && v.ring.Zone(node) == h.cfg.Zone {
			s |= 1 << 63
		}
		return s
	}
	slices.SortFunc(owners, func(a, b p2p.NodeID) int { return cmp.Compare(score(b), score(a)) })
}
