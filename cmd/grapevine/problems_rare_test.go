package main

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"grapevine/node"
	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/node/ops/health"
	"grapevine/p2p"
	"grapevine/store/memdb"
	"grapevine/testnet/simcluster"
)

// These problems need a rare fault of the network, or one of node_faults_test.go.

func onNodes(t *testing.T, nodes int, test func(*simulatedSite)) {
	t.Helper()
	t.Parallel()
	onSite(t, simcluster.Layout{Nodes: nodes}, test)
}

// awaitOutput runs a command until its output contains a text, and returns whether it then succeeded.
func (s *simulatedSite) awaitOutput(command, text string) (succeeded bool) {
	s.T.Helper()
	s.Eventually(command+" says "+text, func() error {
		var out string
		if out, succeeded = s.try(command); !strings.Contains(out, text) {
			return fmt.Errorf("it says:\n%s", out)
		}
		return nil
	})
	return succeeded
}

// solveStatus is like solve, for a problem that also makes status fail.
func (s *simulatedSite) solveStatus(says string, follow func(*simulatedSite, advice)) {
	s.T.Helper()
	if s.awaitOutput("status", says) {
		s.T.Errorf("status succeeds, although it says %q", says)
	}
	s.solve(says, follow)
	s.says("status", "Healthy")
}

func TestSlowSyncsEndOnceNothingElseUsesTheDisk(t *testing.T) {
	onNodes(t, 2, func(s *simulatedSite) {
		s.restartWith(1, timeSyncs)
		defer s.keepPosting()()
		s.Nodes[1].DB.Slow(200 * time.Millisecond)
		s.solve("node node-b has slow disk syncs", func(s *simulatedSite, a advice) {
			a.has("local SSD").has("other programs using that disk")
			s.Nodes[1].DB.Slow(0)
		})
	})
}

func TestDifferentBuildsEndWithTheLastRestartOfAnUpgrade(t *testing.T) {
	onNodes(t, 3, func(s *simulatedSite) {
		for i := 1; i < 3; i++ {
			s.restartWith(i, misreport(func(r *ownReport) { r.Health.Version = "0.0.1" }))
		}
		s.solve("run different builds", func(s *simulatedSite, a advice) {
			a.has("restart one node at a time").has("`grapevine status")
			for i, old := range []string{"node-b, node-c", "node-c"} {
				s.awaitOutput("status", "Safe to restart the next node: yes")
				s.says("status", `version mix: 0\.0\.1 \(.*?\) on `+old+";")
				s.restart(i + 1)
			}
		})
	})
}

func TestALongLogForALivingNodeEndsOnceItsLinksWork(t *testing.T) {
	onNodes(t, 3, func(s *simulatedSite) {
		s.restartWith(1, misreport(func(r *ownReport) { r.Health.Stability.LogEntries *= health.MaxLog }))
		s.Net.Sever("node-a", "node-c") // or else it would pass the confirmations on
		s.Net.Sever("node-b", "node-c")
		s.Join("ada", "bob", "eve")
		s.solve("log entries for node-c, which is alive", func(s *simulatedSite, a advice) {
			a.has("check the link to it with `grapevine rtt")
			if out, ok := s.try("rtt"); ok || !strings.Contains(out, "NO") {
				s.T.Errorf("rtt does not show the broken link:\n%s", out)
			}
			s.Net.Heal()
			a.run("rtt")
		})
	})
}

func TestBacklogsEndOnceTheLoadDrops(t *testing.T) {
	for says, c := range map[string]struct {
		waiting       client.Waiting
		advises, flag string
	}{
		"are waiting for fan-out":       {client.Waiting{Fanout: 2 * health.MaxBacklog}, "top", "--once"},
		"not in the search index yet":   {client.Waiting{Search: 2 * health.MaxBacklog}, "top", "--once"},
		"are waiting for another owner": {client.Waiting{Unacknowledged: 2 * health.MaxUnacknowledged}, "rtt", ""},
	} {
		t.Run(says, func(t *testing.T) {
			onNodes(t, 2, func(s *simulatedSite) {
				var isCalm atomic.Bool
				s.restartWith(1, misreport(func(r *ownReport) {
					if r.Load.UptimeSeconds += health.WarmUpTime.Seconds(); !isCalm.Load() {
						r.Load.Waiting = c.waiting
					}
				}))
				s.solve(says, func(_ *simulatedSite, a advice) {
					a.run(c.advises, c.advises+" ", c.advises+" "+c.flag+" ")
					isCalm.Store(true)
				})
			})
		})
	}
}

func TestAClockThatOtherServersRefuseEndsOnceItIsSet(t *testing.T) {
	onNodes(t, 1, func(s *simulatedSite) {
		const behind = 10 * time.Minute
		s.restartWith(0, otherServers{behind}.use, "--public-url=https://social.example.org")
		s.says("community set --federation open", "")
		deliver := func() {
			for _, host := range []string{"one", "two", "three"} {
				s.says("community relays add https://"+host+".example/inbox", "")
			}
		}
		deliver()
		s.solve("behind those of most other servers; servers refuse signatures", func(s *simulatedSite, a advice) {
			a.has("synchronize the clocks of all nodes")
			s.Nodes[0].Ahead.Store(int64(behind))
			s.solve("clock has jumped", func(_ *simulatedSite, a advice) {
				a.has("wait five minutes")
				time.Sleep(5 * time.Minute)
			})
			deliver() // clocks are compared only by the replies to deliveries
		})
	})
}

