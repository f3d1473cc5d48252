package swim

import (
	"context"
	"crypto/ed25519"
	"encoding/binary"
	"io"
	"maps"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"time"

	"grapevine/crdt/hlc"
	"grapevine/p2p"
)

// The members refuse the connections of a revoked node, which to it looks like a split. So a node asks those
// to which it has no connection whether it is revoked. The question is a node's ID, on a stream. It is the only
// message that may be sealed with a retired secret. The answer is silence, or a signature and the ID of
// the signer, who is called a witness.

const (
	// askInterval is the time between two rounds of questions.
	askInterval = time.Second
	maxQuestion = 128 // bytes
)

func revocationAD() []byte { return []byte("revocation") }

// signedRevocation returns the bytes that a witness signs. The head of the question is random, and of fixed length.
func signedRevocation(head []byte, id p2p.NodeID) []byte {
	return slices.Concat([]byte("grapevine swim revoked\x00"), head, []byte(id))
}

// Revoked returns a channel that is closed when this node has learned that it is revoked.
func (s *Swim) Revoked() <-chan struct{} { return s.revoked }

func (s *Swim) isRevoked(id p2p.NodeID) bool { return s.cfg.Revoked != nil && s.cfg.Revoked(id) }

// DropRevoked makes the members that Config.Revoked names count as dead, and prompts them to find out why.
func (s *Swim) DropRevoked() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for id, m := range s.members {
		if id == s.cfg.Self || !s.isRevoked(id) {
			continue
		}
		if addr := m.Addrs.Gossip; m.Alive {
			s.enqueue(func() { s.askRevoked(addr, id) })
		}
		m.Alive, m.Refused, m.accused = false, false, false
		delete(s.remembered, m.Addrs.Gossip)
	}
	s.changed()
}

// watchRevocation runs until the node learns that it is revoked, or closes.
func (s *Swim) watchRevocation() {
	checked := sync.OnceFunc(func() { close(s.checked) })
	defer checked()
	if s.cfg.Connected == nil {
		return
	}
	for addrs := s.addresses(nil); !s.confirmRevoked(addrs); {
		checked()
		select {
		case <-s.ctx.Done():
			return
		case <-s.prompted:
			addrs = s.addresses(nil)
		case <-time.After(hlc.UntilNext(time.Now(), askInterval)):
			addrs = s.addresses(s.cfg.Connected)
			rand.Shuffle(len(addrs), func(i, j int) { addrs[i], addrs[j] = addrs[j], addrs[i] })
			addrs = addrs[:min(len(addrs), joinWidth)]
		}
	}
	close(s.revoked)
}

// addresses returns where other nodes may be, without the members that skip names. It may be nil.
func (s *Swim) addresses(skip func(p2p.NodeID) bool) []string {
	s.mu.RLock()
	addrs := maps.Clone(s.remembered)
	s.mu.RUnlock()
	seeds := s.cfg.Join
	var skipped []string
	for _, m := range s.Members() {
		switch {
		case m.ID == s.cfg.Self || s.isRevoked(m.ID):
		case skip != nil && skip(m.ID):
			skipped, seeds = append(skipped, m.Addrs.Gossip), nil // a node with company need not resolve them all the time
		default:
			addrs[m.Addrs.Gossip] = true
		}
	}
	ctx, cancel := context.WithTimeout(s.ctx, queryTimeout)
	defer cancel()
	for _, seed := range seeds {
		found, _ := resolve(ctx, s.transport.network, seed) // the next round tries again
		for _, at := range found {
			addrs[at.String()] = true
		}
	}
	for _, addr := range append(skipped, s.GossipAddr()) {
		delete(addrs, addr)
	}
	return slices.Collect(maps.Keys(addrs))
}

// confirmRevoked reports whether a node at one of some addresses says that this one is revoked, and no
// node says the same of that witness. This node may have been down when the witness was revoked.
func (s *Swim) confirmRevoked(addrs []string) bool {
	return slices.ContainsFunc(s.witnesses(addrs, s.cfg.Self), func(witness p2p.NodeID) bool {
		others := s.addresses(func(id p2p.NodeID) bool { return id == witness })
		return len(s.witnesses(others, witness)) == 0 && s.ctx.Err() == nil
	})
}

// witnesses returns the nodes at some addresses that say that a node is revoked, and are not known to be revoked themselves.
func (s *Swim) witnesses(addrs []string, id p2p.NodeID) []p2p.NodeID {
	found := make([]p2p.NodeID, len(addrs))
	var calls sync.WaitGroup
	for i, addr := range addrs {
		calls.Go(func() { found[i] = s.askRevoked(addr, id) })
	}
	calls.Wait()
	return slices.DeleteFunc(found, func(witness p2p.NodeID) bool { return witness == "" || s.isRevoked(witness) })
}

// askRevoked returns the node at an address if it says that a node is revoked, and otherwise "".
func (s *Swim) askRevoked(addr string, id p2p.NodeID) p2p.NodeID {
	answer, head, err := s.query(addr, []byte(id), revocationAD())
	if err != nil || len(answer) < ed25519.SignatureSize {
		return ""
	}
	signature, witness := answer[:ed25519.SignatureSize], p2p.NodeID(answer[ed25519.SignatureSize:])
	if public, err := publicKey(witness); err != nil || !ed25519.Verify(public, signedRevocation(head, id), signature) {
		return ""
	}
	return witness
}

// answerRevoked reports whether a stream with this head carries the question, and if so answers it.
func (s *Swim) answerRevoked(conn net.Conn, head []byte) bool {
	keys := s.keys.Load()
	for key := range slices.Chunk(slices.Concat(keys.sealer, keys.retired), 1) {
		length, err := key.open(head, revocationAD())
		if err != nil || binary.BigEndian.Uint32(length) > maxQuestion {
			continue
		}
		body := make([]byte, binary.BigEndian.Uint32(length)+sealSize)
		_, _ = io.ReadFull(conn, body) // a part of it does not open
		question, err := key.open(body, head)
		switch id := p2p.NodeID(question); {
		case err != nil:
		case id == s.cfg.Self: // see DropRevoked
			if s.promptLimit.Allow() {
				signal(s.prompted)
			}
		case s.isRevoked(id):
			answer, _ := key.sealStream(append(ed25519.Sign(s.cfg.Key, signedRevocation(head, id)), s.cfg.Self...), replyAD(head))
			_, _ = conn.Write(answer) // it asks again
		}
		return true
	}
	return false
}
