package history

import (
	"context"
	"slices"
	"strings"
	"time"

	"grapevine/node/apitypes"
	"grapevine/services/platform/tasks"
)

const (
	// neighbours is the number of other nodes whose load history a node keeps, in case they stop
	// responding. They are the nodes that follow it in id order.
	neighbours = 2
	retry      = time.Second // while there are too few neighbours, or one did not respond
)

// follow polls the load of the neighbours. One that does not respond is reported elsewhere.
func (h *History) follow(ctx context.Context, pass *tasks.Pass) error {
	if !h.ask(ctx) {
		pass.Next(retry)
	}
	return nil
}

// ask fetches the latest steps of the neighbours, and reports whether there are enough neighbours
// and all responded. Only this method changes h.others.
func (h *History) ask(ctx context.Context) bool {
	next := following(h.cfg.Node, h.cfg.Members(ctx))
	others := map[string][]*track{}
	for _, m := range next {
		if others[m.ID] = h.others[m.ID]; others[m.ID] == nil {
			others[m.ID] = newTracks()
		}
	}
	h.mu.Lock()
	h.others = others
	h.mu.Unlock()
	all := len(next) == neighbours
	for _, m := range next {
		for _, t := range others[m.ID] {
			if !m.Alive || h.cfg.Now().Sub(t.end()) < t.step {
				continue
			}
			said, err := h.cfg.Ask(ctx, m.ID, t.name, t.end())
			if err != nil {
				all = false
				break
			}
			h.mu.Lock()
			t.restore(said)
			h.mu.Unlock()
		}
	}
	return all
}

// following returns the neighbours of a node.
func following(node string, members []apitypes.Member) []apitypes.Member {
	members = slices.DeleteFunc(slices.Clone(members), func(m apitypes.Member) bool { return m.ID == node || !inRing(m) })
	slices.SortFunc(members, func(a, b apitypes.Member) int { return strings.Compare(a.ID, b.ID) })
	first := 0
	for first < len(members) && members[first].ID < node {
		first++
	}
	return slices.Concat(members[first:], members[:first])[:min(neighbours, len(members))]
}

// Others returns this node's copy of the load history of other nodes, in the form that Load
// returns.
func (h *History) Others(nodes []string, span string, after time.Time) []apitypes.NodeHistory {
	h.mu.Lock()
	defer h.mu.Unlock()
	out := []apitypes.NodeHistory{}
	for _, node := range nodes {
		for _, t := range h.others[node] {
			if t.name == span {
				past := t.since(h.cfg.Now(), after)
				past.Node = node
				out = append(out, past)
			}
		}
	}
	return out
}
