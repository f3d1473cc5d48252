package cluster

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"grapevine/p2p"
)

// seedPatience is how long a new node waits for a seed to name its cluster, before the other members count.
const seedPatience = 5 * time.Second

var (
	errNoCluster = errors.New("no member has named its cluster yet")
	errAmbiguous = errors.New("nodes of several clusters have the same secret; list only nodes of the right one in --join, or stop the others")
)

// Find binds a node that has no cluster to that of most seeds or, if no seed has one, to the only cluster among
// the members. The caller repeats it until it succeeds.
func (n *Network) Find(ctx context.Context) error {
	if n.ID() != "" {
		return nil
	}
	answers := n.askAll(ctx)
	all := votes(slices.Collect(maps.Values(answers)))
	if len(all) == 0 {
		return errNoCluster
	}
	var ofSeeds []string
	awaited := false
	if n.cfg.Seeds != nil {
		for _, addr := range n.cfg.Seeds() {
			theirs, answered := answers[addr]
			ofSeeds, awaited = append(ofSeeds, theirs), awaited || !answered
		}
	}
	candidates := slices.Collect(maps.Keys(all))
	if seeds := votes(ofSeeds); len(seeds) > 0 {
		most := slices.Max(slices.Collect(maps.Values(seeds)))
		candidates = slices.DeleteFunc(candidates, func(id string) bool { return seeds[id] < most })
	} else if awaited && time.Since(n.started) < seedPatience {
		return errNoCluster
	}
	if len(candidates) > 1 {
		n.warning.Do(func() {
			n.cfg.Log.Error("cannot tell which cluster to join", "error", errAmbiguous, "clusters", candidates)
		})
		return errAmbiguous
	}
	return n.Bind(candidates[0])
}

// askAll returns the clusters of the living members that answer, this one included, by gossip address.
func (n *Network) askAll(ctx context.Context) map[string]string {
	living := slices.DeleteFunc(n.cfg.Members.Members(), func(m p2p.Member) bool { return !m.Alive })
	answers := map[string]string{}
	var mu sync.Mutex
	var calls sync.WaitGroup
	for _, m := range living {
		calls.Go(func() {
			if theirs, err := n.ask(ctx, m.ID); err == nil {
				mu.Lock()
				defer mu.Unlock()
				answers[cmp.Or(m.Addrs.Gossip, string(m.ID))] = theirs
			}
		})
	}
	calls.Wait()
	return answers
}

// votes counts how often each cluster is named.
func votes(clusters []string) map[string]int {
	counts := map[string]int{}
	for _, id := range clusters {
		if id != "" {
			counts[id]++
		}
	}
	return counts
}
