package cluster

import (
	"context"

	"grapevine/p2p"
)

var errUnbound = &p2p.RemoteError{Code: p2p.CodeUnsupported, Message: "this node is not in a cluster yet"}

// Transport returns the transport to the nodes of the cluster. Any other node answers p2p.CodeUnsupported.
func (n *Network) Transport() p2p.Transport { return transport{n.cfg.Transport, n} }

type transport struct {
	p2p.Transport
	n *Network
}

func (t transport) Handle(protocol string, h p2p.Handler) {
	t.n.binding.Lock()
	defer t.n.binding.Unlock()
	if t.n.handlers[protocol] = h; t.n.ID() != "" {
		t.Transport.Handle(p2p.InCluster(protocol, t.n.ID()), h)
	}
}

func (t transport) Call(ctx context.Context, to p2p.NodeID, protocol string, request []byte) ([]byte, error) {
	id := t.n.ID()
	if id == "" {
		return nil, errUnbound
	}
	return t.Transport.Call(ctx, to, p2p.InCluster(protocol, id), request)
}

func (t transport) Send(ctx context.Context, to p2p.NodeID, protocol string, message []byte) error {
	id := t.n.ID()
	if id == "" {
		return errUnbound
	}
	return t.Transport.Send(ctx, to, p2p.InCluster(protocol, id), message)
}
