package config_test

import (
	"testing"

	"grapevine/node/config"
)

func TestAnAutomaticWeightFollowsOnlyRealChangesOfTheDisk(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		mib           uint64
		current, want uint32
	}{{500 << 10, 0, 500}, {480 << 10, 500, 500}, {1000 << 10, 500, 1000}, {300, 100, 1}, {1 << 30, 0, config.MaxWeight}, {0, 500, 500}} {
		if got := config.WeightOfDisk(c.mib<<20, c.current); got != c.want {
			t.Errorf("%+v: got %d", c, got)
		}
	}
}
