package rotation

import (
	"maps"
	"slices"

	"grapevine/p2p"
	"grapevine/services/platform/secrets"
)

// phase is how far a rotation has come. It begins the next one only when every node has saved this one,
// so any two nodes always accept each other's secret.
type phase uint8

const (
	listed    phase = iota // of a node that is to get the new secret, but has not saved it yet
	announced              // nodes use the old secret, and accept both
	switched               // nodes use the new secret, and accept both
	done                   // nodes accept only the new secret
)

func (p phase) String() string { return [...]string{"listed", "announced", "switched", "done"}[p] }

// state is what the nodes agree on. It is a CRDT, and is never modified in place. Its CBOR is stored and sent.
type state struct {
	// History ends with the secret of the latest rotation, even if that is only announced.
	History []secrets.Generation `cbor:"1,keyasint"`
	Phase   phase                `cbor:"2,keyasint"`
	// Nodes are the nodes that take part in that rotation, with the phase that each has saved.
	Nodes   map[p2p.NodeID]phase `cbor:"3,keyasint,omitempty"`
	Revoked []p2p.NodeID         `cbor:"4,keyasint,omitempty"` // sorted
}

func initial(secret secrets.Secret) state {
	return state{History: []secrets.Generation{{Secret: secret}}, Phase: done}
}

func (s state) isValid() bool {
	return s.Phase == done && len(s.History) > 0 || s.Phase > listed && s.Phase < done && len(s.History) > 1
}

// isInitial reports whether there is nothing to tell other nodes.
func (s state) isInitial() bool { return len(s.History) == 1 && len(s.Revoked) == 0 }

func (s state) latest() secrets.Generation { return s.History[len(s.History)-1] }

// index returns the position of a secret in the history, or -1.
func (s state) index(secret secrets.Secret) int {
	return slices.IndexFunc(s.History, func(g secrets.Generation) bool { return g.Secret == secret })
}

// equal compares two states of which one was merged into the other.
func (s state) equal(t state) bool {
	return len(s.History) == len(t.History) && s.latest().Secret == t.latest().Secret && s.Phase == t.Phase &&
		maps.Equal(s.Nodes, t.Nodes) && slices.Equal(s.Revoked, t.Revoked)
}

// set returns the secrets of a node in this state.
func (s state) set() *secrets.Set {
	last := len(s.History) - 1
	switch s.Phase {
	case announced:
		return &secrets.Set{History: s.History[:last], Other: &s.History[last].Secret}
	case switched:
		return &secrets.Set{History: s.History, Other: &s.History[last-1].Secret}
	default:
		return &secrets.Set{History: s.History}
	}
}

// with returns the state in which nodes have reached at least a phase.
func (s state) with(p phase, nodes ...p2p.NodeID) state {
	reached := make(map[p2p.NodeID]phase, len(s.Nodes)+len(nodes))
	maps.Copy(reached, s.Nodes)
	for _, id := range nodes {
		reached[id] = max(reached[id], p)
	}
	s.Nodes = reached
	return s
}

// shownTo returns what a node may learn. While the old secret encrypts the messages, only the nodes
// that the operator has seen are told the new one.
func (s state) shownTo(id p2p.NodeID) state {
	if _, takesPart := s.Nodes[id]; takesPart || s.Phase != announced {
		return s
	}
	return state{History: s.History[:len(s.History)-1], Phase: done, Revoked: s.Revoked}
}

// merge returns the state that includes two others, whose histories must have a secret in common.
func merge(a, b state) state {
	extend := func(s, by state) state {
		if len(s.History) == 1 && by.index(s.latest().Secret) > 0 { // it knows nothing of the rotation to its secret
			s.Phase = listed
		}
		return s.extendedBy(by.History)
	}
	a, b = extend(a, b), extend(b, a)
	if b.isAfter(a) {
		a, b = b, a
	}
	if a.latest().Secret == b.latest().Secret {
		for id, p := range b.Nodes {
			if mine, known := a.Nodes[id]; !known || mine < p {
				a = a.with(p, id)
			}
		}
	}
	a.Revoked = slices.Compact(slices.Sorted(slices.Values(slices.Concat(a.Revoked, b.Revoked))))
	return a
}

// extendedBy adds the secrets that another history has before the first of this one. A new node, or
// a cluster that is being restored, knows only the secret that it was given.
func (s state) extendedBy(history []secrets.Generation) state {
	if i := (state{History: history}).index(s.History[0].Secret); i > 0 {
		s.History = slices.Concat(history[:i+1], s.History[1:])
	}
	return s
}

// isAfter orders states. Of two rotations that were begun at once, the loser cannot have switched,
// since the node that began the winner never saves the loser.
func (s state) isAfter(t state) bool {
	switch {
	case len(s.History) != len(t.History):
		return len(s.History) > len(t.History)
	case s.Phase != t.Phase:
		return s.Phase > t.Phase
	}
	return s.latest().Secret.ID() > t.latest().Secret.ID()
}
