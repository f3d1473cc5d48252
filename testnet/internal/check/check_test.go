package check

import (
	"bytes"
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/services/social"
	"grapevine/testnet/internal/load"
	"grapevine/testnet/internal/nodetest"
	"grapevine/testnet/internal/sample"
)

type quiet struct{}

func (quiet) Add(int) {}
func (quiet) Done()   {}

func visitor(_, username string) bool { return username == sample.Visitor }

// withSampleData runs a test on a cluster that has the sample data loaded, in virtual time.
func withSampleData(t *testing.T, test func(t *testing.T, c *nodetest.Cluster, cfg Config)) {
	t.Helper()
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		c := nodetest.New(t, 1)
		defer c.Close()
		nodes := c.Connect(2)
		d, err := sample.Load()
		if err != nil {
			t.Fatal(err)
		}
		journal, err := load.OpenJournal(dir, d)
		if err != nil {
			t.Fatal(err)
		}
		defer journal.Close()
		_, err = load.Run(t.Context(), load.Config{
			Nodes: nodes, Journal: journal, Data: d, Workers: 4, Meter: func(string, int) load.Meter { return quiet{} },
		})
		if err != nil {
			t.Fatal(err)
		}
		done, _, err := load.ReadJournal(dir, d.Kind)
		if err != nil {
			t.Fatal(err)
		}
		data, err := NewData([]Load{{Data: d, Done: done}}, visitor)
		if err != nil {
			t.Fatal(err)
		}
		test(t, c, Config{
			Nodes: nodes, Data: data, Operator: config.Secret{1}.OperatorToken(), Timeout: 10 * time.Second, Workers: 4,
			Meter: func(int) load.Meter { return quiet{} }, Waiting: func(int) {},
		})
	})
}

// verdict runs a check.
func (c Config) verdict(t *testing.T) Report {
	t.Helper()
	r, err := Run(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func (d *Data) named(name string) *user {
	return d.sorted()[slices.IndexFunc(d.sorted(), func(u *user) bool { return u.name == name })]
}

func TestRightAnswersPass(t *testing.T) {
	t.Parallel()
	withSampleData(t, func(t *testing.T, _ *nodetest.Cluster, cfg Config) {
		if r := cfg.verdict(t); !r.OK() || r.Users != 12 || r.Answers != 12*4*2 {
			t.Errorf("%+v", r)
		}
	})
}

// item is a post of a page.
type item = map[string]any

// homes returns a hook that changes every home timeline of two or more posts.
func homes(t *testing.T, change func([]item) []item) func(int, *http.Request, string) (string, bool) {
	return func(_ int, r *http.Request, body string) (string, bool) {
		if !strings.HasSuffix(r.URL.Path, "/home") {
			return body, false
		}
		var page struct {
			Items []item `json:"items"`
		}
		if err := json.Unmarshal([]byte(body), &page); err != nil {
			t.Error(err)
		}
		if len(page.Items) < 2 {
			return body, false
		}
		page.Items = change(page.Items)
		b, err := json.Marshal(page)
		if err != nil {
			t.Error(err)
		}
		return string(b), false
	}
}

func TestEveryKindOfWrongAnswerIsDetected(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func([]item) []item{
		"a lost post":       func(p []item) []item { return p[1:] },
		"a post twice":      func(p []item) []item { return append(p, p[0]) },
		"a wrong order":     func(p []item) []item { p[0], p[1] = p[1], p[0]; return p },
		"a changed text":    func(p []item) []item { p[1]["text"] = "!"; return p },
		"a changed author":  func(p []item) []item { p[1]["author"] = "somebody"; return p },
		"a foreign post":    func(p []item) []item { return append(p, item{"id": "else"}) },
		"nothing in a list": func([]item) []item { return nil },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			withSampleData(t, func(t *testing.T, c *nodetest.Cluster, cfg Config) {
				c.After = homes(t, change)
				if r := cfg.verdict(t); r.OK() || r.Mismatches[0].What != "home" {
					t.Errorf("not detected: %+v", r)
				}
			})
		})
	}
}

func TestMissingOrUnexpectedFollowIsDetected(t *testing.T) {
	t.Parallel()
	withSampleData(t, func(t *testing.T, _ *nodetest.Cluster, cfg Config) {
		magda, at := cfg.Data.named("magda"), cfg.Nodes.All()[0].Client
		page, err := at.Following(t.Context(), magda.id, social.PageRequest{})
		if err != nil {
			t.Fatal(err)
		}
		if err := magda.account.As(at).Unfollow(t.Context(), magda.id, page.Items[0].ID); err != nil {
			t.Fatal(err)
		}
		time.Sleep(5 * time.Second) // virtual time; that answer is correct until fan-out has removed the follower
		var what []string
		for _, m := range cfg.verdict(t).Mismatches {
			if m.User == "magda" || m.User == page.Items[0].Username {
				what = append(what, m.What)
			}
		}
		if want := []string{"followers", "followers", "following", "following", "home", "home"}; !slices.Equal(slices.Sorted(slices.Values(what)), want) {
			t.Errorf("detected %v, want %v", what, want)
		}
	})
}

