package operator

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"grapevine/node/apitypes"
	"grapevine/node/ops/finding"
	"grapevine/node/ops/health"
	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/replica"
	"grapevine/store/ring"
)

// Health implements httpapi.Cluster.
func (s *Service) Health(ctx context.Context) apitypes.Health { return s.health(ctx, s.Readiness(ctx)) }

func (s *Service) health(ctx context.Context, readiness apitypes.Readiness) apitypes.Health {
	h := apitypes.Health{
		Status: apitypes.HealthOK, Node: string(s.self()), Name: s.name(ctx), Version: s.cfg.Version, Formats: s.cfg.Formats, Upgrade: new(s.cfg.Upgrade.Status()),
		StartedAt: s.cfg.Started.UTC(), UptimeSeconds: time.Since(s.cfg.Started).Seconds(),
		RingState: s.ringState(), Readiness: readiness, Problems: []apitypes.HealthProblem{},
		Transfers: []apitypes.Transfer{}, Engine: s.cfg.Engine.Stats(), Load: s.load.Load(),
	}
	h.Overdue = s.cfg.HasOverdue != nil && s.cfg.HasOverdue()
	status := s.cfg.Store.Status()
	waits := map[p2p.NodeID]int{}
	unserved := 0
	for _, p := range status {
		s.count(&h, p)
		for _, id := range p.HeldBack {
			waits[id]++
		}
		if p.Hint && p.Leader == "" {
			unserved++
		}
	}
	totals := s.cfg.Store.Totals()
	h.Kept.HintBytes, h.Kept.MovedBytes = totals.HintBytes, totals.MovedBytes
	h.Stability = apitypes.Stability{LogEntries: totals.LogEntries, Marks: totals.Marks, WaitsFor: s.waitsFor(waits)}
	s.judge(&h, s.down(status, waits), unserved)
	return h
}

// name returns this node's display name.
func (s *Service) name(ctx context.Context) string {
	for _, m := range s.Members(ctx) {
		if m.Self {
			return m.Name
		}
	}
	return ""
}

// ringState returns this node's state in the ring, or "" if it is not a member, like an edge node.
func (s *Service) ringState() string {
	if view := s.cfg.Store.RingView(); view != nil {
		if m, ok := view.Member(s.self()); ok && !(s.cfg.Edge && m.State == ring.Gone) {
			return m.State.String()
		}
	}
	return ""
}

// count adds this node's state of one partition to h.
func (s *Service) count(h *apitypes.Health, p replica.PartitionStatus) {
	if p.Hint {
		h.Kept.Hints++
	}
	if p.Moved {
		h.Kept.Moved++
	}
	if p.Transfer != nil {
		h.Transfers = append(h.Transfers, transfer(p))
	}
	self := s.self()
	if slices.Contains(p.Coming, self) {
		h.Partitions.Coming++
		if p.CaughtUp {
			h.Partitions.ComingCaughtUp++
		}
	}
	if !slices.Contains(p.Owners, self) {
		return
	}
	h.Partitions.Owned++
	if p.CaughtUp {
		h.Partitions.CaughtUp++
	}
	if p.Lost {
		h.Partitions.Lost++
	}
	if slices.ContainsFunc(p.Owners, s.isDown) {
		h.Partitions.UnderReplicated++
	}
}

func (s *Service) isDown(id p2p.NodeID) bool { return !s.cfg.Members.Alive(id) }

func (s *Service) waitsFor(waits map[p2p.NodeID]int) []apitypes.WaitsFor {
	out := make([]apitypes.WaitsFor, 0, len(waits))
	for _, id := range slices.Sorted(maps.Keys(waits)) {
		out = append(out, apitypes.WaitsFor{Node: string(id), Alive: !s.isDown(id), Partitions: waits[id]})
	}
	return out
}

// absence describes how a node that is down affects this one.
type absence struct {
	node      p2p.NodeID
	owner     bool // it owns partitions that this node owns too
	awaited   bool // writes wait for its confirmation
	mayDecide bool // it is a past owner, for which strong requests wait
	successor bool // this node is leaving, and the absent one must first have its data
	noRoom    bool // it is not replaced, for lack of disk space
}

// down returns the nodes that are down and whose absence affects this node.
func (s *Service) down(status []replica.PartitionStatus, waits map[p2p.NodeID]int) []absence {
	missed, state := map[p2p.NodeID]*absence{}, s.ringState()
	leaves := state == ring.Leaving.String() || state == ring.Gone.String()
	note := func(id p2p.NodeID) *absence {
		if missed[id] == nil {
			missed[id] = &absence{node: id, noRoom: s.lacksSpaceFor(id)}
		}
		return missed[id]
	}
	for _, p := range status {
		owns := slices.Contains(p.Owners, s.self())
		for _, o := range p.Owners {
			if owns && s.isDown(o) {
				note(o).owner = true
			}
		}
		for _, o := range slices.Concat(p.Owners, p.Coming) {
			if leaves && (owns || p.Hint || p.Moved) && s.isDown(o) {
				note(o).successor = true
			}
		}
	}
	for id := range waits {
		if s.isDown(id) {
			note(id).awaited = true
		}
	}
	for _, id := range s.cfg.Store.AwaitedOwners() {
		if s.isDown(id) {
			note(id).mayDecide = true
		}
	}
	out := make([]absence, 0, len(missed))
	for _, id := range slices.Sorted(maps.Keys(missed)) {
		out = append(out, *missed[id])
	}
	return out
}

