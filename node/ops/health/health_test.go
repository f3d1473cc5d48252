package health

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"grapevine/node/client"
)

// cluster returns the reports of a healthy cluster of n nodes, with n partitions that all
// nodes own.
func cluster(n int) Reports {
	ids := []string{"node-a", "node-b", "node-c", "node-d", "node-e"}[:n]
	s := Reports{Ring: client.Ring{Cluster: "c", Partitions: n, Copies: 3, Digest: "d"}}
	for _, id := range ids {
		s.Ring.Members = append(s.Ring.Members, client.RingMember{ID: id, State: "active", Weight: 100})
		s.Owners = append(s.Owners, ids)
	}
	for _, id := range ids {
		v := View{Member: client.Member{ID: id, RingState: "active", Alive: true, Reachable: true}, Cluster: "c", Digest: "d"}
		v.Health.Status = client.HealthOK
		v.Health.Readiness = client.Readiness{Ready: true, SafeToRestartNext: true}
		for _, other := range ids {
			v.Whole = append(v.Whole, true)
			if other != id {
				v.Sees = append(v.Sees, Contact{ID: other, Alive: true, Reachable: true})
			}
		}
		s.Nodes = append(s.Nodes, v)
	}
	return s
}

// silence makes a node unresponsive, so that the others consider it down.
func (s Reports) silence(node int) {
	s.Nodes[node] = View{Member: s.Nodes[node].Member, Err: errors.New("refused")}
	s.markDead(node)
}

func (s Reports) markDead(node int) {
	for _, v := range s.Nodes {
		for i := range v.Sees {
			if v.Sees[i].ID == s.Nodes[node].Member.ID {
				v.Sees[i].Alive = false
			}
		}
	}
}

func TestCompleteClusterIsHealthy(t *testing.T) {
	t.Parallel()
	r := Of(cluster(3))
	if !r.Well || len(r.Problems) != 0 || len(r.Notes) != 0 {
		t.Errorf("got %+v", r)
	}
	if !r.SafeToRestartNext || len(r.UnderWay) != 0 {
		t.Errorf("got %+v", r)
	}
	if r.Problems == nil || r.Notes == nil || r.UnderWay == nil || r.WhyNot == nil {
		t.Errorf("an empty list is null in JSON: %#v", r)
	}
}

func TestSmallClusterIsHealthyWithNote(t *testing.T) {
	t.Parallel()
	if r := Of(cluster(2)); !r.Well || len(r.Notes) != 1 {
		t.Errorf("got %+v", r)
	}
}

func TestMixedBuildsAreNotedButNotAProblem(t *testing.T) {
	t.Parallel()
	s := cluster(3)
	s.Nodes[0].Health.Formats = client.Formats{Data: 1, Wire: 2, Rules: 3}
	r := Of(s)
	if !r.Well || len(r.Notes) != 1 || !strings.HasPrefix(r.Notes[0],
		"version mix: - (formats: data 1, wire 2, rules 3) on node-a; - (formats: none numbered) on node-b, node-c. ") {
		t.Errorf("well %v, noted %q", r.Well, r.Notes)
	}
}

