package watermark

import (
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// Items move from node to node while the reports are taken one after another, as in a round.
func TestNoItemArrivesBelowAWatermark(t *testing.T) {
	for seed := range uint64(20) {
		synctest.Test(t, func(t *testing.T) {
			nodes := []*Tracker{NewTracker(time.Now), NewTracker(time.Now), NewTracker(time.Now)}
			var marks [depths]atomic.Int64
			var items sync.WaitGroup
			defer items.Wait()
			pause := func(rng *rand.Rand, most time.Duration) { time.Sleep(time.Duration(1 + rng.Int64N(int64(most)))) }
			for i := range uint64(50) {
				items.Go(func() {
					rng := rand.New(rand.NewPCG(seed, i))
					pause(rng, 2*time.Second)
					span, id := nodes[rng.IntN(3)].Begin(Writing), time.Now().UnixMicro()
					for step, stage := range []Stage{Replicating, Deriving, Replicating, Deriving, Replicating, Deriving} {
						if pause(rng, 40*time.Millisecond); stage == Deriving && marks[step/2].Load() > id {
							t.Errorf("seed %d: an item arrives at depth %d below the watermark", seed, step/2)
						}
						next := nodes[rng.IntN(3)].Begin(stage)
						span.End()
						span = next
					}
					span.End()
				})
			}
			rng := rand.New(rand.NewPCG(seed, 99))
			for range 100 {
				var reports []Report
				for _, n := range nodes {
					pause(rng, 30*time.Millisecond)
					reports = append(reports, n.Report(marks[Notifications].Load()))
				}
				for d, mark := range combine(reports) {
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
		if got := combine([]Report{n.Report(0)}); got[Posts] != time.Now().UnixMicro() {
			t.Errorf("the watermark is at %s", time.UnixMicro(got[Posts]))
		}
	})
}
