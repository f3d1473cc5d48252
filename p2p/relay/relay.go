// Package relay routes around failed links. While a node cannot reach a peer directly, its calls and
// messages go through a third node that reaches both. The peer's handlers see the original sender.
//
// A route has at most one relay. That is enough for the purpose: if any node can talk to two owners of
// some data, these owners can talk to each other.
package relay

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"

	"grapevine/p2p"
)

// Config configures a Transport. All fields are required.
type Config struct {
	Transport p2p.Transport // the caller closes it
	Members   p2p.Members
	// Wanted reports whether to keep looking for a route to a peer that is believed dead.
	Wanted func(p2p.NodeID) bool
	// Changed is called after a route has changed. It must not block.
	Changed func()
	Log     *slog.Logger
}

// Transport is a p2p.Transport that uses a relay where the direct link fails. The call that reveals a
// failure is not repeated, and messages may be reordered when a route changes.
type Transport struct {
	cfg    Config
	routes atomic.Pointer[map[p2p.NodeID]route] // of peers whose direct link fails; replaced under mu

	mu       sync.Mutex
	handlers map[string]p2p.Handler
	watched  map[p2p.NodeID]bool

	ctx    context.Context
	cancel context.CancelFunc
	done   sync.WaitGroup
}

// route says how a peer is reached. The zero route is the direct link.
type route struct {
	via  p2p.NodeID // the relay, if there is one
	down bool       // the peer is believed alive, but neither the link nor any relay works
}

// New returns a Transport, and lets this node relay for others.
func New(cfg Config) *Transport {
	t := &Transport{cfg: cfg, handlers: map[string]p2p.Handler{}, watched: map[p2p.NodeID]bool{}}
	t.routes.Store(&map[p2p.NodeID]route{})
	t.ctx, t.cancel = context.WithCancel(context.Background())
	t.Handle(protoPing, func(context.Context, p2p.NodeID, []byte) ([]byte, error) { return nil, nil })
	cfg.Transport.Handle(protoCall, t.handleCall)
	cfg.Transport.Handle(protoSend, t.handleSend)
	cfg.Transport.Handle(protoDeliver, t.handleDeliver)
	return t
}

// Close stops probing links. The underlying transport stays open.
func (t *Transport) Close() error {
	t.mu.Lock() // so that Watch starts nothing afterwards
	t.cancel()
	t.mu.Unlock()
	t.done.Wait()
	return nil
}

// Self implements p2p.Transport.
func (t *Transport) Self() p2p.NodeID { return t.cfg.Transport.Self() }

// Handle implements p2p.Transport.
func (t *Transport) Handle(protocol string, h p2p.Handler) {
	t.mu.Lock()
	t.handlers[protocol] = h
	t.mu.Unlock()
	t.cfg.Transport.Handle(protocol, func(ctx context.Context, from p2p.NodeID, request []byte) ([]byte, error) {
		if t.route(from).down { // the peer seems to be reachable again
			t.setRoute(from, route{})
		}
		return h(ctx, from, request)
	})
}

// Call implements p2p.Transport.
func (t *Transport) Call(ctx context.Context, to p2p.NodeID, protocol string, request []byte) (reply []byte, err error) {
	if via, wrapped := t.wrap(to, protocol, request); via != "" {
		reply, err = t.cfg.Transport.Call(ctx, via, protoCall, wrapped)
		return reply, senderError(err)
	}
	reply, err = t.cfg.Transport.Call(ctx, to, protocol, request)
	t.watchOnError(to, err)
	return reply, err
}

// Send implements p2p.Transport.
func (t *Transport) Send(ctx context.Context, to p2p.NodeID, protocol string, message []byte) error {
	if via, wrapped := t.wrap(to, protocol, message); via != "" {
		if err := t.cfg.Transport.Send(ctx, via, protoSend, wrapped); err != nil {
			return fmt.Errorf("%w: relay %s: %s", p2p.ErrUnreachable, via.Short(), err.Error()) // not wrapped: it says nothing about the peer
		}
		return nil
	}
	err := t.cfg.Transport.Send(ctx, to, protocol, message)
	t.watchOnError(to, err)
	return err
}

// wrap returns the relay for a peer and the message for that relay, or "" if the direct link is to be used.
func (t *Transport) wrap(to p2p.NodeID, protocol string, payload []byte) (via p2p.NodeID, wrapped []byte) {
	if via = t.Via(to); via == "" {
		return "", nil
	}
	if wrapped = (envelope{to, protocol, payload}).encode(); len(wrapped) > p2p.MaxMessage {
		return "", nil
	}
	return via, wrapped
}

// watchOnError starts watching a link if err means that it failed or timed out.
func (t *Transport) watchOnError(peer p2p.NodeID, err error) {
	if errors.Is(err, p2p.ErrUnreachable) || errors.Is(err, context.DeadlineExceeded) {
		t.Watch(peer)
	}
}

func (t *Transport) route(peer p2p.NodeID) route { return (*t.routes.Load())[peer] }

// Via returns the relay through which a peer is reached, or "" if there is none.
func (t *Transport) Via(peer p2p.NodeID) p2p.NodeID {
	if via := t.route(peer).via; via != "" && t.cfg.Members.Alive(via) {
		return via
	}
	return ""
}

// Reachable reports whether it makes sense to wait for a peer: it answers through a relay, or it is believed
// alive and its link is not known to fail.
func (t *Transport) Reachable(peer p2p.NodeID) bool {
	return t.Via(peer) != "" || !t.route(peer).down && t.cfg.Members.Alive(peer)
}

// Failing returns the number of peers that are running but cannot be reached directly.
func (t *Transport) Failing() int { return len(*t.routes.Load()) }
