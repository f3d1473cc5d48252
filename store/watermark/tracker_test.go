package watermark

import (
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// combine returns the watermarks that follow from reports of the work since a time.
func combine(reports []Report, since int64) [depths]int64 {
	var all histories
	at := reports[0].At
	for i, r := range reports {
		all, at = append(all, new(history)), min(at, r.At)
		all[i].add(r, since)
	}
	return all.marks(at)
}

func pause(rng *rand.Rand, most time.Duration) {
	time.Sleep(time.Duration(1 + rng.Int64N(int64(most))))
}

// moveItem takes a new item through all stages on random nodes. It fails if the item arrives below a watermark.
func moveItem(t *testing.T, rng *rand.Rand, nodes []*Tracker, mark func(Depth) int64) {
	span, id := nodes[rng.IntN(len(nodes))].Begin(Writing), time.Now().UnixMicro()
	for step, stage := range []Stage{Replicating, Deriving, Replicating, Deriving, Replicating, Deriving} {
		if pause(rng, 40*time.Millisecond); stage == Deriving && mark(Depth(step/2)) > id {
			t.Errorf("an item arrives at depth %d below the watermark", step/2)
		}
		next := nodes[rng.IntN(len(nodes))].Begin(stage)
		span.End()
		span = next
	}
	span.End()
}

// Items move from node to node while the reports are taken one after another, as in a round.
func TestNoItemArrivesBelowAWatermark(t *testing.T) {
	for seed := range uint64(20) {
		synctest.Test(t, func(t *testing.T) {
			nodes := []*Tracker{NewTracker(time.Now), NewTracker(time.Now), NewTracker(time.Now)}
			var marks [depths]atomic.Int64
			var items sync.WaitGroup
			defer items.Wait()
			for i := range uint64(50) {
				items.Go(func() {
					rng := rand.New(rand.NewPCG(seed, i))
					pause(rng, 2*time.Second)
					moveItem(t, rng, nodes, func(d Depth) int64 { return marks[d].Load() })
				})
			}
			rng := rand.New(rand.NewPCG(seed, 99))
			for range 100 {
				var reports []Report
				for _, n := range nodes {
					pause(rng, 30*time.Millisecond)
					reports = append(reports, n.Report(marks[Notifications].Load()))
				}
				for d, mark := range combine(reports, marks[Notifications].Load()) {
					marks[d].Store(max(marks[d].Load(), mark))
				}
			}
			if lag := time.Since(time.UnixMicro(marks[Notifications].Load())); lag > 100*time.Millisecond {
				t.Errorf("seed %d: without work, the watermark is %s behind", seed, lag)
			}
		})
	}
}

func TestWorkThatNeverEndsHoldsNothingBackBeyondTheHorizon(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := NewTracker(time.Now)
		n.Begin(Writing)
		time.Sleep(Horizon + time.Millisecond)
		if got := combine([]Report{n.Report(0)}, 0); got[Posts] != time.Now().UnixMicro() {
			t.Errorf("the watermark is at %s", time.UnixMicro(got[Posts]))
		}
	})
}
