package node_test

import (
	"testing"

	"grapevine/store"
	"grapevine/testnet/simcluster"
)

// The next release may write them while this one still runs.
func TestRowsOfUnknownFamiliesAreStoredAndReplicated(t *testing.T) {
	t.Parallel()
	key := store.Key{Slot: 7, Family: 255, Sort: "list"}
	simcluster.Simulate(t, 5, simcluster.LAN, func(s *simcluster.Simulation) {
		put := store.Mutation{Key: key, Op: store.Put, Value: []byte("new")}
		simcluster.PutRows(s.T, s.Nodes[0].Node, []store.Mutation{put})
		s.Settle() // fan-out and its review leave the row alone
		for i, n := range s.Nodes {
			row, err := n.Store().Get(s.T.Context(), key)
			if birth, _ := row.Last(); err != nil || string(birth.Value) != "new" {
				s.T.Errorf("node %d reads %q, %v", i, birth.Value, err)
			}
		}
	})
}
