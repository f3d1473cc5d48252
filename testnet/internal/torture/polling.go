package torture

import (
	"maps"
	"slices"
	"time"
)

const (
	// replaceAfter is when the nodes replace one that is down. Many of the faults last longer.
	replaceAfter = 15 * time.Second
	// settleTime is the least time for which lists wait for a node that has failed.
	settleTime = 2 * time.Second
	// listingTime is how long a post that is on its way may meet a fault that begins later.
	listingTime = 3 * time.Second
	// longestWait is how long lists wait for a post that is on its way.
	longestWait = 9 * time.Second
)

// The subjects of a faultPeriod, besides the indexes of nodes.
const (
	ofNetwork = -1 - iota
	ofRing
)

// smallRing is the state of a ring in which one copy may confirm a write.
const smallRing = "small ring"

// faultPeriod is a time during which a node, the network or the ring had one fault.
type faultPeriod struct {
	subject  int
	kind     string
	from, to time.Time // to is zero until it has ended
}

// timeline has all faults of a run.
type timeline []faultPeriod

// note records the faults in force, by their subjects.
func (t *timeline) note(inForce map[int]string, now time.Time) {
	open := map[int]bool{}
	for i := range *t {
		switch p := &(*t)[i]; {
		case !p.to.IsZero():
		case inForce[p.subject] == p.kind:
			open[p.subject] = true
		default:
			p.to = now
		}
	}
	for subject, kind := range inForce {
		if kind != "" && !open[subject] {
			*t = append(*t, faultPeriod{subject: subject, kind: kind, from: now})
		}
	}
}

// mayMiss reports whether docs/guarantees.md lets an app that polls by ID miss a post. A crash, a pause, a split or a
// change of the ring alone excuses nothing.
func (t timeline) mayMiss(dated, confirmed time.Time, needsFanout bool) bool {
	unreachable, mayBeReplaced, mayHaveIt := 0, false, false
	for _, p := range t {
		isOver := !p.to.IsZero()
		if p.from.After(confirmed.Add(listingTime)) || isOver && dated.Sub(p.to) > recoveryTime {
			continue
		}
		if confirmed.Sub(dated) >= settleTime { // a single node may have had it while that was down or cut off
			return true
		}
		switch p.kind {
		case smallRing:
			return true
		case Slow, Lossy, OneWay, FullDisk, KillAll:
			if !isOver || p.to.Add(listingTime).Sub(dated) > longestWait {
				return true
			}
			continue
		case Cut:
			unreachable += 2
		default:
			unreachable++
		}
		mayHaveIt = mayHaveIt || p.kind == Cut || dated.Sub(p.from) < settleTime
		isRemoval := slices.Contains([]string{Replace, Forget, Leave}, p.kind)
		mayBeReplaced = mayBeReplaced || isRemoval || !isOver || p.to.Sub(p.from) > replaceAfter-settleTime
	}
	// A node that is gone from the ring no longer counts as unreachable. It may have had the post, or be missing from
	// a majority that fan-out needs.
	return unreachable >= 2 && mayBeReplaced && (mayHaveIt || needsFanout)
}

// mayMiss is readers.Config.MayMiss.
func (r *rig) mayMiss(dated, confirmed time.Time, needsFanout bool) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.timeline.mayMiss(dated, confirmed, needsFanout)
}

// updateTimeline records the faults in force. The caller holds r.mu.
func (r *rig) updateTimeline() {
	inForce := map[int]string{ofNetwork: r.network}
	if maps.Copy(inForce, r.nodeFaults); r.members < fewest {
		inForce[ofRing] = smallRing
	}
	r.timeline.note(inForce, time.Now())
}
