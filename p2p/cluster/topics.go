package cluster

import (
	"context"
	"errors"
	"sync/atomic"

	"grapevine/p2p"
)

// Broadcaster returns the broadcaster to the nodes of the cluster. Until Bind, what is published is dropped.
func (n *Network) Broadcaster() p2p.Broadcaster { return broadcaster{n} }

type broadcaster struct{ n *Network }

// topic is a topic of the cluster.
type topic struct {
	n       *Network
	name    string
	scoped  atomic.Pointer[p2p.Topic] // nil until Bind
	receive func(from p2p.NodeID, message []byte)
}

func (b broadcaster) Join(name string, receive func(from p2p.NodeID, message []byte)) (p2p.Topic, error) {
	t := &topic{n: b.n, name: name, receive: receive}
	b.n.binding.Lock()
	b.n.topics[t] = true
	err := t.join()
	b.n.binding.Unlock()
	if err != nil {
		return nil, errors.Join(err, t.Close())
	}
	return t, nil
}

// join subscribes, if the node has a cluster. The caller holds n.binding.
func (t *topic) join() error {
	id := t.n.ID()
	if id == "" {
		return nil
	}
	joined, err := t.n.cfg.Broadcaster.Join(p2p.InCluster(t.name, id), t.receive)
	if err == nil {
		t.scoped.Store(&joined)
	}
	return err
}

func (t *topic) Publish(ctx context.Context, message []byte) (err error) {
	if scoped := t.scoped.Load(); scoped != nil {
		err = (*scoped).Publish(ctx, message)
	}
	return err
}

func (t *topic) Close() (err error) {
	t.n.binding.Lock()
	delete(t.n.topics, t)
	t.n.binding.Unlock() // closing waits for receive, which may join other topics
	if scoped := t.scoped.Load(); scoped != nil {
		err = (*scoped).Close()
	}
	return err
}
