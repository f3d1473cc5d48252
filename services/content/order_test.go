package content_test

import (
	"fmt"
	"net/http"
	"slices"
	"testing"
	"time"

	"grapevine/p2p/simnet"
	"grapevine/testnet/simcluster"
)

// A node can serve several requests of one client within a millisecond.
func TestRapidWritesOfOneAccountKeepTheirOrder(t *testing.T) {
	t.Parallel()
	simcluster.Scattered.Simulate(t, simnet.Options{}, func(s *simcluster.Simulation) {
		s.Eventually("all nodes know the last handover", func() error {
			for i, n := range s.Nodes {
				for p, status := range n.Store().Status() {
					if !slices.Equal(status.Owners, s.Nodes[0].Store().Status()[p].Owners) {
						return fmt.Errorf("node %d has other owners for partition %d", i, p)
					}
				}
			}
			return nil
		})
		ada := s.SignUp(0, "ada")
		for _, c := range []struct {
			to, member, list string
			newestFirst      bool
		}{
			{"/v1/posts", "text", "/v1/timelines/home", true},
			{"/v1/queues/work/jobs", "payload", "/v1/queues/work/jobs", false},
		} {
			var want, got []string
			for i := range 8 {
				time.Sleep(20 * time.Microsecond)
				want = append(want, fmt.Sprint(i+1))
				s.Expect(http.StatusCreated, 0, ada, "POST", c.to, map[string]string{c.member: want[i]}, nil)
			}
			var page struct{ Items []map[string]any }
			s.Expect(http.StatusOK, 0, ada, "GET", c.list, nil, &page)
			for _, item := range page.Items {
				got = append(got, fmt.Sprint(item[c.member]))
			}
			if c.newestFirst {
				slices.Reverse(got)
			}
			if !slices.Equal(got, want) {
				t.Errorf("%s has %v, want %v", c.list, got, want)
			}
		}
	})
}
