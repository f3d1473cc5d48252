package integrations_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"grapevine/p2p"
	"grapevine/services/social"
	"grapevine/testnet/simcluster"
)

// workers holds the workers of one queue, several per node, and records their work.
type workers struct {
	*simcluster.Simulation
	who  simcluster.Account
	mu   sync.Mutex
	runs map[string]int // by job
	down int            // the node that is down, -1 for none
}

// ask sends a worker's request to its node or, if that is down, to the next.
func (c *workers) ask(i int, path string, body, out any) int {
	who := c.who // each has a session of its own
	i %= len(c.Nodes)
	c.mu.Lock()
	if i == c.down {
		i = (i + 1) % len(c.Nodes)
	}
	c.mu.Unlock()
	return c.Do(i, &who, "POST", path, body, out)
}

func (c *workers) work(i int) {
	for idle := 0; idle < 10; idle++ {
		var leased struct{ Items []social.LeasedJob }
		c.ask(i, "/v1/queues/thumbnails/lease", map[string]int{"max": 2, "seconds": 5, "wait": 2}, &leased)
		for _, j := range leased.Items {
			idle = 0
			c.mu.Lock()
			c.runs[j.ID]++
			c.mu.Unlock()
			time.Sleep(20 * time.Millisecond)
			c.ask(i+1, "/v1/jobs/"+j.ID+"/complete", map[string]string{"lease": j.Lease}, nil)
		}
	}
}

func TestJobsRunOnceNormallyAndAtLeastOnceWhenNodesCrash(t *testing.T) {
	for _, dies := range []bool{false, true} {
		t.Run(fmt.Sprint("a node dies: ", dies), func(t *testing.T) {
			t.Parallel()
			simcluster.Simulate(t, 3, simcluster.LAN, func(s *simcluster.Simulation) {
				c := &workers{Simulation: s, who: *s.SignUp(0, "ada"), runs: map[string]int{}, down: -1}
				var all sync.WaitGroup
				for i := range 9 {
					all.Go(func() { c.work(i % 3) })
				}
				var accepted []string
				for n := range 300 {
					if dies && n%100 == 50 { // each node crashes once
						c.mu.Lock()
						c.down = n / 100
						c.mu.Unlock()
						s.Crash(c.down)
					}
					var made social.Job
					if c.ask(n%3, "/v1/queues/thumbnails/jobs", map[string]int{"payload": n}, &made) == http.StatusCreated {
						accepted = append(accepted, made.ID)
					}
					time.Sleep(10 * time.Millisecond)
					if dies && n%100 == 99 {
						s.Start(c.down)
						s.Converge()
						c.mu.Lock()
						c.down = -1
						c.mu.Unlock()
					}
				}
				all.Wait()
				if len(accepted) < 250 {
					t.Errorf("only %d jobs were accepted", len(accepted))
				}
				for _, id := range accepted {
					if n := c.runs[id]; n < 1 || n > 1 && !dies {
						t.Errorf("job %s ran %d times", id, n)
					}
				}
			})
		})
	}
}

func TestAWrongClockAtOneNodeNeitherDelaysJobsNorEndsLeases(t *testing.T) {
	for _, wrong := range []time.Duration{-59 * time.Second, 59 * time.Second} { // beyond a minute, the node does not serve
		t.Run(wrong.String(), func(t *testing.T) {
			t.Parallel()
			simcluster.Simulate(t, 3, simcluster.LAN, func(s *simcluster.Simulation) {
				ada := s.SignUp(0, "ada")
				for i := range s.Nodes { // one of them leads the queue
					s.Nodes[i].Ahead.Store(int64(wrong))
					time.Sleep(15 * time.Second) // until the others have noticed
					for at := range s.Nodes {
						usesJobs(s, ada, at)
					}
					s.Nodes[i].Ahead.Store(0)
				}
			})
		})
	}
}

