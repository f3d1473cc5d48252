package swim

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/memberlist"

	"grapevine/p2p"
)

// Two processes with the same identity, for example after a data directory was copied, would write
// under the same name without knowing each other's writes. Each process therefore chooses a random
// boot ID when it starts, and signs it with its addresses. A process that receives a claim to its
// own name with another boot ID and address queries that address. Old claims circulate for a while
// after a restart, and anybody can replay them, so only a freshly signed answer counts. Of two live
// processes, the one that has been running longer continues, and the other exits. They compare
// uptimes, not clocks.

// ErrIdentityInUse means that another process has been running for longer with this
// node's identity.
var ErrIdentityInUse = errors.New("swim: another process runs with this node's identity")

// errDuplicate is the reason for rejecting a claim to this node's name.
var errDuplicate = errors.New("claimed for another process")

const (
	// queryTimeout is the timeout of an identity query. It takes two round trips, to an address that
	// may be far away and has not been measured.
	queryTimeout = allowedRoundTrips * assumedRoundTrip
	// meetTimeout is the timeout of Meet, which delays the start of a node. It allows for a state
	// exchange and a query, of two round trips each.
	meetTimeout = 5 * assumedRoundTrip
	// maxTasks is the maximum number of queued tasks. Claims are repeated, so a dropped one is
	// handled later.
	maxTasks = 16

	challengeSize = 32
	// The header of an answer: its kind, the uptime of the process in microseconds, and a
	// signature. The description of the process follows.
	answerHeader = 1 + 8 + ed25519.SignatureSize
)

// Meet waits until this node has exchanged state with another one, if any answers, has asked whether it is revoked, and
// has queried every process that was claimed to run with its identity. It returns the result of
// DisplacedBy, or ErrClusterTooOld. Unless it is revoked or meets a node that is too old, it takes about two seconds at most.
func (s *Swim) Meet(ctx context.Context) error {
	s.meet(ctx)
	select {
	case <-s.checked:
	case <-ctx.Done():
	}
	if err := s.DisplacedBy(); err != nil {
		return err
	}
	return s.checkReleases(ctx)
}

func (s *Swim) meet(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, meetTimeout)
	defer cancel()
	select {
	case <-s.met:
	case <-s.called:
	case <-ctx.Done():
	}
	asked := make(chan struct{})
	select {
	case s.tasks <- func() { close(asked) }:
	case <-ctx.Done():
	}
	select {
	case <-asked:
	case <-s.displaced:
	case <-ctx.Done():
	}
}

// Displaced returns a channel that is closed when another process runs with this node's
// identity and this one must end.
func (s *Swim) Displaced() <-chan struct{} { return s.displaced }

// DisplacedBy returns the reason once Displaced is closed, and nil before. It wraps
// ErrIdentityInUse.
func (s *Swim) DisplacedBy() error {
	select {
	case <-s.displaced:
		return s.displacedBy
	default:
		return nil
	}
}

// runTasks runs queued tasks one at a time, which limits the load that false claims can
// cause.
func (s *Swim) runTasks() {
	for {
		select {
		case task := <-s.tasks:
			task()
		case <-s.ctx.Done():
			return
		}
	}
}

// enqueue queues a task, or drops it if the queue is full.
func (s *Swim) enqueue(task func()) {
	select {
	case s.tasks <- task:
	default:
	}
}

// suspectDuplicate queues a check of another process's claim to this node's name.
func (s *Swim) suspectDuplicate(d description) {
	s.enqueue(func() { s.checkDuplicate(d.addrs.Gossip) })
}

// NotifyConflict implements memberlist.ConflictDelegate. It is called when a live member is claimed
// to be at a second address. Exchanging state with that address informs any process there of the
// first one. If the first one has exited, absent returns the second address.
func (s *Swim) NotifyConflict(_, other *memberlist.Node) {
	id, addr := p2p.NodeID(other.Name), other.Address()
	if id == s.cfg.Self {
		return // NotifyAlive has handled it
	}
	s.mu.Lock()
	if m := s.members[id]; m != nil {
		m.elsewhere = addr
	}
	s.mu.Unlock()
	s.enqueue(func() { s.conflictJoinLimit.Do(func() { _, _ = s.memberlist().Join([]string{addr}) }) })
}

