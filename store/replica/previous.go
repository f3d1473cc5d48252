package replica

import (
	"context"

	"grapevine/p2p"
)

// registerPrevious serves the protocols that only nodes of the previous release send. Those nodes
// also gossip, push and hand over hints as plain batches, which decodeBatch reads.
func (s *Store) registerPrevious() {
	// They send acknowledgements outside a bundle while their batches are sent by gossip.
	s.links.Handle("replica/ack", s.guarded(s.afterJoin(s.handleAck)))
	// Single messages, for a minute after a bundle has reached a node that was still starting.
	s.links.Handle("replica/letter/2", s.guarded(s.afterJoin(s.handleUnbundled)))
	// They forward a write with the lowest version that can express it.
	for _, protocol := range []string{"replica/write", writeProtocol(2), writeProtocol(3)} {
		handle(s, protocol, unlessDraining(s, s.handleWrite))
	}
}

func (s *Store) handleUnbundled(ctx context.Context, from p2p.NodeID, message []byte) ([]byte, error) {
	if len(message) > 0 && message[0] == ackMark {
		return s.handleAck(ctx, from, message[1:])
	}
	s.receiveBatch(from, message)
	return nil, nil
}