// usesJobs takes a job through an expired lease, a failure and lease extensions to completion. Each
// worker must get the job promptly.
func usesJobs(s *simcluster.Simulation, who *simcluster.Account, at int) {
	s.T.Helper()
	var made social.Job
	s.Expect(http.StatusCreated, at, who, "POST", "/v1/queues/q/jobs", map[string]int{"payload": 1}, &made)
	lease := func(seconds int) map[string]any {
		s.T.Helper()
		var got struct{ Items []social.LeasedJob }
		s.Expect(http.StatusOK, (at+1)%3, who, "POST", "/v1/queues/q/lease", map[string]int{"seconds": seconds, "wait": 4}, &got)
		if len(got.Items) != 1 || got.Items[0].ID != made.ID {
			s.T.Fatalf("a worker got %v within 4 s, want job %s", got.Items, made.ID)
		}
		return map[string]any{"lease": got.Items[0].Lease}
	}
	say := func(verb string, body map[string]any) {
		s.T.Helper()
		s.Expect(http.StatusOK, at, who, "POST", "/v1/jobs/"+made.ID+"/"+verb, body, nil)
	}
	lease(2) // and the worker dies
	failed := lease(5)
	failed["error"], failed["retry_in"] = "no luck", 1
	say("fail", failed)
	long := lease(5)
	for range 3 {
		time.Sleep(3 * time.Second)
		long["seconds"] = 5
		say("extend", long)
	}
	delete(long, "seconds")
	say("complete", long)
}

// addOnce adds a job through a node, with the queue name as Idempotency-Key. It returns the job's
// id, or "" if the node cannot accept it.
func addOnce(s *simcluster.Simulation, i int, who simcluster.Account, queue, job string) string {
	r, w := httptest.NewRequest("POST", "/v1/queues/"+queue+"/jobs", strings.NewReader(job)), httptest.NewRecorder()
	r.Header.Set("Authorization", "Bearer "+who.Session.Token)
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set("Idempotency-Key", queue)
	s.Nodes[i].Handler().ServeHTTP(w, r)
	var made social.Job
	json.Unmarshal(w.Body.Bytes(), &made)
	return made.ID
}

// A node that is cut off has accepted requests that the client retries on another node. Whatever
// state the jobs are in when it reconnects, its duplicates do not run.
func TestRetriedRequestCreatesOneJobEvenOnTwoNodes(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 5, simcluster.LAN, func(s *simcluster.Simulation) {
		s.AllowOneCopy()
		ada, merged := s.SignUp(0, "ada"), 0
		for away := range s.Nodes { // three of them own her queues
			here := (away + 1) % len(s.Nodes)
			scenarios := []string{"waiting", "leased", "done", "deleted", "timed-leased", "timed-done", "late-done", "late-leased"}
			queue := func(scenario string) string { return fmt.Sprint(scenario, away) }
			lease := func(scenario string) []social.LeasedJob {
				var got struct{ Items []social.LeasedJob }
				s.Expect(http.StatusOK, here, ada, "POST", "/v1/queues/"+queue(scenario)+"/lease", map[string]int{"max": 5, "seconds": 3600, "wait": 3}, &got)
				return got.Items
			}
			var others []p2p.NodeID
			for _, n := range slices.Delete(slices.Clone(s.Nodes), away, away+1) {
				others = append(others, n.Name)
			}
			s.Converge()
			s.Net.Partition([]p2p.NodeID{s.Nodes[away].Name}, others)
			time.Sleep(5 * time.Second)
			for _, scenario := range scenarios {
				job, duplicate := `{"payload":1}`, ""
				if strings.HasPrefix(scenario, "timed") { // both wait in the same place
					job = fmt.Sprintf(`{"payload":1,"run_at":%q}`, time.Now().Add(time.Second).Format(time.RFC3339Nano))
				}
				if !strings.HasPrefix(scenario, "late") {
					duplicate = addOnce(s, away, *ada, queue(scenario), job)
					time.Sleep(10 * time.Millisecond)
				}
				id := addOnce(s, here, *ada, queue(scenario), job)
				switch {
				case scenario == "deleted":
					s.Expect(http.StatusNoContent, here, ada, "DELETE", "/v1/jobs/"+id, nil, nil)
				case strings.HasSuffix(scenario, "leased"):
					lease(scenario)
				case strings.HasSuffix(scenario, "done"):
					s.Expect(http.StatusOK, here, ada, "POST", "/v1/jobs/"+id+"/complete", map[string]string{"lease": lease(scenario)[0].Lease}, nil)
				}
				if strings.HasPrefix(scenario, "late") {
					time.Sleep(10 * time.Millisecond)
					duplicate = addOnce(s, away, *ada, queue(scenario), job)
				}
				if duplicate == id {
					merged++
				} else if duplicate != "" {
					t.Errorf("%s: the nodes made the jobs %s and %s", queue(scenario), duplicate, id)
				}
			}
			s.Net.Heal()
			s.Converge()
			time.Sleep(5 * time.Second)
			var queues struct{ Items []social.Queue }
			s.Expect(http.StatusOK, here, ada, "GET", "/v1/queues", nil, &queues)
			for _, scenario := range scenarios {
				want := map[string]int{"waiting": 1}[scenario]
				q := queues.Items[slices.IndexFunc(queues.Items, func(q social.Queue) bool { return q.Name == queue(scenario) })]
				if got := lease(scenario); len(got) != want || q.Waiting != want {
					t.Errorf("of %+v a worker got %d jobs, want %d", q, len(got), want)
				}
			}
		}
		if merged != 3*8 {
			t.Errorf("%d requests were taken twice, want 8 by each owner", merged)
		}
	})
}

