package libp2pnet

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/libp2p/go-libp2p/core/network"

	"grapevine/p2p"
)

func TestLargeBatchesReachEverySubscriberIntact(t *testing.T) {
	hosts := mesh(t, 3)
	const batches = 8
	batch := bytes.Repeat([]byte("0123456789abcdef"), 500<<10/16)
	var received [3]atomic.Int64
	topics := make([]p2p.Topic, len(hosts))
	for i, h := range hosts {
		var err error
		topics[i], err = h.Join("batches", func(_ p2p.NodeID, message []byte) {
			if !bytes.Equal(message, batch) {
				t.Error("a batch was changed on its way")
			}
			received[i].Add(1)
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	for i := range topics {
		eventually(t, "subscriptions are known", func() bool { return len(topics[i].(*topic).topic.ListPeers()) == 2 })
	}
	for range batches {
		for _, topic := range topics {
			if err := topic.Publish(within(t), batch); err != nil {
				t.Fatal(err)
			}
		}
	}
	for i := range received {
		eventually(t, "all batches of the others arrive", func() bool { return received[i].Load() >= 2*batches })
		if n := received[i].Load(); n != 2*batches {
			t.Errorf("host %d received %d batches, want %d", i, n, 2*batches)
		}
	}
}

func TestASubscriptionMadeAfterConnectingIsKnownToPublishers(t *testing.T) {
	hosts := mesh(t, 2)
	publisher, err := hosts[0].Join("late", func(p2p.NodeID, []byte) {})
	if err != nil {
		t.Fatal(err)
	}
	got := make(chan p2p.NodeID, 1)
	if _, err := hosts[1].Join("late", func(from p2p.NodeID, _ []byte) { got <- from }); err != nil {
		t.Fatal(err)
	}
	eventually(t, "the subscription is known", func() bool { return len(publisher.(*topic).topic.ListPeers()) == 1 })
	if err := publisher.Publish(within(t), []byte("hello")); err != nil {
		t.Fatal(err)
	}
	if from := <-got; from != hosts[0].Self() {
		t.Errorf("came from %s", from)
	}
}

func TestGossipRecoversAfterOneStreamCloses(t *testing.T) {
	hosts := mesh(t, 2)
	publisher, err := hosts[0].Join("renewed", func(p2p.NodeID, []byte) {})
	if err != nil {
		t.Fatal(err)
	}
	var received atomic.Bool
	if _, err := hosts[1].Join("renewed", func(p2p.NodeID, []byte) { received.Store(true) }); err != nil {
		t.Fatal(err)
	}
	known := func() bool { return len(publisher.(*topic).topic.ListPeers()) == 1 }
	settled := func() bool {
		return !slices.ContainsFunc(hosts, func(h *Host) bool {
			h.wantedMu.Lock()
			defer h.wantedMu.Unlock()
			return len(h.forgotten) > 0
		})
	}
	eventually(t, "the subscription is known", known)
	// The subscription came on the peer's stream, so this host's may not be open yet.
	eventually(t, "the subscription is forgotten", func() bool {
		if !known() {
			return true
		}
		for _, c := range hosts[0].swarm.Conns() {
			for _, s := range c.GetStreams() {
				if strings.HasPrefix(string(s.Protocol()), "/meshsub/") && s.Stat().Direction == network.DirOutbound {
					_ = s.Reset()
				}
			}
		}
		return false
	})
	// One reconnect may not be enough: see peersToReconnect.
	eventually(t, "the subscription is known again, and no reconnect is pending", func() bool { return known() && settled() })
	n := 0
	eventually(t, "a message arrives", func() bool {
		n++
		return publisher.Publish(within(t), fmt.Append(nil, n)) == nil && received.Load()
	})
}

func TestReceiverPanicIsCountedAndDeliveryContinues(t *testing.T) {
	hosts := mesh(t, 2)
	publisher, err := hosts[0].Join("panics", func(p2p.NodeID, []byte) {})
	if err != nil {
		t.Fatal(err)
	}
	got := make(chan string, 2)
	_, err = hosts[1].Join("panics", func(_ p2p.NodeID, message []byte) {
		if string(message) == "first" {
			panic("a fault of ours")
		}
		got <- string(message)
	})
	if err != nil {
		t.Fatal(err)
	}
	eventually(t, "the subscription is known", func() bool { return len(publisher.(*topic).topic.ListPeers()) == 1 })
	for _, message := range []string{"first", "second"} {
		if err := publisher.Publish(within(t), []byte(message)); err != nil {
			t.Fatal(err)
		}
	}
	if message := <-got; message != "second" {
		t.Errorf("got %q", message)
	}
	if n := counted(hosts[1].metrics.panics); n != 1 {
		t.Errorf("counted %v panics", n)
	}
}

func TestATopicCanBeLeftAndJoinedAgain(t *testing.T) {
	h := newCluster().host(t, nil)
	for range 3 {
		joined, err := h.Join("again", func(p2p.NodeID, []byte) {})
		if err != nil {
			t.Fatal(err)
		}
		if err := joined.Close(); err != nil {
			t.Fatal(err)
		}
		if err := joined.Publish(within(t), nil); !errors.Is(err, p2p.ErrClosed) {
			t.Errorf("got %v, want ErrClosed", err)
		}
	}
}

// ownTopics has all hosts join a topic for each of them. It returns each host's own, and a count of the
// messages delivered.
func ownTopics(t testing.TB, hosts []*Host, named func(string) string) (own []p2p.Topic, delivered *atomic.Int64) {
	t.Helper()
	delivered = new(atomic.Int64)
	for _, publisher := range hosts {
		for _, h := range hosts {
			joined, err := h.Join(named(string(publisher.Self())), func(p2p.NodeID, []byte) { delivered.Add(1) })
			if err != nil {
				t.Fatal(err)
			}
			if h == publisher {
				own = append(own, joined)
			}
		}
	}
	for _, joined := range own {
		eventually(t, "subscriptions are known", func() bool { return len(joined.(*topic).topic.ListPeers()) == len(hosts)-1 })
	}
	return own, delivered
}

// gossipSent returns the number of published messages that hosts have sent or forwarded.
func gossipSent(hosts []*Host) (n float64) {
	for _, h := range hosts {
		n += counted(h.metrics.traffic.of(gossipProtocol).sent)
	}
	return n
}

func TestAMessageOnAFloodTopicIsSentToEachSubscriberOnce(t *testing.T) {
	hosts := mesh(t, 5)
	own, delivered := ownTopics(t, hosts, p2p.FloodTopic)
	for _, joined := range own {
		if err := joined.Publish(within(t), []byte("hello")); err != nil {
			t.Fatal(err)
		}
	}
	eventually(t, "all have all", func() bool { return delivered.Load() == 5*4 && gossipSent(hosts) >= 5*4 })
	if n := gossipSent(hosts); n != 5*4 {
		t.Errorf("%v messages were sent", n)
	}
}
