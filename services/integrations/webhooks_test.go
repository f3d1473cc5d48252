package integrations_test

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"grapevine/testnet/simcluster"
)

type delivered struct {
	Items []struct {
		ID       string `json:"id"`
		Event    string `json:"event"`
		State    string `json:"state"`
		Attempts int    `json:"attempts"`
	} `json:"items"`
}

func TestWebhooksAreSentBySurvivingNodes(t *testing.T) {
	t.Parallel()
	simcluster.Sharded.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		ada, bob := s.SignUp(0, "ada"), s.SignUp(1, "bob")
		var hook struct {
			ID     string `json:"id"`
			Secret string `json:"secret"`
		}
		const url = "https://example.com/hook"
		s.Expect(http.StatusCreated, 1, ada, "POST", "/v1/webhooks", map[string]any{"url": url, "events": []string{"*", "message:news"}}, &hook)
		if hook.Secret == "" {
			t.Error("no secret was shown")
		}
		path := "/v1/webhooks/" + hook.ID
		s.Expect(http.StatusUnprocessableEntity, 2, ada, "PATCH", path, map[string]any{"url": "http://127.0.0.1/"}, nil)
		s.Expect(http.StatusNoContent, 2, bob, "PUT", "/v1/users/"+bob.ID+"/following/@ada", nil, nil)
		s.Expect(http.StatusAccepted, 0, ada, "POST", path+"/test", nil, nil)
		received(s, url, 2)
		time.Sleep(time.Second) // until the channel's owners know of the subscription
		s.Expect(http.StatusAccepted, 1, bob, "POST", "/v1/notifications", map[string]string{"channel": "News", "message": "hello"}, nil)
		received(s, url, 3)

		s.Hooks.SetRefuse(true)
		s.Expect(http.StatusAccepted, 0, ada, "POST", path+"/test", nil, nil)
		time.Sleep(2 * time.Second) // at least one attempt fails
		s.Crash(2)
		s.Hooks.SetRefuse(false)
		received(s, url, 4)

		for i := range 2 {
			s.Eventually(fmt.Sprintf("node %d shows what became of them", i), func() error {
				var all delivered
				s.Expect(http.StatusOK, i, ada, "GET", path+"/deliveries?state=delivered", nil, &all)
				if len(all.Items) != 4 {
					return fmt.Errorf("%+v", all)
				}
				return nil
			})
		}
		s.Expect(http.StatusNotFound, 0, bob, "GET", path, nil, nil)
		s.Expect(http.StatusNoContent, 0, ada, "DELETE", path, nil, nil)
		s.Expect(http.StatusNotFound, 1, ada, "GET", path, nil, nil)
		s.Expect(http.StatusNotFound, 1, ada, "GET", path+"/deliveries", nil, nil)
	})
}

// received waits until n distinct events have arrived at a URL.
func received(s *simcluster.Simulation, url string, n int) {
	s.T.Helper()
	s.Eventually(fmt.Sprintf("%d events are received", n), func() error {
		if got := s.Hooks.Of(url); len(got) != n {
			return fmt.Errorf("%q", got)
		}
		return nil
	})
}