func TestWorkerTokenWorksOnlyOnItsQueue(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 5, simcluster.LAN, func(s *simcluster.Simulation) {
		ada := s.SignUp(0, "ada")
		newWorker := func(queue string) (worker *simcluster.Account, path string) {
			var made social.WorkerToken
			s.Expect(http.StatusCreated, 0, ada, "POST", "/v1/queues/"+queue+"/tokens", nil, &made)
			worker = new(simcluster.Account)
			worker.Session.Token = made.Token
			return worker, "/v1/queues/" + queue + "/tokens/" + made.ID
		}
		lease := func(want, i int, who *simcluster.Account, queue string) (job social.LeasedJob) {
			t.Helper()
			var got struct{ Items []social.LeasedJob }
			if s.Expect(want, i, who, "POST", "/v1/queues/"+queue+"/lease", map[string]int{"wait": 4}, &got); len(got.Items) > 0 {
				job = got.Items[0]
			}
			return job
		}
		add := func(queue string) {
			s.Expect(http.StatusCreated, 0, ada, "POST", "/v1/queues/"+queue+"/jobs", map[string]int{"payload": 1}, nil)
		}
		worker, revoke := newWorker("a.b")
		add("a.b")
		add("other")
		other := lease(http.StatusOK, 0, ada, "other")
		lease(http.StatusForbidden, 1, worker, "other")
		for i, verb := range []string{"snooze", "fail", "extend", "complete"} {
			body := map[string]map[string]any{"snooze": {"seconds": 0}, "fail": {}, "extend": {"seconds": 1}, "complete": {}}[verb]
			body["lease"] = other.Lease
			s.Expect(http.StatusNotFound, i, worker, "POST", "/v1/jobs/"+other.ID+"/"+verb, body, nil)
			own := lease(http.StatusOK, i+1, worker, "a.b")
			body["lease"] = own.Lease
			s.Expect(http.StatusOK, i, worker, "POST", "/v1/jobs/"+own.ID+"/"+verb, body, nil)
		}
		refusesElsewhere(s, worker)
		forged := *worker
		forged.Session.Token = strings.TrimSuffix(worker.Session.Token, "a.b") + "other"
		lease(http.StatusUnauthorized, 1, &forged, "other")

		// A worker that is waiting when its token is revoked gets no more jobs.
		var waiting sync.WaitGroup
		waiting.Go(func() { lease(http.StatusUnauthorized, 3, worker, "a.b") })
		time.Sleep(time.Second)
		s.Expect(http.StatusNoContent, 1, ada, "DELETE", revoke, nil, nil)
		add("a.b")
		waiting.Wait()
		for i := range s.Nodes {
			lease(http.StatusUnauthorized, i, worker, "a.b")
		}
		if job := lease(http.StatusOK, 0, ada, "a.b"); job.Attempt != 1 {
			t.Errorf("the job that the worker was refused is %+v", job)
		}

		worker, _ = newWorker("other")
		s.Expect(http.StatusNoContent, 0, ada, "DELETE", "/v1/queues/other", nil, nil)
		s.Converge()
		lease(http.StatusUnauthorized, 2, worker, "other")
	})
}

