package main

import (
	"context"
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"grapevine/node"
	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/node/ops/finding"
	"grapevine/p2p/simnet"
	"grapevine/store/replica"
	"grapevine/testnet/simcluster"
)

// advice is the text after "To do".
type advice struct {
	s    *simulatedSite
	text string
	code finding.Code
}

// has fails unless the advice says what the test is about to do.
func (a advice) has(text string) advice {
	if a.s.T.Helper(); !strings.Contains(a.text, text) {
		a.s.T.Fatalf("the advice lacks %q: %s", text, a.text)
	}
	return a
}

// flag returns the first flag in the advice that has a name, with its value.
func (a advice) flag(name string) string {
	a.has(name)
	return name + "=" + regexp.MustCompile(name + ` ([^ ,;]+)`).FindStringSubmatch(a.text)[1]
}

// run runs the advised command that begins with a verb. The other arguments are placeholders and their values.
func (a advice) run(verb string, placeholders ...string) {
	a.s.T.Helper()
	_, rest, _ := strings.Cut(a.has("`grapevine "+verb).text, "`grapevine "+verb)
	command, _, _ := strings.Cut(verb+rest, "`")
	a.s.says(strings.NewReplacer(append(placeholders, "'", "")...).Replace(command), "")
}

// problem is something that status or doctor reports.
type problem struct {
	says   string
	nodes  int
	cause  func(*simulatedSite)
	follow func(*simulatedSite, advice)
}

func down(nodes ...int) func(*simulatedSite) {
	return func(s *simulatedSite) {
		for _, i := range nodes {
			s.Crash(i)
		}
	}
}

// losePartition forgets all owners of a partition.
func losePartition(s *simulatedSite) {
	time.Sleep(time.Minute) // previous owners drop their copies
	status := s.Nodes[0].Store().Status()
	at := slices.IndexFunc(status, func(p replica.PartitionStatus) bool { return !slices.Contains(p.Owners, "node-a") })
	owners := status[at].Owners
	for i, n := range s.Nodes {
		if slices.Contains(owners, n.Name) {
			s.Crash(i)
		}
	}
	time.Sleep(time.Minute)
	for _, o := range owners {
		out, ok := s.try("forget --yes " + string(o))
		if ok || !strings.Contains(out, "add --accept-loss") || strings.Contains(out, "accept_loss") {
			s.T.Fatalf("forget does not refuse to drop the last copy: %s", out)
		}
		s.says("forget --accept-loss "+string(o), "")
	}
	time.Sleep(time.Minute)
}

func startAgain(s *simulatedSite, a advice) {
	a.has("start")
	for i, n := range s.Nodes {
		if !n.Up {
			s.Start(i)
		}
	}
}

func fixNetwork(s *simulatedSite, a advice) {
	a.has("network")
	s.Net.Heal()
}

func fillDisk(s *simulatedSite) {
	s.Nodes[1].DB.FillToReserve(true)
	s.Join("ada", "bob", "eve")
}

