package ops_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/testnet/simcluster"
)

// root returns the operator's account.
func root() *simcluster.Account {
	a := &simcluster.Account{}
	a.Session.Token = config.Secret{1}.OperatorToken()
	return a
}

// restartable waits until a node reports that the next one can be restarted or, if reason
// is not empty, that it cannot for that reason.
func restartable(s *simcluster.Simulation, i int, reason string) {
	s.T.Helper()
	s.Eventually(fmt.Sprintf("node %d says %q", i, reason), func() error {
		var h client.Health
		s.Expect(http.StatusOK, i, simcluster.TheMonitor(), "GET", "/v1/cluster/health", nil, &h)
		r, code := h.Readiness, s.Do(i, nil, "GET", "/readyz?for=restart", nil, nil)
		if r.SafeToRestartNext != (code == http.StatusOK) || r.SafeToRestartNext != (len(r.WhyNot) == 0) {
			return fmt.Errorf("%+v, yet %d", r, code)
		}
		if r.SafeToRestartNext != (reason == "") || !strings.Contains(strings.Join(r.WhyNot, "; "), reason) {
			return fmt.Errorf("%+v", r)
		}
		return nil
	})
}

func TestNextNodeMayRestartOnceAllOwnersAreUpAndCaughtUp(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 3, simcluster.LAN, func(s *simcluster.Simulation) {
		ada := s.SignUp(0, "ada")
		restartable(s, 0, "")
		s.Crash(2)
		restartable(s, 0, "node node-c is down")
		s.Expect(http.StatusOK, 0, nil, "GET", "/readyz", nil, nil)
		for i := range 50 {
			s.Post(0, ada, fmt.Sprint("missed ", i))
		}
		s.Start(2)
		restartable(s, 0, "")
		if !s.Nodes[2].Active() {
			t.Error("a node may be restarted though another has not caught up")
		}
	})
}

func TestNoNodeMayBeRestartedWhileADiskIsFull(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 3, simcluster.LAN, func(s *simcluster.Simulation) {
		restartable(s, 0, "")
		s.Nodes[2].DB.Fill(true)
		restartable(s, 2, "node node-c is rejecting writes: its disk is nearly full")
		restartable(s, 0, "node node-c is catching up")
		s.Nodes[2].DB.Fill(false)
		restartable(s, 2, "")
		restartable(s, 0, "")
	})
}

func TestNodeThatFailedToJoinReportsBeingAlone(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 2, simcluster.LAN, func(s *simcluster.Simulation) {
		alone := func() bool {
			var h client.Health
			s.Expect(http.StatusOK, 1, simcluster.TheMonitor(), "GET", "/v1/cluster/health", nil, &h)
			return slices.ContainsFunc(h.Problems, func(p client.HealthProblem) bool {
				return strings.HasPrefix(p.What, "this node is alone in its cluster") && strings.Contains(p.Do, "--join")
			})
		}
		if alone() {
			t.Error("said of one of two")
		}
		s.Crash(0)
		if alone() {
			t.Error("said of one whose cluster is down")
		}
		s.Eventually("the other is forgotten", func() error {
			if code := s.Do(1, root(), "POST", "/v1/cluster/forget/node-a", nil, nil); code != http.StatusOK && code != http.StatusAccepted {
				return fmt.Errorf("forget: %d", code)
			}
			return nil
		})
		if !alone() {
			t.Error("not said of the only one")
		}
	})
}

func TestSingleNodeIsNotSafeToRestart(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 1, simcluster.LAN, func(s *simcluster.Simulation) {
		restartable(s, 0, "node node-a has the only copy of 8 partitions")
		s.Expect(http.StatusConflict, 0, root(), "POST", "/v1/cluster/leave", nil, nil)
	})
}

func TestDownNodeIsReportedWithAdvice(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 3, simcluster.LAN, func(s *simcluster.Simulation) {
		s.Crash(2)
		s.SignUp(0, "ada")
		s.Eventually("health names the node", func() error {
			var h client.Health
			s.Expect(http.StatusOK, 0, simcluster.TheMonitor(), "GET", "/v1/cluster/health", nil, &h)
			for _, p := range h.Problems {
				if strings.HasPrefix(p.What, "node node-c is down: its copies are missing, and log entries") && strings.Contains(p.Do, "grapevine forget node-c") {
					return nil
				}
			}
			return fmt.Errorf("%+v", h.Problems)
		})
	})
}

// ringState returns a member's state as a node sees it.
func ringState(s *simcluster.Simulation, i int, id string) string {
	var r client.Ring
	s.Expect(http.StatusOK, i, simcluster.TheMonitor(), "GET", "/v1/cluster/ring", nil, &r)
	for _, m := range r.Members {
		if m.ID == id {
			return m.State
		}
	}
	return ""
}

