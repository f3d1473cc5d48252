package replica

import (
	"context"
	"time"

	"grapevine/crdt/causal"
	"grapevine/p2p"
	"grapevine/store"
)

// This file serves the previous release, which keeps its incarnation if no member knows a later dot than its disk.

// seenDelay is how long a member waits before it reports a replica's highest known dots, since
// messages that the replica sent before it stopped may still be in a buffer.
const seenDelay = 300 * time.Millisecond

// seenRequest asks a peer for the highest sequence numbers that it knows of a replica.
type seenRequest struct {
	Replica causal.Replica `cbor:"1,keyasint"`
	Ring    uint64         `cbor:"2,keyasint"`
}

// seenReply has the highest known sequence numbers, for the partitions in which there are
// any.
type seenReply struct {
	Ring       uint64            `cbor:"1,keyasint"`
	Partitions []store.Partition `cbor:"2,keyasint,omitempty"`
	Highest    []uint64          `cbor:"3,keyasint,omitempty"`
}

func (wp *writePath) handleSeen(ctx context.Context, from p2p.NodeID, request seenRequest) (seenReply, error) {
	wp.witnessed.take(from) // it is about to write again
	if !sleep(ctx, seenDelay) {
		return seenReply{}, ctx.Err()
	}
	if err := wp.applier.do(ctx, barrier(make(chan error, 1))); err != nil {
		return seenReply{}, err
	}
	reply := seenReply{Ring: wp.placement.Load().ring.Digest()}
	for i, p := range wp.partitions {
		p.mu.Lock()
		most := p.vector.Max(request.Replica)
		p.mu.Unlock()
		if most > 0 {
			reply.Partitions = append(reply.Partitions, store.Partition(i))
			reply.Highest = append(reply.Highest, most)
		}
	}
	return reply, nil
}

// barrier is work without effect. It is done when everything queued before it is done.
type barrier chan error

func (b barrier) size() int64            { return 0 }
func (b barrier) add(*engineBatch) error { return nil }
func (b barrier) finish(err error)       { b <- err }
func (b barrier) wait() error            { return <-b }
