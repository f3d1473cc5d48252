package fanout

import (
	"testing"
	"time"

	"grapevine/store"
)

func TestThePauseGrowsWithTheRowsThatABusyNodeWrites(t *testing.T) {
	t.Parallel()
	var p pace
	now := time.Now()
	p.pause(now)
	for _, second := range []struct {
		posts, homes int
		want         time.Duration
	}{
		{100, 1000, 0}, {500, 0, minPause}, {500, 80, 100 * time.Millisecond}, {500, 1000, maxPause}, {1, 1000, 0},
	} {
		for range second.posts {
			p.note(store.Change{}, true)
			p.note(store.Change{Keys: make([]store.Key, second.homes)}, false)
		}
		now = now.Add(time.Second)
		if got, again := p.pause(now), p.pause(now); got != second.want || again != got {
			t.Errorf("after %+v it pauses for %s, and then for %s", second, got, again)
		}
	}
}
