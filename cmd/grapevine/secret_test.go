package main

import (
	"strings"
	"testing"
)

func (s *manualHost) refuses(command, why string) {
	s.t.Helper()
	if out, err := s.try(command); err == nil || !strings.Contains(string(out), why) {
		s.t.Fatalf("%s: %v, want a failure with %q\n%s", command, err, why, out)
	}
}

// lose ends a node, and waits until web-1 has noticed.
func (s *manualHost) lose(n started, name string) {
	s.t.Helper()
	s.kill(n)
	s.until("grapevine peers --data web-1 | grep '^" + name + "  *NO'")
}

func TestAStolenMachineIsShutOut(t *testing.T) {
	s := newManualHost(t)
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
	s.refuses("grapevine secret --secret-file old --node "+second.URL, "401")
	s.refuses("grapevine status --data web-2", "still has the old secret")

	// A node whose secret file is out of date still starts, but not with a secret that the cluster never had.
	s.lose(second, "web-2")
	s.refuses("grapevine secret rotate --data web-1", "is down")
	s.run("printf %064d 7 > other")
	s.refuses("grapevine node --data web-2 --secret-file other --http :0 --p2p :0 --gossip :0", "grapevine secret rotate")
	second = s.start("--data web-2 --name web-2 --secret-file fixed" + join)
	s.until("grapevine peers --data web-1 | grep '^web-2  *yes  *yes'")

	// A node that missed a rotation returns with the new secret.
	s.lose(second, "web-2")
	s.until("grapevine forget web-2 --data web-1")
	s.run("grapevine secret rotate --replace all --data web-1")
	s.refuses("grapevine node --data web-2 --secret-file web-1/secret --http :0 --p2p :0 --gossip :0", "grapevine secret reset")
	s.run("grapevine secret reset --data web-2")
	s.start("--data web-2 --name web-2 --secret-file web-1/secret" + join)
	s.until(`test "$(grapevine secret --data web-2 -o json)" = "$(grapevine secret --data web-1 -o json)"`)
	s.until("grapevine status --data web-1")
}

func TestARevokedNodeStopsServingForGood(t *testing.T) {
	s := newManualHost(t)
	first := s.start("--data web-1 --name web-1")
	s.run("cp web-1/secret old")
	join := " --secret-file old --join " + first.Gossip
	running := s.start("--data running --name running --s3 127.0.0.1:0" + join)
	s.lose(s.start("--data down --name down --edge"+join), "down")

	s.run("grapevine forget running --revoke --data web-1")
	s.until("curl -s " + running.URL + "/readyz | grep revoked")
	s.refuses("curl -fsS "+running.URL+`/v1/users -H 'Content-Type: application/json' -d '{"username":"ada","password":"correct horse"}'`, "503")
	s.until("! curl -s " + running.S3)
	for _, path := range []string{"/readyz", "/", "/@ada", "/v1/timelines/public", "/api/v1/instance", "/ap/inbox -d {}"} {
		s.refuses("curl -fsS "+running.URL+path, "503")
	}
	s.run(`curl -fsS -H "Authorization: Bearer $(grapevine token --monitor --data running)" ` + running.URL + "/metrics")
	for _, verb := range []string{"status", "doctor", "secret rotate", "forget web-1 --revoke"} {
		s.refuses("grapevine "+verb+" --data running", "was revoked")
	}

	const restart = "grapevine node --secret-file old --http 127.0.0.1:0 --p2p 127.0.0.1:0 --gossip 127.0.0.1:0 --data "
	s.run("grapevine forget down --revoke --data web-1 && grapevine secret rotate --data web-1")
	s.refuses(restart+"down --edge --join "+first.Gossip, "was revoked")

	// They remember it when no member answers.
	s.lose(running, "running")
	s.kill(first)
	s.refuses(restart+"running", "was revoked")
	s.refuses("grapevine secret reset --data down", "was revoked")
}

func TestAnyFormerMemberCanBeRevokedAfterARestart(t *testing.T) {
	s := newManualHost(t)
	first := s.start("--data web-1 --name web-1")
	join := " --secret-file web-1/secret --join " + first.Gossip
	s.start("--data sold --name sold" + join)
	s.until("grapevine leave --data sold")
	edge := s.start("--data edge --name edge --edge" + join)
	s.refuses("grapevine forget web-1 --revoke --data edge", "the only one that stores data")
	s.lose(edge, "edge")
	s.kill(first)
	first = s.start("--data web-1 --name web-1")

	for _, name := range []string{"sold", "edge", edge.ID, "sold"} {
		s.run("grapevine forget " + name + " --revoke --data web-1")
	}
	s.refuses("grapevine forget nobody --revoke --data web-1", "no present or former member")
	s.start("--data replacement --name edge --edge --secret-file web-1/secret --join " + first.Gossip)
	s.refuses("grapevine forget edge --revoke --data web-1", edge.ID+" (not alive)")
}

func TestRotateClaimsOnlyWhatItHasDone(t *testing.T) {
	s := newManualHost(t)
	first := s.start("--data web-1 --name web-1")
	s.run("cp web-1/secret mine && cp mine stolen")
	s.start("--data edge --name edge --edge --secret-file stolen --join " + first.Gossip)
	const rotate = "grapevine secret rotate --replace all --new-secret-file next --data web-1"
	s.run(rotate + " | grep 'secret is changed'")
	s.run(rotate + " > said && ! grep 'secret is changed' said && grep 'Nothing was changed' said")
	s.run(rotate + ` -o json | grep '"changed": *false'`)

	// As after a command that was interrupted on another machine.
	s.run("cp next mine.new && grapevine secret rotate --secret-file mine --node " + first.URL + " && cmp mine next")

	s.run("grapevine forget edge --revoke --data web-1")
	s.refuses(rotate, "which edge got before being revoked")
	s.run("rm next && " + rotate + " | grep 'secret is changed'")
}

func TestARotationNamesWhatTheOperatorHasCreatedAndEndsItUnlessItIsKept(t *testing.T) {
	s := newManualHost(t)
	n := s.start("--data web-1 --name web-1")
	for file, name := range map[string]string{"own": "warehouse", "stolen": "warehouse", "other": "website"} {
		s.run("grapevine applications create " + name + " -o json --data web-1 > " + file)
	}
	member := func(name, file string) string {
		return `$(sed -n 's/.*"` + name + `": *"\([^"]*\)".*/\1/p' ` + file + `)`
	}
	read := func(file string) string {
		return `curl -fsS -H "Authorization: Bearer ` + member("key", file) + `" '` + n.URL + "/v1/changes?until=now'"
	}
	s.refuses("grapevine secret rotate --keep warehouse --data web-1", "names 2 of these")
	s.refuses("grapevine secret rotate --keep website --replace all --data web-1", "cannot name one")
	s.run("grapevine secret rotate --keep website --keep " + member("id", "own") + " --data web-1 2> said")
	s.run("grep -A1 'These end' said | grep " + member("id", "stolen"))
	s.run(read("own") + " && " + read("other"))
	s.refuses(read("stolen"), "401")
}
