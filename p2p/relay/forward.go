package relay

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"grapevine/p2p"
)

// The protocols. All but the ping carry an envelope.
const (
	protoPing    = "relay/ping/5"    // nothing -> nothing
	protoCall    = "relay/call/5"    // sender to relay: a request -> the recipient's reply
	protoSend    = "relay/send/5"    // sender to relay, one-way: a message
	protoDeliver = "relay/deliver/5" // relay to recipient: a request or a message
)

// sendTimeout is the maximum time for which a message may delay later ones at the relay.
const sendTimeout = time.Second

// The error codes with which a relay reports that its own call has failed.
const (
	codeUnreachable = "relay-unreachable" // nothing was sent
	codeLost        = "relay-lost"        // the request may have been executed
)

var errMalformed = errors.New("relay: malformed envelope")

// envelope is a relayed request or message. node is the recipient on the way to the relay, and the
// sender on the way from it.
type envelope struct {
	node     p2p.NodeID
	protocol string
	payload  []byte
}

// encode returns the node and the protocol, each prefixed with its length, followed by the payload.
func (e envelope) encode() []byte {
	b := make([]byte, 0, 4+len(e.node)+len(e.protocol)+len(e.payload))
	b = append(binary.AppendUvarint(b, uint64(len(e.node))), e.node...)
	b = append(binary.AppendUvarint(b, uint64(len(e.protocol))), e.protocol...)
	return append(b, e.payload...)
}

func decode(b []byte) (envelope, error) {
	var names [2]string
	for i := range names {
		size, n := binary.Uvarint(b)
		if n <= 0 || size == 0 || size > uint64(len(b)-n) {
			return envelope{}, errMalformed
		}
		names[i], b = string(b[n:][:size]), b[n:][size:]
	}
	return envelope{p2p.NodeID(names[0]), names[1], b}, nil
}

// readdress returns the recipient of an envelope and the envelope to forward to it. It fails unless
// this node expects its own link to the recipient to work.
func (t *Transport) readdress(from p2p.NodeID, wrapped []byte) (to p2p.NodeID, _ []byte, _ error) {
	e, err := decode(wrapped)
	if err != nil {
		return "", nil, err
	}
	if t.route(e.node) != (route{}) || !t.cfg.Members.Alive(e.node) {
		return "", nil, &p2p.RemoteError{Code: codeUnreachable, Message: "the relay has no link to the recipient"}
	}
	return e.node, envelope{from, e.protocol, e.payload}.encode(), nil
}

func (t *Transport) handleCall(ctx context.Context, from p2p.NodeID, wrapped []byte) ([]byte, error) {
	to, wrapped, err := t.readdress(from, wrapped)
	if err != nil {
		return nil, err
	}
	reply, err := t.cfg.Transport.Call(ctx, to, protoDeliver, wrapped)
	var remote *p2p.RemoteError
	switch {
	case err == nil || errors.As(err, &remote):
		return reply, err
	case errors.Is(err, p2p.ErrUnreachable) && !errors.Is(err, p2p.ErrLost), errors.Is(err, p2p.ErrOverloaded):
		return nil, &p2p.RemoteError{Code: codeUnreachable, Message: err.Error()}
	default:
		return nil, &p2p.RemoteError{Code: codeLost, Message: err.Error()}
	}
}

// senderError converts the error codes of handleCall back to errors for the sender.
func senderError(err error) error {
	var remote *p2p.RemoteError
	switch {
	case !errors.As(err, &remote):
		return err
	case remote.Code == codeUnreachable:
		return fmt.Errorf("%w: %s", p2p.ErrUnreachable, remote.Message)
	case remote.Code == codeLost:
		return fmt.Errorf("%w: %s", p2p.ErrLost, remote.Message)
	default:
		return err
	}
}

func (t *Transport) handleSend(ctx context.Context, from p2p.NodeID, wrapped []byte) ([]byte, error) {
	to, wrapped, err := t.readdress(from, wrapped)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, sendTimeout)
	defer cancel()
	return nil, t.cfg.Transport.Send(ctx, to, protoDeliver, wrapped)
}

func (t *Transport) handleDeliver(ctx context.Context, _ p2p.NodeID, wrapped []byte) ([]byte, error) {
	e, err := decode(wrapped)
	if err != nil {
		return nil, err
	}
	t.mu.Lock()
	h := t.handlers[e.protocol]
	t.mu.Unlock()
	if h == nil {
		return nil, &p2p.RemoteError{Code: p2p.CodeUnsupported, Message: "no handler for " + e.protocol}
	}
	if t.Via(e.node) == "" {
		t.Watch(e.node) // a link usually fails in both directions
	}
	return h(ctx, e.node, e.payload)
}
