package replica

import (
	"context"
	"errors"
	"fmt"

	"github.com/fxamacker/cbor/v2"

	"grapevine/crdt/causal"
	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/replica/internal/wire"
)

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

// call sends a CBOR request and decodes the reply into out.
func (nw *network) call(ctx context.Context, to p2p.NodeID, protocol string, in, out any) error {
	request, err := cbor.Marshal(in)
	if err != nil {
		return err
	}
	reply, err := nw.links.Call(ctx, to, protocol, request)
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
	nw.links.Handle(protocol, nw.guarded(func(ctx context.Context, from p2p.NodeID, request []byte) ([]byte, error) {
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
		if remote.Code == errBanned.Code { // the peer did nothing, so another may be tried
			return wire.ErrNotServing
		}
	}
	return wire.FromRemote(err)
}
