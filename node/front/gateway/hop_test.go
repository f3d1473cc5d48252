//go:build unix

package gateway

import (
	"context"
	"crypto/ed25519"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"grapevine/crdt/causal"
	"grapevine/node/routing"
	"grapevine/p2p"
	"grapevine/p2p/libp2pnet"
	"grapevine/services/social"
	"grapevine/store/ring"
)

// BenchmarkHop forwards reads over TCP, from a node without data to the only owner. It reports the
// CPU time of both nodes.
func BenchmarkHop(b *testing.B) {
	for _, size := range []int{1 << 10, 20 << 10} {
		page := make([]byte, size)
		entry := entryNode(b, front{Policy{Session: true, Forward: true}, func(x *Exchange) error {
			x.Header().Set("Content-Type", "application/json")
			useStack(24)
			_, err := x.Write(page)
			return err
		}})
		r := httptest.NewRequest(http.MethodGet, "/v1/timelines/home?limit=20", nil)
		r.Header = http.Header{"Authorization": {"Bearer " + strings.Repeat("t", 250)}, "User-Agent": {"benchmark"}, "Accept": {"*/*"}}
		for _, clients := range []int{1, 16} {
			b.Run(fmt.Sprintf("%dKiB/%d-clients", size>>10, clients), func(b *testing.B) {
				b.ReportAllocs()
				var sent atomic.Int64
				var running sync.WaitGroup
				before := cpuTime(b)
				for range clients {
					running.Go(func() {
						for sent.Add(1) <= int64(b.N) {
							w := &discard{header: http.Header{}}
							if entry.ServeHTTP(w, r); w.size != size {
								b.Errorf("a reply of %d bytes", w.size)
								return
							}
						}
					})
				}
				running.Wait()
				b.ReportMetric(float64(cpuTime(b)-before)/float64(b.N), "cpu-ns/op")
			})
		}
	}
}

// entryNode starts two nodes, and returns the handler of the one that does not serve f.
func entryNode(b *testing.B, f front) http.Handler {
	var hosts []*libp2pnet.Host
	var members allAlive
	addrs := map[p2p.NodeID]string{}
	for range 2 {
		_, key, _ := ed25519.GenerateKey(nil)
		h, err := libp2pnet.New(b.Context(), libp2pnet.Config{
			Key: key, Secrets: [][32]byte{{1}}, Listen: "127.0.0.1:0", Addr: func(id p2p.NodeID) (string, bool) { return addrs[id], true },
		})
		if err != nil {
			b.Fatal(err)
		}
		b.Cleanup(func() { h.Close() })
		hosts, members, addrs[h.Self()] = append(hosts, h), append(members, p2p.Member{ID: h.Self(), Alive: true}), h.Addr()
	}
	view := ring.NewView(ring.Cluster{ID: "test", PartitionBits: 3, Copies: 1})
	view.Set(ring.Member{Node: hosts[0].Self(), Replica: causal.Replica(1), State: ring.Active, Weight: 100, Epoch: 1})
	owners, account := ring.New(view), social.NewID(7, time.Now())
	var handler http.Handler
	for _, h := range hosts {
		homes := routing.NewHomes(routing.HomesConfig{
			Transport: h, Members: members, Router: routing.New(routing.Config{Self: h.Self(), Alive: members.Alive}), Ring: func() *ring.Ring { return owners },
		})
		g := newGateway(b, Config{Cluster: &Cluster{
			MayBeSplit: func() bool { return false },
			CatchUp:    func(context.Context, string) error { return nil },
			Now:        time.Now, AwaitResumed: func(context.Context) {},
			Transport: h, Homes: homes, AccountOf: func(string) string { return account }, Draining: func() bool { return false },
		}})
		handler, f.serve = g.Mount(f), nil
		g.AcceptForwarded(handler)
	}
	return handler
}

// useStack needs about as many KiB of stack as the services do.
func useStack(kib int) byte {
	var frame [1 << 10]byte
	if kib > 1 {
		frame[kib] = useStack(kib - 1)
	}
	return frame[kib/2]
}

func cpuTime(b *testing.B) time.Duration {
	var used syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &used); err != nil {
		b.Fatal(err)
	}
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}

type allAlive []p2p.Member

func (m allAlive) Members() []p2p.Member            { return m }
func (allAlive) Alive(p2p.NodeID) bool              { return true }
func (allAlive) Updates() (<-chan struct{}, func()) { return nil, func() {} }
func (allAlive) Close() error                       { return nil }

// discard is a ResponseWriter that only counts the bytes of the body.
type discard struct {
	header http.Header
	size   int
}

func (d *discard) Header() http.Header { return d.header }
func (*discard) WriteHeader(int)       {}

func (d *discard) Write(b []byte) (int, error) {
	d.size += len(b)
	return len(b), nil
}
