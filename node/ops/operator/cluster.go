package operator

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/zeebo/xxh3"

	"grapevine/node/apitypes"
	"grapevine/node/ops/health"
	"grapevine/p2p"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/replica"
	"grapevine/store/ring"
)

// Members implements httpapi.Cluster.
func (s *Service) Members(context.Context) []apitypes.Member {
	view := s.cfg.Store.RingView()
	known := map[p2p.NodeID]p2p.Member{}
	for _, m := range s.cfg.Members.Members() {
		known[m.ID] = m
	}
	inRing := map[p2p.NodeID]ring.Member{}
	if view != nil {
		for _, m := range view.Members() {
			inRing[m.Node] = m
			if _, ok := known[m.Node]; !ok {
				known[m.Node] = p2p.Member{ID: m.Node, Name: s.cfg.Roster.Name(m.Node)}
			}
		}
	}
	self := s.self()
	var out []apitypes.Member
	for id, m := range known {
		member := apitypes.Member{
			ID: string(id), Short: id.Short(), Name: m.Name, HTTP: m.Addrs.HTTP, P2P: m.Addrs.P2P, Gossip: m.Addrs.Gossip,
			Alive: m.Alive, Self: id == self, Reachable: id == self || s.cfg.Reachable(id),
		}
		edge := m.Edge || id == self && s.cfg.Edge
		if r, ok := inRing[id]; ok && !(edge && r.State == ring.Gone) {
			member.RingState, member.Weight, member.Zone = r.State.String(), int(r.Weight), r.Zone
			member.Replica = r.Replica.String()
		} else {
			member.Edge = edge
		}
		out = append(out, member)
	}
	slices.SortFunc(out, func(a, b apitypes.Member) int { return strings.Compare(a.ID, b.ID) })
	disambiguateNames(out)
	return out
}

// disambiguateNames appends the short id to names that several members share, such as unnamed nodes
// on one machine. Members that have left do not count as duplicates.
func disambiguateNames(members []apitypes.Member) {
	count := map[string]int{}
	for _, m := range members {
		if m.RingState != health.Gone {
			count[m.Name]++
		}
	}
	for i := range members {
		m := &members[i]
		if others := count[m.Name]; m.Name != "" && (others > 1 || others == 1 && m.RingState == health.Gone) {
			m.Name += "-" + m.Short
		}
	}
}

// Ring implements httpapi.Cluster.
func (s *Service) Ring(ctx context.Context) apitypes.Ring {
	r := s.cfg.Store.Ring()
	if r == nil {
		return apitypes.Ring{Members: []apitypes.RingMember{}}
	}
	owned, primary, incoming := map[p2p.NodeID]int{}, map[p2p.NodeID]int{}, map[p2p.NodeID]int{}
	for i := range r.Partitions() {
		for _, o := range r.FutureOwners(store.Partition(i)) {
			incoming[o]++
		}
		for n, o := range r.Owners(store.Partition(i)) {
			owned[o]++
			if n == 0 {
				primary[o]++
			}
		}
	}
	out := apitypes.Ring{
		Cluster: r.Cluster().ID, Partitions: r.Partitions(), Copies: r.Copies(), NextCopies: r.View().NextCopies(),
		Digest: sum(r.Digest()), Members: []apitypes.RingMember{},
	}
	names := map[string]string{}
	for _, m := range s.Members(ctx) {
		names[m.ID] = m.Name
	}
	for _, m := range r.View().Members() {
		member := apitypes.RingMember{
			ID: string(m.Node), Name: names[string(m.Node)], State: m.State.String(), Weight: int(m.Weight), Zone: m.Zone,
			Epoch: m.Epoch, Owned: owned[m.Node], Primary: primary[m.Node], Incoming: incoming[m.Node],
		}
		if m.Changing && m.Pending() {
			member.Next = &apitypes.RingRole{Weight: int(m.Next.Weight), Zone: m.Next.Zone}
		}
		out.Members = append(out.Members, member)
	}
	return out
}

// Partitions implements httpapi.Cluster.
func (s *Service) Partitions(ctx context.Context, digest bool) ([]apitypes.Partition, error) {
	out := []apitypes.Partition{}
	for _, p := range s.cfg.Store.Status() {
		item := s.partition(p)
		if p.Stored && digest {
			if err := ctx.Err(); err != nil {
				return nil, err
			}
			d, rows, err := s.cfg.Store.Digest(p.ID)
			if err != nil {
				return nil, err
			}
			item.Digest, item.Rows = sum(d), rows
		}
		out = append(out, item)
	}
	return out, nil
}

func (s *Service) partition(p replica.PartitionStatus) apitypes.Partition {
	out := apitypes.Partition{
		ID: int(p.ID), FirstSlot: int(p.First), LastSlot: int(p.Last), Owners: idStrings(p.Owners),
		Leader: string(p.Leader), Local: slices.Contains(p.Owners, s.self()),
		CaughtUp: p.CaughtUp, Rows: p.Rows, Bytes: p.Bytes,
		Hint: p.Hint, Moved: p.Moved, Log: p.Log, WaitsFor: idStrings(p.HeldBack),
	}
	if p.Stored {
		out.Vector = sum(p.VectorSum)
	}
	if p.Transfer != nil {
		t := transfer(p)
		out.Transfer = &t
	}
	return out
}

func transfer(p replica.PartitionStatus) apitypes.Transfer {
	t := p.Transfer
	return apitypes.Transfer{
		Partition: int(p.ID), From: string(t.From), Snapshot: t.Snapshot,
		Rows: t.Rows, Bytes: t.Bytes, StartedAt: t.Started.UTC(),
	}
}

// Locate implements httpapi.Cluster.
func (s *Service) Locate(_ context.Context, key string) (apitypes.Locate, error) {
	r := s.cfg.Store.Ring()
	if r == nil {
		return apitypes.Locate{}, store.ErrUnavailable
	}
	out := apitypes.Locate{Key: key, Kind: "key", Owners: []apitypes.Owner{}}
	var slot store.Slot
	if id, ok := social.SlotOf(strings.ToUpper(key)); ok {
		out.Kind, slot = "id", store.Slot(id)
	} else if name, ok := strings.CutPrefix(key, "@"); ok {
		out.Kind, slot = "name", store.Slot(social.NameSlot(name))
	} else {
		slot = store.Slot(xxh3.HashString(key))
	}
	p := r.PartitionOf(slot)
	out.Slot, out.Partition = int(slot), int(p)
	addrs := map[p2p.NodeID]string{}
	for _, m := range s.cfg.Members.Members() {
		addrs[m.ID] = m.Addrs.HTTP
	}
	for _, o := range r.Owners(p) {
		out.Owners = append(out.Owners, apitypes.Owner{ID: string(o), HTTP: addrs[o], Alive: s.cfg.Members.Alive(o)})
	}
	return out, nil
}

func idStrings(ids []p2p.NodeID) []string {
	out := make([]string, len(ids))
	for i, id := range ids {
		out[i] = string(id)
	}
	return out
}

func sum(d uint64) string { return fmt.Sprintf("%016x", d) }
