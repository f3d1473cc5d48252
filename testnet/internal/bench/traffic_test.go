package bench

import (
	"encoding/json"
	"fmt"
	"os"
	"testing"
	"testing/synctest"

	"grapevine/testnet/testenv"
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

// TestTheTrafficOfARequestStaysWithinItsBounds is kept quick by a small community and a light load, for
// about two leases and the first burst of watermark rounds. So its counts are higher than those of `testnet traffic`. The bounds leave a
// margin of a quarter or more, since scheduling changes the counts.
func TestTheTrafficOfARequestStaysWithinItsBounds(t *testing.T) {
	for _, most := range []Traffic{
		{Nodes: 3, Messages: 2.1, Bytes: 170, RoundTrips: 0.4},
		{Nodes: 12, Messages: 12, Bytes: 1600, RoundTrips: 1.35},
		{Nodes: 48, Messages: 30, Bytes: 4500, RoundTrips: 1.9},
	} {
		t.Run(fmt.Sprint(most.Nodes, " nodes"), func(t *testing.T) {
			if most.Nodes > 12 {
				testenv.RequireLong(t)
			}
			all := countTraffic(t, TrafficConfig{Rate: 50, Requests: 120, Accounts: 4, Follows: 10}, most.Nodes)
			idle, mixture, home := all[0], all[1], all[2]
			if idle.Messages > 4 {
				t.Errorf("an idle node sends %.1f messages a second", idle.Messages)
			}
			if mixture.Messages > most.Messages || mixture.Bytes > most.Bytes || mixture.RoundTrips > most.RoundTrips {
				t.Errorf("a request may take %g messages, %g bytes and %g round trips", most.Messages, most.Bytes, most.RoundTrips)
			}
			if home.MostRoundTrips > 1 {
				t.Errorf("a warm home page takes up to %g round trips", home.MostRoundTrips)
			}
			if err := PrintTraffic(t.Output(), all); err != nil {
				t.Error(err)
			}
		})
	}
}
