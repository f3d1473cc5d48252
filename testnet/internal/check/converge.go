package check

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"grapevine/node/client"
	"grapevine/node/ops/loadgen"
)

// views holds each node's partitions, by node id.
type views map[string][]client.Partition

// disagreements describes each partition that has not converged. It is empty when all
// owners of every partition are caught up and report the same digest, and all nodes name
// the same owners.
func disagreements(v views) []string {
	var out []string
	byID := map[int]map[string]client.Partition{}
	for node, partitions := range v {
		for _, p := range partitions {
			if byID[p.ID] == nil {
				byID[p.ID] = map[string]client.Partition{}
			}
			byID[p.ID][node] = p
		}
	}
	if len(byID) == 0 {
		return []string{"no node lists any partition"}
	}
	for _, id := range slices.Sorted(maps.Keys(byID)) {
		if d := disagreement(byID[id], len(v)); d != "" {
			out = append(out, fmt.Sprintf("partition %d: %s", id, d))
		}
	}
	return out
}

// disagreement describes why one partition has not converged, or returns "" if it has.
// seen holds each node's view of it.
func disagreement(seen map[string]client.Partition, nodes int) string {
	if len(seen) < nodes {
		return fmt.Sprintf("only %d of %d nodes list it", len(seen), nodes)
	}
	var owners []string
	digests := map[string][]string{}
	for _, node := range slices.Sorted(maps.Keys(seen)) {
		named := slices.Sorted(slices.Values(seen[node].Owners))
		if owners == nil {
			owners = named
		}
		if !slices.Equal(owners, named) || len(named) == 0 {
			return "the nodes disagree on the owners"
		}
	}
	for _, owner := range owners {
		p, ok := seen[owner]
		switch {
		case !ok:
			return "owner " + short(owner) + " does not answer"
		case !p.Local || !p.CaughtUp:
			return "owner " + short(owner) + " has not caught up"
		case p.Digest == "":
			return "owner " + short(owner) + " gives no digest"
		}
		digests[p.Digest] = append(digests[p.Digest], short(owner))
	}
	if len(digests) > 1 {
		return fmt.Sprintf("the owners hold %d different states: %v", len(digests), digests)
	}
	return ""
}

func short(id string) string { return id[max(0, len(id)-8):] }

// fetchViews queries all nodes concurrently for their partitions, with the operator token.
func fetchViews(ctx context.Context, nodes *loadgen.Nodes, operator string) (views, error) {
	seen := views{}
	var mu sync.Mutex
	var group errgroup.Group
	for _, n := range nodes.All() {
		group.Go(func() error {
			api := n.With(client.WithToken(operator))
			health, err := api.Health(ctx)
			var partitions []client.Partition
			if err == nil {
				partitions, err = api.Partitions(ctx, true)
			}
			if err != nil {
				return fmt.Errorf("node %d: %w", n.Index, err)
			}
			mu.Lock()
			defer mu.Unlock()
			seen[health.Node] = partitions
			return nil
		})
	}
	return seen, group.Wait()
}

// retryDelay is the pause before a retry.
const retryDelay = 250 * time.Millisecond

// Converge polls the owners of the data until nothing disagrees or the time is over, and
// returns the number of partitions seen and the last disagreements. A poll makes the
// nodes read all their data, so the pause after it is at least as long as the poll took.
func Converge(ctx context.Context, nodes *loadgen.Nodes, operator string, within time.Duration) (partitions int, left []string) {
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	for {
		begun := time.Now()
		v, err := fetchViews(ctx, nodes, operator)
		if err != nil {
			if ctx.Err() == nil || left == nil {
				left = []string{err.Error()}
			}
		} else {
			left = disagreements(v)
			for _, p := range v {
				partitions = max(partitions, len(p))
			}
		}
		if len(left) == 0 || loadgen.Pause(ctx, max(retryDelay, time.Since(begun))) != nil {
			return partitions, left
		}
	}
}
