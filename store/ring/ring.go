package ring

import (
	"slices"

	"grapevine/p2p"
	"grapevine/store"
)

// Ring is the placement of all partitions, computed from a view. It is immutable and safe
// for concurrent use.
type Ring struct {
	view   *View
	digest uint64
	owners [][]p2p.NodeID
	coming [][]p2p.NodeID
}

// New computes the placement of a copy of v. Equal views give equal rings.
func New(v *View) *Ring {
	r := &Ring{view: v.Clone(), digest: v.Digest()}
	r.owners = make([][]p2p.NodeID, r.Partitions())
	r.coming = make([][]p2p.NodeID, r.Partitions())
	all := candidates(r.view)
	for p := range r.owners {
		ranked := rank(all, store.Partition(p))
		r.owners[p] = place(ranked, r.Copies(), func(c *candidate) bool { return c.current })
		r.coming[p] = coming(ranked, max(r.Copies(), v.NextCopies()), r.owners[p])
	}
	return r
}

// coming returns the members, other than owners, that may own the partition in some order of the
// pending changes, best first. An additional member or a higher weight can only displace others.
// A member can therefore own the partition only if it would own it among the lasting roles of the others.
func coming(ranked []candidate, n int, owners []p2p.NodeID) []p2p.NodeID {
	lasting := place(ranked, n, func(c *candidate) bool { return c.lasting })
	var out []p2p.NodeID
	for i := range ranked {
		c := &ranked[i]
		if slices.Contains(owners, c.node) || slices.Contains(out, c.node) {
			continue
		}
		will := lasting
		if !c.lasting {
			will = place(ranked, n, func(o *candidate) bool { return o == c || o.lasting && o.node != c.node })
		}
		if slices.Contains(will, c.node) {
			out = append(out, c.node)
		}
	}
	return out
}

// View returns a copy of the view that the ring was computed from.
func (r *Ring) View() *View { return r.view.Clone() }

// Member returns the entry of a node, which is zero if the view has none.
func (r *Ring) Member(node p2p.NodeID) Member { return r.view.members[node] }

// Zone returns the zone of a member, "" if it is not known.
func (r *Ring) Zone(node p2p.NodeID) string { return r.view.members[node].Zone }

// Digest returns the Digest of the view.
func (r *Ring) Digest() uint64 { return r.digest }

// Cluster returns the Cluster of the view.
func (r *Ring) Cluster() Cluster { return r.view.cluster }

// Copies returns the number of owners of a partition when there are enough members.
func (r *Ring) Copies() int { return r.view.cluster.Copies }

// Partitions returns the number of partitions, a power of two.
func (r *Ring) Partitions() int { return 1 << r.view.cluster.PartitionBits }

// PartitionOf returns the partition that contains a slot.
func (r *Ring) PartitionOf(s store.Slot) store.Partition {
	return store.Partition(s >> r.slotBits())
}

// Slots returns the first and the last slot of p, which must be below Partitions.
func (r *Ring) Slots(p store.Partition) (first, last store.Slot) {
	first = store.Slot(p) << r.slotBits()
	return first, first | (1<<r.slotBits() - 1)
}

func (r *Ring) slotBits() uint8 { return maxPartitionBits - r.view.cluster.PartitionBits }

// Owners returns the owners of p, which count for reads and acknowledgements, in order of
// preference. There are Copies of them, chosen among the members Active or Leaving; fewer
// if there are fewer such members, none if all are Joining. The caller must not modify
// the slice.
func (r *Ring) Owners(p store.Partition) []p2p.NodeID { return r.owners[p] }

// Coordinators returns the owners of p in the order in which they coordinate its writes for the nodes of a
// zone: those in the zone first, unless it is "".
func (r *Ring) Coordinators(p store.Partition, zone string) []p2p.NodeID {
	order := make([]p2p.NodeID, 0, len(r.owners[p]))
	for _, near := range [...]bool{true, false} {
		for _, node := range r.owners[p] {
			if near == (zone == "" || r.Zone(node) == zone) {
				order = append(order, node)
			}
		}
	}
	return order
}

// FutureOwners returns the members, other than the owners, that may own p once the pending
// changes are completed. They receive every write of p too. The caller must not
// modify the slice.
func (r *Ring) FutureOwners(p store.Partition) []p2p.NodeID { return r.coming[p] }

// Ranked returns all members that can store data, in the order in which they would own p. The
// owners come first, unless zones or pending changes affect the choice of owners.
func (r *Ring) Ranked(p store.Partition) []p2p.NodeID {
	var out []p2p.NodeID
	for _, c := range rank(candidates(r.view), p) {
		if !slices.Contains(out, c.node) {
			out = append(out, c.node)
		}
	}
	return out
}

// Owns reports whether id is among the owners of p.
func (r *Ring) Owns(id p2p.NodeID, p store.Partition) bool {
	return slices.Contains(r.owners[p], id)
}
