package cluster

import (
	"context"
	"errors"
	"fmt"

	"grapevine/p2p"
)

var (
	errUnbound  = &p2p.RemoteError{Code: p2p.CodeUnsupported, Message: "this node is not in a cluster yet"}
	errStranger = &p2p.RemoteError{Code: p2p.CodeUnsupported, Message: "the two nodes are not known to be in the same cluster"}
)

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
		t.n.serve(t.n.ID(), protocol, h)
	}
}

// serve registers a handler under its name in a cluster, and under its plain name for the previous release.
func (n *Network) serve(id, protocol string, h p2p.Handler) {
	n.cfg.Transport.Handle(p2p.InCluster(protocol, id), h)
	n.cfg.Transport.Handle(protocol, func(ctx context.Context, from p2p.NodeID, request []byte) ([]byte, error) {
		if n.admit(ctx, from) != nil {
			return nil, errStranger
		}
		return h(ctx, from, request)
	})
}

func (t transport) Call(ctx context.Context, to p2p.NodeID, protocol string, request []byte) ([]byte, error) {
	name, err := t.n.nameFor(ctx, to, protocol)
	if err != nil {
		return nil, err
	}
	return t.Transport.Call(ctx, to, name, request)
}

func (t transport) Send(ctx context.Context, to p2p.NodeID, protocol string, message []byte) error {
	name, err := t.n.nameFor(ctx, to, protocol)
	if err != nil {
		return err
	}
	return t.Transport.Send(ctx, to, name, message)
}

// nameFor returns the name under which a peer serves a protocol to this node.
func (n *Network) nameFor(ctx context.Context, to p2p.NodeID, protocol string) (string, error) {
	switch id := n.ID(); {
	case id == "":
		return "", errUnbound
	case !n.peer(to).Older:
		return p2p.InCluster(protocol, id), nil
	}
	return protocol, n.admit(ctx, to)
}

// admit fails unless plain names may be used with a peer: it is in this cluster, or is about to join one.
func (n *Network) admit(ctx context.Context, id p2p.NodeID) (err error) {
	theirs := n.peer(id).cluster
	if theirs == "" {
		theirs, err = n.ask(ctx, id)
	}
	_, answered := errors.AsType[*p2p.RemoteError](err)
	switch {
	case err != nil && !answered: // not wrapped, since the caller's own request was not sent
		return fmt.Errorf("%w: asking for its cluster: %s", p2p.ErrUnreachable, err.Error())
	case err != nil || theirs != "" && theirs != n.ID():
		return errStranger
	}
	return nil
}
