package node_test

import (
	"fmt"
	"net/http"
	"testing"
	"time"
)

func TestOtherNodesStayReadyWhileOneIsForgottenOrLeaves(t *testing.T) {
	t.Parallel()
	simulate(t, 5, lan, func(s *simulation) {
		ada := s.signUp(0, "ada")
		for i := range 200 {
			s.post(i%5, ada, fmt.Sprint("post ", i))
		}
		s.converge()
		ready := func(nodes ...int) {
			t.Helper()
			for over := time.Now().Add(20 * time.Second); time.Now().Before(over); time.Sleep(5 * time.Millisecond) {
				for _, i := range nodes {
					s.expect(http.StatusOK, i, nil, "GET", "/readyz", nil, nil)
				}
			}
		}
		s.crash(4)
		s.eventually("the dead node is forgotten", func() error {
			if code := s.do(0, theOperator(), "POST", "/v1/cluster/forget/node-e", nil, nil); code != http.StatusAccepted {
				return fmt.Errorf("%d", code)
			}
			return nil
		})
		ready(0, 1, 2, 3)
		s.converge()
		s.expect(http.StatusAccepted, 3, theOperator(), "POST", "/v1/cluster/leave", nil, nil)
		ready(0, 1, 2)
	})
}

func TestSignUpsSucceedWithOneBrokenLink(t *testing.T) {
	t.Parallel()
	simulate(t, 5, lan, func(s *simulation) {
		s.net.Sever(s.nodes[0].id, s.nodes[1].id)
		time.Sleep(time.Second) // let work in progress finish
		for i := range 300 {
			s.signUp(i%2, fmt.Sprint("user", i))
			time.Sleep(250 * time.Millisecond)
		}
	})
}
