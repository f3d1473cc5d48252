package content_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

// duringPause runs requests through a node that does not own an account, while its home node stops: before the first
// request reaches it, and at several points after that.
func duringPause(t *testing.T, test func(s *simcluster.Simulation, ada *simcluster.Account, pause, resume func())) {
	t.Helper()
	t.Parallel()
	simcluster.Sharded.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		for i, after := range []time.Duration{0, 10 * time.Millisecond, 21 * time.Millisecond} {
			ada, ring := s.SignUp(0, fmt.Sprint("ada", i)), s.Nodes[0].Store().Ring()
			home := ring.Owners(ring.PartitionOf(schema.User(ada.ID).Slot))[0]
			for _, n := range s.Nodes {
				n.DB.Slow(20 * time.Millisecond)
			}
			s.Settle()
			test(s, ada, func() {
				s.Expect(http.StatusOK, 0, ada, "GET", "/api/v1/markers", nil, nil) // so that it is not probed first
				s.Expect(http.StatusOK, 0, ada, "PATCH", "/v1/users/me", map[string]string{"bio": "here"}, nil)
				time.AfterFunc(after+100*time.Microsecond, func() { s.Net.Pause(home) })
			}, func() {
				time.Sleep(2 * time.Second)
				s.Net.Resume(home)
				s.Settle()
			})
		}
	})
}

func TestAnAbandonedEditDoesNotOverwriteALaterOne(t *testing.T) {
	duringPause(t, func(s *simcluster.Simulation, ada *simcluster.Account, pause, resume func()) {
		path := "/api/v1/statuses/" + s.Post(0, ada, "first")
		pause()
		s.Expect(http.StatusOK, 0, ada, "PUT", path, map[string]string{"status": "second"}, nil)
		s.Expect(http.StatusOK, 0, ada, "PUT", path, map[string]string{"status": "third"}, nil)
		resume()
		s.HomeShows(0, ada, "third")
	})
}

func TestOnlyTheAcknowledgedAttemptOfAPostStaysAndKeepsItsMedia(t *testing.T) {
	picture := testenv.Must(os.ReadFile("media/pictures/testdata/moving.gif"))
	for path, body := range map[string]string{"/api/v1/statuses": `{"media_ids":[%q]}`, "/v1/posts": `{"media":[%q]}`} {
		t.Run(path, func(t *testing.T) {
			duringPause(t, func(s *simcluster.Simulation, ada *simcluster.Account, pause, resume func()) {
				var file, made struct{ ID, URL string }
				s.Succeeds(json.Unmarshal(s.Transfer(http.StatusCreated, 0, ada, "POST", "/v1/media", picture).Body.Bytes(), &file))
				r, w := httptest.NewRequest("POST", path, strings.NewReader(fmt.Sprintf(body, file.ID))), httptest.NewRecorder()
				r.Header = http.Header{"Authorization": {"Bearer " + ada.Session.Token}, "Content-Type": {"application/json"}, "Idempotency-Key": {"k"}}
				pause()
				s.Nodes[0].Handler().ServeHTTP(w, r)
				if json.Unmarshal(w.Body.Bytes(), &made) != nil || made.ID == "" {
					s.T.Fatalf("%d %s", w.Code, w.Body)
				}
				resume()
				s.Equal("["+made.ID+"]", s.AppSees(0, ada, "/api/v1/timelines/home"))
				s.Transfer(http.StatusOK, 0, ada, "GET", file.URL, nil)
			})
		})
	}
}

func TestAnAbandonedRemovalDoesNotEndALaterBlockOrMute(t *testing.T) {
	for _, list := range []string{"blocks", "mutes"} {
		t.Run(list, func(t *testing.T) {
			duringPause(t, func(s *simcluster.Simulation, ada *simcluster.Account, pause, resume func()) {
				eve := s.SignUp(0, "eve"+ada.ID[20:])
				path := "/v1/users/me/" + list + "/" + eve.ID
				s.Expect(http.StatusNoContent, 0, ada, "PUT", path, nil, nil)
				s.Settle()
				pause()
				s.Send(0, ada, "DELETE", path, "")
				s.Expect(http.StatusNoContent, 0, ada, "PUT", path, nil, nil)
				resume()
				s.Equal("["+eve.ID+"]", s.AppSees(0, ada, "/api/v1/"+list))
			})
		})
	}
}
