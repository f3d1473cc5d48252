package replica

import (
	"context"
	"encoding/binary"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/fxamacker/cbor/v2"
	"golang.org/x/time/rate"

	"grapevine/p2p"
	"grapevine/store"
)

const (
	// leaseTime is how long a subscriber uses its cached rows after it has asked for a renewal.
	leaseTime = time.Second
	// A feed pushes changes at once, until it has sent pushBurst messages in quick succession. Then it
	// sends one every pushInterval.
	pushInterval, pushBurst = 200 * time.Millisecond, 16
	// maxFeed bounds the bytes of changes that a subscriber has not confirmed. Beyond it the feed ends.
	maxFeed = 512 << 10
	// feedLife is how long a feed is kept without a renewal.
	feedLife = 2 * subscriptionTime
)

// feeds has a feed for each peer that caches rows of this node.
type feeds struct {
	mu sync.Mutex
	to map[p2p.NodeID]*feed
}

// feed is the changes of the row groups that a peer has read. A position in it counts bytes.
type feed struct {
	id      uint64
	tracked [1 << 8]*[store.Slots / 64]uint64 // a bit for each slot, by family
	log     []byte                            // key, length and row of each change; only appended to
	base    uint64                            // the position of log
	sent    uint64
	lease   time.Time // the peer's lease ends no later
	ended   bool      // changes were left out
	pushing bool
	pace    *rate.Limiter
}

// feedPart is consecutive changes of a feed.
type feedPart struct {
	_       struct{} `cbor:",toarray"`
	Feed    uint64
	From    uint64
	Changes []byte
}

func (f *feed) tracks(g rowGroup) bool {
	slots := f.tracked[g.family()]
	return slots != nil && slots[g.slot()/64]>>(g.slot()%64)&1 == 1
}

func (f *feed) track(g rowGroup) {
	if f.tracked[g.family()] == nil {
		f.tracked[g.family()] = new([store.Slots / 64]uint64)
	}
	f.tracked[g.family()][g.slot()/64] |= 1 << (g.slot() % 64)
}

func (f *feed) untrack(g rowGroup) {
	if f.tracks(g) {
		f.tracked[g.family()][g.slot()/64] &^= 1 << (g.slot() % 64)
	}
}

func (f *feed) end() uint64 { return f.base + uint64(len(f.log)) }

// abort ends a feed. It leaves a gap, by which the peer notices.
func (f *feed) abort() {
	f.base, f.log, f.ended = f.end()+1, nil, true
	clear(f.tracked[:])
}

// take returns the changes from a position on, as far as they are kept, and counts them as sent.
func (f *feed) take(from uint64) feedPart {
	from = min(max(from, f.base), f.end())
	f.sent = f.end()
	return feedPart{Feed: f.id, From: from, Changes: f.log[from-f.base:]}
}

// open returns a peer's feed if it has this id and has not ended. The caller holds mu.
func (fs *feeds) open(peer p2p.NodeID, id uint64) *feed {
	if f := fs.to[peer]; f != nil && f.id == id && !f.ended {
		return f
	}
	return nil
}

// track adds row groups to a peer's feed, and returns its position.
func (fs *feeds) track(peer p2p.NodeID, id uint64, reads []fillRead) uint64 {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	f := fs.open(peer, id)
	if f == nil {
		return 0
	}
	for _, r := range reads {
		if r.Track {
			f.track(groupOf(r.Span.Slot, r.Span.Family))
		}
	}
	return f.end()
}

// since returns the changes that a peer lacks, or zero if its feed has ended.
func (fs *feeds) since(peer p2p.NodeID, id, from uint64) feedPart {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	if f := fs.open(peer, id); f != nil {
		return f.take(from)
	}
	return feedPart{}
}

// feedChanges adds the changes of a commit to the feeds that track them.
func (s *Store) feedChanges(t *txn) {
	s.feeds.mu.Lock()
	defer s.feeds.mu.Unlock()
	var row []byte
	for peer, f := range s.feeds.to {
		for _, k := range t.stale {
			if !f.tracks(groupOfKey(k)) || faulty(skipFeed) && !t.stage(k).row.Exists() {
				continue
			}
			row = t.stage(k).row.Append(row[:0])
			f.log = append(binary.AppendUvarint(appendKey(f.log, k), uint64(len(row))), row...)
			// The changes of a copy that is catching up, or is being dropped, are not those of its rows.
			if len(f.log) > maxFeed || !s.serves(s.partitionOf(k.Slot)) {
				f.abort()
			}
		}
		if f.sent < f.end() && !f.pushing && time.Now().Before(f.lease) {
			f.pushing = true
			s.done.Go(func() { s.runFeed(peer, f) }) // Close is waiting for the applier
		}
	}
}

