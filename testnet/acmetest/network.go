package acmetest

import (
	"context"
	"io"
	"net"
	"sync"
	"testing"

	"github.com/miekg/dns"
)

// The ports of a balancer.
const (
	plain = iota
	encrypted
)

// balancer forwards TCP connections from two ports.
type balancer struct {
	ports  [2]int
	routed chan struct{} // closed once there are targets

	mu      sync.Mutex
	targets *[2]string
}

func startBalancer(t testing.TB) *balancer {
	b := &balancer{routed: make(chan struct{})}
	var all sync.WaitGroup
	t.Cleanup(all.Wait)
	for port := range b.ports {
		l := listen(t)
		b.ports[port] = l.Addr().(*net.TCPAddr).Port
		all.Go(func() {
			for {
				conn, err := l.Accept()
				if err != nil {
					return
				}
				all.Go(func() { b.forward(t.Context(), conn, port) })
			}
		})
	}
	return b
}

func (b *balancer) route(http, https string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.targets == nil {
		close(b.routed)
	}
	b.targets = &[2]string{plain: http, encrypted: https}
}

func (b *balancer) forward(ctx context.Context, client net.Conn, port int) {
	defer client.Close()
	select {
	case <-b.routed:
	case <-ctx.Done():
		return
	}
	b.mu.Lock()
	target := b.targets[port]
	b.mu.Unlock()
	if target == "" {
		return
	}
	node, err := new(net.Dialer).DialContext(ctx, "tcp", target)
	if err != nil {
		return
	}
	defer context.AfterFunc(ctx, func() { node.Close() })()
	var upstream sync.WaitGroup
	upstream.Go(func() {
		_, _ = io.Copy(node, client) // either side may hang up
		node.Close()
	})
	_, _ = io.Copy(client, node)
	client.Close()
	upstream.Wait()
}

// startDNS starts a server that resolves every name to 127.0.0.1, and returns its address. Pebble asks over TCP.
func startDNS(t testing.TB) string {
	started := make(chan struct{})
	server := &dns.Server{Listener: listen(t), NotifyStartedFunc: func() { close(started) }}
	server.Handler = dns.HandlerFunc(func(w dns.ResponseWriter, question *dns.Msg) {
		reply := new(dns.Msg).SetReply(question)
		if q := question.Question[0]; q.Qtype == dns.TypeA {
			reply.Answer = []dns.RR{&dns.A{Hdr: dns.RR_Header{Name: q.Name, Rrtype: q.Qtype, Class: q.Qclass}, A: net.IPv4(127, 0, 0, 1)}}
		}
		_ = w.WriteMsg(reply) // the validation fails then
	})
	var serving sync.WaitGroup
	serving.Go(func() { _ = server.ActivateAndServe() }) // until Shutdown
	<-started
	t.Cleanup(func() {
		_ = server.Shutdown()
		serving.Wait()
	})
	return server.Listener.Addr().String()
}

func listen(t testing.TB) net.Listener {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	t.Cleanup(func() { l.Close() })
	return l
}
