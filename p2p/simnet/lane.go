package simnet

import (
	"bytes"
	"context"
	"fmt"
	"time"

	"grapevine/p2p"
)

// address is the destination of one-way messages.
type address struct {
	to       p2p.NodeID
	protocol string
}

// lane keeps the messages of a node to an address in order. A goroutine handles them one
// at a time; it runs only while there are any.
type lane struct {
	pending int       // in transit or arrived, at most maxQueued
	latest  time.Time // arrival time of the newest
	arrived []arrivedMessage
	running bool
}

// arrivedMessage is a one-way message that has arrived at a node.
type arrivedMessage struct {
	at      *Node
	message []byte
}

// follow returns the arrival time for a message that is due at the given time: not before
// the messages ahead of it.
func (a *lane) follow(due time.Time) time.Time {
	if due.Before(a.latest) {
		due = a.latest
	}
	a.latest = due
	return due
}

func (t *transport) Send(ctx context.Context, to p2p.NodeID, protocol string, message []byte) error {
	if err := ctx.Err(); err != nil {
		return fmt.Errorf("sending %s to %s: %w", protocol, to.Short(), err)
	}
	if len(message) > p2p.MaxMessage {
		return p2p.ErrTooLarge
	}
	if err := t.net.post((*Node)(t), address{to, protocol}, bytes.Clone(message)); err != nil {
		return fmt.Errorf("sending %s to %s: %w", protocol, to.Short(), err)
	}
	return nil
}

// post sends a message after all earlier ones to the same address.
func (n *Network) post(from *Node, a address, message []byte) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	target, err := n.reach(from, a.to)
	if err != nil {
		return err
	}
	way := from.lanes[a]
	if way == nil {
		way = &lane{}
		from.lanes[a] = way
	}
	if l := n.link(from.id, a.to); !l.severed.IsZero() || l.chance(l.Loss) {
		return nil // queued, and never delivered
	}
	if target.handlers[a.protocol] == nil {
		return unsupported(a.protocol)
	}
	if way.pending >= maxQueued {
		return p2p.ErrOverloaded
	}
	way.pending++
	l := n.link(from.id, a.to)
	n.count(from.id, a.to, a.protocol, len(message))
	d := direction{from.id, a.to}
	n.launch(&flight{
		direction: d, link: l, sender: from, target: target, broken: l.broken,
		delay: l.delay(), size: len(message), lane: way,
		arrive: func(at *Node) { n.queue(way, d.from, a.protocol, arrivedMessage{at, message}) },
		lost:   func() { way.pending-- },
	})
	n.replay(l, d, func(at *Node) { at.handle(d.from, a.protocol, bytes.Clone(message)) })
	return nil
}

// queue adds an arrived message to its lane, and starts the lane's goroutine if
// necessary. The caller holds n.mu.
func (n *Network) queue(way *lane, from p2p.NodeID, protocol string, p arrivedMessage) {
	way.arrived = append(way.arrived, p)
	if !way.running {
		way.running = true
		n.wg.Go(func() { n.drain(way, from, protocol) })
	}
}

// drain handles the messages of a lane until none is left.
func (n *Network) drain(way *lane, from p2p.NodeID, protocol string) {
	for {
		n.mu.Lock()
		if len(way.arrived) == 0 {
			way.running = false
			n.mu.Unlock()
			return
		}
		p := way.arrived[0]
		way.arrived = way.arrived[1:]
		way.pending--
		n.mu.Unlock()
		// The result is dropped, as the message has no reply.
		_, _ = p.at.serve(context.Background(), from, protocol, p.message)
	}
}
