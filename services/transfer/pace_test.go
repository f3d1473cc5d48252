package transfer_test

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"grapevine/node"
	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/services/social"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

// forgotten is longer than a cluster counts as in use after a request.
const forgotten = 15 * time.Second

// request is sent to a node again and again.
type request struct {
	who  *simcluster.Account
	node int
	path string
}

// timeWhile returns how long some work takes in a cluster that has only been getting some requests.
func timeWhile(s *simcluster.Simulation, work func(), requests ...request) time.Duration {
	ctx, stop := context.WithCancel(s.T.Context())
	var clients sync.WaitGroup
	defer clients.Wait()
	defer stop()
	for _, r := range requests {
		clients.Go(func() {
			for ; ctx.Err() == nil; time.Sleep(time.Second) {
				if w := s.Send(r.node, r.who, "GET", r.path, ""); w.Code != http.StatusOK {
					s.T.Errorf("GET %s: %d %s", r.path, w.Code, w.Body)
				}
			}
		})
	}
	time.Sleep(forgotten)
	began := time.Now()
	work()
	return time.Since(began)
}

func reading(who *simcluster.Account, node int) request {
	return request{who, node, "/v1/timelines/home"}
}

// wantPaced checks that a member has slowed some work down, but by no more than a factor.
func wantPaced(t *testing.T, alone, withMember, most time.Duration) {
	t.Helper()
	if withMember < 2*alone || withMember > most*alone {
		t.Errorf("it took %s alone, and %s while a member read", alone, withMember)
	}
}

// bulk returns a function that imports an account and its posts through node 1.
func bulk(s *simcluster.Simulation, name string, posts int) func() {
	file := fmt.Sprintf(`{"type":"user","id":%q,"username":%[1]q}`+"\n", name)
	for i := range posts {
		file += fmt.Sprintf(`{"type":"post","id":"%s%d","author":%[1]q,"text":"hi"}`+"\n", name, i)
	}
	return func() {
		done, err := s.As(simcluster.Operator, 1).Bulk(s.T.Context(), strings.NewReader(file), client.BulkOptions{}, nil)
		s.Equal(fmt.Sprint(posts, " <nil>"), done.Posts, err)
	}
}

func TestABulkImportYieldsToAMemberWhoOnlyReadsOnAnEdgeNode(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 4, simcluster.LAN, func(s *simcluster.Simulation) {
		s.Configure = func(cfg *config.Config, _ *node.Deps) { cfg.Edge = true }
		ada, edge := s.SignUp(0, "ada"), s.Add()
		alone := timeWhile(s, bulk(s, "bob", 500))
		const most = 50 // processors cost no virtual time, so alone it is far faster than on a machine
		wantPaced(s.T, alone, timeWhile(s, bulk(s, "cy", 500), reading(ada, edge)), most)
	})
}

func TestProbesOperatorsAndThoseWhoWaitForAJobDoNotSlowAnImport(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 3, simcluster.LAN, func(s *simcluster.Simulation) {
		ada := s.SignUp(0, "ada")
		var job social.Job
		s.Expect(http.StatusAccepted, 0, ada, "POST", "/v1/users/me/exports", nil, &job)
		requests := []request{{simcluster.TheOperator(), 1, "/v1/cluster/health"}, {ada, 1, "/v1/jobs/" + job.ID}}
		requests = append(requests, request{simcluster.TheMonitor(), 1, "/metrics"})
		for _, path := range []string{"/healthz", "/readyz", "/health", "/api/v1/streaming/health"} {
			requests = append(requests, request{new(simcluster.Account), 1, path})
		}
		timeWhile(s, func() {
			bulk(s, "bob", 100)()
			s.Equal("false", s.Nodes[1].Store().InUse())
		}, requests...)
	})
}

func TestTheImportOfAnAccountYieldsToOtherMembersButNotToItself(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(s *simcluster.Simulation) {
		reader := s.SignUp(1, "cy")
		blocks := func(who string) func() {
			var file strings.Builder
			for i := range 50 {
				fmt.Fprintf(&file, "server%d.example\n", i)
			}
			return func() {
				s.Succeeds(s.As(who, 0).Import(s.T.Context(), client.Me, "domains", strings.NewReader(file.String())))
			}
		}
		wantPaced(s.T, timeWhile(s, blocks("ada")), timeWhile(s, blocks("bob"), reading(reader, 2)), 4)
	})
}

func TestTheRestoreOfAnAccountYieldsToMembers(t *testing.T) {
	simcluster.WithCommunity(t, 3, func(s *simcluster.Simulation) {
		reader, operator := s.SignUp(1, "cy"), s.As(simcluster.Operator, 0)
		bulk(s, "dan", 500)()
		s.Converge()
		backup := testenv.Must(os.Create(filepath.Join(s.T.TempDir(), "backup")))
		defer backup.Close()
		s.Succeeds(operator.BackUp(s.T.Context(), backup, client.BackupOptions{}, nil))
		restore := func() {
			s.Succeeds(operator.RestoreAccount(s.T.Context(), backup, client.AccountChoice{Account: "dan"}))
		}
		wantPaced(s.T, timeWhile(s, restore), timeWhile(s, restore, reading(reader, 2)), 4)
	})
}
