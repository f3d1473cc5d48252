// Package bulk keeps large transfers from delaying other messages on a slow link. It sends the large requests and
// replies of some protocols in parts, and no faster than the link carries them. ../DESIGN.md explains how.
package bulk

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"grapevine/p2p"
)

const (
	// maxInline is the size up to which a request or reply is sent at once, in bytes.
	maxInline = 8 << 10
	// stallTimeout is how long a node waits for the next part of a peer's request, or to send the next of its reply.
	stallTimeout = 15 * time.Second
)

// Transport is a p2p.Transport whose calls of some protocols yield to all other messages. Such a call takes as long
// as its link needs, so limit it with WithTimeout instead of a deadline.
type Transport struct {
	p2p.Transport
	protocols []string
	inbox     inbox

	mu      sync.Mutex
	windows map[p2p.NodeID]*window
}

// Wrap returns a Transport that paces the calls of the given protocols. One-way messages are not paced.
func Wrap(inner p2p.Transport, protocols ...string) *Transport {
	t := &Transport{Transport: inner, protocols: protocols, windows: map[p2p.NodeID]*window{}}
	for _, protocol := range protocols {
		inner.Handle(protocol+partSuffix, t.inbox.handlePart)
	}
	return t
}

// Handle implements p2p.Transport.
func (t *Transport) Handle(protocol string, h p2p.Handler) {
	t.Transport.Handle(protocol, h)
	if slices.Contains(t.protocols, protocol) {
		t.Transport.Handle(protocol+callSuffix, func(ctx context.Context, from p2p.NodeID, m []byte) ([]byte, error) {
			return t.answer(ctx, route{from, protocol}, h, m)
		})
	}
}

// Call implements p2p.Transport.
func (t *Transport) Call(ctx context.Context, to p2p.NodeID, protocol string, request []byte) ([]byte, error) {
	if !slices.Contains(t.protocols, protocol) || to == t.Self() || len(request) > p2p.MaxMessage {
		return t.Transport.Call(ctx, to, protocol, request)
	}
	reply, err := t.call(ctx, route{to, protocol}, request)
	remote, isRemote := errors.AsType[*p2p.RemoteError](err)
	switch {
	case err != nil && ctx.Err() != nil:
		return nil, fmt.Errorf("%s to %s: %w", protocol, to.Short(), ctx.Err())
	case isRemote && remote.Code == p2p.CodeUnsupported: // the previous release takes only whole messages
		return t.Transport.Call(ctx, to, protocol, request)
	case isRemote && remote.Code == codeBroken:
		return nil, fmt.Errorf("%s to %s: %w: %s", protocol, to.Short(), p2p.ErrLost, remote.Message)
	}
	return reply, err
}

// route is a peer and a protocol.
type route struct {
	peer     p2p.NodeID
	protocol string
}

// call sends a request and waits for its reply. It waits for no acknowledgement of either's last part, so parts add
// no round trip on a link that has room for them.
func (t *Transport) call(ctx context.Context, to route, request []byte) ([]byte, error) {
	id := transferID(rand.Uint64()) &^ replyBit
	inParts := t.inbox.open(ctx, transferKey{to.peer, id | replyBit})
	defer t.inbox.close(inParts)
	s := t.newSender(ctx, to)
	defer s.close()
	if len(request) > maxInline {
		if err := s.send(id, request); err != nil {
			return nil, err
		}
	}
	answered := make(chan []byte, 1)
	s.start(func() error {
		m, err := t.Transport.Call(s.ctx, to.peer, to.protocol+callSuffix, encodeEnvelope(id, request))
		if err == nil {
			answered <- m
		}
		return err
	})
	select {
	case <-s.ctx.Done():
		return nil, context.Cause(s.ctx)
	case <-inParts.complete:
		return inParts.join(), nil
	case m := <-answered:
		e, err := decodeEnvelope(m)
		if err != nil || !e.isInParts {
			return e.payload, err
		}
		return inParts.await(ctx)
	}
}

// answer runs the handler of a request once all of it has arrived, and sends the reply.
func (t *Transport) answer(ctx context.Context, from route, h p2p.Handler, m []byte) ([]byte, error) {
	request, err := decodeEnvelope(m)
	if err != nil {
		return nil, err
	}
	if request.isInParts {
		if request.payload, err = t.receive(ctx, transferKey{from.peer, request.id}); err != nil {
			return nil, broken(err)
		}
	}
	reply, err := h(ctx, from.peer, request.payload)
	switch {
	case err != nil:
		return nil, err
	case len(reply) > p2p.MaxMessage:
		return nil, p2p.ErrTooLarge
	case len(reply) > maxInline:
		if err := t.deliver(ctx, from, request.id|replyBit, reply); err != nil {
			return nil, broken(err)
		}
	}
	return encodeEnvelope(request.id, reply), nil
}

// receive waits for a request that comes in parts.
func (t *Transport) receive(ctx context.Context, key transferKey) ([]byte, error) {
	ctx, cancel := WithTimeout(ctx, stallTimeout)
	defer cancel()
	inParts := t.inbox.open(ctx, key)
	defer t.inbox.close(inParts)
	return inParts.await(ctx)
}

// deliver sends a reply in parts, and waits until they have arrived.
func (t *Transport) deliver(ctx context.Context, to route, id transferID, reply []byte) error {
	ctx, cancel := WithTimeout(ctx, stallTimeout)
	defer cancel()
	s := t.newSender(ctx, to)
	defer s.close()
	if err := s.send(id, reply); err != nil {
		return err
	}
	return s.wait()
}

// window returns the window towards a peer, and creates it at first use.
func (t *Transport) window(peer p2p.NodeID) *window {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.windows[peer] == nil {
		t.windows[peer] = newWindow()
	}
	return t.windows[peer]
}
