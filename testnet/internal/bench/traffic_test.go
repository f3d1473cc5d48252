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
// margin, since scheduling changes the counts.
func TestTheTrafficOfARequestStaysWithinItsBounds(t *testing.T) {
	for _, most := range []Traffic{
		{Nodes: 3, Messages: 1.5, Bytes: 170, RoundTrips: 0.4},
		{Nodes: 12, Messages: 7.8, Bytes: 1600, RoundTrips: 1.35},
		{Nodes: 48, Messages: 15, Bytes: 5000, RoundTrips: 8}, // each of so few readers often waits for its own post
	} {
		t.Run(fmt.Sprint(most.Nodes, " nodes"), func(t *testing.T) {
			if most.Nodes > 12 {
				testenv.RequireLong(t)
			}
			all := countTraffic(t, TrafficConfig{Rate: 50, Requests: 120, Accounts: 4, Follows: 10}, most.Nodes)
			idle, mixture, home := all[0], all[1], all[2]
			if idle.Messages-idle.ByProtocol["node/time"] > 4 { // clocks are compared too seldom for this count
				t.Errorf("an idle node sends %.1f messages a second", idle.Messages)
			}
			rounds := mixture.ByProtocol["replica/watermark"]
			if rounds > 2*(128+50*120/50+80)*max(float64(most.Nodes)/25, 1)/120 { // a burst, 50 calls a second, and the last rounds
				t.Errorf("watermarks take %.1f messages a request", rounds)
			}
			if mixture.Messages-rounds > most.Messages || mixture.Bytes > most.Bytes || mixture.RoundTrips > most.RoundTrips {
				t.Errorf("a request may take %g other messages, %g bytes and %g round trips", most.Messages, most.Bytes, most.RoundTrips)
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