func TestNodeLeavesAtOperatorsRequest(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 4, simcluster.LAN, func(s *simcluster.Simulation) {
		ada := s.SignUp(3, "ada")
		id := s.Post(3, ada, "written where it will not stay")
		s.Expect(http.StatusUnauthorized, 3, ada, "POST", "/v1/cluster/leave", nil, nil)
		s.Expect(http.StatusAccepted, 3, root(), "POST", "/v1/cluster/leave", nil, nil)
		s.Expect(http.StatusAccepted, 3, root(), "POST", "/v1/cluster/leave", nil, nil)
		var p client.Plan
		s.Expect(http.StatusOK, 3, simcluster.TheMonitor(), "GET", "/v1/cluster/plan", nil, &p)
		if d := named(p, "node-d"); p.Copies == 0 || d.Gives != d.Before || d.After != 0 {
			t.Errorf("the plan of what is under way: %+v", p)
		}
		s.Eventually("the node has left", func() error {
			if !s.Nodes[3].Left() {
				return fmt.Errorf("it is %s", ringState(s, 0, "node-d"))
			}
			return nil
		})
		s.Crash(3)
		for i := range 3 {
			if state := ringState(s, i, "node-d"); state != "gone" {
				t.Errorf("node %d has it for %s", i, state)
			}
			s.Expect(http.StatusOK, i, ada, "GET", "/v1/posts/"+id, nil, nil)
			restartable(s, i, "")
		}
	})
}

func TestANodeIsForgottenOnlyWhenItIsDown(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 4, simcluster.LAN, func(s *simcluster.Simulation) {
		const forget = "/v1/cluster/forget/"
		s.Expect(http.StatusConflict, 0, root(), "POST", forget+"node-d", nil, nil)
		s.Expect(http.StatusNotFound, 0, root(), "POST", forget+"node-x", nil, nil)
		s.Crash(3)
		restartable(s, 0, "node node-d is down")
		s.Expect(http.StatusUnauthorized, 0, nil, "POST", forget+"node-d", nil, nil)
		s.Expect(http.StatusAccepted, 0, root(), "POST", forget+"node-d", nil, nil)
		for i := range 3 {
			restartable(s, i, "")
		}
		if state := ringState(s, 2, "node-d"); state != "gone" {
			t.Errorf("it is %s", state)
		}
		s.Expect(http.StatusAccepted, 0, root(), "POST", "/v1/cluster/repair", nil, nil)
	})
}

func TestPlanReportsMovesWithoutChangingAnything(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 4, simcluster.LAN, func(s *simcluster.Simulation) {
		s.SignUp(0, "ada")
		s.Converge()
		var before, after client.Ring
		s.Expect(http.StatusOK, 0, simcluster.TheMonitor(), "GET", "/v1/cluster/ring", nil, &before)
		for query, want := range map[string]func(client.Plan) bool{
			"":                 func(p client.Plan) bool { return p.Copies == 0 && len(p.Nodes) == 4 && len(p.Notes) == 0 },
			"?add=100:east":    func(p client.Plan) bool { return p.Copies > 0 && p.Share > 0 && named(p, "new-1").Takes == p.Copies },
			"?add=100&add=100": func(p client.Plan) bool { return named(p, "new-2").Takes > 0 && len(p.Notes) == 1 },
			"?remove=node-d":   func(p client.Plan) bool { return named(p, "node-d").Gives == p.Copies && named(p, "node-d").After == 0 },
			"?weight=node-d:300": func(p client.Plan) bool {
				return named(p, "node-d").Takes == p.Copies && named(p, "node-d").Weight == 300
			},
			"?weight=node-d:50":            func(p client.Plan) bool { return p.Copies > 0 && named(p, "node-d").Gives == p.Copies },
			"?zone=node-a:x":               func(p client.Plan) bool { return named(p, "node-a").Zone == "x" },
			"?remove=node-c&remove=node-d": func(p client.Plan) bool { return len(p.Notes) == 1 && strings.Contains(p.Notes[0], "2 of 3 copies") },
		} {
			var p client.Plan
			s.Expect(http.StatusOK, 0, simcluster.TheMonitor(), "GET", "/v1/cluster/plan"+query, nil, &p)
			if !want(p) {
				t.Errorf("%q: %+v", query, p)
			}
		}
		s.Expect(http.StatusOK, 0, simcluster.TheMonitor(), "GET", "/v1/cluster/ring", nil, &after)
		if before.Digest != after.Digest {
			t.Error("a plan changed the ring")
		}
		for query, code := range map[string]int{
			"?add=heavy": 422, "?add=100:no+zone": 422, "?add=99999": 422, "?remove=nobody": 404,
			"?weight=node-a": 422, "?weight=node-a:heavy": 422, "?weight=nobody:1": 404, "?zone=node-a:no+zone": 422,
		} {
			s.Expect(code, 0, simcluster.TheMonitor(), "GET", "/v1/cluster/plan"+query, nil, nil)
		}
	})
}

func named(p client.Plan, id string) client.PlanNode {
	for _, n := range p.Nodes {
		if n.ID == id {
			return n
		}
	}
	return client.PlanNode{}
}
