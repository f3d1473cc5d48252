package front_test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"grapevine/p2p"
	"grapevine/services/social"
	"grapevine/testnet/simcluster"
)

func TestANodeThatIsAloneSaysSoAndWritesAgainAsAdvised(t *testing.T) {
	for name, recovery := range map[string][3]string{
		"a minimum of one": {"PATCH", "/v1/cluster/settings", `{"values":{"min-copies":"1"}}`},
		"a ring of two":    {"POST", "/v1/cluster/forget/node-c", ""},
	} {
		t.Run(name, func(t *testing.T) {
			simcluster.WithCommunity(t, 3, func(s *simcluster.Simulation) {
				eve := s.SignUp(0, "eve")
				s.Post(0, eve, "before")
				s.Split()
				refused := s.Send(0, eve, "POST", "/v1/posts", `{"text":"refused"}`)
				if refused.Code != 503 || refused.Header().Get("Retry-After") == "" ||
					!strings.Contains(refused.Body.String(), "no second storage node") {
					t.Errorf("a post: %d %s", refused.Code, refused.Body)
				}
				if _, status := s.LogIn(0, "eve", simcluster.Password); status != 503 {
					t.Errorf("a login, which would not be listed: %d", status)
				}
				if miss := s.Send(0, eve, "GET", "/v1/users/@nobody", ""); miss.Code != 503 ||
					!strings.Contains(miss.Body.String(), "to confirm that it does not exist") {
					t.Errorf("a miss: %d %s", miss.Code, miss.Body)
				}
				s.HomeShows(0, eve, "before")
				health := s.Send(0, simcluster.TheOperator(), "GET", "/v1/cluster/health", "").Body.String()
				if !strings.Contains(health, "--min-copies 1") {
					t.Errorf("the node's health: %s", health)
				}
				s.Expect(201, 0, eve, "POST", "/v1/posts?durability=1", map[string]string{"text": "at my risk"}, nil)

				if w := s.Send(0, simcluster.TheOperator(), recovery[0], recovery[1], recovery[2]); w.Code >= 300 {
					t.Fatalf("%v: %d %s", recovery, w.Code, w.Body)
				}
				s.Settle()
				s.Post(0, eve, "after")
				s.HomeShows(0, eve, "after", "at my risk", "before")
			})
		})
	}
}

// TestRepeatingARequestConfirmsNothingThatIsOnOneDisk sends each request to a node that was cut off a moment ago, and
// so stores it, and then again.
func TestRepeatingARequestConfirmsNothingThatIsOnOneDisk(t *testing.T) {
	t.Parallel()
	type request struct{ method, path, body string }
	var requests []request
	for _, path := range []string{
		"/v1/posts/POST/like", "/v1/posts/POST/repost", "/v1/posts/POST/bookmark", "/v1/posts/OWN/pin",
		"/v1/posts/POST/mute", "/v1/followed-tags/wine", "/v1/featured-tags/wine", "/v1/users/me/following/BOB",
		"/v1/users/me/mutes/BOB", "/v1/users/me/blocked-domains/spam.example", "/v1/users/me/blocks/BOB",
	} {
		requests = append(requests, request{"PUT", path, ""}, request{"DELETE", path, ""})
	}
	for _, path := range []string{
		"statuses/POST/favourite", "statuses/POST/unfavourite", "statuses/POST/reblog", "statuses/POST/unreblog",
		"statuses/POST/bookmark", "statuses/POST/unbookmark", "accounts/BOB/follow", "accounts/BOB/unfollow",
		"accounts/BOB/mute", "accounts/BOB/unmute", "accounts/BOB/block", "accounts/BOB/unblock",
	} {
		requests = append(requests, request{"POST", "/api/v1/" + path, ""})
	}
	requests = append(requests,
		request{"PATCH", "/v1/users/me", `{"bio":"new"}`}, request{"PATCH", "/v1/posts/OWN", `{"text":"edited"}`},
		request{"PUT", "/v1/markers/home", `{"last_read_id":"POST"}`},
		request{"DELETE", "/v1/posts/OWN", ""}, request{"DELETE", "/v1/sessions/current", ""})

	simcluster.Simulate(t, 3, simcluster.LAN, func(s *simcluster.Simulation) {
		eve, bob := s.SignUp(0, "eve"), s.SignUp(0, "bob")
		ids := strings.NewReplacer("POST", s.Post(0, bob, "a post"), "OWN", s.Post(0, eve, "mine"), "BOB", bob.ID)
		s.Tokens["eve"] = eve.Session.Token
		home := s.OwnersOf("eve")[0]
		for _, r := range requests {
			s.Settle()
			var others []p2p.NodeID
			for i, n := range s.Nodes {
				if i != home {
					others = append(others, n.Name)
				}
			}
			s.Net.Partition([]p2p.NodeID{s.Nodes[home].Name}, others)
			// The first attempt of these has ended what the others need.
			gone := map[string]int{
				"DELETE /v1/posts/OWN": http.StatusNotFound, "DELETE /v1/sessions/current": http.StatusUnauthorized,
			}[r.method+" "+r.path]
			for attempt := range 2 {
				w := s.Send(home, eve, r.method, ids.Replace(r.path), ids.Replace(r.body))
				if w.Code != http.StatusServiceUnavailable && (attempt == 0 || w.Code != gone) {
					t.Errorf("attempt %d of %v: %d %.200s", attempt+1, r, w.Code, w.Body)
				}
			}
			s.Net.Heal()
			s.Converge()
			if w := s.Send(home, eve, r.method, ids.Replace(r.path), ids.Replace(r.body)); w.Code >= 300 && w.Code != gone {
				t.Errorf("%v after the heal: %d %.200s", r, w.Code, w.Body)
			}
		}
	})
}

// TestARepeatedImportConfirmsNothingThatIsOnOneDisk leaves rows on a node that is alone, where the next import
// finds them.
func TestARepeatedImportConfirmsNothingThatIsOnOneDisk(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 3, simcluster.LAN, func(s *simcluster.Simulation) {
		eve, bob := s.SignUp(0, "eve"), s.SignUp(0, "bob")
		bulk := `{"type":"follow","user":"` + eve.ID + `","other":"` + bob.ID + `"}`
		archive := `{"type":"grapevine-export","version":1}` + "\n"
		archive += `{"type":"list","id":"` + social.NewID(1, time.Now()) + `","title":"wine"}`
		const rules = "/v1/moderation/sign-up-rules/mail-domains/import"
		check := func(query string, want int) {
			t.Helper()
			for name, w := range map[string]*httptest.ResponseRecorder{
				"a bulk import":       s.Send(0, simcluster.TheOperator(), "POST", "/v1/bulk"+query, bulk),
				"an account's import": s.Send(0, eve, "POST", "/v1/users/me/import"+query, archive),
				"an import of rules":  s.Send(0, simcluster.TheOperator(), "POST", rules+query, "spam.example\n"),
			} {
				if w.Code != want {
					t.Errorf("%s: %d %s, want %d", name, w.Code, w.Body, want)
				}
			}
		}
		heal := s.Split()
		check("?durability=1", http.StatusOK)
		check("?durability=1", http.StatusOK)
		check("", http.StatusServiceUnavailable)
		heal()
		check("", http.StatusOK)
	})
}