func membershipProblems() []problem {
	return []problem{
		{" is down or cut off", 5, down(2), startAgain},
		{" is down or cut off", 5, down(2), func(_ *simulatedSite, a advice) { a.run("forget") }},
		{" are down or cut off", 5, down(2, 3), func(_ *simulatedSite, a advice) {
			a.run("forget", "NODE", "node-c")
			a.run("forget", "NODE", "node-d")
		}},
		{"no reachable node has a", 6, losePartition, startAgain},
		{"no reachable node has a", 6, losePartition, func(_ *simulatedSite, a advice) { a.run("repair") }},
		{"no reachable node has a", 6, func(s *simulatedSite) {
			s.says("backup "+filepath.Join(s.dir, "all.gvb"), "")
			losePartition(s)
		}, func(s *simulatedSite, a advice) { a.run("restore", "BACKUP", filepath.Join(s.dir, "all.gvb")) }},
		{"keeps one copy", 4, func(s *simulatedSite) {
			s.says("ring set --copies 1", "a lost disk loses it")
		}, func(_ *simulatedSite, a advice) { a.run("ring set") }},
		{"--min-copies is 1", 3, func(s *simulatedSite) {
			s.says("config set --min-copies 1", "")
		}, func(_ *simulatedSite, a advice) { a.run("config unset") }},
		{"with only two nodes", 2, down(1), startAgain},
		{"reaches only half", 4, down(2, 3), startAgain},
		{"it is probably cut off itself", 5, func(s *simulatedSite) { s.Split() }, fixNetwork},
		{"it is probably cut off itself", 3, down(1, 2), func(s *simulatedSite, a advice) {
			a.run("config set")
			s.SignUp(0, "zoe")
			startAgain(s, a)
		}},
		{"node-c cannot reach each other", 5, func(s *simulatedSite) { s.Net.Cut("node-b", "node-c") }, fixNetwork},
		{"a round trip between", 3, func(s *simulatedSite) {
			s.Net.SetLink("node-b", "node-c", simnet.Conditions{MinDelay: 300 * time.Millisecond, MaxDelay: 300 * time.Millisecond})
		}, func(s *simulatedSite, a advice) {
			a.has("closer together")
			s.Net.SetLink("node-b", "node-c", simnet.Conditions{})
		}},
		{"was started with --edge", 5, func(s *simulatedSite) { s.restart(2, "--edge") }, func(s *simulatedSite, a advice) {
			a.has("without --edge")
			s.restart(2)
		}},
		{"is alone in its cluster", 2, func(s *simulatedSite) {
			s.Crash(1)
			s.restart(0, "--join=node-b:7402")
			s.says("forget node-b", "")
		}, func(s *simulatedSite, a advice) {
			a.has("without --join")
			s.restart(0)
		}},
		{"has its own cluster, although --join", 1, func(s *simulatedSite) { s.restart(0, "--join=node-b:7402") }, func(s *simulatedSite, a advice) {
			a.has("without --join")
			s.restart(0)
		}},
		{"the rotation of the secret waits", 3, func(s *simulatedSite) {
			s.Net.Pause("node-c")
			ctx, cancel := context.WithTimeout(s.T.Context(), 10*time.Second)
			defer cancel()
			_, _ = s.Operator().RotateSecret(ctx, client.NewSecret{Secret: strings.Repeat("ab", 32)}) // it cannot finish
			s.Crash(2)
		}, func(s *simulatedSite, a advice) {
			a.run("forget")
			s.Succeeds(os.WriteFile(filepath.Join(s.dir, "secret"), []byte(strings.Repeat("ab", 32)), 0o600))
		}},
		{"the time at which it last ran", 1, func(s *simulatedSite) {
			s.Configure = func(_ *config.Config, deps *node.Deps) {
				deps.ClockFile = filepath.Join(s.dir, string(deps.Transport.Self()))
			}
			s.restart(0)
			s.Crash(0)
			time.Sleep(365 * 24 * time.Hour)
			s.Start(0)
		}, func(s *simulatedSite, a advice) {
			a.has("start another node")
			s.Add()
		}},
		{"the clocks of most other nodes", 5, func(s *simulatedSite) { s.Nodes[2].Ahead.Store(int64(time.Hour)) }, func(s *simulatedSite, a advice) {
			a.has("clock")
			s.Nodes[2].Ahead.Store(0)
		}},
		{"either may be wrong", 2, func(s *simulatedSite) {
			down(0, 1)(s)
			s.Start(0)
			time.Sleep(time.Minute)
			s.Nodes[1].Ahead.Store(int64(time.Hour))
			s.Start(1)
		}, func(s *simulatedSite, a advice) {
			a.has("check both")
			s.Nodes[1].Ahead.Store(0)
		}},
		{"the clock of node", 3, func(s *simulatedSite) { s.Nodes[2].Ahead.Store(int64(-2 * time.Second)) }, func(s *simulatedSite, a advice) {
			a.has("synchronize")
			s.Nodes[2].Ahead.Store(0)
		}},
		{"clock has jumped", 1, func(s *simulatedSite) { s.Nodes[0].Ahead.Store(int64(time.Hour)) }, func(_ *simulatedSite, a advice) {
			a.has("wait five minutes")
			time.Sleep(5 * time.Minute)
		}},
	}
}