// Nodes that advertise loopback addresses answer only those on the same machine.
func TestALoopbackAddressEndsWithAnotherOneInAdvertise(t *testing.T) {
	onNodes(t, 2, func(s *simulatedSite) {
		var book addressBook
		s.restartWith(0, book.use, "--advertise=192.0.2.1")
		s.restartWith(1, book.use, "--p2p=127.0.0.1:7401", "--gossip=127.0.0.1:7402")
		s.solve("advertises 127.0.0.1:7401, a loopback address", func(s *simulatedSite, a advice) {
			a.has("without a loopback address in --p2p and --gossip")
			s.restartWith(1, book.use, strings.Replace(a.flag("--advertise"), "HOST", "192.0.2.1", 1))
		})
	})
}

func TestASplitEndsOnceGossipPassesBothWays(t *testing.T) {
	onNodes(t, 3, func(s *simulatedSite) {
		blockGossip := func(blocked bool) {
			for _, other := range []p2p.NodeID{"node-a", "node-b"} {
				s.Net.Suspect("node-c", other, blocked)
			}
		}
		blockGossip(true)
		const says = "split into groups that cannot reach each other: node-a node-b | node-c"
		s.solveStatus(says, func(_ *simulatedSite, a advice) {
			a.has("check the network").has("UDP for gossip")
			blockGossip(false)
		})
	})
}

func TestANodeThatOnlyGossipsAnswersOnceDataPassesToo(t *testing.T) {
	onNodes(t, 3, func(s *simulatedSite) {
		s.Net.Sever("node-a", "node-c")
		s.Net.Sever("node-b", "node-c")
		s.solveStatus("node node-c is alive, but it does not answer on the data streams", fixNetwork)
	})
}

func TestALinkWithoutDataEndsOnceTCPIsAllowed(t *testing.T) {
	onNodes(t, 3, func(s *simulatedSite) {
		s.Net.Sever("node-b", "node-c")
		s.solve("node-b and node-c cannot reach each other on the data streams", func(s *simulatedSite, a advice) {
			a.has("allow TCP from node-b to the --p2p address of node-c")
			s.Net.Heal()
		})
	})
}

func TestNodesAgreeOnTheRingOnceItsViewsPass(t *testing.T) {
	onNodes(t, 2, func(s *simulatedSite) {
		var lost atomic.Bool
		s.restartWith(1, loseRingViews(&lost))
		s.Converge()
		lost.Store(true)
		s.Add()
		const says = "nodes disagree on who is in the ring: node-a node-c | node-b"
		s.solveStatus(says, func(_ *simulatedSite, a advice) {
			a.has("fix the network between the two sides")
			lost.Store(false)
		})
	})
}

// This build always names a problem when it is unhealthy, so the report stands for that of another build.
func TestANodeThatNamesNoProblemIsReportedUntilItIsWell(t *testing.T) {
	onNodes(t, 2, func(s *simulatedSite) {
		s.restartWith(1, misreport(func(r *ownReport) { r.Health.Status = client.HealthDegraded }))
		s.solveStatus("node node-b reports that it is degraded", func(s *simulatedSite, a advice) {
			a.has("check its log")
			s.restart(1)
		})
	})
}

// claimAnotherCluster stands for the nodes of another cluster. Real ones do not answer requests for a report.
func claimAnotherCluster(r *ownReport) { r.Cluster = "other" }

func (s *simulatedSite) emptyDisk(i int) {
	s.Crash(i)
	s.Nodes[i].DB, s.Nodes[i].Blocks = memdb.New(), nil
}

func TestANodeOfAnotherClusterJoinsWithAnEmptyDisk(t *testing.T) {
	onNodes(t, 3, func(s *simulatedSite) {
		s.restartWith(0, new(addressBook).use, "--advertise=node-a")
		s.restartWith(2, misreport(claimAnotherCluster))
		s.solveStatus("node-c is in contact, but is a member of another cluster", func(s *simulatedSite, a advice) {
			a.has("--join node-a:7402 and an empty --data")
			s.emptyDisk(2)
			s.restart(2, a.flag("--join"))
		})
	})
}

func TestAQueriedNodeInItsOwnClusterJoinsItsPeersWithAnEmptyDisk(t *testing.T) {
	onNodes(t, 3, func(s *simulatedSite) {
		var book addressBook
		var hasJoined atomic.Bool
		seemForeign := misreport(func(r *ownReport) {
			if !hasJoined.Load() {
				claimAnotherCluster(r)
			}
		})
		s.restartWith(0, book.use, "--advertise=node-a")
		s.restartWith(1, func(cfg *config.Config, deps *node.Deps) {
			book.use(cfg, deps)
			seemForeign(cfg, deps)
		}, "--advertise=node-b")
		s.restartWith(2, seemForeign)
		s.solveStatus("not in the cluster of its peers, other", func(s *simulatedSite, a advice) {
			a.has("do not change the other nodes").has("--join node-b:7402 and an empty --data")
			s.emptyDisk(0)
			hasJoined.Store(true)
			s.restart(0, a.flag("--join"))
		})
	})
}
