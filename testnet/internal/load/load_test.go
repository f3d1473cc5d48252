package load_test

import (
	"context"
	"net/http"
	"os"
	"strings"
	"testing"
	"testing/synctest"

	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/node/ops/loadgen"
	"grapevine/services/social"
	"grapevine/testnet/internal/dataset"
	"grapevine/testnet/internal/load"
	"grapevine/testnet/internal/nodetest"
	"grapevine/testnet/internal/sample"
)

type quiet struct{}

func (quiet) Add(int) {}
func (quiet) Done()   {}

func village(t *testing.T) *dataset.Dataset {
	t.Helper()
	d, err := sample.Load()
	if err != nil {
		t.Fatal(err)
	}
	return d
}

// inCluster runs a test on a cluster in virtual time.
func inCluster(t *testing.T, n int, test func(t *testing.T, c cluster)) {
	t.Helper()
	t.Parallel()
	dir, d := t.TempDir(), village(t)
	synctest.Test(t, func(t *testing.T) {
		c := nodetest.New(t, 1)
		defer c.Close()
		test(t, cluster{c, c.Connect(n), dir, d})
	})
}

// cluster is a cluster, with the data to load and the directory of the journal.
type cluster struct {
	*nodetest.Cluster
	nodes *loadgen.Nodes
	dir   string
	data  *dataset.Dataset
}

// load loads the data.
func (c cluster) load(ctx context.Context, t *testing.T) ([]load.Phase, error) {
	t.Helper()
	journal, err := load.OpenJournal(c.dir, c.data)
	if err != nil {
		t.Fatal(err)
	}
	defer journal.Close()
	return load.Run(ctx, load.Config{
		Nodes: c.nodes, Journal: journal, Data: c.data, Workers: 8,
		Meter: func(string, int) load.Meter { return quiet{} },
	})
}

// done loads the data and returns the result for posts.
func (c cluster) done(t *testing.T) load.Phase {
	t.Helper()
	phases, err := c.load(t.Context(), t)
	if err != nil {
		t.Fatal(err)
	}
	return phases[2]
}

// everyPost checks the counts of all data, and returns all posts.
func (c cluster) everyPost(t *testing.T) (all []social.Post) {
	t.Helper()
	c.Before, c.After = nil, nil
	at, follows := c.nodes.All()[0], 0
	users, err := at.Users(t.Context(), social.PageRequest{Limit: social.MaxPage})
	if err != nil {
		t.Fatal(err)
	}
	for _, u := range users.Items {
		following, err := at.Following(t.Context(), u.ID, social.PageRequest{Limit: social.MaxPage})
		if err != nil {
			t.Fatal(err)
		}
		posts, err := at.UserPosts(t.Context(), u.ID, social.PageRequest{Limit: social.MaxPage})
		if err != nil {
			t.Fatal(err)
		}
		follows, all = follows+len(following.Items), append(all, posts.Items...)
	}
	if d := c.data; len(users.Items) != len(d.Users) || follows != len(d.Follows) || len(all) != len(d.Posts) {
		t.Errorf("the cluster holds %d users, %d follows, %d posts; want %d, %d, %d",
			len(users.Items), follows, len(all), len(d.Users), len(d.Follows), len(d.Posts))
	}
	return all
}

func TestLoadIsExactlyOnceDespiteFailuresAndLostReplies(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c cluster) {
		c.Before = func(n int, w http.ResponseWriter, _ *http.Request) bool {
			if n%5 == 0 {
				w.WriteHeader([]int{http.StatusServiceUnavailable, http.StatusTooManyRequests}[n%2])
			}
			return n%5 == 0
		}
		c.After = func(n int, _ *http.Request, body string) (string, bool) { return body, n%7 == 0 }
		if got := c.done(t); got.Done != len(c.data.Posts) || got.Latency.Count != len(c.data.Posts) || got.Refused != 0 {
			t.Errorf("posts: %+v", got)
		}
		c.everyPost(t)
	})
}

func TestInterruptedLoadResumes(t *testing.T) {
	inCluster(t, 2, func(t *testing.T, c cluster) {
		for stop := 20; ; stop += 20 {
			ctx, cancel := context.WithCancel(t.Context())
			served := 0
			c.Before = func(int, http.ResponseWriter, *http.Request) bool {
				if served++; served > stop {
					cancel()
				}
				return false
			}
			_, err := c.load(ctx, t)
			cancel()
			if err == nil {
				break
			}
		}
		c.everyPost(t)
		c.Before = func(_ int, _ http.ResponseWriter, r *http.Request) bool {
			t.Errorf("a finished load asked %s %s again", r.Method, r.URL)
			return false
		}
		if got := c.done(t); got.Done != 0 || got.Before != len(c.data.Posts) {
			t.Errorf("posts of the last run: %+v", got)
		}
	})
}

func TestTruncatedJournalLineIsRedone(t *testing.T) {
	inCluster(t, 1, func(t *testing.T, c cluster) {
		c.done(t)
		path := load.JournalPath(c.dir, c.data.Kind)
		whole, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, whole[:len(whole)-9], 0o600); err != nil {
			t.Fatal(err)
		}
		if got := c.done(t); got.Done != 1 {
			t.Errorf("posts done again: %d, want 1", got.Done)
		}
		c.everyPost(t)
		done, ok, err := load.ReadJournal(c.dir, c.data.Kind)
		if err != nil || !ok || len(done.Posts) != len(c.data.Posts) {
			t.Errorf("the mended journal has %d posts (%v), want %d", len(done.Posts), err, len(c.data.Posts))
		}
	})
}