func storageProblems() []problem {
	var ada *simcluster.Account
	var post client.Post
	const lost = "file blocks are missing on all nodes"
	losePicture := func(s *simulatedSite) {
		s.backUpPicture()
		s.loseBlocks()
	}
	catchUpSlowly := func(s *simulatedSite) {
		s.Crash(1)
		s.Join("ada", "bob", "eve")
		s.Start(1)
		s.Nodes[1].DB.Slow(10 * time.Second)
	}
	wait := func(s *simulatedSite, _ advice) { s.Nodes[1].DB.Slow(0) }
	return []problem{
		{"the disk is nearly full", 3, fillDisk, func(s *simulatedSite, a advice) {
			a.has("free space")
			s.Nodes[1].DB.FillToReserve(false)
		}},
		{"the disk is nearly full", 3, fillDisk, func(s *simulatedSite, a advice) {
			a.has("--weight 0").run("join-token")
			s.Add()
			s.restart(1, "--weight=0")
		}},
		{"partitions are catching up", 3, catchUpSlowly, wait},
		{" with fewer than ", 3, catchUpSlowly, wait},
		{"could not be copied from other nodes yet", 3, func(s *simulatedSite) {
			s.Nodes[1].Blocks.Fill(true)
			s.Upload(0, []byte("tea"))
			time.Sleep(9 * time.Minute) // it retries less and less often
		}, func(s *simulatedSite, a advice) {
			a.has("free space")
			s.Nodes[1].Blocks.Fill(false)
		}},
		{lost, 5, losePicture, func(s *simulatedSite, a advice) {
			if out, _ := s.try("status"); !regexp.MustCompile(`file \w+ \(media of post \w+ by @ada\)`).MatchString(out) {
				s.T.Errorf("status does not name the file:\n%s", out)
			}
			a.run("restore")
		}},
		{lost, 5, losePicture, func(s *simulatedSite, _ advice) {
			s.says("restore --account ada "+filepath.Join(s.dir, "backups", s.says("backup list", `\S+\.gvb`)), `Restored \d blocks? of the files of @ada`)
		}},
		{lost, 5, func(s *simulatedSite) {
			_, ada, post = s.backUpPicture()
			s.loseBlocks()
		}, func(s *simulatedSite, a advice) {
			a.has("delete the posts")
			s.Expect(http.StatusNoContent, 0, ada, "DELETE", "/v1/posts/"+post.ID, nil, nil)
		}},
		{"the last backup of the cluster is from", 3, func(s *simulatedSite) {
			s.says("config set --backup-every 1m", "")
			dir, _, _ := s.backUpPicture()
			s.Succeeds(os.Rename(dir, dir+".away"), os.WriteFile(dir, nil, 0o600))
		}, func(s *simulatedSite, a advice) {
			s.Succeeds(os.Remove(filepath.Join(s.dir, "backups")))
			a.run("backup list")
		}},
		{"the cluster has no backup yet", 3, func(s *simulatedSite) {
			s.Succeeds(os.WriteFile(filepath.Join(s.dir, "file"), nil, 0o600))
			s.says("config set --backup-to "+filepath.Join(s.dir, "file"), "")
		}, func(s *simulatedSite, a advice) {
			s.Succeeds(os.Remove(filepath.Join(s.dir, "file")))
			a.has("retried automatically").run("backup list")
		}},
	}
}

func settingProblems() []problem {
	const public = "--public-url=https://social.example.org"
	goPublic := func(s *simulatedSite) { s.restartAll(public) }
	return []problem{
		{"has no zone", 3, func(s *simulatedSite) { s.restart(1, "--zone=b") }, func(s *simulatedSite, a advice) {
			s.restart(0, a.flag("--zone"))
			s.restart(2, "--zone=c")
		}},
		{"the loss of one zone", 3, func(s *simulatedSite) {
			s.restartAll("--zone=a")
			s.restart(1, "--zone=b")
		}, func(s *simulatedSite, a advice) {
			a.has("as many zones")
			s.restart(2, "--zone=c")
		}},
		{" and not on ", 3, func(s *simulatedSite) { s.restart(1, "--link-previews") }, func(s *simulatedSite, a advice) {
			a.has("all nodes or none")
			s.says("config set --link-previews", "")
		}},
		{"have changed since it started", 3, func(s *simulatedSite) { s.says("config set --posts-per-minute 5", "To do: restart") }, func(s *simulatedSite, a advice) {
			a.has("restart")
			s.restartAll()
		}},
		{"latest settings are not in effect", 3, func(s *simulatedSite) {
			s.says("config set --mail-from a@example.org", "")
			defer s.Split()()
			s.says("config unset mail-from", "when they are back")
			s.says("config set --smtp smtp://localhost --node http://node-b:7400", "")
		}, func(s *simulatedSite, a advice) {
			a.run("config list")
			s.says("config set --mail-from b@example.org", "")
		}},
		{"there is no SMTP server", 3, goPublic, func(s *simulatedSite, a advice) {
			s.Succeeds(os.WriteFile(filepath.Join(s.dir, "password"), []byte("word\n"), 0o600))
			a.run("config set", "HOST", "mail.invalid", "PASSWORD-FILE", filepath.Join(s.dir, "password"), "ADDRESS", "a@example.org")
		}},
		{"there are no scheduled backups", 3, goPublic, func(s *simulatedSite, a advice) { a.run("config set", "s3://BUCKET/PREFIX", s.dir) }},
		{"scheduled backups are not encrypted", 3, func(s *simulatedSite) {
			goPublic(s)
			s.says("config set --backup-unencrypted --backup-to "+s.dir, "")
		}, func(_ *simulatedSite, a advice) { a.run("config unset") }},
		{"there is no sign-up limit", 3, func(s *simulatedSite) {
			s.says("config set --signups-per-minute 0", "")
			goPublic(s)
		}, func(s *simulatedSite, a advice) {
			a.has("restart").run("config set")
			goPublic(s)
		}},
		{"the TLS proxy is not trusted", 3, goPublic, func(s *simulatedSite, a advice) {
			a.has("--trusted-proxies")
			s.restartAll(public, "--trusted-proxies=10.0.0.1")
		}},
		{"is not HTTPS", 3, func(s *simulatedSite) { s.restartAll("--public-url=http://social.example.org") }, func(s *simulatedSite, a advice) {
			a.has("https:// URL")
			s.restartAll(public, "--trusted-proxies=10.0.0.1")
		}},
		{"links depend on the node", 3, func(s *simulatedSite) {
			goPublic(s)
			s.restart(1, "--public-url=https://other.example.org")
		}, func(s *simulatedSite, a advice) {
			a.has("the same --public-url")
			s.restart(1, public)
		}},
		{"other servers know this community as", 3, func(s *simulatedSite) {
			goPublic(s)
			s.says("community set --federation open", "")
			s.restart(1, "--public-url=https://other.example.org")
		}, func(s *simulatedSite, a advice) { s.restart(1, a.flag("--public-url")) }},
	}
}

