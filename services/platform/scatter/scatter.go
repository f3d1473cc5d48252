// Package scatter queries every partition of the cluster once, through as few nodes as
// possible, and reports how complete the answer is.
package scatter

import (
	"context"
	"iter"
	"slices"
	"time"

	"grapevine/store"
)

const (
	// QueryTimeout is how long Gather waits for one node's answer. GatherWithin takes a different
	// timeout.
	QueryTimeout = time.Second
	// maxRounds is the maximum number of request rounds. Each round queries other owners for the
	// partitions that are still unanswered.
	maxRounds = 3
)

// Nodes represents the nodes of the cluster. Only it interprets their names.
type Nodes interface {
	// Assign assigns partitions to nodes that are likely to answer for them and have not already
	// been tried. This node gets all that it can answer for; the rest are assigned to as few nodes
	// as possible, preferring those in its zone. A partition without any such node is left out.
	Assign(partitions []store.Partition, tried func(node string, p store.Partition) bool) map[string][]store.Partition
	// Partitions is the number of partitions, 0 while the ring is not known.
	Partitions() int
}

// Ask queries a node for some partitions. unanswered lists those that the node does not answer for.
// It must return when ctx ends.
type Ask[A any] func(ctx context.Context, node string, partitions []store.Partition) (answer A, unanswered []store.Partition, err error)

// share is the query to one node, and its result.
type share[A any] struct {
	node       string
	partitions []store.Partition
	answer     A
	unanswered []store.Partition
	err        error
}

// tries records which nodes failed, and which partitions a node did not answer for. A node of the
// second kind may still be queried for other partitions.
type tries struct {
	failed map[string]bool
	empty  map[nodePartition]bool
}

type nodePartition struct {
	node      string
	partition store.Partition
}

func (t tries) has(node string, p store.Partition) bool {
	return t.failed[node] || t.empty[nodePartition{node, p}]
}

// Gather gets one answer for each partition, from any node, and passes the answers to take one at a
// time. It returns how many partitions were covered, and records a gap in the context's
// store.Request unless all were. It fails only if none was: with store.ErrUnavailable, or with a
// node's error if ctx has ended.
func Gather[A any](ctx context.Context, nodes Nodes, ask Ask[A], take func(A)) (store.Coverage, error) {
	return GatherWithin(ctx, QueryTimeout, nodes, ask, take)
}

// GatherWithin is like Gather, for queries that take longer than QueryTimeout.
func GatherWithin[A any](ctx context.Context, timeout time.Duration, nodes Nodes, ask Ask[A], take func(A)) (store.Coverage, error) {
	return gather(ctx, timeout, "", nodes, ask, take)
}

// GatherAfter is like Gather, but takes the answer of the node first, if it has a share, before it
// queries the others. So that answer can narrow their queries.
func GatherAfter[A any](ctx context.Context, first string, nodes Nodes, ask Ask[A], take func(A)) (store.Coverage, error) {
	return gather(ctx, QueryTimeout, first, nodes, ask, take)
}

func gather[A any](ctx context.Context, timeout time.Duration, first string, nodes Nodes, ask Ask[A], take func(A)) (store.Coverage, error) {
	coverage := store.Coverage{Asked: nodes.Partitions()}
	missing := make([]store.Partition, coverage.Asked)
	for i := range missing {
		missing[i] = store.Partition(i)
	}
	tried := tries{failed: map[string]bool{}, empty: map[nodePartition]bool{}}
	var failed error
	for round := 0; round < maxRounds && len(missing) > 0; round++ {
		assignment := nodes.Assign(missing, tried.has)
		if len(assignment) == 0 {
			break
		}
		left := len(missing)
		for sh := range askAfter(ctx, timeout, first, assignment, ask) {
			for _, p := range sh.unanswered {
				tried.empty[nodePartition{sh.node, p}] = true
			}
			if sh.err != nil {
				tried.failed[sh.node], failed = true, sh.err
				continue
			}
			take(sh.answer)
			missing = without(coverage.Asked, missing, sh.partitions, sh.unanswered)
		}
		coverage.Answered += left - len(missing)
	}
	if coverage.Answered < coverage.Asked {
		store.RequestOf(ctx).NoteGap()
	}
	if coverage.Answered == 0 {
		if failed == nil || ctx.Err() == nil {
			failed = store.ErrUnavailable
		}
		return coverage, failed
	}
	return coverage, nil
}

// without returns missing without the partitions that were answered: those in given but
// not in unanswered.
func without(total int, missing, given, unanswered []store.Partition) []store.Partition {
	answered := make([]bool, total)
	for _, p := range given {
		answered[p] = !slices.Contains(unanswered, p)
	}
	return slices.DeleteFunc(slices.Clone(missing), func(p store.Partition) bool { return answered[p] })
}

// askAfter yields the share of the node first, and only then queries the other nodes.
func askAfter[A any](ctx context.Context, timeout time.Duration, first string, assignment map[string][]store.Partition, ask Ask[A]) iter.Seq[share[A]] {
	return func(yield func(share[A]) bool) {
		if its := assignment[first]; its != nil && len(assignment) > 1 {
			delete(assignment, first)
			if !yield(askAll(ctx, timeout, map[string][]store.Partition{first: its}, ask)[0]) {
				return
			}
		}
		slices.Values(askAll(ctx, timeout, assignment, ask))(yield)
	}
}

// askAll queries all nodes concurrently.
func askAll[A any](ctx context.Context, timeout time.Duration, assignment map[string][]store.Partition, ask Ask[A]) []share[A] {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	answers := make(chan share[A], len(assignment))
	askOne := func(sh share[A]) {
		sh.answer, sh.unanswered, sh.err = ask(ctx, sh.node, sh.partitions)
		answers <- sh
	}
	// The largest share is usually this node's. It runs on this goroutine, whose stack has grown already.
	var largest share[A]
	for node, partitions := range assignment {
		sh := share[A]{node: node, partitions: partitions}
		if len(sh.partitions) > len(largest.partitions) {
			sh, largest = largest, sh
		}
		if sh.partitions != nil {
			go askOne(sh)
		}
	}
	askOne(largest)
	out := make([]share[A], 0, len(assignment))
	for range assignment {
		out = append(out, <-answers) // all queries return when ctx ends
	}
	return out
}
