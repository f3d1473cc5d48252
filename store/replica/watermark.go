package replica

import (
	"context"
	"errors"
	"sync"
	"time"

	"grapevine/p2p"
	"grapevine/store/replica/internal/stream"
	"grapevine/store/replica/internal/wire"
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
}

// Watermarks returns the watermarks of lists. They count on fan-out to call TakeLogged.
func (cs *changeStream) Watermarks() *watermark.Watermarks { return cs.watermarks }

func (cs *changeStream) handleWatermark(
	_ context.Context, _ p2p.NodeID, request watermarkRequest,
) (watermarkReply, error) {
	report := cs.watermarks.Report(request.Since) // first, so that the changes include all that it reports as done
	return watermarkReply{report, cs.publisher.After(request.Position)}, nil
}

// silenceTime is how long a peer that has not sent its report in time, or is not serving, is not asked.
const silenceTime = 2 * time.Second

// runWatermarks asks all reachable peers in each round, since edge nodes choose IDs too.
func (cs *changeStream) runWatermarks() {
	var mu sync.Mutex
	silent := map[p2p.NodeID]time.Time{}
	cs.watermarks.Run(cs.ctx, func(ctx context.Context, since int64) (round watermark.Round) {
		var calls sync.WaitGroup
		defer calls.Wait()
		mu.Lock()
		defer mu.Unlock()
		place := cs.Ring()
		for _, m := range cs.cfg.Members.Members() {
			if place == nil || m.ID == cs.cfg.Self || !cs.net.alive(m.ID) || time.Since(silent[m.ID]) < silenceTime {
				continue
			}
			round.CrossesZones = round.CrossesZones || m.Edge || cs.cfg.Edge || place.Zone(m.ID) != cs.cfg.Zone
			calls.Go(func() {
				began := time.Now()
				report, err := cs.askReport(ctx, m.ID, since)
				mu.Lock()
				defer mu.Unlock()
				if delete(silent, m.ID); err == nil {
					round.Reports = append(round.Reports, report)
				} else if time.Since(began) >= readAttempt || errors.Is(err, wire.ErrNotServing) {
					silent[m.ID] = time.Now()
				}
			})
		}
		return round
	})
}

func (cs *changeStream) askReport(ctx context.Context, peer p2p.NodeID, since int64) (watermark.Report, error) {
	var reply watermarkReply
	request := watermarkRequest{since, cs.subscriber.Position(peer)}
	err := cs.net.attempt(ctx, peer, protoWatermark, request, &reply)
	if err == nil && cs.subscriber.Follows(peer) {
		_, err = cs.subscriber.HandleDeliver(ctx, peer, reply.Changes)
	}
	return reply.Report, err
}
