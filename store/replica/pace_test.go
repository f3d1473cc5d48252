package replica

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func TestPacedWorkTakesHalfOfTheTimeOnlyWhileTheClusterIsInUse(t *testing.T) {
	const workers, steps, step = 5, 10, 5 * time.Millisecond
	for inUse, want := range map[bool]time.Duration{true: 2*workers*steps*step + step, false: steps * step} {
		synctest.Test(t, func(t *testing.T) {
			p := &pacer{started: time.Now()}
			if inUse {
				p.NoteUse()
			}
			var all sync.WaitGroup
			for range workers {
				all.Go(func() {
					for range steps {
						time.Sleep(step)
						p.Pace(t.Context(), step)
					}
				})
			}
			all.Wait()
			if took := time.Since(p.started); took != want {
				t.Errorf("in use %t: it took %s of virtual time, not %s", inUse, took, want)
			}
		})
	}
}

func TestLongStepsOfOtherWorkDoNotStarveShortOnes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &pacer{started: time.Now()}
		p.NoteUse()
		for range 3 {
			go p.Pace(t.Context(), time.Minute)
		}
		synctest.Wait()
		p.Pace(t.Context(), time.Millisecond)
		if paused := time.Since(p.started); paused != maxSlowdown*time.Millisecond {
			t.Errorf("the pause after a step of 1 ms was %s", paused)
		}
	})
}

func TestAPeerCanNeitherShortenTheUseNorProlongItBeyondThatOfARequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &pacer{started: time.Now()}
		for _, left := range []time.Duration{time.Hour, time.Second, 0, -time.Hour} {
			if p.extendUse(left); p.useLeft() != useLasts {
				t.Errorf("after a peer has said %s, the use lasts %s", left, p.useLeft())
			}
		}
	})
}