func allProblems() []problem {
	return slices.Concat(membershipProblems(), storageProblems(), settingProblems(), serviceProblems(), rareProblems())
}

// awaitDoctor runs doctor until its findings satisfy a condition.
func (s *simulatedSite) awaitDoctor(what string, holds func([]checkFinding) bool) {
	s.T.Helper()
	for deadline := time.Now().Add(3 * time.Minute); ; time.Sleep(5 * time.Second) {
		out, _ := s.try("doctor -o json")
		var d diagnosis
		if json.Unmarshal([]byte(out), &d) == nil && holds(d.Findings) {
			return
		}
		if time.Now().After(deadline) {
			s.T.Fatalf("never came about: %s: %+v\n%.100s", what, d.Findings, out)
		}
	}
}

// solve waits for doctor to report a problem, follows the advice, and waits until the problem is gone and status is well.
func (s *simulatedSite) solve(says string, follow func(*simulatedSite, advice)) {
	s.T.Helper()
	a := advice{s: s}
	isIt := func(f checkFinding) bool {
		a.text, a.code = f.Do, finding.Code(f.Code)
		return strings.Contains(f.What, says)
	}
	s.awaitDoctor("it is reported", func(all []checkFinding) bool { return slices.ContainsFunc(all, isIt) })
	follow(s, a)
	s.awaitDoctor("it is gone", func(all []checkFinding) bool {
		return !slices.ContainsFunc(all, func(f checkFinding) bool { return isIt(f) || f.Check == "status" })
	})
}

func TestFollowingTheAdviceMakesAProblemGoAway(t *testing.T) {
	t.Parallel()
	for _, p := range allProblems() {
		t.Run(p.says, func(t *testing.T) {
			t.Parallel()
			onSite(t, simcluster.Layout{Nodes: p.nodes}, func(s *simulatedSite) {
				p.cause(s)
				s.solve(p.says, func(s *simulatedSite, a advice) {
					if want := codesOfProblems[p.says]; a.code != want {
						t.Errorf("its code is %q, want %q", a.code, want)
					}
					p.follow(s, a)
				})
			})
		})
	}
}

func TestTheAdviceForOverdueWorkLeadsToDroppingIt(t *testing.T) {
	t.Parallel()
	onSite(t, simcluster.Layout{Nodes: 2, Copies: 1}, func(old *simulatedSite) {
		old.Expect(http.StatusAccepted, 0, old.SignUp(0, "ada"), "POST", "/v1/posts", map[string]any{"text": "tea", "publish_at": time.Now().Add(6 * time.Minute)}, nil)
		file := filepath.Join(old.dir, "all.gvb")
		old.says("backup "+file, "")
		time.Sleep(7 * time.Minute)
		openSite(old.T, simcluster.Layout{Nodes: 3}, config.Secret{1}, func(s *simulatedSite) {
			s.says("restore "+file, "")
			s.solve("before a restore", func(s *simulatedSite, a advice) {
				a.run("overdue")
				s.says("overdue drop", "")
			})
			s.says("doctor", "No problems found")
		})
	})
}
