package gateway

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/url"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fxamacker/cbor/v2"
	"github.com/prometheus/client_golang/prometheus"

	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/fault"
)

const (
	protoForward = "gateway/forward"
	// maxForwardedBody is the maximum body size of a forwarded request, in bytes.
	maxForwardedBody = 256 << 10
	// codeDeclined is the error code with which a node rejects a forwarded request before starting
	// to serve it.
	codeDeclined = "declined"
	// codeTooLarge means that the reply does not fit into a message.
	codeTooLarge = "reply_too_large"
)

// Homes finds and calls the nodes that serve an account. routing.Homes documents it.
type Homes interface {
	Of(account string) (order, homes []p2p.NodeID, settled bool)
	Call(ctx context.Context, to p2p.NodeID, protocol string, request []byte, repeatable bool) ([]byte, error)
	Preferred(account string) (home p2p.Member, owner bool)
	Healthy(node p2p.NodeID) bool
	Try(ctx context.Context, to p2p.NodeID, protocol string, request []byte) ([]byte, error)
}

// Cluster holds the dependencies of the policies about home nodes. All are required.
type Cluster struct {
	Transport p2p.Transport
	Homes     Homes
	// AccountOf returns the account that a token was issued to, or "". It reads no rows.
	AccountOf func(token string) string
	// CatchUp fails while this node stands in for an account's failed home node, and may lack writes that another
	// reachable owner has.
	CatchUp func(ctx context.Context, account string) error
	// Draining reports whether the node is about to stop, and so accepts no forwarded requests.
	Draining func() bool
	// MayBeSplit reports whether the node may lack what the other side of a split has confirmed.
	MayBeSplit func() bool
	// CacheFull reports whether the node has more rows to cache than memory.
	CacheFull func() bool
	// Now returns the time that the nodes agree on.
	Now func() time.Time
	// AwaitResumed waits, after a pause of the process, until it has noticed which clients have gone.
	AwaitResumed func(context.Context)
}

// forwardedRequest is a client's request on its way to the account's home node.
type forwardedRequest struct {
	Method string      `cbor:"1,keyasint"`
	Target string      `cbor:"2,keyasint"` // path and query
	Host   string      `cbor:"3,keyasint"`
	Header http.Header `cbor:"4,keyasint"`
	Body   []byte      `cbor:"5,keyasint,omitempty"`
	TLS    bool        `cbor:"6,keyasint,omitempty"`
	Origin string      `cbor:"7,keyasint"` // Exchange.Origin
	Client string      `cbor:"8,keyasint"` // Exchange.ClientAddress
	ID     string      `cbor:"9,keyasint"`
	// Unsettled means that the sender has recently chosen another node for the account.
	Unsettled bool `cbor:"10,keyasint,omitempty"`
	// A write has a lease, which ends at Until, in Unix microseconds. Attempt identifies it.
	Attempt []byte `cbor:"11,keyasint,omitempty"`
	Until   int64  `cbor:"12,keyasint,omitempty"`
	// NoSplit means that the sender knows of no split.
	NoSplit bool `cbor:"13,keyasint,omitempty"`
}

// forwardedReply is the reply to a forwardedRequest.
type forwardedReply struct {
	Status  int         `cbor:"1,keyasint"`
	Header  http.Header `cbor:"2,keyasint"`
	Body    []byte      `cbor:"3,keyasint,omitempty"`
	Pattern string      `cbor:"4,keyasint,omitempty"` // of the route, for the sender's metrics
}

// forwarder is the part of a Gateway that talks to other nodes.
type forwarder struct {
	Cluster
	self     p2p.NodeID
	decoder  cbor.DecMode
	sessions sessions
	leases   leases
	counts   *prometheus.CounterVec

	mu      sync.Mutex
	closed  bool
	serving sync.WaitGroup // forwarded requests
}

func newForwarder(c Cluster) (*forwarder, error) {
	decoder, err := cbor.DecOptions{UTF8: cbor.UTF8DecodeInvalid}.DecMode() // headers may have any bytes
	if err != nil {
		return nil, fmt.Errorf("gateway: set up forwarding: %w", err)
	}
	counts := prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "grapevine_http_forwards_total",
		Help: "Requests for an account's home node: sent (and answered), received (and served), failed (and served by another node), or lost (with an unknown outcome).",
	}, []string{"outcome"})
	return &forwarder{Cluster: c, self: c.Transport.Self(), decoder: decoder, counts: counts, leases: leases{ends: map[string]time.Time{}}}, nil
}

