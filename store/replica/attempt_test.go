package replica

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/p2p"
	"grapevine/store"
)

type eagerRouter struct{ Router }

func (eagerRouter) HedgeAfter(Op) time.Duration { return time.Millisecond }
func (eagerRouter) Again() bool                 { return true }

// The error of one peer would reach a client as an internal error, and fail a page that could be partial.
func TestAHedgedReadThatFailsTwiceHasTheErrorOfItsFallback(t *testing.T) {
	failAfter := func(d time.Duration, err error) func(context.Context) (int, error) {
		return func(context.Context) (int, error) {
			time.Sleep(d)
			return 0, err
		}
	}
	synctest.Test(t, func(t *testing.T) {
		nw := &network{base: &base{ctx: t.Context(), cfg: Config{Router: eagerRouter{}}}}
		for _, peerTakes := range []time.Duration{time.Second, 3 * time.Second} {
			peer, fallback := failAfter(peerTakes, p2p.ErrUnreachable), failAfter(2*time.Second, store.ErrUnavailable)
			if _, _, err := hedge(t.Context(), nw, OpRead, peer, fallback); !errors.Is(err, store.ErrUnavailable) {
				t.Errorf("the peer fails after %s: got %v", peerTakes, err)
			}
		}
	})
}
