package replica

import (
	"context"
	"encoding/binary"
	"slices"
	"sync"
	"time"

	"github.com/zeebo/xxh3"
	"golang.org/x/sync/errgroup"

	"grapevine/crdt/causal"
	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/replica/internal/wire"
)

// syncRequest opens a round. If the digests are equal, the round ends, so an idle cluster
// exchanges nothing else.
type syncRequest struct {
	Ring   uint64 `cbor:"1,keyasint"`
	Digest uint64 `cbor:"2,keyasint"` // over the vectors of all shared partitions
	// UseLeft is how much longer the cluster counts as in use, as far as the sender knows.
	UseLeft time.Duration `cbor:"3,keyasint,omitempty"`
}

type syncReply struct {
	Ring       uint64            `cbor:"1,keyasint"`
	Same       bool              `cbor:"2,keyasint"`
	Digests    []uint64          `cbor:"3,keyasint,omitempty"` // one per shared partition, ascending
	Incomplete []store.Partition `cbor:"4,keyasint,omitempty"` // shared, but never complete at the peer
	UseLeft    time.Duration     `cbor:"5,keyasint,omitempty"` // as in the request
	Split      int64             `cbor:"6,keyasint,omitempty"` // see splitForPeers
}

type vecsRequest struct {
	Partitions []store.Partition `cbor:"1,keyasint"`
	Vectors    [][]byte          `cbor:"2,keyasint"` // the caller's
	// Prepared asks for vecsReply.Unprepared.
	Prepared bool `cbor:"3,keyasint,omitempty"`
	// Vote asks for the peer's vote as the coordinator of the only partition.
	Vote bool `cbor:"4,keyasint,omitempty"`
	// Histories asks for vecsReply.Histories and LastVotes.
	Histories bool `cbor:"5,keyasint,omitempty"`
}

type vecsReply struct {
	Vectors    [][]byte          `cbor:"1,keyasint"`           // the peer's, in the order asked
	Ready      []store.Partition `cbor:"2,keyasint,omitempty"` // stored and caught up
	Incomplete []store.Partition `cbor:"3,keyasint,omitempty"` // never complete
	Full       []store.Partition `cbor:"4,keyasint,omitempty"` // stored and once complete, but behind for lack of disk space
	// Unprepared means that the peer is a future owner of one of the partitions, and not ready to be an owner.
	Unprepared bool `cbor:"5,keyasint,omitempty"`
	// LastRival is the result of ballot.vote, or 0 from a build that does not vote.
	LastRival time.Duration `cbor:"6,keyasint,omitempty"`
	// Ring is the digest of the peer's view throughout its answer, or 0 from such a build.
	Ring      uint64            `cbor:"7,keyasint,omitempty"`
	NonVoting []store.Partition `cbor:"8,keyasint,omitempty"`
	Histories []history         `cbor:"9,keyasint,omitempty"`  // in the order asked, or none from such a build
	LastVotes []lastVotes       `cbor:"10,keyasint,omitempty"` // likewise
}

// answer is a peer's state of some partitions.
type answer struct {
	partitions []store.Partition
	vectors    []*causal.Vector // in the order of partitions
	reply      *vecsReply
	received   time.Time
}

// history returns the peer's history of the ith partition.
func (a *answer) history(i int) history {
	if i >= len(a.reply.Histories) {
		return history{}
	}
	return a.reply.Histories[i]
}

// ready reports whether the peer stores a partition and has caught up with it.
func (a *answer) ready(p store.Partition) bool { return slices.Contains(a.reply.Ready, p) }

// votes reports whether the peer's copy counts for a majority.
func (a *answer) votes(p store.Partition) bool { return !slices.Contains(a.reply.NonVoting, p) }

// keeps is like ready, but the peer may lack later writes because its disk is full. Two full nodes would
// otherwise wait for each other before either could shed data.
func (a *answer) keeps(p store.Partition) bool { return a.ready(p) || slices.Contains(a.reply.Full, p) }

// incomplete returns the partitions of which the peer has never had a complete copy.
func (a *answer) incomplete() []store.Partition { return a.reply.Incomplete }