// AcceptForwarded serves the requests that other nodes forward with h, which must route to the
// mounted fronts. The returned function stops accepting them, and waits for the requests in
// progress. It needs Config.Cluster.
func (g *Gateway) AcceptForwarded(h http.Handler) (stop func() error) {
	f := g.forwarder
	f.Transport.Handle(protoSession, f.answerSession)
	f.Transport.Handle(protoLease, f.answerLease)
	f.Transport.Handle(protoForward, func(ctx context.Context, from p2p.NodeID, message []byte) ([]byte, error) {
		if !f.enter() {
			return nil, declined("the node is stopping")
		}
		defer f.serving.Done()
		return f.receive(ctx, h, from, message)
	})
	return func() error {
		f.mu.Lock()
		f.closed = true
		f.mu.Unlock()
		f.serving.Wait()
		return nil
	}
}

func (f *forwarder) enter() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.closed || f.Draining() {
		return false
	}
	f.serving.Add(1)
	return true
}

func declined(why string) error { return &p2p.RemoteError{Code: codeDeclined, Message: why} }

// findAccount records the account of the request's token, if the policy enables forwarding.
func (x *Exchange) findAccount() {
	if f := x.gateway.forwarder; f != nil && x.policy.Forward && !x.policy.IgnoreToken && x.HasCredentials() {
		x.account = f.AccountOf(x.bearer())
	}
}

// forward sends the request to the first owner that accepts it, unless this node comes earlier in
// the order. It reports whether the request has been answered.
func (x *Exchange) forward() bool {
	f, r := x.gateway.forwarder, x.Request
	if x.account == "" || x.inbound != nil || !x.forwardable() {
		return false
	}
	order, _, settled := f.Homes.Of(x.account)
	repeatable := x.reads() || x.policy.Idempotent || fault.ForwardTwice.IsOn()
	for _, node := range order {
		if node == f.self || r.Context().Err() != nil {
			break
		}
		answer, err := x.send(node, !settled)
		if err == nil && x.relay(answer) {
			return true
		}
		if !repeatable && !notBegun(err) {
			f.counts.WithLabelValues("lost").Inc()
			x.Fail(store.ErrUncertain)
			return true
		}
		f.counts.WithLabelValues("failed").Inc()
		if remote, ok := errors.AsType[*p2p.RemoteError](err); ok && remote.Code == codeTooLarge {
			break // the other owners would have the same reply
		}
	}
	return false
}

// send forwards the request to a node. If a write fails, it cannot take effect after send has returned.
func (x *Exchange) send(node p2p.NodeID, unsettled bool) ([]byte, error) {
	f, ctx := x.gateway.forwarder, x.Request.Context()
	if x.reads() {
		return f.Homes.Call(ctx, node, protoForward, x.asForwarded(unsettled, nil), true)
	}
	if _, err := x.lease(ctx, 0); err != nil {
		return nil, err
	}
	attempt := binary.BigEndian.AppendUint64(nil, rand.Uint64())
	message := x.asForwarded(unsettled, attempt)
	revoke := f.leases.grant(attempt)
	answer, err := f.Homes.Call(ctx, node, protoForward, message, false)
	if left := revoke(); err != nil && !notBegun(err) {
		time.Sleep(left)
	}
	return answer, err
}

// asForwarded encodes the request. attempt names the lease of a write.
func (x *Exchange) asForwarded(unsettled bool, attempt []byte) []byte {
	r := x.Request
	var until int64
	if attempt != nil {
		until = x.gateway.forwarder.Now().Add(store.LeaseTime).UnixMicro()
	}
	message, _ := cbor.Marshal(forwardedRequest{ // the type of every field can be encoded
		Method: r.Method, Target: r.URL.RequestURI(), Host: r.Host, Header: r.Header, Body: x.body, TLS: r.TLS != nil,
		Origin: x.Origin(), Client: x.ClientAddress(), ID: x.ID(), Unsettled: unsettled, Attempt: attempt, Until: until,
		NoSplit: !x.gateway.forwarder.MayBeSplit(),
	})
	return message
}

// forwardable reports whether a request and its reply fit into one message each.
func (x *Exchange) forwardable() bool {
	whole := !x.unread || x.Request.ContentLength == 0
	return whole && len(x.body) <= maxForwardedBody && !x.policy.Local && !x.policy.Stream && x.policy.LongPoll == 0
}

// notBegun reports whether a call that ended with err has certainly had no effect.
func notBegun(err error) bool {
	if remote, ok := errors.AsType[*p2p.RemoteError](err); ok {
		return remote.Code == codeDeclined || remote.Code == p2p.CodeUnsupported
	}
	return !errors.Is(err, p2p.ErrLost) && (errors.Is(err, p2p.ErrUnreachable) || errors.Is(err, p2p.ErrOverloaded) || errors.Is(err, p2p.ErrTooLarge))
}