func TestGuestActivityIsIgnoredUnlessNameIsKnown(t *testing.T) {
	t.Parallel()
	withSampleData(t, func(t *testing.T, _ *nodetest.Cluster, cfg Config) {
		lucien := cfg.Data.named("lucien").id
		you, err := load.LogIn(t.Context(), cfg.Nodes, sample.Visitor, "testnet-"+sample.Kind+"-"+sample.Visitor)
		if err != nil {
			t.Fatal(err)
		}
		ada, err := load.SignUp(t.Context(), cfg.Nodes, client.SignUp{Username: "ada", Password: "correct horse"})
		if err != nil {
			t.Fatal(err)
		}
		for _, who := range []load.Account{you, ada} {
			_, err := cfg.Nodes.Do(t.Context(), 0, func(ctx context.Context, c *client.Client) error {
				_, err := who.As(c).Post(ctx, client.NewPost{Text: "hello"})
				return err
			})
			if err != nil {
				t.Fatal(err)
			}
			if err := load.Follow(t.Context(), cfg.Nodes, who, lucien); err != nil {
				t.Fatal(err)
			}
		}
		if r := cfg.verdict(t); !r.OK() {
			t.Fatalf("%+v", r)
		}
		cfg.Data.names["ada"] = true
		if r := cfg.verdict(t); r.OK() {
			t.Errorf("a second account of a name passes: %+v", r)
		}
	})
}

func TestAnswerCorrectedBeforeTimeoutPasses(t *testing.T) {
	t.Parallel()
	withSampleData(t, func(t *testing.T, c *nodetest.Cluster, cfg Config) {
		asked, reported := 0, 0
		cfg.Waiting = func(wrong int) { reported = wrong }
		c.After = homes(t, func(posts []item) []item {
			if asked++; asked < 20 {
				return nil
			}
			return posts
		})
		if r := cfg.verdict(t); !r.OK() || reported == 0 {
			t.Errorf("%+v, told of %d", r, reported)
		}
	})
}

func TestOwnersThatDifferAreNotConverged(t *testing.T) {
	t.Parallel()
	withSampleData(t, func(t *testing.T, c *nodetest.Cluster, cfg Config) {
		c.After = func(_ int, r *http.Request, body string) (string, bool) {
			if r.URL.Host == "node-2" {
				body = strings.Replace(body, `"digest":"`, `"digest":"x`, 1)
			}
			return body, false
		}
		r := cfg.verdict(t)
		var out bytes.Buffer
		r.Print(&out)
		if len(r.Disagreements) != 1 || r.OK() || !strings.Contains(out.String(), "NOT CONVERGED: 1 of 8") || !strings.Contains(out.String(), "FAILED") {
			t.Errorf("%+v printed: %s", r, out.String())
		}
	})
}

func TestEveryKindOfDivergenceIsReported(t *testing.T) {
	t.Parallel()
	whole := func() client.Partition {
		return client.Partition{Owners: []string{"a", "b"}, Local: true, CaughtUp: true, Digest: "d"}
	}
	with := func(change func(*client.Partition)) views {
		a, b := whole(), whole()
		change(&b)
		return views{"a": {a}, "b": {b}}
	}
	if got := disagreements(with(func(*client.Partition) {})); len(got) != 0 {
		t.Fatalf("equal owners disagree: %v", got)
	}
	for want, v := range map[string]views{
		"different states":       with(func(p *client.Partition) { p.Digest = "e" }),
		"not caught up":          with(func(p *client.Partition) { p.CaughtUp = false }),
		"gives no digest":        with(func(p *client.Partition) { p.Digest = "" }),
		"disagree on the owners": with(func(p *client.Partition) { p.Owners = []string{"a"} }),
		"only 1 of 2 nodes":      {"a": {whole()}, "b": {}},
		"b does not answer":      {"a": {whole()}},
		"any partition":          {},
	} {
		if got := strings.Join(disagreements(v), "; "); !strings.Contains(got, want) {
			t.Errorf("got %q, want it to name %q", got, want)
		}
	}
}

func TestAnUnfinishedLoadIsNotChecked(t *testing.T) {
	t.Parallel()
	d, err := sample.Load()
	if err != nil {
		t.Fatal(err)
	}
	sum, err := d.Fingerprint()
	if err != nil {
		t.Fatal(err)
	}
	_, err = NewData([]Load{{Data: d, Done: load.Done{Header: load.Header{Fingerprint: sum}}}}, visitor)
	if err == nil || !strings.Contains(err.Error(), "interrupted") {
		t.Errorf("got %v", err)
	}
	_, err = NewData([]Load{{Data: d}}, visitor)
	if err == nil || !strings.Contains(err.Error(), "changed") {
		t.Errorf("got %v", err)
	}
}

func TestTheSampleIsStatedAndRepeatable(t *testing.T) {
	t.Parallel()
	withSampleData(t, func(t *testing.T, _ *nodetest.Cluster, cfg Config) {
		cfg.Sample, cfg.Seed = 5, 7
		if a, b := cfg.sample(), cfg.sample(); len(a) != 5 || !slices.Equal(a, b) {
			t.Errorf("drew %v and %v", a, b)
		}
		var out bytes.Buffer
		cfg.verdict(t).Print(&out)
		if !strings.Contains(out.String(), "a sample of 5 of 12 users") {
			t.Errorf("printed: %s", out.String())
		}
	})
}
