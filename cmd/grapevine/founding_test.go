package main

import (
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"grapevine/node/client"
)

// lostFirstNode starts two nodes as the manual says, gives them an account, and kills the first. It returns
// the first's gossip address, and leaves the secret in the file secret.
func lostFirstNode(s *manualHost) (gossip string) {
	s.t.Helper()
	first := s.start("--data lost")
	s.start("--data second --secret-file lost/secret --join " + first.Gossip)
	s.until("grapevine status --data second")
	api := client.New(first.URL)
	defer api.Close()
	if _, err := api.SignUp(s.t.Context(), client.SignUp{Username: "ada", Password: "correct horse"}); err != nil {
		s.t.Fatal(err)
	}
	s.until("grapevine explain @ada --data second")
	s.run("cp lost/secret secret")
	s.kill(first)
	return first.Gossip
}

func (s *manualHost) kill(n started) {
	s.t.Helper()
	if err := n.cmd.Process.Kill(); err != nil {
		s.t.Fatal(err)
	}
	_ = n.cmd.Wait() // it reports the signal
}

func TestAFirstNodeOnAnEmptyDirectoryStopsServingWhenItsPeersCall(t *testing.T) {
	s := newManualHost(t)
	gossip := lostFirstNode(s)
	n := startNode(t, executable(t), "--data", filepath.Join(s.dir, "empty"), "--gossip", gossip, "--partition-bits", "2")
	s.until("! curl -sf " + n.URL + "/readyz")
	for _, command := range []string{"status", "doctor"} {
		out, err := s.try("grapevine " + command + " --data empty")
		if err == nil || !strings.Contains(string(out), "by mistake") || !strings.Contains(string(out), "grapevine confirm-cluster --data empty") {
			t.Errorf("%s ends with %v:\n%s", command, err, out)
		}
	}
	api := client.New(n.URL)
	defer api.Close()
	stranger := client.SignUp{Username: "ada", Password: "another horse"}
	if _, err := api.SignUp(t.Context(), stranger); client.StatusOf(err) != http.StatusServiceUnavailable {
		t.Errorf("a stranger who wants a member's name gets %v", err)
	}
	s.run("grapevine confirm-cluster --data empty && curl -sf " + n.URL + "/readyz")
	if _, err := api.SignUp(t.Context(), stranger); err != nil {
		t.Errorf("after the confirmation: %v", err)
	}
}

func TestAnEmptyNodeWithTheSecretJoinsTheClusterThatItMeetsLater(t *testing.T) {
	s := newManualHost(t)
	earlier := s.start("--data earlier")
	api := client.New(earlier.URL)
	defer api.Close()
	if _, err := api.SignUp(t.Context(), client.SignUp{Username: "ada", Password: "correct horse"}); err != nil {
		t.Fatal(err)
	}
	s.kill(earlier)
	later := s.start("--data later --secret-file earlier/secret")
	s.start("--data earlier --join " + later.Gossip)
	s.until("grapevine peers --data earlier | grep -cw active | grep 2")
	s.until("grapevine explain @ada --data later && grapevine status --data later")
	if kept, _ := filepath.Glob(filepath.Join(s.dir, "later", "abandoned-*", "store")); len(kept) != 1 {
		t.Errorf("the files of its own cluster are in %q", kept)
	}
}

func TestANodeWithAccountsInAClusterOfItsOwnJoinsAsAdvised(t *testing.T) {
	s := newManualHost(t)
	signUp := func(n started) {
		s.run(`curl -fsS ` + n.URL + `/v1/users -H 'Content-Type: application/json' -d '{"username":"ada","password":"correct horse"}'`)
	}
	earlier := s.start("--data earlier")
	signUp(earlier)
	later := s.start("--data later --secret-file earlier/secret")
	signUp(later)
	s.kill(earlier)
	earlier = s.start("--data earlier --join " + later.Gossip)
	s.until("grapevine status --data later | grep 'an empty --data and --join " + earlier.Gossip + "'")
	s.kill(later)
	s.start("--data empty --secret-file earlier/secret --join " + earlier.Gossip)
	s.until("grapevine status --data empty")
}
