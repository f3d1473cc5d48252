package bench

import (
	"encoding/json"
	"os"
	"testing"
	"testing/synctest"
)

func countTraffic(t *testing.T, cfg TrafficConfig, nodes int) (all []Traffic) {
	t.Helper()
	cfg.Dir = t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		var err error
		if all, err = CountTraffic(t.Context(), cfg, nodes); err != nil {
			t.Fatal(err)
		}
	})
	return all
}

// TestTrafficTable is the entry point of `testnet traffic`, and does nothing otherwise.
func TestTrafficTable(t *testing.T) {
	job := os.Getenv(TrafficVariable)
	if job == "" {
		t.Skip("no job")
	}
	var cfg TrafficConfig
	if err := json.Unmarshal([]byte(job), &cfg); err != nil {
		t.Fatal(err)
	}
	for _, nodes := range cfg.Sizes {
		if err := PrintTraffic(os.Stdout, countTraffic(t, cfg, nodes)); err != nil {
			t.Fatal(err)
		}
	}
}
