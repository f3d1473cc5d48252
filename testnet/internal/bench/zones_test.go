package bench

import (
	"encoding/json"
	"os"
	"testing"
	"testing/synctest"
)

func measureZones(t *testing.T, cfg ZonesConfig, nodes int) (all []Wait) {
	t.Helper()
	cfg.Dir = t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		var err error
		if all, err = MeasureZones(t.Context(), cfg, nodes); err != nil {
			t.Fatal(err)
		}
	})
	return all
}

// TestZonesTable is the entry point of `testnet zones`, and does nothing otherwise.
func TestZonesTable(t *testing.T) {
	job := os.Getenv(ZonesVariable)
	if job == "" {
		t.Skip("no job")
	}
	var cfg ZonesConfig
	if err := json.Unmarshal([]byte(job), &cfg); err != nil {
		t.Fatal(err)
	}
	var bySize [][]Wait
	for _, nodes := range cfg.Sizes {
		bySize = append(bySize, measureZones(t, cfg, nodes))
	}
	if err := PrintZones(os.Stdout, cfg.Sizes, bySize); err != nil {
		t.Fatal(err)
	}
}