func TestProblemsAreDetected(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		harm func(*Reports)
		want []string
	}{
		"a node is down": {func(s *Reports) {
			s.silence(2)
		}, []string{"node-c is down or cut off"}},
		"an API does not answer here": {func(s *Reports) {
			s.Nodes[2] = View{Member: s.Nodes[2].Member, Err: errors.New("its API does not answer here")}
		}, []string{"node-c is alive, but its API does not answer here"}},
		"two nodes are cut off from each other": {func(s *Reports) {
			s.Nodes[0].Sees[0].Reachable = false
			s.Nodes[1].Sees[0].Alive = false
			for i, other := range []string{"node-b", "node-a"} {
				s.Nodes[i].Health.Status = client.HealthDegraded
				s.Nodes[i].Health.Problems = []client.HealthProblem{{What: Down(other, "its copies are missing"), Do: "start it"}}
			}
		}, []string{"nodes node-a and node-b cannot reach each other"}},
		"a link works one way": {func(s *Reports) { s.Nodes[1].Sees[0].Reachable = false },
			[]string{"node node-b cannot reach node node-a, but the reverse direction works"}},
		"a node is cut off from the others": {func(s *Reports) {
			s.Nodes[2].Sees[0].Alive, s.Nodes[2].Sees[1].Alive = false, false
			s.markDead(2)
		}, []string{"the network is split into groups that cannot reach each other: node-a node-b | node-c"}},
		"the ring is seen differently": {func(s *Reports) { s.Nodes[1].Digest = "e" },
			[]string{"disagree on who is in the ring: node-a node-c | node-b"}},
		"a node of another cluster is in contact": {func(s *Reports) {
			v := View{Member: client.Member{ID: "node-d", HTTP: "d:7400", Alive: true, Reachable: true}, Cluster: "e", Digest: "e"}
			v.Health.Status = client.HealthOK
			v.Whole = []bool{true}
			s.Nodes = append(s.Nodes, v)
			s.Nodes[0].Whole[0] = false // a copy in another cluster does not count
		}, []string{"node-d is in contact, but is a member of another cluster, e", "1 partition with fewer than 3 complete copies: 0"}},
		"a node complains": {func(s *Reports) {
			s.Nodes[1].Health.Status = client.HealthDegraded
			s.Nodes[1].Health.Problems = []client.HealthProblem{{What: "disk is full", Do: "free some"}}
		}, []string{"node-b: disk is full"}},
		"a node is unwell and does not say why": {func(s *Reports) { s.Nodes[1].Health.Status = client.HealthFailing },
			[]string{"node-b reports that it is failing"}},
		"an owner is catching up": {func(s *Reports) { s.Nodes[0].Whole[1] = false },
			[]string{"1 partition with fewer than 3 complete copies: 1"}},
		"nobody has a partition": {func(s *Reports) {
			for i := range s.Nodes {
				s.Nodes[i].Whole[1] = false
			}
		}, []string{"no reachable node has a complete copy of 1 partition: 1"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := cluster(3)
			c.harm(&s)
			r := Of(s)
			if r.Well || len(r.Problems) != len(c.want) {
				t.Fatalf("found %+v, want %q", r.Problems, c.want)
			}
			for i, want := range c.want {
				if !strings.Contains(r.Problems[i].What, want) || r.Problems[i].Do == "" {
					t.Errorf("found %+v, want %q", r.Problems[i], want)
				}
			}
		})
	}
}

func TestADeadNodeIsOneProblemWithItsConsequencesUnderIt(t *testing.T) {
	t.Parallel()
	s := cluster(3)
	s.silence(2)
	for i := range 2 {
		s.Nodes[i].Health.Status = client.HealthDegraded
		s.Nodes[i].Health.Problems = []client.HealthProblem{{What: "node node-c is down: its copies are missing", Do: "start it"}}
	}
	s.Nodes[0].Whole[1] = false // lacks another copy, for another reason
	r := Of(s)
	if len(r.Problems) != 2 || !strings.Contains(r.Problems[0].What, "node-c is down or cut off") ||
		!strings.Contains(r.Problems[1].What, "1 partition with fewer than 3 complete copies: 1") {
		t.Fatalf("found %+v", r.Problems)
	}
	want := []string{
		"its copies are missing (seen by node-a, node-b)",
		"3 partitions lack its copy and have fewer than 3 complete copies: 0, 1, 2",
	}
	if !slices.Equal(r.Problems[0].Follows, want) {
		t.Errorf("what follows: %q", r.Problems[0].Follows)
	}
}

func TestANodeThatReachesFewOthersSuspectsItself(t *testing.T) {
	t.Parallel()
	s := cluster(3)
	s.Nodes[0].Member.Self = true
	s.silence(1)
	if r := Of(s); len(r.Problems) != 1 || !strings.HasPrefix(r.Problems[0].What, "node node-b is down") {
		t.Errorf("with most others: %+v", r.Problems)
	}
	s.silence(2)
	r := Of(s)
	if len(r.Problems) != 1 || !strings.HasPrefix(r.Problems[0].What, "the queried node, node-a, reaches only 1 of 3 nodes") ||
		r.Problems[0].Follows[0] != "it cannot reach nodes node-b, node-c" {
		t.Errorf("without the others: %+v", r.Problems)
	}
}