// runFeed pushes changes until there are none. A message that is lost is made up for by the next renewal.
func (s *Store) runFeed(peer p2p.NodeID, f *feed) {
	for more := true; more && f.pace.Wait(s.ctx) == nil; {
		s.feeds.mu.Lock()
		unsent := f.sent < f.end() // a reply may have taken them along
		part := f.take(f.sent)
		s.feeds.mu.Unlock()
		if unsent {
			ctx, cancel := context.WithTimeout(s.ctx, leaseTime)
			_ = s.links.Send(ctx, peer, protoFeed, must(cbor.Marshal(part)))
			cancel()
		}
		s.feeds.mu.Lock()
		more = f.sent < f.end() && time.Now().Before(f.lease)
		f.pushing = more
		s.feeds.mu.Unlock()
	}
}

// renewRequest confirms the changes of a feed up to a position, and renews the lease.
type renewRequest struct {
	Feed     uint64            `cbor:"1,keyasint"` // 0 for none
	From     uint64            `cbor:"2,keyasint"`
	Unwanted []rowGroup        `cbor:"3,keyasint,omitempty"`
	Vectors  []store.Partition `cbor:"4,keyasint,omitempty"` // whose vectors are wanted too
}

type renewReply struct {
	Changes feedPart `cbor:"1,keyasint"` // of a new feed if the last has ended
	Served  []byte   `cbor:"2,keyasint"` // a bit for each partition
	Vectors [][]byte `cbor:"3,keyasint,omitempty"`
}

func (r *renewReply) serves(p store.Partition) bool {
	return int(p/8) < len(r.Served) && r.Served[p/8]>>(p%8)&1 == 1
}

func (s *Store) handleRenew(_ context.Context, from p2p.NodeID, request renewRequest) (reply renewReply, err error) {
	if len(request.Vectors) > vectorChunk || slices.ContainsFunc(request.Vectors, func(p store.Partition) bool { return int(p) >= len(s.partitions) }) {
		return reply, errMalformed
	}
	for _, p := range request.Vectors { // first: the changes of their dots are in the feed by then
		reply.Vectors = append(reply.Vectors, s.partitions[p].snapshot().Append(nil))
	}
	reply.Changes = s.feeds.renew(from, request)
	reply.Served = make([]byte, (len(s.partitions)+7)/8)
	for p := range s.partitions {
		if s.serves(store.Partition(p)) {
			reply.Served[p/8] |= 1 << (p % 8)
		}
	}
	return reply, nil
}

func (fs *feeds) renew(peer p2p.NodeID, request renewRequest) feedPart {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	now, f := time.Now(), fs.open(peer, request.Feed)
	if f == nil || request.From < f.base || request.From > f.end() {
		maps.DeleteFunc(fs.to, func(_ p2p.NodeID, f *feed) bool { return now.Sub(f.lease) > feedLife })
		f = &feed{id: rand.Uint64() | 1, pace: rate.NewLimiter(rate.Every(pushInterval), pushBurst)}
		fs.to[peer], request.From = f, 0
	}
	for _, g := range request.Unwanted {
		f.untrack(g)
	}
	f.base, f.log, f.lease = request.From, slices.Clone(f.log[request.From-f.base:]), now.Add(leaseTime)
	return f.take(f.base)
}

// flushOwners returns when the nodes that cache some row groups have the changes that the reachable
// owners of their partition have, or no longer use their caches.
func (s *Store) flushOwners(ctx context.Context, p store.Partition, groups []rowGroup) {
	ctx, cancel := context.WithTimeout(ctx, leaseTime)
	defer cancel()
	var owners sync.WaitGroup
	for _, owner := range s.placement.Load().ring.Owners(p) {
		switch {
		case owner == s.cfg.Self:
			owners.Go(func() { _, _ = s.handleFlush(ctx, owner, groups) })
		case s.alive(owner):
			// If it fails, its subscribers' leases run out.
			owners.Go(func() { _ = s.call(ctx, owner, protoFlush, groups, new(struct{})) })
		}
	}
	owners.Wait()
}

func (s *Store) handleFlush(ctx context.Context, _ p2p.NodeID, groups []rowGroup) (none struct{}, err error) {
	var peers sync.WaitGroup
	defer peers.Wait()
	s.feeds.mu.Lock()
	defer s.feeds.mu.Unlock()
	for peer, f := range s.feeds.to {
		if time.Now().Before(f.lease) && (f.ended || len(f.log) > 0 && slices.ContainsFunc(groups, f.tracks)) {
			part, lease := f.take(f.base), f.lease
			peers.Go(func() {
				ctx, cancel := context.WithDeadline(ctx, lease)
				defer cancel()
				if s.call(ctx, peer, protoFeed, part, new(struct{})) != nil {
					<-ctx.Done()
				}
			})
		}
	}
	return none, nil
}
