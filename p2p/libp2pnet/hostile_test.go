package libp2pnet

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"io"
	"log/slog"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	pubsub "github.com/libp2p/go-libp2p-pubsub"
	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/protocol"
	ma "github.com/multiformats/go-multiaddr"

	"grapevine/p2p"
)

// rogue is a bare libp2p host that holds the secret and sends arbitrary data to a member.
type rogue struct {
	host.Host
	t      *testing.T
	member *Host
}

func newRogue(t *testing.T, c *cluster, member *Host) *rogue {
	t.Helper()
	key, _, err := crypto.GenerateEd25519Key(nil)
	if err != nil {
		t.Fatal(err)
	}
	h, _, err := newStack(key, newPrivateNetwork([][32]byte{c.secret}), &network.NullResourceManager{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = h.Close() })
	l := &rogue{h, t, member}
	if err := l.connect(); err != nil {
		t.Fatal(err)
	}
	return l
}

func (l *rogue) connect() error {
	addr, err := multiaddrOf(l.member.Addr())
	if err != nil {
		return err
	}
	return l.Connect(within(l.t), peer.AddrInfo{ID: l.member.host.ID(), Addrs: []ma.Multiaddr{addr}})
}

func (l *rogue) id() p2p.NodeID { return nodeID(l.ID()) }

// send opens a stream and writes to it. It returns an error if the member closes the stream.
func (l *rogue) send(id protocol.ID, b []byte) (network.Stream, error) {
	s, err := l.NewStream(network.WithNoDial(within(l.t), ""), l.member.host.ID(), id)
	if err != nil {
		return nil, err
	}
	_, err = s.Write(b)
	return s, err
}

func (h *Host) offencesIn(protocol string) float64 {
	return counted(h.metrics.malformed.WithLabelValues(protocol))
}

func (h *Host) refusedFor(reason string) float64 {
	return counted(h.metrics.refused.WithLabelValues(reason))
}

// checkStillServes checks that the member still serves an honest peer.
func checkStillServes(t *testing.T, honest, member *Host) {
	t.Helper()
	if reply, err := honest.Call(within(t), member.Self(), "echo", []byte("still there?")); err != nil || string(reply) != "still there?" {
		t.Errorf("an honest peer got %q, %v", reply, err)
	}
}

func TestAPeerThatKeepsSendingGarbageIsBannedAndOthersAreNot(t *testing.T) {
	c := newCluster()
	hosts := c.hosts(t, 2)
	member, honest := hosts[0], hosts[1]
	member.Handle("echo", echo)
	l := newRogue(t, c, member)
	eventually(t, "the liar is cut off", func() bool {
		_, _ = l.send(protocolID("echo"), []byte(strings.Repeat("garbage", 10)))
		return member.offences.banned(l.id()) && !member.Reachable(l.id())
	})
	eventually(t, "a new connection is refused", func() bool {
		_ = l.connect() // no effect until the rogue has noticed that the last connection ended
		return member.refusedFor(refusedBanned) > 0
	})
	eventually(t, "and does not stay", func() bool { return !member.Reachable(l.id()) })
	if err := member.Connect(within(t), l.id()); !errors.Is(err, p2p.ErrUnreachable) {
		t.Errorf("the member called the liar: %v", err)
	}
	checkStillServes(t, honest, member)
}

func TestATruncatedFrameIsDroppedWithItsStream(t *testing.T) {
	c := newCluster()
	hosts := c.hosts(t, 2)
	member, honest := hosts[0], hosts[1]
	member.Handle("echo", func(context.Context, p2p.NodeID, []byte) ([]byte, error) {
		t.Error("half a request was handled")
		return nil, nil
	})
	l := newRogue(t, c, member)
	whole := appendFrame(nil, frame{kind: kindRequest, id: 1, payload: make([]byte, 1000)})
	for _, n := range []int{1, headerSize, headerSize + 999} {
		s, err := l.send(protocolID("echo"), whole[:n])
		if err != nil {
			t.Fatal(err)
		}
		_ = s.CloseWrite()
		_ = s.SetReadDeadline(time.Now().Add(waitTimeout))
		if _, err := s.Read(make([]byte, 1)); err == nil {
			t.Errorf("%d bytes of a frame were answered", n)
		}
	}
	member.Handle("echo", echo)
	checkStillServes(t, honest, member)
}

