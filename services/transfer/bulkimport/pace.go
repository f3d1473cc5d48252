package bulkimport

import (
	"context"
	"iter"
	"time"
)

// While the cluster is in use, an import proceeds in steps that occupy the owners for a few milliseconds.
const (
	// stepRows is the size of the writes of a step. Each write adds writeCost rows, and each rowOfBytes bytes one.
	stepRows, writeCost, rowOfBytes = 64, 4, 1 << 10
	// stepKeys is the number of rows that a step reads.
	stepKeys = 200
	// maxStep is the most that a step counts for. A longer one has mostly waited, for distant owners or slow
	// disks. So an import makes 20 steps a second however long they take, if nothing else is paced.
	maxStep = 25 * time.Millisecond
)

// Pace pauses after a step of an import, if the cluster is in use.
func (s *Service) Pace(ctx context.Context, took time.Duration) {
	s.Pacer.Pace(ctx, min(took, maxStep))
}

// paced yields each write when it is its turn. While the cluster is in use, it cuts them into steps.
// The caller does not wait for a write before it takes the next, so the pauses set the rate.
func (s *Service) paced(ctx context.Context, writes [][]*action) iter.Seq[[]*action] {
	return func(yield func([]*action) bool) {
		room := 0 // in the current step
		for _, rest := range writes {
			s.awaitFanOut(ctx)
			for len(rest) > 0 {
				n := len(rest)
				if s.Pacer.InUse() {
					if room < min(costOf(rest), stepRows) {
						// Fan-out and search indexing take about as long again as the write.
						s.Pace(ctx, 2*time.Duration(s.lastWrite.Load()))
						room = stepRows
					}
					n = fitting(rest, room)
					room -= costOf(rest[:n])
				}
				if !yield(rest[:n]) {
					return
				}
				rest = rest[n:]
			}
		}
	}
}

// costOf returns the size of a write, in rows.
func costOf(write []*action) int {
	rows := writeCost
	for _, a := range write {
		rows += a.cost()
	}
	return rows
}

func (a *action) cost() (rows int) {
	for _, m := range a.mutations {
		rows += 1 + Size(m)/rowOfBytes
	}
	return rows
}

// fitting returns how many of the first actions fit into a write of a size. That is at least one.
func fitting(actions []*action, rows int) int {
	rows -= writeCost
	for i, a := range actions {
		if rows -= a.cost(); rows < 0 {
			return max(i, 1)
		}
	}
	return len(actions)
}
