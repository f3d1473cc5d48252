package cluster

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"

	"grapevine/p2p"
)

// Broadcaster returns the broadcaster to the nodes of the cluster. Until Bind, what is published is dropped.
func (n *Network) Broadcaster() p2p.Broadcaster { return broadcaster{n} }

type broadcaster struct{ n *Network }

// topic is a topic of the cluster and, once a node of the previous release has been met, the one with the
// plain name too.
type topic struct {
	n         *Network
	name      string
	scoped    atomic.Pointer[p2p.Topic]
	plain     atomic.Pointer[p2p.Topic]
	receiving sync.Mutex // one message at a time, from either
	deliver   func(from p2p.NodeID, message []byte)
}

func (b broadcaster) Join(name string, receive func(from p2p.NodeID, message []byte)) (p2p.Topic, error) {
	t := &topic{n: b.n, name: name, deliver: receive}
	b.n.binding.Lock()
	b.n.topics[t] = true
	err := t.join()
	b.n.binding.Unlock()
	if err != nil {
		return nil, errors.Join(err, t.Close())
	}
	return t, nil
}

// join makes the subscriptions that are due. The caller holds n.binding.
func (t *topic) join() error {
	subscribe := func(into *atomic.Pointer[p2p.Topic], name string, receive func(p2p.NodeID, []byte)) error {
		if into.Load() != nil {
			return nil
		}
		joined, err := t.n.cfg.Broadcaster.Join(name, receive)
		if err == nil {
			into.Store(&joined)
		}
		return err
	}
	id := t.n.ID()
	if id == "" {
		return nil
	}
	if err := subscribe(&t.scoped, p2p.InCluster(t.name, id), t.receive); err != nil || !t.n.hasOlder() {
		return err
	}
	return subscribe(&t.plain, t.name, func(from p2p.NodeID, message []byte) {
		if t.n.hasOlder() && t.n.peer(from).cluster == id {
			t.receive(from, message)
		}
	})
}

func (t *topic) receive(from p2p.NodeID, message []byte) {
	t.receiving.Lock()
	defer t.receiving.Unlock()
	t.deliver(from, message)
}

func (t *topic) Publish(ctx context.Context, message []byte) (err error) {
	if scoped := t.scoped.Load(); scoped != nil {
		err = (*scoped).Publish(ctx, message)
	}
	if plain := t.plain.Load(); plain != nil && err == nil && t.n.hasOlder() {
		err = (*plain).Publish(ctx, message)
	}
	return err
}

func (t *topic) Close() (err error) {
	t.n.binding.Lock()
	delete(t.n.topics, t)
	t.n.binding.Unlock() // closing waits for receive, which may join other topics
	for _, joined := range []*p2p.Topic{t.scoped.Load(), t.plain.Load()} {
		if joined != nil {
			err = errors.Join(err, (*joined).Close())
		}
	}
	return err
}

// joinTopics makes the subscriptions that a newly met node of the previous release needs.
func (n *Network) joinTopics() {
	n.binding.Lock()
	defer n.binding.Unlock()
	for t := range n.topics {
		if err := t.join(); err != nil {
			n.cfg.Log.Debug("could not join a topic", "topic", t.name, "error", err)
		}
	}
}
