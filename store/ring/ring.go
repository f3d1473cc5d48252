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
	members := r.view.Members()
	scratch := make([]candidate, 0, len(members))
	for p := range r.owners {
		ranked := rank(scratch, members, store.Partition(p))
		r.owners[p] = place(ranked, r.Copies(), func(m *Member) bool {
			return m.State == Active || m.State == Leaving
		})
		r.coming[p] = coming(ranked, r.Copies(), r.owners[p])
	}
	return r
}

// coming returns the members, other than owners, that will own the partition in some
// order of the current joins and leaves, best first. An additional member can only
// displace others. A member will therefore own the partition at some point exactly if it
// would own it when only it and the Active members remained.
func coming(ranked []candidate, n int, owners []p2p.NodeID) []p2p.NodeID {
	lasting := place(ranked, n, isActive)
	var out []p2p.NodeID
	for _, c := range ranked {
		if c.State == Gone || slices.Contains(owners, c.Node) {
			continue
		}
		will := lasting
		if c.State != Active {
			will = place(ranked, n, func(m *Member) bool { return isActive(m) || m.Node == c.Node })
		}
		if slices.Contains(will, c.Node) {
			out = append(out, c.Node)
		}
	}
	return out
}

func isActive(m *Member) bool { return m.State == Active }

// View returns a copy of the view that the ring was computed from.
func (r *Ring) View() *View { return r.view.Clone() }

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

// FutureOwners returns the members, other than the owners, that may own p once the current
// joins and leaves have ended. They receive every write of p too. The caller must not
// modify the slice.
func (r *Ring) FutureOwners(p store.Partition) []p2p.NodeID { return r.coming[p] }

// Ranked returns all members that can store data, in the order in which they would own p. The
// owners come first, unless zones, joins or leaves change the choice of owners.
func (r *Ring) Ranked(p store.Partition) []p2p.NodeID {
	var out []p2p.NodeID
	for _, c := range rank(nil, r.view.Members(), p) {
		if c.State != Gone {
			out = append(out, c.Node)
		}
	}
	return out
}

// Owns reports whether id is among the owners of p.
func (r *Ring) Owns(id p2p.NodeID, p store.Partition) bool {
	return slices.Contains(r.owners[p], id)
}
