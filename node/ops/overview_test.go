package ops_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/testnet/simcluster"
)

func TestOverviewListsEveryNodeAndReportsDeadOneOnce(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 3, simcluster.LAN, func(s *simcluster.Simulation) {
		operator := simcluster.TheOperator()
		var o client.Overview
		s.Expect(http.StatusUnauthorized, 0, s.SignUp(0, "ada"), "GET", "/v1/cluster/overview", nil, nil)
		s.Converge()
		s.Expect(http.StatusOK, 1, operator, "GET", "/v1/cluster/overview?digest=true", nil, &o)
		if len(o.Nodes) != 3 || !o.Well || !o.SafeToRestartNext || len(o.Owners) != 8 {
			t.Fatalf("%d nodes, %d partitions, problems %+v", len(o.Nodes), len(o.Owners), o.Problems)
		}
		for i, n := range o.Nodes {
			if n.Health == nil || n.Health.Node != n.Member.ID || len(n.Held) != 8 || n.Held[3].Digest == "" || n.Held[3].Digest != o.Nodes[0].Held[3].Digest {
				t.Errorf("node %d: %+v", i, n)
			}
		}
		s.Crash(2)
		s.Eventually("the dead node is one problem", func() error {
			var o client.Overview
			s.Expect(http.StatusOK, 0, operator, "GET", "/v1/cluster/overview", nil, &o)
			if len(o.Problems) != 1 || o.Problems[0].What != "node node-c is down or cut off" || o.Problems[0].Do == "" || !slices.Contains(o.Problems[0].Follows, "its copies are missing (seen by node-a, node-b)") {
				return fmt.Errorf("%+v", o.Problems)
			}
			if o.Nodes[2].Error == "" || o.Nodes[2].Health != nil || o.Nodes[1].Health == nil {
				return fmt.Errorf("%+v", o.Nodes)
			}
			return nil
		})
		s.Expect(http.StatusAccepted, 0, operator, "POST", "/v1/cluster/forget/node-c", nil, nil)
		s.Eventually("it leaves the table", func() error {
			var o client.Overview
			s.Expect(http.StatusOK, 0, simcluster.TheMonitor(), "GET", "/v1/cluster/status", nil, &o)
			if len(o.Nodes) != 2 || !o.Well {
				return fmt.Errorf("%d nodes: %+v", len(o.Nodes), o.Problems)
			}
			return nil
		})
	})
}

func TestPublicStatusCoversAllNodesDespiteBrokenLink(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 5, simcluster.LAN, func(s *simcluster.Simulation) {
		s.SignUp(0, "ada")
		s.Converge()
		s.Net.Sever(s.Nodes[0].Name, s.Nodes[1].Name)
		var o client.Overview
		s.Expect(http.StatusOK, 0, simcluster.TheMonitor(), "GET", "/v1/cluster/status", nil, &o)
		rows := 0
		for i, n := range o.Nodes {
			if n.Health == nil || n.Health.Node != n.Member.ID || n.Load == nil {
				t.Errorf("node %d: %+v", i, n)
			}
			if n.Links != nil || n.Settings != nil || n.Held != nil || len(n.Load.Hot.Keys) > 0 {
				t.Errorf("node %d tells everybody what is for operators: %+v", i, n)
			}
			rows += n.Rows
		}
		if len(o.Nodes) != 5 || !o.Well || rows == 0 {
			t.Errorf("%d nodes with %d rows: %+v", len(o.Nodes), rows, o.Verdict)
		}
	})
}

func TestALeavingNodeNamesTheDeadOneThatItWaitsFor(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 4, simcluster.LAN, func(s *simcluster.Simulation) {
		s.Crash(3)
		time.Sleep(10 * time.Second) // until it is declared dead
		s.Expect(http.StatusAccepted, 2, simcluster.TheOperator(), "POST", "/v1/cluster/leave", nil, nil)
		s.Eventually("it says who holds it up", func() error {
			var h client.Health
			s.Expect(http.StatusOK, 2, simcluster.TheMonitor(), "GET", "/v1/cluster/health", nil, &h)
			for _, p := range h.Problems {
				if strings.HasPrefix(p.What, "node node-d is down") && strings.Contains(p.What, "is waiting to hand data over to it") && strings.Contains(p.Do, "grapevine forget node-d") {
					return nil
				}
			}
			return fmt.Errorf("%s: %+v", h.RingState, h.Problems)
		})
	})
}
