package operator

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"grapevine/node/apitypes"
	"grapevine/node/config"
	"grapevine/p2p"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/replica"
	"grapevine/store/ring"
)

// planRate is the rate, in bytes of rows per second, at which a node is assumed to copy
// partitions. Measured with three nodes on two cores: 6 MiB/s with rows of 200 bytes, 20
// MiB/s with rows of a kilobyte.
const planRate = 6 << 20

// Plan implements httpapi.Cluster.
func (s *Service) Plan(ctx context.Context, ch apitypes.RingChanges, sized bool) (apitypes.Plan, error) {
	from := s.cfg.Store.RingView()
	if from == nil {
		return apitypes.Plan{}, store.ErrUnavailable
	}
	to, err := changed(from, s.Members(ctx), ch)
	if err != nil {
		return apitypes.Plan{}, err
	}
	sizes := sizesOf(s.cfg.Store.Status())
	if !sized {
		sizes.known = nil
	}
	moves := ring.Plan(from, to)
	out := apitypes.Plan{Notes: notesOn(to, len(ch.Add)), BytesPerSec: planRate}
	for _, m := range moves {
		if m.To != "" {
			out.Copies++
			out.Bytes += sizes.of(m.Partition)
			out.Estimated = out.Estimated || sizes.unknown(m.Partition)
		}
	}
	out.Nodes = planNodes(ring.New(from), ring.New(to), ring.Loads(moves, sizes.of))
	var most int64
	all := 0
	for _, n := range out.Nodes {
		most = max(most, n.TakesBytes)
		all += n.After
	}
	out.Share = float64(out.Copies) / float64(max(all, 1))
	out.Seconds = float64(most) / planRate
	return out, nil
}

// changed returns the view that results from the pending changes, followed by
// the given changes.
func changed(from *ring.View, members []apitypes.Member, ch apitypes.RingChanges) (*ring.View, error) {
	to := from.Settled()
	for i, text := range ch.Add {
		weight, zone, _ := strings.Cut(text, ":")
		m := ring.Member{Node: p2p.NodeID(fmt.Sprintf("new-%d", i+1)), State: ring.Active, Zone: zone, Epoch: 1}
		if err := setWeight(&m, "add", weight); err != nil {
			return nil, err
		}
		if err := config.VerifyZone(zone); err != nil {
			return nil, social.InvalidField("add", "%v", err)
		}
		to.Set(m)
	}
	for _, name := range ch.Remove {
		m, err := resolve(to, members, "remove", name)
		if err != nil {
			return nil, err
		}
		m.State = ring.Gone
		to.Set(m)
	}
	for _, text := range ch.Weight {
		if err := change(to, members, "weight", text, setWeight); err != nil {
			return nil, err
		}
	}
	for _, text := range ch.Zone {
		if err := change(to, members, "zone", text, setZone); err != nil {
			return nil, err
		}
	}
	return to, nil
}

// change parses NODE:VALUE and sets the value on that member.
func change(to *ring.View, members []apitypes.Member, field, text string, set func(m *ring.Member, field, value string) error) error {
	name, value, ok := strings.Cut(text, ":")
	if !ok {
		return social.InvalidField(field, "%q must be NODE:VALUE", text)
	}
	m, err := resolve(to, members, field, name)
	if err != nil {
		return err
	}
	if err := set(&m, field, value); err != nil {
		return err
	}
	m.Epoch++
	to.Set(m)
	return nil
}

func setWeight(m *ring.Member, field, value string) error {
	w, err := strconv.ParseUint(value, 10, 32)
	if err != nil {
		return social.InvalidField(field, "%q must be a number; the default weight is 100", value)
	}
	m.Weight = uint32(w)
	if err := config.VerifyWeight(m.Weight); err != nil {
		return social.InvalidField(field, "%v", err)
	}
	return nil
}

func setZone(m *ring.Member, field, value string) error {
	m.Zone = value
	if err := config.VerifyZone(value); err != nil {
		return social.InvalidField(field, "%v", err)
	}
	return nil
}

// sizes are the bytes of the partitions that this node stores. Others are assumed to have
// the mean size.
type sizes struct {
	known map[store.Partition]int64
	mean  int64
}

func sizesOf(status []replica.PartitionStatus) sizes {
	s := sizes{known: map[store.Partition]int64{}}
	var total int64
	for _, p := range status {
		if p.Stored && p.CaughtUp {
			s.known[p.ID] = p.Bytes
			total += p.Bytes
		}
	}
	if len(s.known) > 0 {
		s.mean = total / int64(len(s.known))
	}
	return s
}

func (s sizes) unknown(p store.Partition) bool {
	_, known := s.known[p]
	return !known
}

func (s sizes) of(p store.Partition) int64 {
	if size, known := s.known[p]; known {
		return size
	}
	return s.mean
}

// notesOn returns warnings about the view that a plan leads to.
func notesOn(to *ring.View, added int) []string {
	notes := []string{}
	owners, copies := 0, to.Cluster().Copies
	zones, zoned := map[string]bool{}, true
	for _, m := range to.Members() {
		if m.State == ring.Active && m.Weight > 0 {
			owners++
			zones[m.Zone] = true
			zoned = zoned && m.Zone != ""
		}
	}
	switch {
	case owners == 0:
		notes = append(notes, "no node would be left to hold the data")
	case owners < copies:
		notes = append(notes, fmt.Sprintf("there are only enough nodes for %d of %d copies", owners, copies))
	case zoned && len(zones) < copies:
		notes = append(notes, fmt.Sprintf("%d zones hold %d copies, so some zones hold two copies of a partition", len(zones), copies))
	}
	if added > 1 {
		notes = append(notes, "nodes that join together each copy data as if they were joining alone; add them one at a time")
	}
	return notes
}

// planNodes returns the nodes that own partitions before or after the change.
func planNodes(before, after *ring.Ring, loads []ring.Load) []apitypes.PlanNode {
	byNode := map[p2p.NodeID]ring.Load{}
	for _, l := range loads {
		byNode[l.Node] = l
	}
	owned, owning := ownedBy(before), ownedBy(after)
	out := []apitypes.PlanNode{}
	for _, m := range after.View().Members() {
		if owned[m.Node]+owning[m.Node] == 0 {
			continue
		}
		l := byNode[m.Node]
		n := apitypes.PlanNode{
			ID: string(m.Node), Zone: m.Zone, Before: owned[m.Node], After: owning[m.Node],
			Takes: l.Takes, Gives: l.Gives, TakesBytes: l.TakesBytes, GivesBytes: l.GivesBytes,
		}
		if m.State != ring.Gone {
			n.Weight = int(m.Weight)
		}
		out = append(out, n)
	}
	return out
}

// ownedBy counts the partitions of each owner.
func ownedBy(r *ring.Ring) map[p2p.NodeID]int {
	out := map[p2p.NodeID]int{}
	for i := range r.Partitions() {
		for _, o := range r.Owners(store.Partition(i)) {
			out[o]++
		}
	}
	return out
}