func TestCorruptJournalIsRejected(t *testing.T) {
	inCluster(t, 1, func(t *testing.T, c cluster) {
		c.done(t)
		path := load.JournalPath(c.dir, c.data.Kind)
		b, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(strings.Replace(string(b), `{"user":3`, `{"us er":3`, 1)), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := load.OpenJournal(c.dir, c.data); err == nil || !strings.Contains(err.Error(), "damaged") {
			t.Fatalf("got %v", err)
		}
	})
}

func TestOtherDataOfTheSameKindIsRefused(t *testing.T) {
	t.Parallel()
	d, dir := village(t), t.TempDir()
	first, err := load.OpenJournal(dir, d)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := load.OpenJournal(dir, d); err == nil {
		t.Error("two loads wrote one journal at a time")
	}
	first.Close()
	d.Posts = d.Posts[:10]
	if _, err := load.OpenJournal(dir, d); err == nil || !strings.Contains(err.Error(), "different dataset") {
		t.Errorf("got %v", err)
	}
}

func TestARefusedPostIsReportedAndDoesNotStopTheOthers(t *testing.T) {
	inCluster(t, 1, func(t *testing.T, c cluster) {
		c.data.Posts[0].Text = strings.Repeat("too long ", 1000) // other posts reply to it
		if got := c.done(t); got.Refused != 1 || got.Done != len(c.data.Posts)-1 {
			t.Errorf("posts: %+v", got)
		}
		done, _, err := load.ReadJournal(c.dir, c.data.Kind)
		if err != nil || done.Refused[0] != http.StatusUnprocessableEntity {
			t.Errorf("the journal says %v of it (%v)", done.Refused, err)
		}
	})
}

func TestInvalidTokenIsReplaced(t *testing.T) {
	inCluster(t, 1, func(t *testing.T, c cluster) {
		bad := true
		c.Before = func(_ int, w http.ResponseWriter, r *http.Request) bool {
			if strings.HasSuffix(r.URL.Path, "/sessions") {
				bad = false
			}
			if r.URL.Path == "/v1/posts" && bad {
				w.WriteHeader(http.StatusUnauthorized)
				return true
			}
			return false
		}
		c.done(t)
		c.everyPost(t)
	})
}

func TestReplyIsPostedAfterItsParent(t *testing.T) {
	inCluster(t, 2, func(t *testing.T, c cluster) {
		c.done(t)
		done, _, err := load.ReadJournal(c.dir, c.data.Kind)
		if err != nil {
			t.Fatal(err)
		}
		for _, got := range c.everyPost(t) {
			for i, p := range c.data.Posts {
				if got.ID == done.Posts[i] && got.ReplyTo != done.Posts[p.ReplyTo] {
					t.Errorf("post %d answers %q, want %q", i, got.ReplyTo, done.Posts[p.ReplyTo])
				}
			}
		}
	})
}

func TestInterruptedSignUpSucceedsAfterReservationExpires(t *testing.T) {
	inCluster(t, 1, func(t *testing.T, c cluster) {
		signUps := 0
		c.Before = func(_ int, w http.ResponseWriter, r *http.Request) bool {
			if r.Method == http.MethodPost && r.URL.Path == "/v1/users" {
				signUps++
			}
			if signUps < 3 { // the name is claimed, but there is no account
				w.WriteHeader(map[bool]int{true: http.StatusUnauthorized, false: http.StatusConflict}[r.URL.Path == "/v1/sessions"])
			}
			return signUps < 3
		}
		a, err := load.SignUp(t.Context(), c.nodes, client.SignUp{Username: "ada", Password: "a password"})
		if err != nil || a.ID == "" || a.Token == "" || signUps != 3 {
			t.Errorf("%+v, %v after %d attempts", a, err, signUps)
		}
	})
}

// A large dataset is loaded in three requests, and looks the same to a check.
func TestBulkLoadIsExactlyOnceDespiteLostReplies(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c cluster) {
		c.After = func(n int, r *http.Request, body string) (string, bool) {
			return body, r.URL.Path == "/v1/bulk" && n%2 == 0
		}
		inBulk := func() []load.Phase {
			journal, err := load.OpenJournal(c.dir, c.data)
			if err != nil {
				t.Fatal(err)
			}
			defer journal.Close()
			phases, err := load.InBulk(t.Context(), load.Config{
				Nodes: c.nodes, Journal: journal, Data: c.data, Meter: func(string, int) load.Meter { return quiet{} },
			}, config.Secret{1}.OperatorToken())
			if err != nil {
				t.Fatal(err)
			}
			return phases
		}
		inBulk()
		for _, phase := range inBulk() {
			if phase.Done != 0 || phase.Before == 0 || phase.Refused != 0 {
				t.Errorf("the second time: %+v", phase)
			}
		}
		done, _, err := load.ReadJournal(c.dir, c.data.Kind)
		if posts := c.everyPost(t); err != nil || len(posts) != len(done.Posts) {
			t.Errorf("%d posts, %d in the journal, %v", len(posts), len(done.Posts), err)
		}
		if _, err := load.LogIn(t.Context(), c.nodes, c.data.Users[0].Username, c.data.Password(0)); err != nil {
			t.Error(err)
		}
	})
}
