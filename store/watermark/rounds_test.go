package watermark

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/p2p"
)

// scene is a node and its peers, whose IDs are their numbers. It implements Cluster.
type scene struct {
	*Watermarks
	t      *testing.T
	others []*Tracker
	tasks  sync.WaitGroup
	delay  atomic.Int64 // of a call, beyond the usual, in nanoseconds

	isUnsettled atomic.Bool

	mu    sync.Mutex
	asked []int
}

const (
	oneWay = 250 * time.Microsecond
	period = 200 * time.Millisecond
)

func withPeers(t *testing.T, n int, test func(*scene)) {
	synctest.Test(t, func(t *testing.T) {
		s := &scene{Watermarks: New(time.Now), t: t}
		for range n {
			s.others = append(s.others, NewTracker(time.Now))
		}
		go s.Run(t.Context(), s)
		defer s.tasks.Wait()
		time.Sleep(time.Minute)
		test(s)
		time.Sleep(2 * Horizon) // until the last round has ended
	})
}

func nameOf(peer int) p2p.NodeID { return p2p.NodeID(rune('0' + peer)) }

func (s *scene) Peers() (peers []Peer) {
	for i := range s.others {
		peers = append(peers, Peer{ID: nameOf(i)})
	}
	return peers
}

func (s *scene) IsSettled() bool { return !s.isUnsettled.Load() }

func (s *scene) Ask(_ context.Context, peer p2p.NodeID, since int64) (Report, error) {
	i := int(peer[0] - '0')
	s.mu.Lock()
	s.asked = append(s.asked, i)
	s.mu.Unlock()
	time.Sleep(oneWay + time.Duration(s.delay.Load()))
	defer time.Sleep(oneWay)
	return s.others[i].Report(since), nil
}

// publish sends the updates of some peers.
func (s *scene) publish(next time.Duration, peers ...int) {
	for _, i := range peers {
		u := s.others[i].Update()
		u.Next = next
		s.Heard(nameOf(i), u)
	}
}

// exhaust makes the node so busy that it asks no peer whose update is expected, for some seconds.
func (s *scene) exhaust() {
	s.Watermarks.mu.Lock()
	defer s.Watermarks.mu.Unlock()
	for range 2 {
		s.budget.usual.ReserveN(time.Now(), callBurst)
		s.budget.early.ReserveN(time.Now(), callBurst)
	}
}

// expectWait checks how long a reader that requires an item waits, to the millisecond, and whom the node asks.
func (s *scene) expectWait(item time.Time, want time.Duration, asked ...int) {
	s.t.Helper()
	began := time.Now()
	if mark := s.Await(s.t.Context(), Posts, item, true); !mark.After(item) {
		s.t.Errorf("the watermark is %s below the item", item.Sub(mark))
	}
	if took := time.Since(began).Truncate(time.Millisecond); took != want {
		s.t.Errorf("the reader waits for %s, want %s", took, want)
	}
	s.expectAsked(asked...)
}

func (s *scene) expectAsked(want ...int) {
	s.t.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	if slices.Sort(s.asked); !slices.Equal(s.asked, want) {
		s.t.Errorf("the node asks %v, want %v", s.asked, want)
	}
	s.asked = nil
}

func TestOnlyPeersThatHaveNotReportedSinceAnItemAreAsked(t *testing.T) {
	withPeers(t, 4, func(s *scene) {
		s.publish(0, 0)
		item := time.Now()
		time.Sleep(20 * time.Millisecond)
		s.publish(0, 1, 3)
		s.expectWait(item, 0, 0, 2)
	})
}

func TestAPeerIsAskedIfItsReportPrecedesTheEndOfAnEarlierWrite(t *testing.T) {
	withPeers(t, 3, func(s *scene) {
		write, item := s.others[0].Begin(Writing), time.Now()
		time.Sleep(20 * time.Millisecond)
		s.publish(0, 1)
		time.Sleep(20 * time.Millisecond)
		write.End()
		time.Sleep(20 * time.Millisecond)
		s.publish(0, 0, 2)
		s.expectWait(item, 0, 1)
	})
}

