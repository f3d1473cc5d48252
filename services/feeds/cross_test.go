package feeds_test

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"grapevine/p2p"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

// TestPostReachesFollowerAddedAcrossSplit holds however long the split lasted. There are many
// authors, so that both sides have leaders of their partitions.
func TestPostReachesFollowerAddedAcrossSplit(t *testing.T) {
	t.Parallel()
	testenv.TakesLong(t)
	for _, lasted := range []time.Duration{5 * time.Second, 3 * time.Hour} {
		t.Run(fmt.Sprint("for ", lasted), func(t *testing.T) {
			simcluster.Simulate(t, 3, simcluster.LAN, func(s *simcluster.Simulation) {
				s.AllowOneCopy()
				var authors, readers [12]*simcluster.Account
				for i := range authors {
					authors[i], readers[i] = s.SignUp(0, fmt.Sprint("ada", i)), s.SignUp(1, fmt.Sprint("bob", i))
				}
				s.Converge()
				s.Net.Partition([]p2p.NodeID{s.Nodes[0].Name}, []p2p.NodeID{s.Nodes[1].Name, s.Nodes[2].Name})
				time.Sleep(5 * time.Second)
				for i, ada := range authors {
					bob, posts, follows := readers[i], i%2, 1-i%2
					ada.Seen, bob.Seen = "", "" // their earlier writes have reached all nodes
					s.Post(posts, ada, "by ada")
					s.Expect(http.StatusNoContent, follows, bob, "PUT", "/v1/users/"+bob.ID+"/following/"+ada.ID, nil, nil)
					s.Lists(follows, nil, "/v1/users/"+ada.ID+"/followers", fmt.Sprint("bob", i))
				}
				time.Sleep(lasted)
				s.Net.Heal()
				s.Converge()
				for _, bob := range readers {
					bob.Seen = ""
					for i := range 3 {
						s.HomeShows(i, bob, "by ada")
					}
				}
			})
		})
	}
}
