package blocks

import (
	"context"
	"math/rand/v2"
	"time"
)

const (
	// scrubEvery is the pause between two rounds.
	scrubEvery = 24 * time.Hour
	// scrubRest is the pause after each block, as a multiple of the time that it took to read.
	scrubRest = 20
)

// Scrub slowly reads all blocks in a loop, until ctx ends. Run replaces damaged or unreadable
// blocks with copies from other nodes.
func (s *Store) Scrub(ctx context.Context) {
	for first := rand.N(256); ; first = 0 { // random start, so that restarts do not favour the first blocks
		for ; first < 256; first++ {
			held, err := s.cfg.Disk.List(byte(first))
			if err != nil {
				s.cfg.Log.Warn("could not verify file blocks", "error", err)
			}
			for _, h := range held {
				began := time.Now()
				data, _ := s.getLocal(h.ID) // logs its errors
				s.Recycle(data)
				if !sleep(ctx, scrubRest*time.Since(began)) {
					return
				}
			}
		}
		if !sleep(ctx, scrubEvery) {
			return
		}
	}
}

// sleep waits, and returns false if ctx has ended.
func sleep(ctx context.Context, d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-ctx.Done():
		return false
	}
}
