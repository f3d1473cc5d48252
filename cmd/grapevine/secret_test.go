package main

import (
	"strings"
	"testing"
)

func TestAStolenMachineIsShutOut(t *testing.T) {
	s := newManualHost(t)
	refuses := func(command, why string) {
		t.Helper()
		if out, err := s.try(command); err == nil || !strings.Contains(string(out), why) {
			t.Fatalf("%s: %v, want a failure with %q\n%s", command, err, why, out)
		}
	}
	stop := func(n started, name string) {
		t.Helper()
		if err := n.cmd.Process.Kill(); err != nil {
			t.Fatal(err)
		}
		s.until("grapevine peers --data web-1 | grep '^" + name + "  *NO'")
	}
	first := s.start("--data web-1 --name web-1")
	s.run("cp web-1/secret old && cp old stolen && cp old fixed && chmod 400 fixed")
	join := " --join " + first.Gossip
	second := s.start("--data web-2 --name web-2 --secret-file fixed" + join)
	s.start("--data web-3 --name web-3 --secret-file stolen" + join)
	s.until("grapevine status --data web-1")

	s.run("grapevine forget web-3 --revoke --data web-1 | grep 'secret rotate'")
	s.run("grapevine peers --data web-2 | grep '^web-3  *NO  *NO'") // although it is running
	s.until("grapevine status --data web-1")
	s.until("grapevine secret rotate --data web-1")
	s.run("! cmp old web-1/secret && cmp old web-1/secret.old-* && cmp old stolen && cmp old fixed")
	refuses("grapevine secret --secret-file old --node "+second.URL, "401")
	refuses("grapevine status --data web-2", "still has the old secret")

	// A node whose secret file is out of date still starts, but not with a secret that the cluster never had.
	stop(second, "web-2")
	refuses("grapevine secret rotate --data web-1", "is down")
	s.run("printf %064d 7 > other")
	refuses("grapevine node --data web-2 --secret-file other --http :0 --p2p :0 --gossip :0", "grapevine secret rotate")
	second = s.start("--data web-2 --name web-2 --secret-file fixed" + join)
	s.until("grapevine peers --data web-1 | grep '^web-2  *yes  *yes'")

	// A node that missed a rotation returns with the new secret.
	stop(second, "web-2")
	s.until("grapevine forget web-2 --data web-1")
	s.run("grapevine secret rotate --replace all --data web-1")
	refuses("grapevine node --data web-2 --secret-file web-1/secret --http :0 --p2p :0 --gossip :0", "grapevine secret reset")
	s.run("grapevine secret reset --data web-2")
	s.start("--data web-2 --name web-2 --secret-file web-1/secret" + join)
	s.until(`test "$(grapevine secret --data web-2 -o json)" = "$(grapevine secret --data web-1 -o json)"`)
	s.until("grapevine status --data web-1")
}
