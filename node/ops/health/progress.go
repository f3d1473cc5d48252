package health

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// underWay returns the background work of the nodes, such as transfers.
func (s Reports) underWay() []string {
	out := append([]string{}, s.ringChanges()...)
	for _, v := range s.Nodes {
		if v.Err == nil {
			out = append(out, v.underWay()...)
		}
	}
	return append(out, s.unstable()...)
}

// ringChanges returns the new weights, zones and number of copies that are not in effect yet.
func (s Reports) ringChanges() (out []string) {
	const when = "once the new owners have their data"
	if n := s.Ring.NextCopies; n != 0 {
		out = append(out, fmt.Sprintf("the cluster changes from %d to %s, %s", s.Ring.Copies, Count(n, "copy"), when))
	}
	for _, m := range s.Ring.Members {
		switch name := shortID(m.ID); {
		case m.Next == nil:
		case m.Next.Weight == 0 && !s.Alive(m.ID):
			out = append(out, "the other nodes are making up the copies of node "+name)
		case m.Next.Zone != m.Zone:
			out = append(out, fmt.Sprintf("node %s gets zone %q and weight %d, %s", name, m.Next.Zone, m.Next.Weight, when))
		default:
			out = append(out, fmt.Sprintf("node %s gets weight %d, %s", name, m.Next.Weight, when))
		}
	}
	return out
}

func (v View) underWay() (out []string) {
	name, h := short(v), v.Health
	say := func(format string, args ...any) { out = append(out, "node "+name+" "+fmt.Sprintf(format, args...)) }
	if h.RingState == "leaving" {
		say("is leaving: the other nodes are copying its %s", Count(h.Partitions.Owned, "partition"))
	}
	if h.Partitions.Coming > 0 {
		say("is taking over %s: it has %d", Count(h.Partitions.Coming, "partition"), h.Partitions.ComingCaughtUp)
	}
	if n := len(h.Transfers); n > 0 {
		var bytes int64
		from := map[string]bool{}
		for _, t := range h.Transfers {
			bytes += t.Bytes
			from[shortID(t.From)] = true
		}
		amount := ""
		if bytes > 0 { // only reported to operators
			amount = ", " + Size(bytes) + " so far"
		}
		say("copies %s from %s%s", Count(n, "partition"), strings.Join(slices.Sorted(maps.Keys(from)), ", "), amount)
	}
	if n := h.Kept.Moved; n > 0 {
		say("keeps %s (%s) that moved to other nodes, until the new owners confirm their copies", Count(n, "partition"), Size(h.Kept.MovedBytes))
	}
	if n := h.Kept.Hints; n > 0 {
		say("holds hints (%s) for the unreachable owners of %s", Size(h.Kept.HintBytes), Count(n, "partition"))
	}
	return out
}

// unstable reports for which nodes logs and delete markers are kept. It names only nodes
// that are down, since the others confirm within seconds.
func (s Reports) unstable() (out []string) {
	var log, marks int64
	dead := map[string]bool{}
	for _, v := range s.Nodes {
		log += v.Health.Stability.LogEntries
		marks += v.Health.Stability.Marks
		for _, w := range v.Health.Stability.WaitsFor {
			if !w.Alive && !s.LinkBroken(v.Member.ID, w.Node) {
				dead[shortID(w.Node)] = true
			}
		}
	}
	if len(dead) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("%s and %s are kept for %s, which must return or be forgotten",
		Count(int(log), "log entry"), Count(int(marks), "tombstone"), strings.Join(slices.Sorted(maps.Keys(dead)), ", "))}
}

// restartBlockers returns the reasons why no node may be restarted now, or none if one may.
func (s Reports) restartBlockers() []string {
	why := map[string]bool{}
	if s.Ring.Partitions == 0 {
		why["the queried node has not reached its cluster"] = true
	}
	for _, v := range s.Nodes {
		name := short(v)
		switch r := v.Health.Readiness; {
		case s.foreign(v):
			why["node "+name+" is a member of another cluster"] = true
		case !InRing(v.Member):
		case v.Err != nil && !s.Alive(v.Member.ID):
			why["node "+name+" is down"] = true // worded as in the other nodes' WhyNot, to merge with it
		case v.Err != nil:
			why["node "+name+" does not answer"] = true
		case !r.Ready:
			why["node "+name+" is not ready: "+r.Reason] = true
		default:
			for _, reason := range r.WhyNot {
				why[s.correctReason(v, reason)] = true
			}
		}
	}
	return append([]string{}, slices.Sorted(maps.Keys(why))...)
}

// correctReason corrects a reason that node by gives for delaying the next restart. If the node
// that it considers down responds to the queried node, the real reason is a broken link.
func (s Reports) correctReason(by View, reason string) string {
	for _, v := range s.Nodes {
		if reason == "node "+short(v)+" is down" && s.cannotReach(by, v) {
			return "node " + short(by) + " cannot reach node " + short(v)
		}
	}
	return reason
}