func TestTwoNodesCannotDetermineWhichIsCutOff(t *testing.T) {
	t.Parallel()
	for n, want := range map[int]string{
		2: "nodes node-a and node-b cannot reach each other: one of them is down or cut off, and with only two nodes it is impossible to tell which",
		4: "the queried node, node-a, reaches only half of the 4 nodes: it cannot tell which half is down or cut off",
	} {
		s := cluster(n)
		s.Nodes[0].Member.Self = true
		for i := n / 2; i < n; i++ {
			s.silence(i)
		}
		r := Of(s)
		if len(r.Problems) != 1 || r.Problems[0].What != want || strings.Contains(r.Problems[0].Do, "forget") {
			t.Errorf("%d nodes: %+v", n, r.Problems)
		}
	}
}

func TestASplitIsOneProblemOnBothSides(t *testing.T) {
	t.Parallel()
	for want, split := range map[string]struct{ asked, far []int }{
		"nodes node-d, node-e are down or cut off":                   {[]int{0, 1, 2}, []int{3, 4}},
		"the queried node, node-d, reaches only 2 of 5 nodes: it is": {[]int{3, 4}, []int{0, 1, 2}},
	} {
		s := cluster(5)
		s.Nodes[split.asked[0]].Member.Self = true
		s.Owners = [][]string{{"node-a", "node-b", "node-c"}, {"node-d", "node-e", "node-a"}, {"node-c", "node-d", "node-e"}}
		for _, far := range split.far {
			s.silence(far)
		}
		for _, near := range split.asked {
			h := &s.Nodes[near].Health
			h.Status = client.HealthDegraded
			h.Problems = []client.HealthProblem{{What: Unserved(1)}}
			for _, far := range split.far {
				h.Problems = append(h.Problems, client.HealthProblem{What: Down(s.Nodes[far].Member.ID, "its copies are missing")})
			}
		}
		r := Of(s)
		if len(r.Problems) != 1 || !strings.HasPrefix(r.Problems[0].What, want) || len(r.Problems[0].Follows) > 4 || len(r.WhyNot) > len(split.far) {
			t.Errorf("%+v, %q", r.Problems, r.WhyNot)
		}
	}
}

func TestTwoNodesThatAreDownAreSaidToHoldUpMastodonAppsAndS3(t *testing.T) {
	t.Parallel()
	s := cluster(5)
	s.Nodes[0].Member.Self = true
	s.Owners = [][]string{{"node-a", "node-b", "node-c"}, {"node-c", "node-d", "node-e"}}
	for down, want := range []bool{false, true} {
		s.silence(4 - down)
		if r := Of(s); strings.Contains(strings.Join(r.Problems[0].Follows, "\n"), "Mastodon apps") != want {
			t.Errorf("with %d down: %+v", down+1, r.Problems)
		}
	}
	s.Owners = s.Owners[:1]
	if r := Of(s); !strings.Contains(strings.Join(r.Problems[0].Follows, "\n"), "S3") {
		t.Errorf("once they are replaced: %+v", r.Problems)
	}
}

func TestSmallerOfTwoClustersIsAdvisedToRejoin(t *testing.T) {
	t.Parallel()
	s := cluster(4)
	s.Nodes[0].Member.Self = true
	s.Ring.Members, s.Owners = s.Ring.Members[:1], [][]string{{"node-a"}}
	for i := range s.Nodes[1:] {
		v := &s.Nodes[i+1]
		v.Cluster, v.Member.RingState, v.Member.Gossip = "e", "", v.Member.ID+":7402"
	}
	s.Nodes[0].Sees = nil
	r := Of(s)
	if len(r.Problems) != 1 || r.Problems[0].Severity != client.HealthFailing || !strings.HasPrefix(r.Problems[0].What, "the queried node is in its own cluster, c") ||
		!strings.Contains(r.Problems[0].Do, "do not change the other nodes. Start the queried node with --join node-b:7402 and an empty --data") {
		t.Errorf("asked the one: %+v", r.Problems)
	}
	s.Nodes[0].Member.Self = false
	s.Nodes[0].Member.RingState, s.Nodes[1].Member.Self = "", true
	s.Ring = cluster(4).Ring
	s.Ring.Cluster, s.Ring.Members = "e", s.Ring.Members[1:]
	for i := range s.Nodes[1:] {
		s.Nodes[i+1].Member.RingState = "active"
		s.Nodes[i+1].Sees = nil
	}
	s.Owners = [][]string{{"node-b", "node-c", "node-d"}}
	r = Of(s)
	if len(r.Problems) != 1 || !strings.Contains(r.Problems[0].What, "node node-a is in contact, but is a member of another cluster, c") || !strings.Contains(r.Problems[0].Do, "--join node-b:7402 and an empty --data") {
		t.Errorf("asked one of the others: %+v", r.Problems)
	}
}

