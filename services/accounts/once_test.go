package accounts_test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"grapevine/testnet/simcluster"
)

// signUpWith signs up with an Idempotency-Key, and returns the status, the user's id and
// the number of copies in the reply.
func signUpWith(s *simcluster.Simulation, i int, key, name, password string) (status int, user, copies string) {
	s.T.Helper()
	r := httptest.NewRequest("POST", "/v1/users", strings.NewReader(`{"username":"`+name+`","password":"`+password+`"}`))
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set("Idempotency-Key", key)
	w := httptest.NewRecorder()
	s.Nodes[i].Handler().ServeHTTP(w, r)
	_, location, _ := strings.Cut(w.Header().Get("Location"), "/v1/users/")
	return w.Code, location, w.Header().Get("Grapevine-Copies")
}

func TestASignUpCanBeRepeatedOnAnotherNode(t *testing.T) {
	t.Parallel()
	simcluster.Sharded.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		_, first, _ := signUpWith(s, 0, "a key", "ada", "a long password")
		for i := range 3 {
			status, user, copies := signUpWith(s, i, "a key", "ada", "a long password")
			if status != http.StatusCreated || user != first || first == "" || copies == "" || copies == "0" {
				t.Errorf("node %d: status %d, user %q, want %q, %q copies", i, status, user, first, copies)
			}
		}
		if status, _, _ := signUpWith(s, 1, "another key", "ada", "a long password"); status != http.StatusConflict {
			t.Errorf("another key: status %d", status)
		}
		if status, _, _ := signUpWith(s, 1, strings.Repeat("k", 129), "eve", "a long password"); status != http.StatusUnprocessableEntity {
			t.Errorf("a long key: status %d", status)
		}
		s.Crash(0)
		if status, user, _ := signUpWith(s, 2, "a key", "ada", "a long password"); status != http.StatusCreated || user != first {
			t.Errorf("with a node less: status %d, user %q", status, user)
		}
	})
}
