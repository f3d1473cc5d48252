package content_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"grapevine/p2p"
	"grapevine/p2p/simnet"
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

func TestAWriteDoesNotBeginLongAfterItsClientHasGivenUp(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 3, simcluster.LAN, func(s *simcluster.Simulation) {
		ada := s.SignUp(0, "ada")
		home := s.Nodes[s.LeaderOf(ada)]
		path := "/v1/posts/" + s.Post(0, ada, "first")
		s.Settle()
		giveUp := func(method, path, body string) {
			ctx, cancel := context.WithTimeout(s.T.Context(), 500*time.Millisecond)
			defer cancel()
			r := httptest.NewRequestWithContext(ctx, method, path, strings.NewReader(body))
			r.Header = http.Header{"Authorization": {"Bearer " + ada.Session.Token}, "Content-Type": {"application/json"}}
			home.Handler().ServeHTTP(httptest.NewRecorder(), r)
		}
		home.DB.Slow(6 * time.Second)
		var requests sync.WaitGroup
		requests.Go(func() { giveUp("PATCH", "/v1/users/me", `{"bio":"occupies the disk"}`) })
		time.Sleep(100 * time.Millisecond)
		home.DB.Slow(0)
		giveUp("PATCH", path, `{"text":"abandoned"}`)
		requests.Wait()
		s.Settle()
		s.HomeShows(0, ada, "first")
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

func TestAPostWhoseRequestFailedDoesNotStayBesideItsRetry(t *testing.T) {
	t.Parallel()
	simcluster.Sharded.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		ada, ring := s.SignUp(0, "ada"), s.Nodes[0].Store().Ring()
		owners := ring.Owners(ring.PartitionOf(schema.User(ada.ID).Slot))
		second := slices.IndexFunc(s.Nodes, func(n *simcluster.Node) bool { return n.Name == owners[1] })
		parent := s.Post(second, ada, "which only the owners can read")
		s.Settle()
		reply := func(n *simcluster.Node) (status, id string) {
			body := fmt.Sprintf(`{"status":"once","in_reply_to_id":%q}`, parent)
			r := httptest.NewRequest("POST", "/api/v1/statuses", strings.NewReader(body))
			r.Header = http.Header{
				"Authorization": {"Bearer " + ada.Session.Token}, "Content-Type": {"application/json"},
				"Idempotency-Key": {"k"},
			}
			w := httptest.NewRecorder()
			n.Handler().ServeHTTP(w, r)
			var made struct{ ID string }
			s.Succeeds(json.Unmarshal(w.Body.Bytes(), &made))
			return fmt.Sprint(w.Code), made.ID
		}

		// The home node stores the first attempt alone, and does not notice that its answer is lost.
		for _, n := range s.Nodes[1:] {
			n.DB.Slow(20 * time.Millisecond)
			if n.Name != owners[0] {
				s.Net.Partition([]p2p.NodeID{s.Nodes[0].Name, owners[0]}, []p2p.NodeID{n.Name})
			}
		}
		time.Sleep(10 * time.Second)
		s.Expect(http.StatusOK, 0, ada, "GET", "/api/v1/markers", nil, nil) // so that it is not probed first
		time.AfterFunc(10*time.Millisecond, func() { s.Net.Cut(s.Nodes[0].Name, owners[0]) })
		failed, _ := reply(s.Nodes[0])
		s.Equal("503", failed)
		retried, id := reply(s.Nodes[second])
		s.Equal("200", retried)
		s.Net.Heal()
		s.Settle()

		s.Equal("["+id+" "+parent+"]", s.AppSees(0, ada, "/api/v1/timelines/home"))
	})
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

func TestWhatWaitsForItsNodeToReturnIsDatedAfterThat(t *testing.T) {
	for path, status := range map[string]int{"/v1/posts": http.StatusCreated, "/v1/notifications": http.StatusAccepted} {
		body := map[string]string{"text": "late"}
		if status == http.StatusAccepted {
			body = map[string]string{"channel": "news", "message": "late"}
		}
		t.Run(path, func(t *testing.T) {
			t.Parallel()
			simcluster.Simulate(t, 3, simcluster.LAN, func(s *simcluster.Simulation) {
				ada := s.SignUp(0, "ada")
				home := s.LeaderOf(ada)
				s.Post(home, ada, "first")
				s.Settle()
				s.Net.Pause(s.Nodes[home].ID())
				time.Sleep(3 * time.Second) // the others go on without it
				back := time.Now().Add(1500 * time.Millisecond)
				time.AfterFunc(time.Until(back), func() { s.Net.Resume(s.Nodes[home].ID()) })
				var made struct {
					CreatedAt time.Time `json:"created_at"`
				}
				s.Expect(status, home, ada, "POST", path, body, &made)
				if early := back.Sub(made.CreatedAt); early > time.Millisecond {
					s.T.Fatalf("it is dated %v before its node was back", early)
				}
			})
		})
	}
}

func TestANodeThatIsCutOffWhileItForwardsAPostStoresNoSecondAttempt(t *testing.T) {
	t.Parallel()
	slow := simnet.Options{MinDelay: 20 * time.Millisecond, MaxDelay: 20 * time.Millisecond}
	simcluster.Simulate(t, 3, slow, func(s *simcluster.Simulation) {
		ada := s.SignUp(0, "ada")
		home := s.LeaderOf(ada)
		through := (home + 1) % 3
		s.Settle()
		s.Expect(http.StatusOK, through, ada, "GET", "/api/v1/markers", nil, nil) // so that it is not probed first
		cut := time.Now().Add(30 * time.Millisecond)
		time.AfterFunc(time.Until(cut), func() {
			for i, n := range s.Nodes {
				if i != through {
					s.Net.Cut(s.Nodes[through].ID(), n.ID())
				}
			}
		})
		form, header := []byte("status=once"), []string{"Content-Type", "application/x-www-form-urlencoded"}
		s.Transfer(http.StatusServiceUnavailable, through, ada, "POST", "/api/v1/statuses", form,
			append(header, "Idempotency-Key", "k")...)
		s.Settle()
		listed := s.AppSees(home, ada, "/api/v1/timelines/home")
		s.Heal()
		s.Equal("1", len(listed))
		s.Equal(fmt.Sprint(listed), s.AppSees(through, ada, "/api/v1/timelines/home"))
	})
}
