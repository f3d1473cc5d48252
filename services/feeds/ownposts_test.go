package feeds_test

import (
	"net/http"
	"slices"
	"testing"
	"time"

	"grapevine/p2p/simnet"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/testnet/simcluster"
)

// The owners pause between any two reads of the request.
func TestHomeHasTheReadersOwnPostOrFails(t *testing.T) {
	t.Parallel()
	const hop = 10 * time.Millisecond
	simcluster.Sharded.Simulate(t, simnet.Options{MinDelay: hop, MaxDelay: hop}, func(s *simcluster.Simulation) {
		ada := s.SignUp(0, "ada")
		id := s.Post(0, ada, "mine")
		r := s.Nodes[0].Store().Ring()
		owners := r.Owners(r.PartitionOf(schema.User(ada.ID).Slot))
		for delay := hop / 2; delay < 14*hop; delay += 2 * hop {
			s.Crash(0) // to empty its caches
			s.Start(0)
			time.Sleep(20 * time.Second)
			time.AfterFunc(delay, func() {
				for _, o := range owners {
					s.Net.Pause(o)
				}
			})
			var page social.Page[social.Post]
			status := s.Do(0, ada, "GET", "/v1/timelines/home", nil, &page)
			hasPost := slices.ContainsFunc(page.Items, func(p social.Post) bool { return p.ID == id })
			if !hasPost && status != http.StatusServiceUnavailable {
				s.T.Errorf("with a pause after %v, it gets %d without the post", delay, status)
			}
			time.Sleep(delay)
			for _, o := range owners {
				s.Net.Resume(o)
			}
		}
	})
}