// relay passes another node's reply to the client, unless it is malformed.
func (x *Exchange) relay(answer []byte) bool {
	var reply forwardedReply
	if x.gateway.forwarder.decoder.Unmarshal(answer, &reply) != nil || reply.Status < 200 || reply.Status >= 600 {
		return false
	}
	x.gateway.forwarder.counts.WithLabelValues("sent").Inc()
	maps.Copy(x.Header(), reply.Header)
	x.Request.Pattern, x.status, x.relayed = reply.Pattern, reply.Status, true
	if len(reply.Body) > 0 {
		x.Header().Set("Content-Length", strconv.Itoa(len(reply.Body)))
	}
	x.w.WriteHeader(reply.Status)
	_, _ = x.Write(reply.Body) // the client may have gone
	return true
}

// Get returns the body with which another node answers a visitor's GET, or an error unless the
// status is 200. It needs Config.Cluster.
func (g *Gateway) Get(ctx context.Context, node p2p.NodeID, target string) ([]byte, error) {
	message, _ := cbor.Marshal(forwardedRequest{Method: http.MethodGet, Target: target, Header: http.Header{}}) // it can be encoded
	var reply forwardedReply
	answer, err := g.forwarder.Transport.Call(ctx, node, protoForward, message)
	if err == nil {
		err = g.forwarder.decoder.Unmarshal(answer, &reply)
	}
	if err != nil {
		return nil, fmt.Errorf("getting %s: %w", target, err)
	}
	if reply.Status != http.StatusOK {
		return nil, fmt.Errorf("getting %s: status %d", target, reply.Status)
	}
	return reply.Body, nil
}

// FromPeer reports whether another node has sent the request.
func (x *Exchange) FromPeer() bool { return x.inbound != nil }

// inbound is a forwarded request on the node that serves it, and the http.ResponseWriter that
// collects its reply.
type inbound struct {
	from    p2p.NodeID
	until   atomic.Pointer[time.Time] // the end of its lease; zero without one
	request forwardedRequest
	reply   forwardedReply
	failure error // if not nil, it is sent instead of the reply
}

type inboundKey struct{}

// receive serves a forwarded request.
func (f *forwarder) receive(ctx context.Context, h http.Handler, from p2p.NodeID, message []byte) ([]byte, error) {
	a := &inbound{from: from, reply: forwardedReply{Header: http.Header{}}}
	in := &a.request
	if err := f.decoder.Unmarshal(message, in); err != nil {
		return nil, declined("the request is malformed")
	}
	if in.NoSplit && f.MayBeSplit() {
		return nil, declined("the node was cut off, and has not caught up yet")
	}
	target, err := url.ParseRequestURI(in.Target)
	if err != nil || in.Header == nil {
		return nil, declined("the request is malformed")
	}
	r := &http.Request{
		Method: in.Method, URL: target, RequestURI: in.Target, Host: in.Host, Header: in.Header, RemoteAddr: in.Client,
		Proto: "HTTP/1.1", ProtoMajor: 1, ProtoMinor: 1, Body: http.NoBody, ContentLength: int64(len(in.Body)),
	}
	if len(in.Body) > 0 {
		r.Body = io.NopCloser(bytes.NewReader(in.Body))
	}
	if in.TLS {
		r.TLS = &tls.ConnectionState{HandshakeComplete: true}
	}
	if a.until.Store(new(time.Time)); in.Until != 0 {
		a.until.Store(new(time.Now().Add(min(time.UnixMicro(in.Until).Sub(f.Now()), store.LeaseTime))))
		defer a.until.Store(new(time.Time)) // for work that outlives the request
	}
	h.ServeHTTP(a, r.WithContext(context.WithValue(ctx, inboundKey{}, a)))
	if a.failure != nil {
		return nil, a.failure
	}
	f.counts.WithLabelValues("received").Inc()
	return cbor.Marshal(&a.reply)
}

// Header implements http.ResponseWriter.
func (a *inbound) Header() http.Header { return a.reply.Header }

// WriteHeader implements http.ResponseWriter.
func (a *inbound) WriteHeader(status int) {
	if a.reply.Status == 0 {
		a.reply.Status = status
	}
}

// Write implements http.ResponseWriter.
func (a *inbound) Write(b []byte) (int, error) {
	a.WriteHeader(http.StatusOK)
	if len(a.reply.Body)+len(b) > p2p.MaxMessage {
		a.failure = &p2p.RemoteError{Code: codeTooLarge, Message: p2p.ErrTooLarge.Error()}
		return 0, a.failure
	}
	a.reply.Body = append(a.reply.Body, b...)
	return len(b), nil
}