func TestMovedNodesAreAdvisedWhichAddressToJoin(t *testing.T) {
	t.Parallel()
	for n := 2; n <= 3; n++ {
		s := cluster(3)
		s.Nodes[0].Member.Self, s.Nodes[0].Member.Gossip = true, "10.0.0.9:7402"
		for i := n - 1; i < 3; i++ {
			s.silence(i)
		}
		if r := Of(s); len(r.Problems) != 1 || !strings.Contains(r.Problems[0].Do, "with --join 10.0.0.9:7402") {
			t.Errorf("%+v", r.Problems)
		}
	}
}

func TestFindingsUseNodeNamesAndAddresses(t *testing.T) {
	t.Parallel()
	s := cluster(3)
	s.silence(2)
	for i := range s.Nodes {
		s.Nodes[i].Member.Name = "web-" + string(rune('1'+i))
		s.Nodes[i].Member.Gossip = "10.0.0." + string(rune('1'+i)) + ":7402"
	}
	s.Nodes[0].Health.Problems = []client.HealthProblem{{What: Down("node-c", "its copies are missing")}}
	r := Of(s)
	if !strings.HasPrefix(r.Problems[0].What, "node web-3 (10.0.0.3:7402) is down") || !strings.Contains(r.Problems[0].Do, "grapevine forget web-3 ") ||
		r.Problems[0].Follows[0] != "its copies are missing (seen by web-1)" || r.WhyNot[0] != "node web-3 (10.0.0.3:7402) is down" {
		t.Errorf("%+v, %q", r.Problems, r.WhyNot)
	}
}

func TestDuplicateProblemsAreReportedOnce(t *testing.T) {
	t.Parallel()
	s := cluster(3)
	for i := range 2 {
		s.Nodes[i].Health.Status = client.HealthDegraded
		s.Nodes[i].Health.Problems = []client.HealthProblem{{What: "an owner is down", Do: "start it"}}
	}
	r := Of(s)
	if len(r.Problems) != 1 || r.Problems[0].What != "nodes node-a, node-b: an owner is down" {
		t.Errorf("found %+v", r.Problems)
	}
}

func TestTheNextNodeIsSafeToRestartWhenEveryNodeSaysSo(t *testing.T) {
	t.Parallel()
	for want, harm := range map[string]func(*Reports){
		"node node-x is down": func(s *Reports) {
			for i := range 2 { // two identical reports count as one reason
				s.Nodes[i].Health.Readiness = client.Readiness{Ready: true, WhyNot: []string{"node node-x is down"}}
			}
		},
		"node node-c is down": func(s *Reports) { // found by the queried node and by node-a: one reason
			s.silence(2)
			s.Nodes[0].Health.Readiness = client.Readiness{Ready: true, WhyNot: []string{"node node-c is down"}}
		},
		"node node-a cannot reach node node-c": func(s *Reports) { // node-c responds to the queried node
			s.Nodes[0].Sees[1].Alive = false
			s.Nodes[0].Health.Readiness = client.Readiness{Ready: true, WhyNot: []string{"node node-c is down"}}
		},
		"node node-b is not ready: catching up": func(s *Reports) {
			s.Nodes[1].Health.Readiness = client.Readiness{Reason: "catching up", WhyNot: []string{"catching up"}}
		},
		"node node-d is a member of another cluster": func(s *Reports) {
			s.Nodes = append(s.Nodes, View{Member: client.Member{ID: "node-d", Alive: true}, Cluster: "e"})
		},
		"the queried node has not reached its cluster": func(s *Reports) {
			*s = Reports{Nodes: []View{{Member: client.Member{ID: "node-a", Alive: true}, Health: client.Health{Status: client.HealthDegraded}}}}
		},
		"node node-c does not answer": func(s *Reports) { s.Nodes[2] = View{Member: s.Nodes[2].Member, Err: errors.New("refused")} },
	} {
		s := cluster(3)
		harm(&s)
		if r := Of(s); r.SafeToRestartNext || len(r.WhyNot) != 1 || r.WhyNot[0] != want {
			t.Errorf("%v %q, want %q", r.SafeToRestartNext, r.WhyNot, want)
		}
	}
}

