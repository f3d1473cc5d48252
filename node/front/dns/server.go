// Package dns answers DNS queries for a cluster: one name resolves to the addresses of
// the healthy nodes, nearest first, so that any client gets load balancing and failover.
// It is the only code that knows DNS.
package dns

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/miekg/dns"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
	"golang.org/x/net/netutil"
)

const (
	// TTL is how long answers may be cached.
	TTL = 5 * time.Second
	// MaxNodes is the maximum number of nodes in an answer. The names of further nodes still
	// resolve, since another server, with different nearest nodes, may have returned them.
	MaxNodes = 8

	// refreshAge is how long a list of nodes counts as current.
	refreshAge = time.Second
	// ioTimeout is the timeout for reading a query and for sending an answer over TCP.
	ioTimeout = 2 * time.Second
	// maxConns is the maximum number of TCP connections, and maxQuestions that of queries per
	// connection.
	maxConns     = 64
	maxQuestions = 32
	// closeTime is how long Close waits for queries in progress.
	closeTime = time.Second
)

// Node is a healthy node of the cluster.
type Node struct {
	Label string // its subdomain of the cluster's name: a-z, A-Z, 0-9 and -
	Addr  netip.Addr
	Port  uint16 // of its API
	HTTPS bool
}

// Config is what a Server needs. All fields are required.
type Config struct {
	// Listen is the HOST:PORT for UDP and TCP; with port 0, the system chooses one.
	Listen string
	// Name is the domain name to serve, with or without its trailing dot.
	Name string
	// Nodes returns the healthy nodes, nearest first. It is called at most once a second
	// and never concurrently, and Close waits for it.
	Nodes   func() []Node
	Log     *slog.Logger
	Metrics prometheus.Registerer
}

// Server answers queries until it is closed.
type Server struct {
	zone    zone
	nodes   func() []Node
	log     *slog.Logger
	answers *prometheus.CounterVec
	senders *senders
	servers []*dns.Server
	addr    string
	done    sync.WaitGroup

	mu          sync.Mutex // guards the fields below
	refreshedAt time.Time  // when known was read
	known       []Node
	refreshing  chan struct{} // closed when nodes returns; nil while it is not running
	closed      bool
}

// New binds both protocols to one port and starts serving.
func New(c Config) (*Server, error) {
	s := &Server{
		zone: zone{name: dns.CanonicalName(c.Name)}, nodes: c.Nodes, log: c.Log, senders: newSenders(),
		answers: promauto.With(c.Metrics).NewCounterVec(prometheus.CounterOpts{
			Name: "grapevine_dns_answers_total",
			Help: "DNS responses, by result.",
		}, []string{"rcode"}),
	}
	packets, stream, err := listen(c.Listen)
	if err != nil {
		return nil, err
	}
	s.addr = packets.LocalAddr().String()
	s.serve(&dns.Server{PacketConn: packets, UDPSize: dns.MinMsgSize})
	s.serve(&dns.Server{Listener: netutil.LimitListener(stream, maxConns), MaxTCPQueries: maxQuestions})
	return s, nil
}

// listenTries is the maximum number of attempts to bind a system-chosen port, since one that is
// free for UDP need not be free for TCP.
const listenTries = 8

func listen(addr string) (net.PacketConn, net.Listener, error) {
	for try := 1; ; try++ {
		packets, err := net.ListenPacket("udp", addr)
		if err != nil {
			return nil, nil, err
		}
		stream, err := net.Listen("tcp", packets.LocalAddr().String())
		if err == nil {
			return packets, stream, nil
		}
		packets.Close()
		if _, port, _ := net.SplitHostPort(addr); port != "0" || try == listenTries {
			return nil, nil, err
		}
	}
}

func (s *Server) serve(server *dns.Server) {
	server.Handler = dns.HandlerFunc(s.answer)
	server.ReadTimeout, server.WriteTimeout = ioTimeout, ioTimeout
	server.IdleTimeout = func() time.Duration { return ioTimeout }
	started := make(chan struct{})
	server.NotifyStartedFunc = func() { close(started) }
	s.servers = append(s.servers, server)
	s.done.Go(func() {
		if err := server.ActivateAndServe(); err != nil {
			s.log.Error("the DNS server stopped", "error", err)
		}
	})
	<-started // a server that has not started cannot be closed
}

// Addr is the HOST:PORT that is bound.
func (s *Server) Addr() string { return s.addr }

// Close ends the queries in progress, and returns when all work has stopped.
func (s *Server) Close() error {
	s.mu.Lock()
	s.closed = true
	s.mu.Unlock()
	ctx, cancel := context.WithTimeout(context.Background(), closeTime)
	defer cancel()
	var all []error
	for _, server := range s.servers {
		// Connections that have not ended by then end with ioTimeout.
		if err := server.ShutdownContext(ctx); err != nil && !errors.Is(err, context.DeadlineExceeded) {
			all = append(all, fmt.Errorf("closing DNS: %w", err))
		}
	}
	s.done.Wait()
	return errors.Join(all...)
}

// answer is the handler of both protocols.
func (s *Server) answer(w dns.ResponseWriter, question *dns.Msg) {
	reply := new(dns.Msg)
	sender, isUDP := w.RemoteAddr().(*net.UDPAddr)
	if isUDP && !s.senders.admit(sender.AddrPort().Addr(), time.Now()) {
		// A genuine sender retries over TCP. If the address is forged, the victim receives no more
		// bytes than the query had.
		reply.SetReply(question)
		reply.Truncated = true
		answerEDNS(reply, question)
	} else {
		s.zone.reply(reply, question, s.current())
		if isUDP {
			reply.Truncate(dns.MinMsgSize)
		}
	}
	s.answers.WithLabelValues(dns.RcodeToString[reply.Rcode]).Inc()
	if err := w.WriteMsg(reply); err != nil {
		s.log.Debug("a DNS answer could not be sent", "error", err)
	}
}

// current returns the healthy nodes, at most TTL old. If the list is older than refreshAge, it is
// refreshed in the background, since a hanging node can delay that by a second.
func (s *Server) current() []Node {
	s.mu.Lock()
	known, age := s.known, time.Since(s.refreshedAt)
	if age > refreshAge && s.refreshing == nil && !s.closed {
		s.refreshing = make(chan struct{})
		s.done.Go(s.refresh)
	}
	refreshing := s.refreshing
	s.mu.Unlock()
	if age < TTL || refreshing == nil {
		return known
	}
	<-refreshing
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.known
}

func (s *Server) refresh() {
	nodes := s.nodes()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.known, s.refreshedAt = nodes, time.Now()
	close(s.refreshing)
	s.refreshing = nil
}
