package crdt

import (
	"math"
	"testing"

	"grapevine/crdt/causal"
)

func TestCounterSumsTheSharesOfAllReplicas(t *testing.T) {
	t.Parallel()
	row := Row{}.Put(causal.Dot{Replica: 1, Seq: 1}, 1, nil)
	for _, step := range []struct {
		dot       causal.Dot
		add, want int64
	}{
		{causal.Dot{Replica: 1, Seq: 2}, 5, 5},
		{causal.Dot{Replica: 2, Seq: 1}, -3, 2},
		{causal.Dot{Replica: 1, Seq: 3}, 2, 4},
		{causal.Dot{Replica: 3, Seq: 1}, math.MaxInt64, math.MaxInt64},
	} {
		change := row.Add(step.dot, 1, step.add)
		for range 2 { // a repeated change counts once
			row = Merge(row, causal.Nothing{}, change, causal.Nothing{})
		}
		if got := row.Counter(1); got != step.want {
			t.Fatalf("after adding %d, the counter is %d; want %d", step.add, got, step.want)
		}
	}
}
