package bulk_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/p2p"
	"grapevine/p2p/bulk"
	"grapevine/p2p/p2ptest"
	"grapevine/p2p/simnet"
)

const (
	echo = "echo" // paced: returns its request
	put  = "put"  // paced: returns nothing
	get  = "get"  // paced: returns a block
	ping = "ping" // not paced

	blockSize = 512 << 10
	ms        = time.Millisecond
	mbit      = 1_000_000 / 8 // in bytes per second
)

func name(i int) p2p.NodeID { return p2p.NodeID(fmt.Sprint("node-", i)) }

func random(size int) []byte {
	b := make([]byte, size)
	rand.NewChaCha8([32]byte{}).Read(b)
	return b
}

// network is nodes in virtual time.
type network struct {
	*testing.T
	*simnet.Network
	nodes []p2p.Transport
	block []byte
}

func inNetwork(t *testing.T, nodes int, o simnet.Options, test func(*network)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		n := &network{T: t, Network: simnet.New(o), block: random(blockSize)}
		defer n.Close()
		for i := range nodes {
			n.add(bulk.Wrap(n.Join(name(i), p2p.Addrs{}).Transport(), echo, put, get))
		}
		test(n)
	})
}

func (n *network) add(node p2p.Transport) {
	nothing := func(context.Context, p2p.NodeID, []byte) ([]byte, error) { return nil, nil }
	node.Handle(put, nothing)
	node.Handle(ping, nothing)
	node.Handle(echo, func(_ context.Context, _ p2p.NodeID, m []byte) ([]byte, error) { return m, nil })
	node.Handle(get, func(context.Context, p2p.NodeID, []byte) ([]byte, error) { return n.block, nil })
	n.nodes = append(n.nodes, node)
}

func roundTrip(d time.Duration) simnet.Options {
	return simnet.Options{MinDelay: d / 2, MaxDelay: d / 2}
}

// copyBlocks moves blocks from node 0 to all others, four at a time to each, with put or get. It returns the rate in
// bytes per second, and the round trips of pings meanwhile, shortest first.
func (n *network) copyBlocks(protocol string, each int) (rate float64, pings []time.Duration) {
	began := time.Now()
	var copies, pinger sync.WaitGroup
	for peer := 1; peer < len(n.nodes); peer++ {
		from, to, request := 0, peer, n.block
		if protocol == get {
			from, to, request = peer, 0, nil
		}
		for range 4 {
			copies.Go(func() {
				time.Sleep(time.Duration(peer-1) * 700 * ms) // a latecomer finds a queue
				for range each / 4 {
					if _, err := n.nodes[from].Call(n.Context(), name(to), protocol, request); err != nil {
						n.Error(err)
					}
				}
			})
		}
	}
	var done atomic.Bool
	pinger.Go(func() {
		for ; !done.Load(); time.Sleep(10 * ms) {
			sent := time.Now()
			if _, err := n.nodes[0].Call(n.Context(), name(1), ping, nil); err != nil {
				n.Error(err)
			}
			pings = append(pings, time.Since(sent))
		}
	})
	copies.Wait()
	rate = float64(each*(len(n.nodes)-1)*blockSize) / time.Since(began).Seconds()
	done.Store(true)
	pinger.Wait()
	slices.Sort(pings)
	return rate, pings
}

func TestTransportContract(t *testing.T) {
	t.Parallel()
	p2ptest.TestTransport(t, func(t *testing.T, n int) (transports []p2p.Transport) {
		network := simnet.New(simnet.Options{MaxDelay: ms})
		t.Cleanup(network.Close)
		for i := range n {
			transports = append(transports, bulk.Wrap(network.Join(name(i), p2p.Addrs{}).Transport(), p2ptest.Protocol))
		}
		return transports
	})
}

func TestTransfersFillALinkButNotItsQueue(t *testing.T) {
	for _, c := range []struct {
		mbits, peers, blocks int
		roundTrip, maxWait   time.Duration
	}{
		{2, 1, 24, ms, 150 * ms},
		{2, 2, 24, 30 * ms, 200 * ms},
		{2, 5, 8, 30 * ms, 300 * ms},
		{2, 1, 24, 400 * ms, 800 * ms},
		{20, 2, 100, 50 * ms, 200 * ms},
		{100, 1, 300, 100 * ms, 200 * ms},
		{1000, 1, 100, ms, 50 * ms},
	} {
		for _, protocol := range []string{put, get} {
			t.Run(fmt.Sprintf("%s at %d Mbit/s and %v to %d", protocol, c.mbits, c.roundTrip, c.peers), func(t *testing.T) {
				inNetwork(t, 1+c.peers, roundTrip(c.roundTrip), func(n *network) {
					n.SetUplink(name(0), c.mbits*mbit)
					rate, pings := n.copyBlocks(protocol, c.blocks)
					share := rate / float64(c.mbits*mbit)
					usual, longest := pings[len(pings)/2]-c.roundTrip, pings[len(pings)-1]-c.roundTrip
					n.Logf("%.0f%% of the link; other calls wait for %v, at most %v", 100*share, usual, longest)
					if share < 0.85 || usual > 120*ms || longest > c.maxWait {
						n.Error("too slow")
					}
				})
			})
		}
	}
}

