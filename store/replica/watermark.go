package replica

import (
	"context"
	"maps"
	"sync"
	"time"

	"grapevine/p2p"
	"grapevine/store/replica/internal/stream"
	"grapevine/store/watermark"
)

// watermarkRequest asks for a node's report, and for the changes that it has not published yet.
type watermarkRequest struct {
	Since    int64           `cbor:"1,keyasint"`
	Position stream.Position `cbor:"2,keyasint"`
}

type watermarkReply struct {
	Report  watermark.Report `cbor:"1,keyasint"`
	Changes stream.Part      `cbor:"2,keyasint"`
	Epoch   uint64           `cbor:"3,keyasint,omitempty"` // of the change stream
	// Unsettled means that the peer has just noticed a failure or a return, or believes that the caller is down.
	Unsettled bool `cbor:"4,keyasint,omitempty"`
}

// Watermarks returns the watermarks of lists. They count on fan-out to call TakeLogged.
func (cs *changeStream) Watermarks() *watermark.Watermarks { return cs.watermarks }

func (cs *changeStream) handleWatermark(
	_ context.Context, from p2p.NodeID, request watermarkRequest,
) (watermarkReply, error) {
	report := cs.watermarks.Report(request.Since) // first, so that the changes include all that it reports as done
	changes, epoch := cs.publisher.After(request.Position)
	return watermarkReply{report, changes, epoch, !cs.net.isSettled() || !cs.net.alive(from)}, nil
}

// doubtTime is how long rounds do not count while a peer that is believed alive fails them. A failure is noticed by
// then, even if the peer is only silent: that takes a call that times out, and three seconds of probes for a relay.
const doubtTime = readAttempt + 4*time.Second

// silenceTime is how long a peer that has not sent its report in time is not asked. One that refuses, as while it
// starts, is asked again in the next round, since it may have taken on work by then.
const silenceTime = 2 * time.Second

// maxSettleTime is how long after the loss of a peer its last writes are waited for.
const maxSettleTime = 6 * time.Second

func (rp *readPath) runWatermarks() {
	type times = map[p2p.NodeID]time.Time
	peers := &reporters{changeStream: rp.stream, awaitListed: rp.awaitListed, silent: times{}, doubted: times{}}
	rp.stream.watermarks.Run(rp.ctx, peers)
}

// reporters implements watermark.Cluster.
type reporters struct {
	*changeStream
	awaitListed func(context.Context) bool
	settled     time.Time // the last loss of a peer for which that has been called

	mu     sync.Mutex
	silent map[p2p.NodeID]time.Time
	// doubted has the peers whose last answer was missing or unsettled, with the time of the first such.
	doubted map[p2p.NodeID]time.Time
}

// Peers includes edge nodes, since they choose IDs too.
func (r *reporters) Peers() (peers []watermark.Peer) {
	r.mu.Lock()
	defer r.mu.Unlock()
	maps.DeleteFunc(r.silent, func(_ p2p.NodeID, since time.Time) bool { return time.Since(since) >= silenceTime })
	maps.DeleteFunc(r.doubted, func(peer p2p.NodeID, _ time.Time) bool { return !r.net.alive(peer) })
	place := r.Ring()
	for _, m := range r.cfg.Members.Members() {
		if place != nil && m.ID != r.cfg.Self && r.net.alive(m.ID) && r.silent[m.ID].IsZero() {
			distant := m.Edge || r.cfg.Edge || place.Zone(m.ID) != r.cfg.Zone
			peers = append(peers, watermark.Peer{ID: m.ID, Distant: distant})
		}
	}
	return peers
}

// IsSettled waits until the writes that a lost peer had sent to only one owner are listed. Those of a split leave a
// hole instead.
func (r *reporters) IsSettled() bool {
	if lost := r.net.outages.lastLoss(); r.net.isSettled() && lost.After(r.settled) {
		ctx, cancel := context.WithDeadline(r.ctx, lost.Add(maxSettleTime))
		defer cancel()
		repeatUntil(ctx, func() bool { return ctx.Err() != nil || r.watermarks.MayBeSplit() || r.awaitListed(ctx) })
		r.settled = lost
	}
	return r.net.isSettled() && !r.net.outages.lastLoss().After(r.settled)
}

func (r *reporters) Ask(ctx context.Context, peer p2p.NodeID, since int64) (watermark.Report, error) {
	var reply watermarkReply
	began, request := time.Now(), watermarkRequest{since, r.subscriber.Position(peer)}
	err := r.net.attempt(ctx, peer, protoWatermark, request, &reply)
	if err == nil {
		r.subscriber.CatchUp(peer, reply.Changes, reply.Epoch)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if err == nil && !reply.Unsettled {
		delete(r.doubted, peer)
		return reply.Report, nil
	}
	if r.doubted[peer].IsZero() {
		r.doubted[peer] = began
	}
	if time.Since(r.doubted[peer]) < doubtTime {
		return watermark.Report{}, watermark.ErrUnsettled
	}
	if err != nil && time.Since(began) >= readAttempt {
		r.silent[peer] = time.Now()
	}
	return reply.Report, err
}