// exchangeVectors sends this node's vectors to a peer and returns the peer's.
func (ae *antiEntropy) exchangeVectors(ctx context.Context, peer p2p.NodeID, ps []store.Partition) (*answer, error) {
	return ae.askVectors(ctx, peer, vecsRequest{Partitions: ps})
}

// askVectors is exchangeVectors for a request that lacks only the vectors.
func (ae *antiEntropy) askVectors(ctx context.Context, peer p2p.NodeID, request vecsRequest) (*answer, error) {
	ctx, cancel := context.WithTimeout(ctx, syncTimeout)
	defer cancel()
	ps := request.Partitions
	for _, p := range ps {
		request.Vectors = append(request.Vectors, ae.partitions[p].snapshot().Append(nil))
	}
	var reply vecsReply
	if err := ae.net.call(ctx, peer, protoVecs, request, &reply); err != nil {
		return nil, err
	}
	if len(reply.Vectors) != len(ps) {
		return nil, wire.ErrMalformed
	}
	out := &answer{partitions: ps, vectors: make([]*causal.Vector, len(ps)), reply: &reply, received: time.Now()}
	for i, b := range reply.Vectors {
		v, _, err := causal.ConsumeVector(b)
		if err != nil {
			return nil, err
		}
		out.vectors[i] = v
		ae.learn(peer, ps[i], v)
		ae.applier.checkUsed(peer, ps[i], v)
	}
	return out, nil
}

// answers has the answers of some nodes to one request.
type answers map[p2p.NodeID]*answer

// writes returns the writes of the ith partition that any of the nodes has.
func (as answers) writes(i int) *causal.Vector {
	all := causal.NewVector()
	for _, a := range as {
		all.Merge(a.vectors[i])
	}
	return all
}

// askEach asks some nodes at once, which may include this one. It returns the answers, and an error if one is missing.
func (rp *readPath) askEach(ctx context.Context, nodes []p2p.NodeID, request vecsRequest) (answers, error) {
	var asking errgroup.Group
	replies := make([]*answer, len(nodes))
	for i, node := range nodes {
		if node == rp.cfg.Self {
			replies[i] = rp.ownAnswer(request)
			continue
		}
		asking.Go(func() (err error) {
			replies[i], err = rp.antiEntropy.askVectors(ctx, node, request)
			return err
		})
	}
	err, heard := asking.Wait(), answers{}
	for i, a := range replies {
		if a != nil {
			heard[nodes[i]] = a
		}
	}
	return heard, err
}

// ownAnswer is what a peer would get from askVectors, without the last votes.
func (rp *readPath) ownAnswer(request vecsRequest) *answer {
	a, isFull := &answer{partitions: request.Partitions, reply: new(vecsReply)}, rp.engine.Stats().ReadOnly
	place := rp.placement.Load()
	for _, p := range request.Partitions {
		if rp.lacksVote(place, p) {
			a.reply.NonVoting = append(a.reply.NonVoting, p)
		}
		if request.Histories {
			a.reply.Histories = append(a.reply.Histories, rp.histories.of(p))
		}
		a.vectors = append(a.vectors, rp.partitions[p].snapshot())
		switch {
		case rp.copies.serves(p):
			a.reply.Ready = append(a.reply.Ready, p)
		case !rp.partitions[p].record().complete:
			a.reply.Incomplete = append(a.reply.Incomplete, p)
		case isFull:
			a.reply.Full = append(a.reply.Full, p)
		}
	}
	return a
}

// learn records the vector of a current or future owner.
func (ae *antiEntropy) learn(peer p2p.NodeID, id store.Partition, theirs *causal.Vector) {
	if slices.Contains(ae.placement.Load().sets[id].peers, peer) {
		ae.partitions[id].hasSeen(peer, theirs)
	}
}

