package ring

import (
	"cmp"
	"errors"
	"maps"
	"slices"

	"github.com/zeebo/xxh3"

	"grapevine/crdt/causal"
	"grapevine/p2p"
)

// ErrOtherCluster is returned for a view of another cluster.
var ErrOtherCluster = errors.New("ring: view of another cluster")

// State is a member's stage in the cluster. Within an epoch of the member it only moves
// forward.
type State uint8

// The states in their order.
const (
	Joining State = iota // copies its future partitions, and receives their writes
	Active               // owns partitions
	Leaving              // still owns partitions while others take over
	Gone                 // owns nothing; kept so that old views cannot bring it back
)

// String returns the state in lower case.
func (s State) String() string {
	switch s {
	case Joining:
		return "joining"
	case Active:
		return "active"
	case Leaving:
		return "leaving"
	case Gone:
		return "gone"
	}
	return "invalid"
}

// Member is the entry of one node. Every change other than moving State forward must
// raise Epoch or Step.
type Member struct {
	Node    p2p.NodeID     // 1 to MaxNode bytes
	Replica causal.Replica // the incarnation of the node's disk
	State   State
	Weight  uint32 // share of the data: 100 is one ordinary node, 0 owns nothing
	Zone    string // failure domain, "" if unknown; at most MaxZone bytes
	Epoch   uint64

	// Step counts the announcements and completions of new roles. Other nodes may raise it, unlike Epoch.
	Step uint32
	// Changing means that Next is announced as the member's role. Otherwise Next is zero.
	Changing bool
	Next     Role
}

// supersedes reports whether m replaces o, an entry of the same node: by epoch, then
// state, then step. The other fields are compared only to make the order total, so that merging does
// not depend on the order of entries.
func (m Member) supersedes(o Member) bool {
	return cmp.Or(
		cmp.Compare(m.Epoch, o.Epoch),
		cmp.Compare(m.State, o.State),
		cmp.Compare(m.Step, o.Step),
		cmp.Compare(m.Replica, o.Replica),
		cmp.Compare(m.Weight, o.Weight),
		cmp.Compare(m.Zone, o.Zone),
		cmp.Compare(flag(m.Changing), flag(o.Changing)),
		cmp.Compare(m.Next.Weight, o.Next.Weight),
		cmp.Compare(m.Next.Zone, o.Next.Zone),
	) > 0
}

// valid reports whether m is within bounds.
func (m Member) valid() bool {
	// The next zone shares the limit of the node, so that the largest view fits a message.
	fits := len(m.Node)+len(m.Next.Zone) <= MaxNode && len(m.Zone) <= MaxZone && len(m.Next.Zone) <= MaxZone
	isConsistent := m.Changing && m.Step > 0 || !m.Changing && m.Next == Role{}
	return m.Node != "" && m.State <= Gone && fits && isConsistent
}

// Cluster is the configuration of a cluster. Only Copies can change after it is founded.
type Cluster struct {
	ID            string // at most MaxClusterID bytes
	PartitionBits uint8  // 1 to 16: there are 2^PartitionBits partitions
	Copies        int    // 1 to MaxCopies owners of a partition
}

// Defaults for fields of a Cluster that are 0.
const (
	DefaultPartitionBits = 8
	DefaultCopies        = 3
)

// normal returns c with defaults applied and numbers clamped to their limits.
func (c Cluster) normal() Cluster {
	c.PartitionBits = min(cmp.Or(c.PartitionBits, DefaultPartitionBits), maxPartitionBits)
	c.Copies = min(max(cmp.Or(c.Copies, DefaultCopies), 1), MaxCopies)
	return c
}

// View is the membership of a cluster as one node knows it. It is a CRDT: views that have
// merged the same entries are equal, whatever the order. A View is not safe for
// concurrent use.
type View struct {
	cluster Cluster
	copies  copiesChange
	members map[p2p.NodeID]Member
}

// NewView returns a view without members. Zero fields of c get their defaults; other
// numbers are clamped to their bounds.
func NewView(c Cluster) *View {
	return &View{cluster: c.normal(), members: map[p2p.NodeID]Member{}}
}

// Cluster returns the configuration of the view's cluster.
func (v *View) Cluster() Cluster { return v.cluster }

// Members returns all entries, including those of members Gone, ascending by Node.
func (v *View) Members() []Member {
	return slices.SortedFunc(maps.Values(v.members), func(a, b Member) int {
		return cmp.Compare(a.Node, b.Node)
	})
}

// Member returns the entry of a node.
func (v *View) Member(id p2p.NodeID) (Member, bool) {
	m, ok := v.members[id]
	return m, ok
}

// Set merges one entry and reports whether it changed the view. An entry that is out of
// bounds, or a new one in a view of MaxMembers, is ignored.
func (v *View) Set(m Member) (changed bool) {
	old, known := v.members[m.Node]
	if known && !m.supersedes(old) {
		return false
	}
	if !m.valid() || (!known && len(v.members) >= MaxMembers) {
		return false
	}
	v.members[m.Node] = m
	return true
}

// Merge merges all entries of o and reports whether any changed v. It returns
// ErrOtherCluster, and changes nothing, if o belongs to another cluster.
func (v *View) Merge(o *View) (changed bool, err error) {
	foundedAlike := v.cluster.Copies == o.cluster.Copies || v.copies.step > 0 || o.copies.step > 0
	if v.cluster.ID != o.cluster.ID || v.cluster.PartitionBits != o.cluster.PartitionBits || !foundedAlike {
		return false, ErrOtherCluster
	}
	changed = v.mergeCopies(o)
	for _, m := range o.members {
		if v.Set(m) {
			changed = true
		}
	}
	return changed, nil
}

// Digest returns a hash of the view: equal for equal views, and almost certainly
// different for others.
func (v *View) Digest() uint64 { return xxh3.Hash(v.Append(nil)) }

// Height orders views: one that has merged another is at least as high.
type Height [3]uint64

// Compare returns -1, 0 or +1, like cmp.Compare.
func (h Height) Compare(o Height) int { return slices.Compare(h[:], o[:]) }

// Height returns the sums of the epochs, states and steps, which is the order in which entries supersede others.
func (v *View) Height() Height {
	h := Height{0, 0, uint64(v.copies.step)}
	for _, m := range v.members {
		h = Height{h[0] + m.Epoch + 1, h[1] + uint64(m.State), h[2] + uint64(m.Step)}
	}
	return h
}

// Clone returns an independent copy.
func (v *View) Clone() *View {
	return &View{cluster: v.cluster, copies: v.copies, members: maps.Clone(v.members)}
}