func TestFindingsHaveSeverityAndWorstComesFirst(t *testing.T) {
	t.Parallel()
	s := cluster(3)
	s.Nodes[0].Sees[0].Reachable = false
	s.Nodes[1].Health.Problems = []client.HealthProblem{{What: "the disk is full", Do: "free some", Severity: client.HealthFailing}}
	r := Of(s)
	if len(r.Problems) != 2 || r.Problems[0].Severity != client.HealthFailing || r.Problems[1].Severity != client.HealthDegraded ||
		!strings.Contains(r.Problems[0].What, "the disk is full") {
		t.Errorf("found %+v", r.Problems)
	}
}

func TestWhatAReportOmitsIsNotAProblem(t *testing.T) {
	t.Parallel()
	s := cluster(3)
	s.Nodes[2].Whole, s.Nodes[2].Sees, s.Nodes[2].Digest, s.Nodes[2].Cluster = nil, nil, "", ""
	if r := Of(s); !r.Well {
		t.Errorf("found %+v", r.Problems)
	}
}

func TestBackgroundWorkIsShown(t *testing.T) {
	t.Parallel()
	for want, change := range map[string]func(*client.Health){
		"node node-b is leaving: the other nodes are copying its 7 partitions": func(h *client.Health) {
			h.RingState, h.Partitions.Owned = "leaving", 7
		},
		"node node-b is taking over 5 partitions: it has 2": func(h *client.Health) {
			h.Partitions.Coming, h.Partitions.ComingCaughtUp = 5, 2
		},
		"node node-b copies 2 partitions from node-a, node-c, 3.0 KiB so far": func(h *client.Health) {
			h.Transfers = []client.Transfer{{From: "node-c", Bytes: 1024}, {From: "node-a", Bytes: 2048}}
		},
		"node node-b keeps 1 partition (1.5 MiB) that moved to other nodes, until the new owners confirm their copies": func(h *client.Health) {
			h.Kept.Moved, h.Kept.MovedBytes = 1, 3<<19
		},
		"node node-b holds hints (10 B) for the unreachable owners of 2 partitions": func(h *client.Health) {
			h.Kept.Hints, h.Kept.HintBytes = 2, 10
		},
		"9 log entries and 4 tombstones are kept for node-c, which must return or be forgotten": func(h *client.Health) {
			h.Stability = client.Stability{LogEntries: 9, Marks: 4, WaitsFor: []client.WaitsFor{{Node: "node-a", Alive: true}, {Node: "node-c"}}}
		},
	} {
		s := cluster(3)
		change(&s.Nodes[1].Health)
		if r := Of(s); len(r.UnderWay) != 1 || r.UnderWay[0] != want {
			t.Errorf("%q, want %q", r.UnderWay, want)
		}
	}
}

func TestRemovedNodeIsNotReportedDown(t *testing.T) {
	t.Parallel()
	s := cluster(3)
	s.Nodes = append(s.Nodes, View{Member: client.Member{ID: "node-d", RingState: "gone"}, Err: errors.New("refused")})
	r := Of(s)
	if !r.Well || !r.SafeToRestartNext {
		t.Errorf("found %+v, %q", r.Problems, r.WhyNot)
	}
}
