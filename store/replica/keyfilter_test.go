package replica

import (
	"math/rand/v2"
	"testing"
)

func TestKeyFilterHasNoFalseNegativesAndFewFalsePositives(t *testing.T) {
	t.Parallel()
	y, random := keyFilter{horizon: []uint64{1000, 0}}, rand.New(rand.NewPCG(1, 2))
	y.add(1, keySummary{stamp: 1 << 60})       // from a wrong clock
	written := []keySummary{{stamp: 1000}, {}} // before the start; without a stamp
	const keys = 3*filterKeys + 100
	spared := 0
	for i := range uint64(keys) {
		key := keySummary{i + random.Uint64N(50_000), random.Uint64()} // out of order
		spared += one(y.absent(0, key))
		y.add(0, key)
		written = append(written, key)
		if earlier := written[random.IntN(len(written))]; y.absent(0, earlier) || y.absent(1, keySummary{stamp: 1 << 60}) {
			t.Fatalf("after %d keys, one that was written is absent: %v", i, earlier)
		}
	}
	if spared < keys*98/100 {
		t.Errorf("%d of %d new keys need no read", spared, keys)
	}
}