func TestABusyNodeWaitsForTheUpdatesOfBusyPeers(t *testing.T) {
	withPeers(t, 3, func(s *scene) {
		s.exhaust()
		s.publish(period, 0, 1)
		time.AfterFunc(period, func() { s.publish(period, 0, 1) })
		time.Sleep(period / 2)
		s.expectWait(time.Now().Add(-period/4), period/2, 2)
	})
}

func TestABusyPeerIsAskedOnceItsUpdateIsOverdue(t *testing.T) {
	withPeers(t, 2, func(s *scene) {
		s.exhaust()
		s.publish(period, 0, 1)
		time.AfterFunc(period, func() { s.publish(period, 0) })
		s.expectWait(time.Now(), period+maxLateness, 1)
	})
}

func TestAQuietNodeDoesNotWaitForUpdates(t *testing.T) {
	withPeers(t, 2, func(s *scene) {
		s.publish(period, 0, 1)
		s.expectWait(time.Now(), time.Millisecond, 0, 1)
	})
}

func TestANodeAsksNobodyOnceItsReadersAreServed(t *testing.T) {
	withPeers(t, 2, func(s *scene) {
		s.exhaust()
		item := time.Now()
		time.Sleep(time.Millisecond)
		s.Await(s.t.Context(), Notifications, item, false)
		for range 100 {
			time.Sleep(period)
			s.publish(0, 0)
		}
		s.expectAsked(0, 1)
	})
}

func TestAPeerWhoseClockIsAheadDoesNotVouchForTheFuture(t *testing.T) {
	withPeers(t, 2, func(s *scene) {
		s.others[0] = NewTracker(func() time.Time { return time.Now().Add(time.Second) })
		for range 2 { // neither by an update nor by its last reply
			s.publish(0, 0)
			item := time.Now()
			time.Sleep(period)
			s.publish(0, 1)
			s.expectWait(item, 0, 0)
		}
	})
}

func TestWorkInALostUpdateStillHoldsTheWatermarkBack(t *testing.T) {
	withPeers(t, 2, func(s *scene) {
		s.exhaust()
		s.publish(time.Second, 0, 1)
		time.Sleep(period)
		write, item := s.others[0].Begin(Writing), time.Now()
		time.Sleep(period)
		defer s.others[1].Begin(Replicating).End()
		time.Sleep(time.Millisecond)
		write.End()
		s.others[0].Update()
		time.Sleep(period)
		s.publish(time.Second, 0, 1)
		s.Await(s.t.Context(), Posts, item, false)
		synctest.Wait()
		if mark := s.Current(Posts); mark.After(item) {
			t.Errorf("the watermark is %s above an item that is being replicated", mark.Sub(item))
		}
	})
}

// Items move from node to node, while the peers' updates are lost, late and repeated, and readers cause rounds.
func TestNoItemArrivesBelowAWatermarkWhateverHappensToUpdates(t *testing.T) {
	const busyTime = 5 * time.Second
	for seed := range uint64(40) {
		t.Run(fmt.Sprint("seed-", seed), func(t *testing.T) {
			withPeers(t, 3, func(s *scene) {
				end := time.Now().Add(busyTime)
				if seed%2 == 0 {
					s.exhaust()
				}
				for i := range uint64(50) {
					s.tasks.Go(func() {
						rng := rand.New(rand.NewPCG(seed, i))
						pause(rng, busyTime)
						nodes := append(slices.Clone(s.others), s.Tracker)
						moveItem(s.t, rng, nodes, func(d Depth) int64 { return s.Current(d).UnixMicro() })
					})
				}
				for i := range s.others {
					s.tasks.Go(func() { s.publishBadly(i, rand.New(rand.NewPCG(seed, uint64(100+i))), end) })
				}
				for rng := rand.New(rand.NewPCG(seed, 99)); time.Now().Before(end); pause(rng, period) {
					item, required := time.Now(), rng.IntN(4) == 0
					if mark := s.Await(s.t.Context(), Depth(rng.IntN(3)), item, required); required && !mark.After(item) {
						s.t.Error("a reader that requires an item has waited in vain")
					}
				}
			})
		})
	}
}

