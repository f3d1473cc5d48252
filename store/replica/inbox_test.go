package replica

import (
	"context"
	"log/slog"
	"slices"
	"testing"
	"testing/synctest"

	"grapevine/p2p"
	"grapevine/p2p/relay"
)

// halfReachable is a transport that cannot open a connection to one peer.
type halfReachable struct {
	p2p.Transport
	unreachable p2p.NodeID
	sent        chan []byte
}

func (halfReachable) Handle(string, p2p.Handler) {}

func (t halfReachable) Send(ctx context.Context, to p2p.NodeID, _ string, message []byte) error {
	if to == t.unreachable {
		<-ctx.Done()
		return ctx.Err()
	}
	t.sent <- message
	return nil
}

// TestUnreachableCoordinatorDoesNotDelayOtherAcks checks that acknowledgements to such a
// coordinator do not delay others. Its batches still arrive through other peers.
func TestUnreachableCoordinatorDoesNotDelayOtherAcks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sent := make(chan []byte, 10)
		links := relay.New(relay.Config{Transport: halfReachable{unreachable: "dark", sent: sent}})
		b := &base{log: slog.New(slog.DiscardHandler)}
		rep := newReplicator(b, &network{base: b, links: links})
		ap := &applier{base: b, replicator: rep, acks: acks{}}
		ap.ctx, ap.cancel = context.WithCancel(t.Context())
		for number := range uint64(3) {
			ap.acks.add(ackTo{peer: "dark"}, number)
			ap.acks.add(ackTo{peer: "bright"}, number)
			ap.flushAcks()
			synctest.Wait()
			if want := []byte{bundlePatient, 10, ackMark, ackCopy, 0, 0, 0, 0, 0, 0, 0, byte(number)}; !slices.Equal(<-sent, want) {
				t.Errorf("acknowledgement %d is another", number)
			}
		}
		if waiting := len(rep.senders.queues["dark"].queue); waiting != 2 {
			t.Errorf("%d messages wait for the other, want what came while the first was under way", waiting)
		}
		ap.cancel()
		ap.done.Wait()
	})
}