// problem returns the absence as a health problem. The text has no numbers, so that all
// affected nodes report the same one.
func (a absence) problem() apitypes.HealthProblem {
	var why []string
	if a.owner {
		why = append(why, "its copies are missing")
	}
	if a.owner && a.noRoom {
		why = append(why, "the other nodes lack the disk space to make them up")
	}
	if a.mayDecide {
		why = append(why, "S3 and federated sign-ups wait for it, since confirmed writes may be on no other node")
	}
	if a.successor {
		why = append(why, health.BlocksLeave)
	}
	if a.awaited {
		why = append(why, "log entries and tombstones are being kept for it")
	}
	short := a.node.Short()
	f := finding.NodeDown.Found("%s", health.Down(short, why...))
	return f.With("NODE", short).OfNode()
}

// judge adds the node's problems to h, and sets its status by the worst of them.
func (s *Service) judge(h *apitypes.Health, down []absence, unserved int) {
	add := func(problems ...apitypes.HealthProblem) {
		for _, p := range problems {
			h.Problems = append(h.Problems, p)
			if h.Status != apitypes.HealthFailing {
				h.Status = p.Severity
			}
		}
	}
	explained := []string{aboutToFound, leaving, left, draining}
	if h.Engine.ReadOnly { // waiting would not help
		explained = append(explained, joining, catchingUp)
	}
	if doubt := s.cfg.Founding.Doubt(); doubt != nil && !s.unjoined() {
		f := finding.FoundedByMistake.Found("%s", doubt.What).Advise(doubt.Do)
		if !doubt.Unready {
			f.Severity = apitypes.HealthDegraded
		}
		add(f.OfNode())
		explained = append(explained, doubt.What)
	}
	if p := s.cfg.ClockProblem(); p != nil {
		add(*p)
		explained = append(explained, p.What)
	}
	if r := h.Readiness; !r.Ready && !slices.Contains(explained, r.Reason) {
		add(s.notReady(r.Reason).OfNode())
	}
	if s.cfg.Edge && h.RingState != "" {
		add(finding.EdgeHoldsData.Found(
			"this node was started with --edge, but it is a member of the ring and holds data").OfNode())
	}
	if h.Partitions.Lost > 0 {
		add(finding.PartitionsLost.Found(health.OwnsLost).OfNode())
	}
	if behind := h.Partitions.Owned - h.Partitions.CaughtUp - h.Partitions.Lost; behind > 0 && !h.Engine.ReadOnly {
		add(finding.CatchingUp.Found("%d of %d partitions are catching up", behind, h.Partitions.Owned).OfNode())
	}
	for _, a := range down {
		add(a.problem())
	}
	if errors.Is(s.cfg.Store.CheckWritable(context.Background()), store.ErrAlone) {
		add(finding.WritesRefused.Found(health.RefusesWrites).OfNode())
	} else if unserved > 0 {
		add(finding.OwnersUnreachable.Found("%s", health.Unserved(unserved)).OfNode())
	}
	if s.alone() && !s.unjoined() {
		add(finding.Alone.Found("this node is alone in its cluster, although --join lists other nodes").OfNode())
	}
	add(s.cfg.Problems()...)
	if h.Engine.ReadOnly && h.Partitions.Owned+h.Partitions.Coming > 0 {
		add(finding.DiskFull.Found("the disk is nearly full: this node is rejecting writes").OfNode())
	}
}

// alone reports whether the node is configured to join others but is the only member of its ring.
func (s *Service) alone() bool {
	view := s.cfg.Store.RingView()
	return view != nil && !slices.ContainsFunc(view.Members(), func(m ring.Member) bool {
		return m.Node != s.self() && m.State != ring.Gone
	}) && s.cfg.Joins()
}

// unjoined reports whether the node is configured to join others but created its own cluster, which
// has never had another member.
func (s *Service) unjoined() bool {
	view := s.cfg.Store.RingView()
	return view != nil && len(view.Members()) == 1 && view.Members()[0].Node == s.self() && s.cfg.Joins()
}

// notReady returns the finding for a node that is not ready.
func (s *Service) notReady(reason string) finding.Finding {
	f := finding.NotReady.Found("%s", reason)
	if reason == indexing {
		return f.Advise("wait; if this persists, look for errors of the search index in the node's log")
	}
	if !s.unjoined() {
		return f
	}
	other := "HOST:PORT of a node in the intended cluster"
	for _, m := range s.cfg.Strangers() {
		if m.Alive {
			other = m.Addrs.Gossip
		}
	}
	return f.Advise("start it with an empty --data and --join " + other + ", which discards the writes that it has " +
		"accepted since; to keep its cluster, start it without --join")
}
