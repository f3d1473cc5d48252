package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"grapevine/node"
	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/node/ops/health"
	"grapevine/node/rotation"
	"grapevine/p2p"
	"grapevine/services/platform/secrets"
	"grapevine/store"
	"grapevine/store/memdb"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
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

// restartSaving restarts the second node with other ways to save its secrets.
func restartSaving(s *simulatedSite, saving rotation.Config) {
	s.restartWith(1, func(_ *config.Config, deps *node.Deps) {
		saving.Secret = deps.Secret
		deps.Keeper = testenv.Must(rotation.Open(saving))
	})
}

const newSecret = "abababababababababababababababababababababababababababababababab"

// beginRotation does not wait for its end.
func beginRotation(s *simulatedSite) {
	ctx, cancel := context.WithTimeout(s.T.Context(), 10*time.Second)
	defer cancel()
	if _, err := s.Operator().RotateSecret(ctx, client.NewSecret{Secret: newSecret}); err == nil {
		useNewSecret(s)
	}
}

func useNewSecret(s *simulatedSite) {
	s.Succeeds(os.WriteFile(filepath.Join(s.dir, "secret"), []byte(newSecret), 0o600))
}

func rareProblems() []problem {
	const public = "--public-url=https://social.example.org"
	var lacksPartition, cannotSave, cannotInstall atomic.Bool
	unless := func(fails *atomic.Bool) error {
		if fails.Load() {
			return os.ErrPermission
		}
		return nil
	}
	return []problem{
		{"of disk space left", 2, func(s *simulatedSite) {
			s.restartWith(1, func(_ *config.Config, deps *node.Deps) { deps.Engine = smallDisk{s.Nodes[1].DB, 1 << 30} })
		}, func(s *simulatedSite, a advice) {
			a.has("enlarge it")
			s.restart(1)
		}},
		{"ffmpeg is not installed", 1, func(s *simulatedSite) {
			s.restartWith(0, func(cfg *config.Config, _ *node.Deps) { cfg.FFmpeg = "" }, public)
		}, func(s *simulatedSite, a advice) {
			a.has("install ffmpeg").has("restart")
			s.restartWith(0, func(cfg *config.Config, _ *node.Deps) { cfg.FFmpeg = "ffmpeg" }, public)
		}},
		{"a complete copy of 8 partitions", 1, func(s *simulatedSite) {
			s.emptyDisk(0)
			s.restart(0, "--weight=0")
		}, func(s *simulatedSite, a advice) {
			a.has("with a --weight")
			s.restart(0, "--weight=100")
		}},
		{"a complete copy of 1 partition", 2, func(s *simulatedSite) {
			s.restart(0, "--weight=0")
			time.Sleep(time.Minute)
			lacksPartition.Store(true)
			s.restartWith(1, misreport(func(r *ownReport) {
				if lacksPartition.Load() {
					r.Whole[0] &^= 1
				}
			}))
		}, func(_ *simulatedSite, a advice) {
			a.has("bring back")
			lacksPartition.Store(false)
		}},
		{"joined after it began", 3, func(s *simulatedSite) {
			s.Net.Pause("node-c")
			beginRotation(s)
			s.Add()
			time.Sleep(30 * time.Second)
			s.Net.Resume("node-c")
			s.Settle()
		}, func(s *simulatedSite, a advice) {
			a.has("if it is yours, run `grapevine secret rotate")
			beginRotation(s)
		}},
		{"cannot save the cluster's secrets", 2, func(s *simulatedSite) {
			restartSaving(s, rotation.Config{Save: func([]byte) error { return unless(&cannotSave) }})
			cannotSave.Store(true)
			beginRotation(s)
		}, func(s *simulatedSite, a advice) {
			a.has("fix the permissions")
			cannotSave.Store(false)
			useNewSecret(s)
		}},
		{"still has the old secret", 2, func(s *simulatedSite) {
			restartSaving(s, rotation.Config{Install: func(secrets.Secret) error { return unless(&cannotInstall) }})
			cannotInstall.Store(true)
			beginRotation(s)
		}, func(_ *simulatedSite, a advice) {
			a.has("put the new secret into that file")
			cannotInstall.Store(false)
		}},
	}
}

func TestANodeThatReachesNoOwnerSaysSoUntilTheNetworkIsFixed(t *testing.T) {
	onNodes(t, 3, func(s *simulatedSite) {
		s.restart(0, "--weight=0")
		time.Sleep(time.Minute)
		ada := s.SignUp(0, "ada")
		s.Post(0, ada, "before")
		s.AllowOneCopy()
		heal := s.Split()
		_, row := simcluster.UserRow(0)
		s.Succeeds(s.Nodes[0].Store().Write(s.T.Context(), store.Write{Mutations: []store.Mutation{row}}))
		problems := testenv.Must(s.Operator().Health(s.T.Context())).Problems
		i := slices.IndexFunc(problems, func(p client.HealthProblem) bool { return p.Code == "owners_unreachable" })
		if i < 0 || !strings.Contains(problems[i].Do, "fix the network") {
			s.T.Fatalf("its problems are %+v", problems)
		}
		heal()
		s.awaitOutput("status", "Healthy")
	})
}
