package replica

// registerPrevious serves the protocols that only nodes of the previous release send. Those nodes
// also gossip, push and hand over hints as plain batches, which decodeBatch reads.
func (s *Store) registerPrevious() {
	// They send acknowledgements outside a bundle while their batches are sent by gossip.
	s.links.Handle("replica/ack", s.guarded(s.afterJoin(s.handleAck)))
	// They forward a write with the lowest version that can express it.
	for _, protocol := range []string{"replica/write", writeProtocol(2), writeProtocol(3)} {
		handle(s, protocol, unlessDraining(s, s.handleWrite))
	}
}
