package history

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"grapevine/node/apitypes"
)

// maxEvents is the maximum number of events that a node keeps. The oldest are dropped first.
const maxEvents = 200

// events detects events by comparing each observation of the cluster with the previous one.
type events struct {
	node     string
	all      []apitypes.Event
	members  map[string]apitypes.Member // nil before the first observation
	problems map[string]string          // problems at the last observation, by their text without digits
	cut      bool                       // this node reaches at most half of the nodes
}

func (e *events) add(now time.Time, kind, about, format string, args ...any) {
	if len(e.all) >= maxEvents {
		e.all = slices.Delete(e.all, 0, len(e.all)-maxEvents+1)
	}
	e.all = append(e.all, apitypes.Event{At: now.UTC(), Node: e.node, Kind: kind, About: about, What: fmt.Sprintf(format, args...)})
}

func (e *events) observe(now time.Time, members []apitypes.Member, problems []apitypes.HealthProblem) {
	seen := map[string]apitypes.Member{}
	for _, m := range members {
		seen[m.ID] = m
		if was, known := e.members[m.ID]; e.members != nil && m.ID != e.node {
			e.compare(now, was, m, known)
		}
	}
	e.members = seen
	e.checkSplit(now, members)
	e.trackProblems(now, problems)
}

func inRing(m apitypes.Member) bool { return m.RingState != "" && m.RingState != "gone" }

func (e *events) compare(now time.Time, was, is apitypes.Member, known bool) {
	name := cmp.Or(is.Name, is.Short)
	switch {
	case inRing(is) && !inRing(was):
		e.add(now, apitypes.EventJoined, is.ID, "%s joined", name)
	case inRing(was) && !inRing(is):
		e.add(now, apitypes.EventLeft, is.ID, "%s left the ring", name)
	case known && inRing(is) && was.Alive && !is.Alive:
		e.add(now, apitypes.EventDown, is.ID, "%s stopped answering", name)
	case known && inRing(is) && !was.Alive && is.Alive:
		e.add(now, apitypes.EventUp, is.ID, "%s is answering again", name)
	}
}

// checkSplit records an event when this node reaches at most half of the nodes, and when it reaches
// a majority again.
func (e *events) checkSplit(now time.Time, members []apitypes.Member) {
	all, alive := 0, 0
	for _, m := range members {
		if inRing(m) {
			all++
			if m.Alive || m.ID == e.node {
				alive++
			}
		}
	}
	cut := alive < all && 2*alive <= all
	switch {
	case cut && !e.cut && 2*alive == all:
		e.add(now, apitypes.EventSplit, e.node, "this node reaches only %d of %d nodes: it cannot tell which half is cut off", alive, all)
	case cut && !e.cut:
		e.add(now, apitypes.EventSplit, e.node, "this node reaches only %d of %d nodes: it may be cut off itself", alive, all)
	case e.cut && !cut:
		e.add(now, apitypes.EventHealed, e.node, "this node reaches most others again")
	}
	e.cut = cut
}

// trackProblems records when problems begin and end. A problem whose numbers change counts as the
// same problem.
func (e *events) trackProblems(now time.Time, problems []apitypes.HealthProblem) {
	wrong := map[string]string{}
	for _, p := range problems {
		key := strings.Map(func(r rune) rune {
			if r >= '0' && r <= '9' {
				return -1
			}
			return r
		}, p.What)
		wrong[key] = p.What
		if e.problems[key] == "" {
			e.add(now, apitypes.EventProblem, e.node, "%s", p.What)
		}
	}
	for key, what := range e.problems {
		if wrong[key] == "" {
			e.add(now, apitypes.EventSolved, e.node, "over: %s", what)
		}
	}
	e.problems = wrong
}
