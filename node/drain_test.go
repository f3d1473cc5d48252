package node_test

import (
	"bufio"
	"io"
	"net"
	"net/http"
	"os"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"grapevine/node/config"
	"grapevine/testnet/realnode"
	"grapevine/testnet/testenv"
)

// readinessClient is a client of several nodes that checks readiness before each request, and does
// not retry.
type readinessClient struct {
	http   http.Client
	within time.Duration // how long a readiness result is reused
	served atomic.Int64
	failed sync.Map // what went wrong
}

func (h *readinessClient) ask(url string) {
	began := time.Now()
	if status, err := h.get(url + "/readyz"); err != nil || status != http.StatusOK {
		return
	}
	status, err := h.get(url + "/v1/users?limit=1")
	switch {
	case err == nil && status == http.StatusOK:
		h.served.Add(1)
	case err != nil && time.Since(began) < h.within:
		h.failed.Store(err.Error(), true)
	case err == nil:
		h.failed.Store(http.StatusText(status), true)
	}
}

func (h *readinessClient) get(url string) (status int, err error) {
	resp, err := h.http.Get(url)
	if err != nil {
		return 0, err
	}
	defer resp.Body.Close()
	_, err = io.Copy(io.Discard, resp.Body)
	return resp.StatusCode, err
}

func TestGracefulStopRejectsNoClientThatChecksReadiness(t *testing.T) {
	t.Parallel()
	s := realnode.StartCluster(t, 2, 3, "")
	third := config.Default(t.TempDir())
	third.SecretFile, third.Join, third.DrainSeconds = s.Secret, []string{s.Nodes[0].Gossip}, 1
	c, stop := realnode.StartStoppable(t, third)
	client := &readinessClient{within: time.Duration(third.DrainSeconds) * time.Second}
	defer client.http.CloseIdleConnections()
	over := make(chan struct{})
	var hammers sync.WaitGroup
	for _, n := range append(s.Nodes, c) {
		for range 2 {
			hammers.Go(func() {
				for {
					select {
					case <-over:
						return
					default:
						client.ask(n.URL)
					}
				}
			})
		}
	}
	testenv.Await(t, "the clients are served", func() bool { return client.served.Load() > 50 })
	ended := make(chan struct{})
	go func() { defer close(ended); stop() }()
	testenv.Await(t, "the node says that it drains, and still answers", func() bool {
		resp, err := client.http.Get(c.URL + "/readyz")
		if err != nil {
			return false
		}
		defer resp.Body.Close()
		body, _ := io.ReadAll(resp.Body)
		return resp.StatusCode == http.StatusServiceUnavailable && resp.Close && strings.Contains(string(body), "draining")
	})
	<-ended
	before := client.served.Load()
	testenv.Await(t, "the others serve on", func() bool { return client.served.Load() > before+50 })
	close(over)
	hammers.Wait()
	client.failed.Range(func(what, _ any) bool {
		t.Errorf("a client that heeds readiness was told: %v", what)
		return true
	})
}

// A proxy that does not check readiness may connect just before the node stops accepting
// connections. It never retries a POST that it has sent, so the node has to answer it.
func TestRequestOnAcceptedConnectionIsAnswered(t *testing.T) {
	t.Parallel()
	s := realnode.StartCluster(t, 2, 3, "")
	third := config.Default(t.TempDir())
	third.SecretFile, third.Join, third.DrainSeconds = s.Secret, []string{s.Nodes[0].Gossip}, 1
	c, stop := realnode.StartStoppable(t, third)
	address := strings.TrimPrefix(c.URL, "http://")
	early, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	defer early.Close()
	ended := make(chan struct{})
	go func() { defer close(ended); stop() }()
	testenv.Await(t, "the node accepts no connection", func() bool {
		// A closing listener drops SYNs, and the kernel resends one only after the node has exited.
		late, err := net.DialTimeout("tcp", address, 50*time.Millisecond)
		if err == nil {
			late.Close()
		}
		return err != nil && !os.IsTimeout(err)
	})
	if _, err := io.WriteString(early, "GET /v1/users?limit=1 HTTP/1.1\r\nHost: node\r\n\r\n"); err != nil {
		t.Fatal(err)
	}
	reply, err := http.ReadResponse(bufio.NewReader(early), nil)
	if err != nil {
		t.Fatalf("the request was dropped: %v", err)
	}
	defer reply.Body.Close()
	if reply.StatusCode != http.StatusOK || !reply.Close {
		t.Errorf("answered %s, and closes the connection: %v", reply.Status, reply.Close)
	}
	<-ended
}

// A proxy without health checks keeps connecting until it is refused, and does not retry requests
// that it has sent.
func TestConnectionsDuringShutdownAreAnsweredOrRefused(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("other systems reset the connections that wait when a listener is closed")
	}
	s := realnode.StartCluster(t, 2, 3, "")
	third := config.Default(t.TempDir())
	third.SecretFile, third.Join, third.DrainSeconds = s.Secret, []string{s.Nodes[0].Gossip}, 1
	c, stop := realnode.StartStoppable(t, third)
	var clients sync.WaitGroup
	for range 32 {
		clients.Go(func() {
			for range 1000 {
				conn, err := net.DialTimeout("tcp", strings.TrimPrefix(c.URL, "http://"), 500*time.Millisecond)
				if err != nil {
					return
				}
				io.WriteString(conn, "GET /healthz HTTP/1.0\r\n\r\n")
				reply, err := io.ReadAll(conn)
				conn.Close()
				if len(reply) == 0 {
					t.Errorf("a request was sent, and dropped: %v", err)
					return
				}
			}
		})
	}
	stop()
	clients.Wait()
}

func TestANodeThatIsAloneStopsAtOnce(t *testing.T) {
	t.Parallel()
	cfg := config.Default(t.TempDir())
	cfg.DrainSeconds = 600
	_, stop := realnode.StartStoppable(t, cfg)
	stop() // must return at once, not after ten minutes
}
