package ops_test

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"grapevine/testnet/simcluster"
)

func TestOtherNodesStayReadyWhileOneIsForgottenOrLeaves(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 5, simcluster.LAN, func(s *simcluster.Simulation) {
		ada := s.SignUp(0, "ada")
		for i := range 200 {
			s.Post(i%5, ada, fmt.Sprint("post ", i))
		}
		s.Converge()
		ready := func(nodes ...int) {
			t.Helper()
			for over := time.Now().Add(20 * time.Second); time.Now().Before(over); time.Sleep(5 * time.Millisecond) {
				for _, i := range nodes {
					s.Expect(http.StatusOK, i, nil, "GET", "/readyz", nil, nil)
				}
			}
		}
		s.Crash(4)
		s.Eventually("the dead node is forgotten", func() error {
			if code := s.Do(0, simcluster.TheOperator(), "POST", "/v1/cluster/forget/node-e", nil, nil); code != http.StatusAccepted {
				return fmt.Errorf("%d", code)
			}
			return nil
		})
		ready(0, 1, 2, 3)
		s.Converge()
		s.Expect(http.StatusAccepted, 3, simcluster.TheOperator(), "POST", "/v1/cluster/leave", nil, nil)
		ready(0, 1, 2)
	})
}

func TestSignUpsSucceedWithOneBrokenLink(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 5, simcluster.LAN, func(s *simcluster.Simulation) {
		s.Net.Sever(s.Nodes[0].Name, s.Nodes[1].Name)
		time.Sleep(time.Second) // let work in progress finish
		for i := range 300 {
			s.SignUp(i%2, fmt.Sprint("user", i))
			time.Sleep(250 * time.Millisecond)
		}
	})
}