func TestALinkThatHasBecomeSlowIsNotFlooded(t *testing.T) {
	inNetwork(t, 2, roundTrip(ms), func(n *network) {
		n.copyBlocks(put, 40)
		n.SetUplink(name(0), 2*mbit)
		time.Sleep(time.Second)
		if _, pings := n.copyBlocks(put, 4); slices.Max(pings) > 200*ms {
			n.Errorf("other calls wait for up to %v", slices.Max(pings))
		}
	})
}

func TestALongerRouteIsNotTakenForAQueueForLong(t *testing.T) {
	inNetwork(t, 2, roundTrip(ms), func(n *network) {
		n.copyBlocks(put, 4)
		n.SetAll(roundTrip(200 * ms).Conditions())
		began := time.Now()
		if n.copyBlocks(put, 40); time.Since(began) > 16*time.Second {
			n.Errorf("20 MB take %v", time.Since(began))
		}
	})
}

func TestPartsAddNoRoundTripOnALinkWithRoom(t *testing.T) {
	for _, protocol := range []string{put, get} {
		t.Run(protocol, func(t *testing.T) {
			inNetwork(t, 2, roundTrip(100*ms), func(n *network) {
				n.copyBlocks(protocol, 40)
				if rate, _ := n.copyBlocks(protocol, 4); rate < 4*blockSize/0.101 {
					n.Errorf("four blocks take %.3f s", 4*blockSize/rate)
				}
			})
		})
	}
}

func TestMessagesArriveWholeWhateverTheOrderOfTheirParts(t *testing.T) {
	inNetwork(t, 2, simnet.Options{MaxDelay: 20 * ms}, func(n *network) {
		var calls sync.WaitGroup
		for _, size := range []int{0, 1, 8 << 10, 8<<10 + 1, 100_001, p2p.MaxMessage} {
			for from := range 2 {
				calls.Go(func() {
					m := random(size + 1)[from:][:size]
					if got, err := n.nodes[from].Call(n.Context(), name(1-from), echo, m); !bytes.Equal(got, m) || err != nil {
						n.Errorf("%d bytes come back as %d, %v", size, len(got), err)
					}
				})
			}
		}
		calls.Wait()
	})
}

func TestTimeoutEndsASilentCallButNotASlowOne(t *testing.T) {
	inNetwork(t, 2, roundTrip(ms), func(n *network) {
		n.SetUplink(name(0), mbit/10)
		n.SetUplink(name(1), mbit/10)
		call := func() error {
			ctx, cancel := bulk.WithTimeout(n.Context(), 2*time.Second)
			defer cancel()
			_, err := n.nodes[0].Call(ctx, name(1), echo, n.block)
			return err
		}
		if err := call(); err != nil {
			n.Errorf("on a slow link: %v", err)
		}
		time.AfterFunc(5*time.Second, func() { n.Pause(name(1)) })
		began := time.Now()
		if err := call(); !errors.Is(err, context.DeadlineExceeded) || time.Since(began) > 7100*ms {
			n.Errorf("with a peer that stops: %v after %v", err, time.Since(began))
		}
	})
}

func TestABrokenTransferFailsItsCallAndNoLaterOne(t *testing.T) {
	for _, protocol := range []string{put, get} {
		t.Run(protocol, func(t *testing.T) {
			inNetwork(t, 2, roundTrip(100*ms), func(n *network) {
				request := map[string][]byte{put: n.block}[protocol]
				time.AfterFunc(220*ms, func() { n.Reset(name(0), name(1)) })
				if _, err := n.nodes[0].Call(n.Context(), name(1), protocol, request); !errors.Is(err, p2p.ErrLost) {
					n.Errorf("got %v, want ErrLost", err)
				}
				n.copyBlocks(protocol, 4)
			})
		})
	}
}

func TestAReplyThatNobodyAwaitsIsNotSentOn(t *testing.T) {
	inNetwork(t, 2, roundTrip(ms), func(n *network) {
		n.SetUplink(name(0), 2*mbit)
		ctx, cancel := context.WithCancel(n.Context())
		time.AfterFunc(100*ms, cancel)
		if _, err := n.nodes[1].Call(ctx, name(0), get, nil); !errors.Is(err, context.Canceled) {
			n.Errorf("got %v", err)
		}
		time.Sleep(time.Minute)
		var sent int64
		for _, v := range n.Traffic() {
			sent += v.Bytes
		}
		if sent > blockSize/8 {
			n.Errorf("%d bytes were sent", sent)
		}
	})
}

func TestANodeOfThePreviousReleaseGetsAndSendsWholeMessages(t *testing.T) {
	inNetwork(t, 1, roundTrip(ms), func(n *network) {
		n.add(n.Join(name(1), p2p.Addrs{}).Transport())
		for from := range 2 {
			for _, m := range [][]byte{[]byte("small"), n.block} {
				if got, err := n.nodes[from].Call(n.Context(), name(1-from), echo, m); !bytes.Equal(got, m) || err != nil {
					n.Errorf("node %d gets %d of %d bytes back, %v", from, len(got), len(m), err)
				}
			}
		}
	})
}