func TestStreamsBeyondLimitAreRejected(t *testing.T) {
	c := newCluster()
	hosts := c.hosts(t, 2)
	member, honest := hosts[0], hosts[1]
	member.Handle("echo", echo)
	l := newRogue(t, c, member)
	conn := l.Network().ConnsToPeer(member.host.ID())[0]
	for range 2 * maxPeerStreams {
		s, err := conn.NewStream(within(t))
		if err != nil {
			break
		}
		_, _ = s.Write([]byte{19}) // the length of a protocol's name, without the name
	}
	eventually(t, "streams are refused", func() bool { return member.refusedFor(refusedStreams) > 0 })
	for _, c := range member.swarm.ConnsToPeer(l.ID()) {
		outbound := func(s network.Stream) bool { return s.Stat().Direction == network.DirOutbound }
		if n := len(slices.DeleteFunc(c.GetStreams(), outbound)); n > maxPeerStreams {
			t.Errorf("%d streams stand", n)
		}
	}
	checkStillServes(t, honest, member)
}

func TestPeerThatKeepsReplacingItsStreamIsBanned(t *testing.T) {
	c := newCluster()
	hosts := c.hosts(t, 2)
	member, honest := hosts[0], hosts[1]
	member.Handle("echo", echo)
	l := newRogue(t, c, member)
	eventually(t, "the liar is cut off", func() bool {
		_, _ = l.send(protocolID("echo"), appendFrame(nil, frame{kind: kindMessage}))
		return member.offences.banned(l.id())
	})
	checkStillServes(t, honest, member)
}

func TestAProtocolThatIsNotServedIsRefusedAndCounted(t *testing.T) {
	c := newCluster()
	hosts := c.hosts(t, 2)
	member, honest := hosts[0], hosts[1]
	member.Handle("echo", echo)
	l := newRogue(t, c, member)
	if _, err := l.send("/elsewhere/1.0.0", nil); err == nil {
		t.Error("the protocol is served")
	}
	eventually(t, "the refusal is counted", func() bool { return member.refusedFor(refusedProtocol) > 0 })
	checkStillServes(t, honest, member)
}

// TestGossipWithAuthorIsDropped publishes messages that name an author and are
// signed, as in other gossipsub networks. Here messages carry neither.
func TestGossipWithAuthorIsDropped(t *testing.T) {
	c := newCluster()
	member := c.host(t, nil)
	member.Handle("echo", echo)
	got := make(chan p2p.NodeID, 16)
	if _, err := member.Join("news", func(from p2p.NodeID, _ []byte) { got <- from }); err != nil {
		t.Fatal(err)
	}
	l := newRogue(t, c, member)
	gossip, err := pubsub.NewFloodSub(t.Context(), l.Host, pubsub.WithMessageSigning(true))
	if err != nil {
		t.Fatal(err)
	}
	topic, err := gossip.Join(topicPrefix + "news")
	if err != nil {
		t.Fatal(err)
	}
	eventually(t, "the forgery is counted", func() bool {
		_ = topic.Publish(within(t), []byte("a forged message"))
		return member.offencesIn(gossipProtocol) > 0
	})
	select {
	case from := <-got:
		t.Errorf("a message of %s was delivered", from)
	default:
	}
}

func TestMalformedGossipIsCounted(t *testing.T) {
	c := newCluster()
	member := c.host(t, nil)
	l := newRogue(t, c, member)
	if _, err := l.send(pubsub.GossipSubID_v12, append([]byte{64}, bytes.Repeat([]byte{0xff}, 64)...)); err != nil {
		t.Fatal(err)
	}
	eventually(t, "the offence is counted", func() bool { return member.offencesIn(gossipProtocol) > 0 })
}