func (ae *antiEntropy) handleSync(_ context.Context, peer p2p.NodeID, request syncRequest) (syncReply, error) {
	place := ae.placement.Load()
	reply := syncReply{Ring: place.ring.Digest(), UseLeft: ae.useLeft(), Split: ae.applier.stream.splitForPeers()}
	ae.extendUse(request.UseLeft)
	if request.Ring != reply.Ring {
		return reply, nil
	}
	shared := place.shared(peer)
	for _, p := range shared { // before the digests, which must not be older than a copy's completion
		if !ae.partitions[p].record().complete {
			reply.Incomplete = append(reply.Incomplete, p)
		}
	}
	digests := ae.vectorDigests(shared)
	if reply.Same = combine(digests) == request.Digest; reply.Same {
		ae.noteEqual(peer, shared, digests)
	} else {
		reply.Digests = digests
	}
	return reply, nil
}

// handleVecs returns this node's vectors, and starts to fetch the writes that the caller has and
// this node lacks.
func (ae *antiEntropy) handleVecs(_ context.Context, peer p2p.NodeID, request vecsRequest) (vecsReply, error) {
	if len(request.Partitions) != len(request.Vectors) || len(request.Partitions) > len(ae.partitions) {
		return vecsReply{}, wire.ErrMalformed
	}
	for {
		place := ae.placement.Load()
		if reply, err := ae.describe(place, peer, request); err != nil || ae.placement.Load() == place {
			return reply, err
		}
	}
}

// describe is handleVecs under one placement.
func (ae *antiEntropy) describe(place *placement, peer p2p.NodeID, request vecsRequest) (vecsReply, error) {
	reply := vecsReply{Ring: place.ring.Digest()}
	behind := kick{peer: peer}
	isFull := sync.OnceValue(func() bool { return ae.engine.Stats().ReadOnly })
	for i, id := range request.Partitions {
		if int(id) >= len(ae.partitions) {
			return vecsReply{}, wire.ErrMalformed
		}
		theirs, _, err := causal.ConsumeVector(request.Vectors[i])
		if err != nil {
			return vecsReply{}, err
		}
		p := ae.partitions[id]
		// In this order: a copy with a vote has the earlier owners' last votes, and all that they have confirmed.
		if ae.lacksVote(place, id) {
			reply.NonVoting = append(reply.NonVoting, id)
		}
		if request.Histories {
			reply.Histories = append(reply.Histories, ae.histories.of(id))
			reply.LastVotes = append(reply.LastVotes, p.ballot.before(time.Since(ae.started)))
		}
		if request.Vote {
			reply.LastRival = p.ballot.vote(peer, time.Since(ae.started))
		}
		wasComplete, mine := p.record().complete, p.snapshot()
		if ae.stores(id) && !mine.Covers(theirs) {
			behind.partitions = append(behind.partitions, id)
		}
		ae.learn(peer, id, theirs)
		ae.applier.checkUsed(peer, id, theirs)
		reply.Vectors = append(reply.Vectors, mine.Append(nil))
		if ae.stores(id) && p.ready() {
			reply.Ready = append(reply.Ready, id)
		} else if ae.stores(id) && p.record().complete && isFull() {
			reply.Full = append(reply.Full, id)
		}
		if !wasComplete || !p.record().complete { // it may have changed while the vector was read
			reply.Incomplete = append(reply.Incomplete, id)
		}
	}
	if len(behind.partitions) > 0 {
		ae.kicks.add(behind)
	}
	if request.Prepared && slices.ContainsFunc(request.Partitions, place.willOwn) {
		reply.Unprepared = !ae.net.membership.IsPrepared()
	}
	return reply, nil
}

// noteEqual records that a peer's vectors are equal to those that had the given digests
// here.
func (ae *antiEntropy) noteEqual(peer p2p.NodeID, ps []store.Partition, digests []uint64) {
	for i, p := range ps {
		ae.partitions[p].equals(peer, digests[i])
	}
}

func (ae *antiEntropy) vectorDigests(ps []store.Partition) []uint64 {
	digests := make([]uint64, len(ps))
	for i, p := range ps {
		digests[i] = ae.partitions[p].vectorDigest()
	}
	return digests
}

func combine(digests []uint64) uint64 {
	b := make([]byte, 0, 8*len(digests))
	for _, d := range digests {
		b = binary.BigEndian.AppendUint64(b, d)
	}
	return xxh3.Hash(b)
}
