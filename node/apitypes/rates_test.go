package apitypes

import (
	"math"
	"testing"
)

func TestQuantileIsInterpolatedWithinBucket(t *testing.T) {
	t.Parallel()
	buckets := []Bucket{{Seconds: 1, Count: 50}, {Seconds: 2, Count: 90}, {Seconds: 4, Count: 100}}
	for q, want := range map[float64]float64{0.25: 0.5, 0.5: 1, 0.7: 1.5, 0.95: 3, 1: 4} {
		if got := quantile(q, buckets, 100); math.Abs(got-want) > 1e-9 {
			t.Errorf("%v: %v, want %v", q, got, want)
		}
	}
	if got := quantile(0.99, buckets, 200); got != 4 {
		t.Errorf("beyond the last bucket: %v", got)
	}
	if quantile(0.5, nil, 0) != 0 || quantile(0.5, buckets, 0) != 0 {
		t.Error("of nothing the quantile is not 0")
	}
}