func TestFailedHandshakeIsCountedButNotLogged(t *testing.T) {
	var log lockedBuffer
	c := newCluster()
	c.log = slog.New(slog.NewTextHandler(&log, nil))
	hosts := c.hosts(t, 2)
	member, honest := hosts[0], hosts[1]
	member.Handle("echo", echo)
	const strangers = 20
	for range strangers {
		conn, err := net.Dial("tcp", member.Addr())
		if err != nil {
			t.Fatal(err)
		}
		if _, err := io.CopyN(conn, rand.Reader, 4096); err != nil {
			t.Log(err) // the member has closed the connection
		}
		_ = conn.Close()
	}
	eventually(t, "strangers are counted", func() bool { return member.refusedFor(refusedStranger) == strangers })
	if s := log.String(); s != "" {
		t.Errorf("logged %s", s)
	}
	checkStillServes(t, honest, member)
}

func TestHandshakesAreLimitedPerAddress(t *testing.T) {
	h := newCluster().host(t, nil)
	e, err := newResourceLimiter(h)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = e.Close() })
	near, _ := multiaddrOf("192.0.2.1:1000")
	far, _ := multiaddrOf("198.51.100.1:1000")
	var held []network.ConnManagementScope
	for range maxAddressHandshakes {
		scope, err := e.OpenConnection(network.DirInbound, true, near)
		if err != nil {
			t.Fatal(err)
		}
		held = append(held, scope)
	}
	if _, err := e.OpenConnection(network.DirInbound, true, near); err == nil {
		t.Error("one more was let in")
	}
	other, err := e.OpenConnection(network.DirInbound, true, far)
	if err != nil {
		t.Fatalf("another address was refused: %v", err)
	}
	other.Done()
	held[0].Done()
	again, err := e.OpenConnection(network.DirInbound, true, near)
	if err != nil {
		t.Fatalf("a place that was given back is not free: %v", err)
	}
	if err := again.SetPeer(h.host.ID()); err != nil {
		t.Fatal(err)
	}
	if _, err := e.OpenConnection(network.DirInbound, true, near); err != nil {
		t.Errorf("a peer takes a stranger's place: %v", err)
	}
}

// TestCallOnHalfOpenConnectionFailsAndNextReconnects simulates a network that
// silently drops everything.
func TestCallOnHalfOpenConnectionFailsAndNextReconnects(t *testing.T) {
	c := newCluster()
	hosts := c.hosts(t, 2)
	caller, callee := hosts[0], hosts[1]
	callee.Handle("echo", echo)
	hole := newBlackhole(t, callee.Addr())
	c.mu.Lock()
	c.addrs[callee.Self()] = hole.addr
	c.mu.Unlock()
	checkStillServes(t, caller, callee)
	hole.stopForwarding()
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if _, err := caller.Call(ctx, callee.Self(), "echo", nil); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("got %v, want DeadlineExceeded", err)
	}
	c.mu.Lock()
	c.addrs[callee.Self()] = callee.Addr()
	c.mu.Unlock()
	caller.disconnect(callee.Self()) // as SetPeers does when the failure detector misses the peer
	eventually(t, "a call goes through again", func() bool {
		_, err := caller.Call(within(t), callee.Self(), "echo", nil)
		return err == nil
	})
}

func TestTrafficIsCountedByProtocolAtBothEnds(t *testing.T) {
	hosts := newCluster().hosts(t, 2)
	hosts[1].Handle("echo", echo)
	const calls, size = 10, 1000
	for range calls {
		if _, err := hosts[0].Call(within(t), hosts[1].Self(), "echo", make([]byte, size)); err != nil {
			t.Fatal(err)
		}
	}
	const bytes = calls * (headerSize + size)
	for i, h := range hosts {
		m := h.metrics.traffic.of("echo")
		eventually(t, "all is counted", func() bool { return counted(m.sent) == calls && counted(m.received) == calls })
		if counted(m.sentBytes) != bytes || counted(m.receivedBytes) != bytes {
			t.Errorf("host %d: %v bytes sent and %v received, want %d", i, counted(m.sentBytes), counted(m.receivedBytes), bytes)
		}
	}
}
