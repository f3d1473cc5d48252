package replica

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func TestPacedWorkTakesHalfOfTheTimeOnlyWhileThereAreClients(t *testing.T) {
	const workers, steps, step = 5, 10, 5 * time.Millisecond
	for hasClients, want := range map[bool]time.Duration{true: 2*workers*steps*step + step, false: steps * step} {
		synctest.Test(t, func(t *testing.T) {
			ap, began := &applier{base: &base{started: time.Now().Add(-time.Hour)}}, time.Now()
			if hasClients {
				ap.lastLocal.Store(int64(time.Hour))
			}
			var all sync.WaitGroup
			for range workers {
				all.Go(func() {
					for range steps {
						at := time.Now()
						time.Sleep(step)
						ap.Pace(t.Context(), at)
					}
				})
			}
			all.Wait()
			if took := time.Since(began); took != want {
				t.Errorf("clients %t: it took %s of virtual time, not %s", hasClients, took, want)
			}
		})
	}
}
