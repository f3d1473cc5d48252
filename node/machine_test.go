package node_test

import (
	"bytes"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/testnet/realnode"
)

func TestThreeMachinesFormAClusterAndServeEachOthersWrites(t *testing.T) {
	t.Parallel()
	ready := realnode.StartMany(t, 3)
	at := func(i int) *client.Client { return client.New("http://" + ready[i].HTTP) }
	ada, err := at(0).SignUp(t.Context(), client.SignUp{Username: "ada", Password: "a long password"})
	if err != nil {
		t.Fatal(err)
	}
	var reply client.Reply
	post, err := at(1).With(client.WithToken(ada.Session.Token)).Post(client.Capture(t.Context(), &reply), client.NewPost{Text: "hello"})
	if err != nil {
		t.Fatal(err)
	}
	if reply.Copies < 2 {
		t.Errorf("acknowledged with %d copies", reply.Copies)
	}
	for i := range ready {
		got, err := at(i).With(client.WithSession(reply.Session)).GetPost(t.Context(), post.ID)
		if err != nil || got.Text != "hello" {
			t.Errorf("node %d: %+v, %v", i, got, err)
		}
	}
}

func TestMachineServesProcessMetrics(t *testing.T) {
	t.Parallel()
	served := metricsOf(t, new(http.Client), realnode.Start(t, given(t, t.TempDir(), "127.0.0.1:0")).URL)
	for _, name := range []string{"process_cpu_seconds_total", "process_open_fds", "go_goroutines", "grapevine_ready"} {
		if n := strings.Count(served, "\n"+name+" "); n != 1 {
			t.Errorf("%s is served %d times", name, n)
		}
	}
}

// TestRestartedNodeReusesSystemChosenPort makes several attempts, because another test may take the
// port while the node is down.
func TestRestartedNodeReusesSystemChosenPort(t *testing.T) {
	t.Parallel()
	cfg := config.Default(t.TempDir())
	var ports []string
	for range 5 {
		t.Run("start", func(t *testing.T) { ports = append(ports, realnode.Start(t, cfg).Gossip) })
		if n := len(ports); n > 1 && ports[n-1] == ports[n-2] {
			return
		}
	}
	t.Errorf("it was at %s", ports)
}

func TestNodeWarnsOfCopiesAndPartitionsThatClusterOverrides(t *testing.T) {
	t.Parallel()
	first := config.Default(t.TempDir())
	first.Copies, first.PartitionBits = 2, 3
	ready := realnode.Start(t, first)
	said := func(copies, bits int) string {
		cfg := config.Default(t.TempDir())
		cfg.SecretFile, cfg.Join = first.Data+"/secret", []string{ready.Gossip}
		cfg.Copies, cfg.PartitionBits = copies, bits
		f, err := os.Create(filepath.Join(t.TempDir(), "log"))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = f.Close() }) // the log has been read by now
		realnode.StartWithLog(t, cfg, slog.New(slog.NewTextHandler(f, nil)))
		text, err := os.ReadFile(f.Name())
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	const copies, bits = "setting=--copies value=1 cluster=2", "setting=--partition-bits value=5 cluster=3"
	if log := said(1, 5); !strings.Contains(log, copies) || !strings.Contains(log, bits) {
		t.Errorf("given others, it says:\n%s", log)
	}
	if log := said(2, 3); strings.Contains(log, "ignoring a setting") {
		t.Errorf("given the same, it says:\n%s", log)
	}
	if log := said(3, 8); strings.Contains(log, "ignoring a setting") {
		t.Errorf("given none, it says:\n%s", log)
	}
}

// BenchmarkPosts measures posts through HTTP with two durable copies, by 64
// clients over three nodes of one process.
func BenchmarkPosts(b *testing.B) { benchmarkPosts(b, 0) }

// BenchmarkPostsToHomes is BenchmarkPosts for clients that all follow one another.
func BenchmarkPostsToHomes(b *testing.B) { benchmarkPosts(b, 63) }

func benchmarkPosts(b *testing.B, followers int) {
	b.ReportAllocs()
	ready := realnode.StartMany(b, 3)
	const clients = 64
	web := &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: clients}}
	var tokens []string
	for i := range clients {
		account, err := client.New("http://"+ready[i%3].HTTP).SignUp(b.Context(), client.SignUp{
			Username: fmt.Sprint("user_", i), Password: "a long password",
		})
		if err != nil {
			b.Fatal(err)
		}
		tokens = append(tokens, account.Session.Token)
	}
	for i, token := range tokens {
		for n := range followers {
			if err := client.New("http://"+ready[0].HTTP, client.WithToken(token)).Follow(b.Context(), client.Me, fmt.Sprint("@user_", (i+n+1)%clients)); err != nil {
				b.Fatal(err)
			}
		}
	}
	body := fmt.Appendf(nil, `{"text":%q}`, bytes.Repeat([]byte("a text of some length "), 6))
	var left atomic.Int64
	left.Store(int64(b.N))
	b.ResetTimer()
	var all sync.WaitGroup
	for i := range clients {
		all.Go(func() {
			for left.Add(-1) >= 0 {
				r, _ := http.NewRequest("POST", "http://"+ready[i%3].HTTP+"/v1/posts", bytes.NewReader(body))
				r.Header.Set("Authorization", "Bearer "+tokens[i])
				r.Header.Set("Content-Type", "application/json")
				reply, err := web.Do(r)
				if err != nil {
					b.Error(err)
					return
				}
				_, _ = io.Copy(io.Discard, reply.Body) // so that the connection is used again
				_ = reply.Body.Close()
				if reply.StatusCode != http.StatusCreated {
					b.Errorf("status %d", reply.StatusCode)
					return
				}
			}
		})
	}
	all.Wait()
}

// BenchmarkHome measures pages of 40 posts of a home timeline, by 16 clients of
// one node.
func BenchmarkHome(b *testing.B) {
	b.ReportAllocs()
	ready := realnode.StartMany(b, 1)
	ada, err := client.New("http://"+ready[0].HTTP).SignUp(b.Context(), client.SignUp{Username: "ada", Password: "a long password"})
	if err != nil {
		b.Fatal(err)
	}
	api := client.New("http://"+ready[0].HTTP, client.WithToken(ada.Session.Token))
	for i := range 100 {
		if _, err := api.Post(b.Context(), client.NewPost{Text: fmt.Sprint("a post of some length, number ", i)}); err != nil {
			b.Fatal(err)
		}
	}
	const clients = 16
	web := &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: clients}}
	b.SetParallelism(clients / 2)
	b.ResetTimer()
	b.RunParallel(func(pb *testing.PB) {
		for pb.Next() {
			r, _ := http.NewRequest("GET", "http://"+ready[0].HTTP+"/v1/timelines/home?limit=40", nil)
			r.Header.Set("Authorization", "Bearer "+ada.Session.Token)
			reply, err := web.Do(r)
			if err != nil {
				b.Error(err)
				return
			}
			_, _ = io.Copy(io.Discard, reply.Body)
			_ = reply.Body.Close()
		}
	})
}