// checkDuplicate queries the process at an address that was claimed for this node's name, and
// decides which of the two must exit.
func (s *Swim) checkDuplicate(addr string) {
	before := time.Since(s.started)
	other, uptime, err := s.queryIdentity(addr)
	after := time.Since(s.started)
	switch {
	case err != nil:
		s.log.Debug("no process with this node's identity is running at the claimed address", "address", addr, "error", err)
	case other.boot == s.boot: // this process itself, at another address
	case s.mustExit(other.boot, uptime, before, after):
		s.displace(fmt.Errorf("%w: %s has been running at %s for %s; data directories must not be copied: start this node with an empty --data directory and "+
			"join again (--join, --secret-file), or permanently stop the other one first",
			ErrIdentityInUse, s.cfg.Self, other.addrs.Gossip, uptime.Round(time.Second)))
	default:
		s.logLimit.Do(func() {
			s.log.Error("another process is running with this node's identity, from a copied data directory; it must stop", "peer", s.cfg.Self, "addrs", other.addrs)
		})
	}
}

// mustExit reports whether this process must exit in favour of another one. The other's uptime was
// measured when this process's uptime was between before and after. If that is inconclusive, the
// process with the greater boot ID exits.
func (s *Swim) mustExit(boot uint64, uptime, before, after time.Duration) bool {
	switch {
	case uptime > after:
		return true
	case uptime < before:
		return false
	default:
		return s.boot > boot
	}
}

func (s *Swim) displace(err error) {
	select {
	case <-s.displaced:
	default:
		s.displacedBy = err
		close(s.displaced)
	}
}

// queryIdentity challenges the process at an address to prove that it holds this node's identity
// key.
func (s *Swim) queryIdentity(addr string) (d description, uptime time.Duration, err error) {
	challenge := make([]byte, challengeSize)
	rand.Read(challenge) // never fails
	answer, err := s.ask(addr, challenge)
	if err != nil {
		return d, 0, err
	}
	return s.verifyAnswer(answer, challenge)
}

// ask returns the answer of the process at an address to a challenge.
func (s *Swim) ask(addr string, challenge []byte) ([]byte, error) {
	answer, _, err := s.query(addr, slices.Concat([]byte{kindIdentity}, challenge, s.ownMeta()), requestAD())
	return answer, err
}

// query sends a question that bypasses memberlist, and returns the answer and the head of the question.
func (s *Swim) query(addr string, question, associated []byte) (answer, head []byte, err error) {
	deadline := time.Now().Add(queryTimeout)
	conn, err := s.transport.DialTimeout(addr, queryTimeout)
	if err != nil {
		return nil, nil, err
	}
	defer func() { _ = conn.Close() }()
	_ = conn.SetDeadline(deadline)
	raw := conn.(*sealedConn)
	if head, err = s.transport.send(raw.Conn, question, associated); err != nil {
		return nil, nil, err
	}
	answer, _, err = s.transport.receive(raw.Conn, replyAD(head))
	return answer, head, err
}

// answer returns the reply to a query for this node's identity. If the querying process
// uses the same name, answer also investigates it.
func (s *Swim) answer(question []byte) []byte {
	if len(question) < 1+challengeSize {
		return nil
	}
	challenge, meta := question[1:1+challengeSize], question[1+challengeSize:]
	if d, err := s.verifyMeta(meta, s.cfg.Self); err == nil && d.boot != s.boot {
		s.suspectDuplicate(d)
	}
	return s.signAnswer(challenge, time.Since(s.started))
}

func (s *Swim) signAnswer(challenge []byte, uptime time.Duration) []byte {
	b := binary.BigEndian.AppendUint64([]byte{kindIdentity}, uint64(uptime.Microseconds()))
	meta := s.ownMeta()
	b = append(b, ed25519.Sign(s.cfg.Key, signedAnswer(s.label(), challenge, b[1:], meta))...)
	return append(b, meta...)
}

func (s *Swim) verifyAnswer(b, challenge []byte) (d description, uptime time.Duration, err error) {
	if len(b) < answerHeader || b[0] != kindIdentity {
		return d, 0, errBadMessage
	}
	up, signature, meta := b[1:9], b[9:answerHeader], b[answerHeader:]
	public, err := publicKey(s.cfg.Self)
	if err != nil {
		return d, 0, err
	}
	if !slices.ContainsFunc(s.keys.Load().labels, func(label string) bool {
		return ed25519.Verify(public, signedAnswer(label, challenge, up, meta), signature)
	}) {
		return d, 0, errForged
	}
	d, err = s.verifyMeta(meta, s.cfg.Self)
	return d, time.Duration(binary.BigEndian.Uint64(up)) * time.Microsecond, err
}

// signedAnswer returns the bytes that an answer's signature covers. All parts but the
// last have a fixed length or a terminator, so the encoding is unambiguous.
func signedAnswer(label string, challenge, uptime, meta []byte) []byte {
	b := append([]byte("grapevine swim who\x00"+label+"\x00"), challenge...)
	return append(append(b, uptime...), meta...)
}
