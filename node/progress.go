package node

import (
	"context"
	"encoding/binary"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"grapevine/crdt/causal"
	"grapevine/p2p"
	"grapevine/services/fanout/rules"
	"grapevine/store"
	"grapevine/store/ring"
)

// Progress is the writes whose consequences are complete. The leaders of partitions send it to the
// other owners with protoProgress, one-way, so that a node hears only of what it stores. A message
// that cannot be sent goes on progressTopic instead, which finds a way
// around a broken link, but brings it to every node several times.
const protoProgress, progressTopic = "node/progress", "progress"

// progressTimeout is the timeout for connecting to an owner.
const progressTimeout = time.Second

// progressEvery is the minimum interval between two messages to a peer. It is well below the time
// after which other owners take over.
const progressEvery = 500 * time.Millisecond

// progressChunk is the maximum number of writes in one message.
const progressChunk = 8192

// progressQueue is the maximum number of messages that wait to be sent. If one is dropped, other
// owners may repeat the work.
const progressQueue = 64

// progress reports fan-out progress to the other owners, without blocking the fan-out.
type progress struct {
	transport p2p.Transport
	topic     p2p.Topic
	alive     func(p2p.NodeID) bool
	ring      func() *ring.Ring
	log       *slog.Logger
	queue     chan []store.Seen
}

func newProgress(deps Deps, ring func() *ring.Ring, log *slog.Logger) *progress {
	return &progress{
		transport: deps.Transport, alive: deps.Members.Alive, ring: ring, log: log,
		queue: make(chan []store.Seen, progressQueue),
	}
}

// listen passes messages of other nodes to done. It must precede run. Messages from builds with older rules are
// ignored: they may have derived only some of the consequences, so an owner with this build derives
// the rest.
func (p *progress) listen(network p2p.Broadcaster, done func([]store.Seen)) (err error) {
	hear := func(_ p2p.NodeID, message []byte) {
		version, seen, err := decodeSeen(message)
		if err != nil {
			p.log.Debug("malformed fan-out progress message", "error", err)
			return
		}
		if version >= rules.Version {
			done(seen)
		}
	}
	if p.topic, err = network.Join(progressTopic, hear); err != nil {
		return err
	}
	p.transport.Handle(protoProgress, func(_ context.Context, from p2p.NodeID, message []byte) ([]byte, error) {
		hear(from, message)
		return nil, nil
	})
	return nil
}

// announce queues writes to be reported. It never blocks.
func (p *progress) announce(done []store.Seen) {
	for chunk := range slices.Chunk(done, progressChunk) {
		select {
		case p.queue <- chunk:
		default:
			return
		}
	}
}

// run sends the queued announcements until ctx ends.
func (p *progress) run(ctx context.Context) {
	for {
		select {
		case done := <-p.queue:
			next := time.After(progressEvery)
			for range len(p.queue) {
				done = append(done, <-p.queue...)
			}
			p.send(ctx, done)
			select {
			case <-next:
			case <-ctx.Done():
			}
		case <-ctx.Done():
			return
		}
	}
}

// send reports to each live peer the writes to partitions that it owns or is about to own.
func (p *progress) send(ctx context.Context, done []store.Seen) {
	r, concerned := p.ring(), map[p2p.NodeID][]store.Seen{}
	for _, s := range done {
		for _, nodes := range [][]p2p.NodeID{r.Owners(s.Partition), r.FutureOwners(s.Partition)} {
			for _, node := range nodes {
				concerned[node] = append(concerned[node], s)
			}
		}
	}
	delete(concerned, p.transport.Self())
	var sends sync.WaitGroup
	defer sends.Wait()
	for _, peer := range slices.Sorted(maps.Keys(concerned)) {
		if p.alive(peer) {
			sends.Go(func() { p.sendTo(ctx, peer, concerned[peer]) })
		}
	}
}

func (p *progress) sendTo(ctx context.Context, peer p2p.NodeID, done []store.Seen) {
	within, cancel := context.WithTimeout(ctx, progressTimeout)
	defer cancel()
	for chunk := range slices.Chunk(done, progressChunk) {
		message := encodeSeen(chunk)
		if p.transport.Send(within, peer, protoProgress, message) == nil {
			continue
		}
		if err := p.topic.Publish(ctx, message); err != nil && ctx.Err() == nil {
			p.log.Debug("fan-out progress was not sent", "peer", peer.Short(), "error", err)
		}
	}
}

// rulesEntry is the partition number of the first entry of each message. That entry is
// not a write: the replica in its dot is the rules version of the sender.
const rulesEntry = store.Partition(1<<16 - 1)

func encodeSeen(done []store.Seen) []byte {
	version := store.Seen{Partition: rulesEntry, Dot: causal.Dot{Replica: rules.Version, Seq: 1}}
	b := appendSeen(make([]byte, 0, 13*(1+len(done))), version)
	for _, s := range done {
		b = appendSeen(b, s)
	}
	return b
}

func appendSeen(b []byte, s store.Seen) []byte {
	return causal.AppendDot(binary.BigEndian.AppendUint16(b, uint16(s.Partition)), s.Dot)
}

// decodeSeen returns the rules version of a message's sender, and the writes in the message.
func decodeSeen(b []byte) (causal.Replica, []store.Seen, error) {
	var entries []store.Seen
	for len(b) > 0 {
		if len(b) < 2 {
			return 0, nil, causal.ErrMalformed
		}
		dot, rest, err := causal.ConsumeDot(b[2:])
		if err != nil {
			return 0, nil, err
		}
		entries, b = append(entries, store.Seen{Partition: store.Partition(binary.BigEndian.Uint16(b)), Dot: dot}), rest
	}
	if len(entries) == 0 || entries[0].Partition != rulesEntry {
		return 0, nil, causal.ErrMalformed
	}
	return entries[0].Dot.Replica, entries[1:], nil
}