// refusesElsewhere checks that every route that reads a token rejects a worker token, unless the
// route is declared to accept one.
func refusesElsewhere(s *simcluster.Simulation, worker *simcluster.Account) {
	var document struct {
		Paths map[string]map[string]struct {
			OperationID string
			Security    []map[string][]string
		}
	}
	s.Expect(http.StatusOK, 0, nil, "GET", "/openapi.json", nil, &document)
	var taking []string
	for path, operations := range document.Paths {
		for method, op := range operations {
			switch schemes := fmt.Sprint(op.Security); {
			case strings.Contains(schemes, "worker"):
				taking = append(taking, op.OperationID)
			case strings.Contains(schemes, "account") || !strings.Contains(schemes, "map[]"): // the others are public
				s.Transfer(http.StatusUnauthorized, 0, worker, strings.ToUpper(method), regexp.MustCompile(`{.*?}`).ReplaceAllString(path, "a.b"), nil)
			}
		}
	}
	if slices.Sort(taking); !slices.Equal(taking, []string{"complete-job", "extend-job", "fail-job", "lease-jobs", "snooze-job"}) {
		s.T.Errorf("worker tokens are taken by %v", taking)
	}
}

func TestANodeLeasesJobsAlthoughItsLinkToTheLeaderIsBroken(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 5, simcluster.LAN, func(s *simcluster.Simulation) {
		eve := s.SignUp(0, "eve")
		leader := s.LeaderOf(eve)
		for node := range s.Nodes {
			if node == leader {
				continue
			}
			s.Expect(http.StatusCreated, leader, eve, "POST", "/v1/queues/q/jobs", map[string]int{"payload": 1}, nil)
			s.Net.Cut(s.Nodes[leader].Name, s.Nodes[node].Name)
			s.Settle()
			var leased social.Page[social.LeasedJob]
			s.Expect(http.StatusOK, node, eve, "POST", "/v1/queues/q/lease", map[string]int{"seconds": 600}, &leased)
			s.Equal("1", len(leased.Items))
			s.Net.Heal()
		}
	})
}

func TestALeaseThatGetsNoSecondCopyIsNoAttempt(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 3, simcluster.LAN, func(s *simcluster.Simulation) {
		eve := s.SignUp(0, "eve")
		leader := s.LeaderOf(eve)
		job := map[string]any{"payload": 1, "max_attempts": 1, "key": "only"}
		var added, again social.Job
		s.Expect(http.StatusCreated, leader, eve, "POST", "/v1/queues/q/jobs", job, &added)
		s.Settle()
		for _, n := range s.Nodes {
			if n != s.Nodes[leader] {
				s.Net.Cut(s.Nodes[leader].Name, n.Name)
			}
		}
		lease := map[string]int{"seconds": 5}
		s.Expect(http.StatusServiceUnavailable, leader, eve, "POST", "/v1/queues/q/lease", lease, nil)
		s.Settle()
		s.Net.Heal()
		s.Converge()
		s.Settle()

		s.Do(leader, eve, "POST", "/v1/queues/q/jobs", job, &again)
		var leased struct{ Items []social.LeasedJob }
		s.Expect(http.StatusOK, leader, eve, "POST", "/v1/queues/q/lease", lease, &leased)
		if len(leased.Items) != 1 || leased.Items[0].ID != added.ID || leased.Items[0].Attempt != 1 || again.ID != added.ID {
			t.Errorf("job %s: its key leads to %s, and a worker gets %+v", added.ID, again.ID, leased.Items)
		}
	})
}
