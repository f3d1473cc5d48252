package clock_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"grapevine/services/social"
	"grapevine/testnet/simcluster"
)

func TestANodeThatIsAYearAheadDoesNoHarm(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 3, simcluster.LAN, func(s *simcluster.Simulation) {
		ada := s.SignUp(0, "ada")
		gone, _ := s.LogIn(0, "ada", simcluster.Password)
		s.Expect(http.StatusNoContent, 0, gone, "DELETE", "/v1/sessions/current", nil, nil)
		later := time.Now().AddDate(0, 0, 20)
		s.Expect(http.StatusAccepted, 0, ada, "POST", "/v1/posts", map[string]any{"text": "too early", "publish_at": later}, nil)
		s.Expect(http.StatusCreated, 0, ada, "POST", "/v1/posts", map[string]any{"text": "poll", "poll": map[string]any{"options": []string{"a", "b"}, "ends_at": later}}, nil)
		for i, n := range s.Nodes { // one of them leads ada's partition
			n.Ahead.Store(int64(year))
			other, _ := s.LogIn(i, "ada", simcluster.Password) // before the node has noticed
			s.Expect(http.StatusNoContent, i, other, "DELETE", "/v1/sessions/current", nil, nil)
			s.Crash(i)
			s.Start(i)
			s.Settle()
			for _, path := range []string{"/readyz", "/v1/timelines/home"} {
				if w := s.Send(i, ada, "GET", path, ""); w.Code != http.StatusServiceUnavailable || !strings.Contains(w.Body.String(), "365 days ahead") {
					s.T.Errorf("%s: %d %s", path, w.Code, w.Body)
				}
			}
			s.Expect(http.StatusOK, (i+1)%3, ada, "GET", "/api/v1/timelines/home", nil, nil)
			n.Ahead.Store(0)
			s.Settle()
			s.Expect(http.StatusOK, i, nil, "GET", "/readyz", nil, nil)
			s.Expect(http.StatusUnauthorized, i, gone, "GET", "/v1/users/me", nil, nil)
			s.HomeShows(i, ada, "poll")
			s.Equal("0", len(s.AppSees(i, ada, "/api/v1/notifications")))
		}
	})
}

func TestWritesAreDatedRightAgainAfterTheClockWasAhead(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 1, simcluster.LAN, func(s *simcluster.Simulation) {
		ada, bob := s.SignUp(0, "ada"), s.SignUp(0, "bob")
		s.SkipTime(year)
		s.LogIn(0, "ada", simcluster.Password)
		s.Crash(0)
		s.Nodes[0].Ahead.Store(0)
		s.Start(0)
		s.Converge()
		s.Expect(http.StatusOK, 0, bob, "POST", "/api/v1/accounts/"+ada.ID+"/follow", nil, nil)
		s.Settle()
		if ids := s.AppSees(0, ada, "/api/v1/notifications"); len(ids) != 1 || social.TimeOf(ids[0]).After(time.Now()) {
			s.T.Errorf("the notifications are %v", ids)
		}
	})
}
