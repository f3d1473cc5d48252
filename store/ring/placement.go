package ring

import (
	"cmp"
	"math/bits"
	"slices"

	"github.com/zeebo/xxh3"

	"grapevine/p2p"
	"grapevine/store"
)

// candidate is a member in its current or its next role.
type candidate struct {
	node p2p.NodeID
	Role
	// current means that the role is in effect. lasting means that the member has it, or a higher weight
	// in the same zone, whichever pending changes are completed.
	current, lasting bool
	draw             float64 // for one partition
}

// candidates returns the roles in which the members of a view can own partitions.
func candidates(v *View) []candidate {
	var out []candidate
	for _, m := range v.members {
		if m.State == Gone {
			continue
		}
		now, next := m.Role(), m.Target()
		stays := m.State == Active && now.Zone == next.Zone
		out = append(out, candidate{
			node: m.Node, Role: now, current: m.State != Joining, lasting: stays && now.Weight <= next.Weight,
		})
		if next != now {
			out = append(out, candidate{node: m.Node, Role: next, lasting: stays && next.Weight < now.Weight})
		}
	}
	return slices.DeleteFunc(out, func(c candidate) bool { return c.Weight == 0 })
}

// rank orders candidates by their draws for p, best first.
func rank(cs []candidate, p store.Partition) []candidate {
	for i := range cs {
		cs[i].draw = draw(&cs[i], p)
	}
	slices.SortFunc(cs, func(a, b candidate) int {
		return cmp.Or(cmp.Compare(a.draw, b.draw), cmp.Compare(a.node, b.node), cmp.Compare(a.Zone, b.Zone))
	})
	return cs
}

// draw returns c's number for p; lower is better. The result must be identical to the
// last bit on every machine, which math.Log does not guarantee; integer arithmetic and
// one IEEE division do. CRUSH's straw2 buckets do the same.
func draw(c *candidate, p store.Partition) float64 {
	return float64(negLog2(xxh3.HashStringSeed(string(c.node), uint64(p)))) / float64(c.Weight)
}

// fractionBits is the precision of negLog2 in binary digits after the point.
const fractionBits = 40

// negLog2 returns -log2(h/2^64) in fixed point, never 0. It squares repeatedly: a binary
// digit of the logarithm is 1 if the square is at least 2.
func negLog2(h uint64) uint64 {
	h |= 1
	zeros := bits.LeadingZeros64(h)
	mantissa := h << zeros // in [1, 2), with 63 binary places
	var fraction uint64
	for range fractionBits {
		square, _ := bits.Mul64(mantissa, mantissa) // in [1, 4), with 62 binary places
		carry := square >> 63
		fraction = fraction<<1 | carry
		mantissa = square << (1 - carry)
	}
	return uint64(zeros+1)<<fractionBits - fraction
}

// place returns the best n of the ranked candidates that eligible accepts: first the best
// of each zone, then the best of the rest. A member without a zone counts as a zone of
// its own.
func place(ranked []candidate, n int, eligible func(*candidate) bool) []p2p.NodeID {
	chosen := make([]p2p.NodeID, 0, n)
	zones := make([]string, 0, MaxCopies)
	for i := range ranked {
		if len(chosen) == n {
			return chosen
		}
		if c := &ranked[i]; eligible(c) && (c.Zone == "" || !slices.Contains(zones, c.Zone)) {
			chosen, zones = append(chosen, c.node), append(zones, c.Zone)
		}
	}
	for i := range ranked {
		if len(chosen) == n {
			break
		}
		if c := &ranked[i]; eligible(c) && !slices.Contains(chosen, c.node) {
			chosen = append(chosen, c.node)
		}
	}
	return chosen
}
