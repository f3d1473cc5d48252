package replica

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/fxamacker/cbor/v2"
	"golang.org/x/time/rate"

	"grapevine/crdt/causal"
	"grapevine/p2p"
	"grapevine/p2p/bulk"
	"grapevine/p2p/relay"
	"grapevine/store"
	"grapevine/store/replica/internal/wire"
)

// network knows which peers can be reached, orders them by health, calls them, and guards the handlers of their calls.
type network struct {
	*base
	copies     *localCopies
	kicks      kickQueue
	membership membershipState // set by Open

	contact      *contact         // below links
	links        *relay.Transport // all requests and messages go through it
	paced        *bulk.Transport  // on top of links, so that pages for catching up are paced through a relay too
	rerouted     signal           // the route to a peer has changed
	guard        guard
	newerWarning rate.Sometimes // limits warnings about peers that run a later build
	refusals     refusals
	outages      outages

	topologyChanged atomic.Int64  // time from the start to the last change of the ring or of reachability
	peerLost        atomic.Int64  // time from the start to when a member last became unreachable
	lastBan         atomic.Int64  // time from the start to when a request from or to this node last met a ban
	livenessChanges atomic.Uint64 // how often a member has become reachable or unreachable
}

// membershipState is what the parts need of membership.Manager. The manager in turn needs them to change the ring, so
// it is opened after them.
type membershipState interface {
	Notice(peer p2p.NodeID, digest uint64) bool
	Exchange(context.Context, p2p.NodeID) error
	Diverged() bool
	IsPrepared() bool
	Leaving() bool
	Redirects() bool
}

func newNetwork(b *base, copies *localCopies, kicks kickQueue) *network {
	return &network{base: b, copies: copies, kicks: kicks, newerWarning: rate.Sometimes{Interval: newerWarningInterval}}
}

// openLinks starts the transport that relays around failed links.
func (nw *network) openLinks() {
	nw.contact = &contact{Transport: nw.cfg.Transport, started: nw.started, probing: make(chan struct{}, 1)}
	nw.links = relay.New(relay.Config{
		Transport: nw.contact, Members: nw.cfg.Members, Log: nw.log,
		Wanted: nw.needsRoute, Changed: nw.rerouted.raise,
	})
	nw.paced = bulk.Wrap(nw.links, protoFetch, protoSnapshot)
}

// Infrequent messages are CBOR; rows in them have their own encoding. Decoding has limits, since
// messages come from the network. Keys and scan bounds are strings of arbitrary bytes.
var decoding = must(cbor.DecOptions{
	MaxArrayElements: 1 << 17,
	MaxNestedLevels:  8,
	MaxMapPairs:      1 << 10,
	UTF8:             cbor.UTF8DecodeInvalid,
}.DecMode())

func must[T any](v T, err error) T {
	if err != nil {
		panic(err) // a constant of this package is wrong
	}
	return v
}

// Links returns the transport that goes around failed links, for calls that only one node can answer.
func (nw *network) Links() p2p.Transport { return nw.links }

// call sends a CBOR request and decodes the reply into out.
func (nw *network) call(ctx context.Context, to p2p.NodeID, protocol string, in, out any) error {
	request, err := cbor.Marshal(in)
	if err != nil {
		return err
	}
	reply, err := nw.paced.Call(ctx, to, protocol, request)
	if isBan(err) {
		nw.noteBan()
	}
	if err != nil {
		return localError(err)
	}
	if err := decoding.Unmarshal(reply, out); err != nil {
		return fmt.Errorf("reply of %s to %s: %w", to.Short(), protocol, err)
	}
	return nil
}

// handle registers a handler of CBOR requests. It returns store.ErrUnavailable until this
// node knows the ring.
func handle[In, Out any](nw *network, protocol string, h func(context.Context, p2p.NodeID, In) (Out, error)) {
	nw.paced.Handle(protocol, nw.guarded(func(ctx context.Context, from p2p.NodeID, request []byte) ([]byte, error) {
		if nw.placement.Load() == nil {
			return nil, wire.ToRemote(store.ErrUnavailable)
		}
		var in In
		if err := decoding.Unmarshal(request, &in); err != nil {
			return nil, nw.malformed(from, err)
		}
		out, err := h(ctx, from, in)
		if errors.Is(err, wire.ErrMalformed) || errors.Is(err, causal.ErrMalformed) {
			return nil, nw.malformed(from, err)
		}
		if err != nil {
			return nil, wire.ToRemote(err)
		}
		return cbor.Marshal(out)
	}))
}

func localError(err error) error {
	var remote *p2p.RemoteError
	if errors.As(err, &remote) {
		if remote.Code == p2p.CodeUnsupported { // its build lacks the handler, or has not registered it yet
			return wire.ErrNotServing
		}
		if isBan(err) { // the peer did nothing, so another may be tried
			return wire.ErrNotServing
		}
	}
	return wire.FromRemote(err)
}

// afterJoin refuses requests that need the ring before this node knows it.
func (nw *network) afterJoin(h p2p.Handler) p2p.Handler {
	return func(ctx context.Context, from p2p.NodeID, request []byte) ([]byte, error) {
		if nw.placement.Load() == nil {
			return nil, wire.ToRemote(store.ErrUnavailable)
		}
		return h(ctx, from, request)
	}
}

// unlessDraining refuses requests that another owner can serve.
func unlessDraining[In, Out any](
	nw *network, h func(context.Context, p2p.NodeID, In) (Out, error),
) func(context.Context, p2p.NodeID, In) (Out, error) {
	return func(ctx context.Context, from p2p.NodeID, request In) (out Out, err error) {
		if nw.membership.Redirects() {
			return out, store.ErrEngineClosed
		}
		return h(ctx, from, request)
	}
}

// noticeRing starts an exchange of views if a peer's digest differs from this node's.
func (nw *network) noticeRing(peer p2p.NodeID, digest uint64) {
	if nw.membership.Notice(peer, digest) {
		nw.kicks.peer(peer)
	}
}

// attempt is like call, for a read. A node that does not answer in time counts as unreachable.
func (nw *network) attempt(ctx context.Context, node p2p.NodeID, protocol string, request, reply any) error {
	within, cancel := context.WithTimeout(ctx, readAttempt)
	defer cancel()
	err := nw.call(within, node, protocol, request, reply)
	if errors.Is(err, p2p.ErrTooLarge) { // a batch of long keys
		return wire.ErrTooMuch
	}
	if errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil {
		return fmt.Errorf("%w: no answer within %s", p2p.ErrUnreachable, readAttempt)
	}
	return err
}

// traceServed logs a request served for a peer, with the id of the client's request.
func (nw *network) traceServed(ctx context.Context, what, id string, from p2p.NodeID, began time.Time, err error) {
	if id == "" || !nw.log.Enabled(ctx, slog.LevelDebug) {
		return
	}
	nw.log.LogAttrs(ctx, slog.LevelDebug, "served a peer", slog.String("what", what), slog.String("request", id),
		slog.String("peer", from.Short()), slog.Duration("took", time.Since(began)), slog.Any("error", err))
}
