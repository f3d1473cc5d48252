package clock_test

import (
	"cmp"
	"log/slog"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/node/apitypes"
	"grapevine/node/clock"
	"grapevine/p2p"
	"grapevine/p2p/simnet"
)

const year = 365 * 24 * time.Hour

type node struct {
	*clock.Clock
	skew atomic.Int64
}

// cluster starts nodes in turn, with system clocks that are ahead by skews. Each has saved the true time.
func cluster(t *testing.T, skews ...time.Duration) (*simnet.Network, []*node) {
	return partOfCluster(t, len(skews), skews...)
}

// partOfCluster is like cluster, for a ring whose other nodes are down.
func partOfCluster(t *testing.T, nodes int, skews ...time.Duration) (*simnet.Network, []*node) {
	net, all := simnet.New(simnet.Options{Seed: 1, MaxDelay: 2 * time.Millisecond}), make([]*node, len(skews))
	var running sync.WaitGroup
	t.Cleanup(func() { running.Wait(); net.Close() })
	for i, skew := range skews {
		n, link := new(node), net.Join(p2p.NodeID(strconv.Itoa(i)), p2p.Addrs{})
		n.skew.Store(int64(skew))
		n.Clock = clock.Start(t.Context(), clock.Config{
			Transport: link.Transport(), Members: link.Members(), Log: slog.New(slog.DiscardHandler), Saved: time.Now(), Save: func(time.Time) error { return nil },
			System: func() time.Time { return time.Now().Add(time.Duration(n.skew.Load())) },
		})
		running.Go(func() { n.Run(t.Context(), func() int { return nodes }) })
		all[i] = n
	}
	return net, all
}

// expect checks how far a node's time is ahead, and the severity of its problem.
func (n *node) expect(t *testing.T, ahead time.Duration, severity string) {
	t.Helper()
	problem := cmp.Or(n.Problem(), &apitypes.HealthProblem{})
	if got := time.Until(n.Now()); (got-ahead).Abs() > 5*time.Millisecond || problem.Severity != severity {
		t.Errorf("the time is %s ahead, with %+v; want %s, and the severity %q", got, problem, ahead, severity)
	}
}

func TestOneWrongClockChangesNoTime(t *testing.T) {
	for skew, severity := range map[time.Duration]string{55 * time.Second: "", -55 * time.Second: "", 2 * time.Hour: apitypes.HealthFailing, -year: apitypes.HealthFailing} {
		for _, nodes := range []int{2, 3, 9} {
			synctest.Test(t, func(t *testing.T) {
				_, all := cluster(t, append(make([]time.Duration, nodes-1), skew)...)
				first, last := all[0], all[nodes-1]
				last.expect(t, 0, severity) // from its start
				last.skew.Store(0)
				time.Sleep(3 * time.Second)
				first.skew.Store(int64(skew))
				for _, wait := range []time.Duration{3 * time.Second, 2 * clock.JumpDelay} {
					time.Sleep(wait)
					first.expect(t, 0, severity)
					last.expect(t, 0, "")
				}
			})
		}
	}
}

func TestTheWrongClockMayBeTheFirstToStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, all := cluster(t, year, 0, 0)
		all[1].expect(t, 0, "")
		time.Sleep(3 * time.Second)
		all[0].expect(t, 0, apitypes.HealthFailing)
	})
}

func TestAWrongClockThatStartsFirstDoesNotRuleWhileOthersAreStillDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, all := partOfCluster(t, 5, time.Hour, 0)
		time.Sleep(3 * time.Second)
		for _, n := range all {
			n.expect(t, time.Hour, apitypes.HealthFailing)
		}
		all[0].skew.Store(0)
		time.Sleep(3 * time.Second)
		for _, n := range all {
			n.expect(t, 0, "")
		}
	})
	synctest.Test(t, func(t *testing.T) {
		_, all := partOfCluster(t, 7, time.Hour, 0, 0)
		time.Sleep(3 * time.Second)
		for i, severity := range []string{apitypes.HealthFailing, "", ""} {
			all[i].expect(t, 0, severity)
		}
	})
}

func TestOfTwoNodesTheOneWhoseClockWentBackIsWrong(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, all := cluster(t, -2*time.Hour, 0)
		all[1].expect(t, 0, "") // from its start
		time.Sleep(3 * time.Second)
		all[0].expect(t, 0, apitypes.HealthFailing)
		all[1].expect(t, 0, "")
	})
}

func TestTwoNodesBlameNeitherClockAndFollowThemOnceTheyAgree(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, all := cluster(t, 2*time.Hour, 0)
		time.Sleep(time.Minute)
		if p := all[1].Problem(); p == nil || !strings.Contains(p.What, "either may be wrong") {
			t.Errorf("the problem is %+v", p)
		}
		all[0].skew.Store(0)
		time.Sleep(3 * time.Second)
		all[0].expect(t, 0, "")
		all[1].expect(t, 0, "")
	})
}

func TestTheSidesOfASplitKeepTheirCommonTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net, all := cluster(t, 0, 0, -30*time.Second, 30*time.Second, 50*time.Second)
		time.Sleep(5 * time.Second)
		net.Partition([]p2p.NodeID{"0", "1", "2"}, []p2p.NodeID{"3", "4"})
		time.Sleep(2 * clock.JumpDelay)
		for _, n := range all {
			n.expect(t, 0, "")
		}
	})
}

func TestAJumpOfAllClocksStopsNoNodeAndIsBelievedIfItLasts(t *testing.T) {
	for _, nodes := range []int{1, 5} {
		synctest.Test(t, func(t *testing.T) {
			_, all := cluster(t, make([]time.Duration, nodes)...)
			for _, n := range all {
				n.skew.Store(int64(year))
			}
			time.Sleep(clock.JumpDelay - time.Second)
			all[0].expect(t, 0, apitypes.HealthDegraded)
			time.Sleep(5 * time.Second)
			all[0].expect(t, year, "")
		})
	}
}

func TestALoneNodeThatStartsMuchLaterDelaysExpiry(t *testing.T) {
	for skew, wait := range map[time.Duration]time.Duration{0: 2 * time.Second, year: time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			_, all := cluster(t, year)
			n := all[0]
			time.Sleep(time.Minute)
			if n.expect(t, year, apitypes.HealthDegraded); !n.IsDoubted() || !n.Earliest().Equal(time.Now()) {
				t.Errorf("the earliest time is %s", n.Earliest())
			}
			n.skew.Store(int64(skew))
			time.Sleep(wait)
			if n.expect(t, skew, ""); !n.Earliest().Equal(n.Now()) {
				t.Errorf("the earliest time is still %s", n.Earliest())
			}
		})
	}
}

func TestASmallCorrectionNeverTurnsTheTimeBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, all := cluster(t, 0)
		all[0].skew.Store(int64(-20 * time.Second))
		for range 450 {
			before := all[0].Now()
			if time.Sleep(100 * time.Millisecond); !all[0].Now().After(before) {
				t.Fatalf("%s follows %s", all[0].Now(), before)
			}
		}
		all[0].expect(t, -20*time.Second, "")
	})
}