// publishBadly sends a peer's updates until a time. Each arrives up to twice, and some are late.
func (s *scene) publishBadly(peer int, rng *rand.Rand, end time.Time) {
	for ; time.Now().Before(end); pause(rng, period/2) {
		u := s.others[peer].Update()
		u.Next = period
		for range rng.IntN(3) {
			delay := time.Duration(rng.Int64N(int64(period)) * rng.Int64N(2))
			s.tasks.Go(func() {
				time.Sleep(delay)
				s.Heard(nameOf(peer), u)
			})
		}
	}
}

// If it got the item earlier, an app would poll from there, and miss the older one.
func TestAReaderWaitsForASlowWriteBelowTheItemThatItRequires(t *testing.T) {
	withPeers(t, 1, func(s *scene) {
		write, item := s.others[0].Begin(Writing), time.Now()
		time.AfterFunc(8*time.Second, write.End)
		if mark := s.Await(s.t.Context(), Posts, item, true); !mark.After(item) {
			t.Errorf("the reader gave up after %s", time.Since(item))
		}
	})
}

func TestAReaderWaitsUntilTheClusterHasSettled(t *testing.T) {
	withPeers(t, 1, func(s *scene) {
		s.isUnsettled.Store(true)
		item := time.Now()
		time.AfterFunc(3*time.Second, func() { s.isUnsettled.Store(false) })
		if mark := s.Await(s.t.Context(), Posts, item, false); !mark.After(item) || time.Since(item) < 3*time.Second {
			t.Errorf("after %s the watermark is %s above the item", time.Since(item), mark.Sub(item))
		}
	})
}

func TestAReaderBehindAWriteThatNeverEndsHasTimeLeftForItsPage(t *testing.T) {
	withPeers(t, 1, func(s *scene) {
		s.others[0].Begin(Writing)
		cursor := time.Now()
		time.Sleep(time.Second)
		s.others[0].Begin(Writing)
		item := time.Now()
		s.Await(s.t.Context(), Posts, cursor, true)
		s.Await(s.t.Context(), Posts, item, true)
		if took := time.Since(item).Truncate(time.Second); took != 9*time.Second {
			t.Errorf("the reader waits for %s in all", took)
		}
	})
}

// Nobody has read lately, so nothing is known of a write that has taken longer than usual.
func TestAWatermarkIsNotAssumedAboveTheSlowWriteOfANearPeer(t *testing.T) {
	for name, read := range map[string]func(*scene){
		"the peer answers slowly": func(s *scene) {
			s.delay.Store(int64(2 * shortWait))
			s.Await(s.t.Context(), Posts, time.Now(), false)
		},
		"the reader gives up": func(s *scene) {
			ctx, cancel := context.WithTimeout(s.t.Context(), oneWay)
			defer cancel()
			s.Await(ctx, Posts, time.Now(), false)
		},
		"an item is dated in the future": func(s *scene) {
			s.Await(s.t.Context(), Posts, time.Now().Add(time.Minute), false)
		},
	} {
		t.Run(name, func(t *testing.T) {
			withPeers(t, 1, func(s *scene) {
				item := time.Now()
				defer s.others[0].Begin(Writing).End()
				time.Sleep(3 * usualDelay)
				read(s)
				if mark := s.Current(Posts); mark.After(item) {
					t.Errorf("the watermark is %s above an item that is being written", mark.Sub(item))
				}
			})
		})
	}
}

func TestTheFirstReaderAfterAPauseGetsACurrentWatermark(t *testing.T) {
	for _, delay := range []time.Duration{0, 2 * shortWait} {
		for _, ahead := range []time.Duration{0, time.Minute} {
			withPeers(t, 1, func(s *scene) {
				s.delay.Store(int64(delay))
				began := time.Now()
				mark := s.Await(s.t.Context(), Posts, began.Add(ahead), false)
				if took := time.Since(began); mark.Before(began) || took > delay+2*time.Millisecond {
					t.Errorf("after %s, the watermark is %s behind", took, began.Sub(mark))
				}
			})
		}
	}
}
