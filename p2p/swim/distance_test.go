package swim

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/go-msgpack/v2/codec"
)

// deathCount is a log that counts how often a member is declared dead.
type deathCount struct {
	slog.Handler
	atomic.Int64
}

func (*deathCount) Enabled(_ context.Context, l slog.Level) bool { return l == slog.LevelInfo }

func (d *deathCount) Handle(_ context.Context, r slog.Record) error {
	if r.Message == "member is not alive" {
		d.Add(1)
	}
	return nil
}

// cluster starts a node for each letter, at the site that the letter names, and waits until they have met.
func (w *world) cluster(sites string) (nodes []*Swim, deaths *deathCount) {
	deaths = &deathCount{Handler: slog.DiscardHandler}
	for _, site := range sites {
		nodes = append(nodes, w.start(site, func(c *Config) {
			c.Log = slog.New(deaths)
			joining(nodes...)(c)
		}))
	}
	eventually(w.t, "all see all", func() bool { return allAlive(nodes) })
	return nodes, deaths
}

const (
	farRoundTrip = 400 * time.Millisecond
	// settleTime is enough for every member of a small cluster to probe every other.
	settleTime = 10 * time.Second
)

// detect unplugs a node, and returns how long the others take to notice.
func (w *world) detect(lost *Swim, others ...*Swim) time.Duration {
	began := time.Now()
	w.unplug(lost)
	for _, s := range others {
		eventually(w.t, "the loss is noticed", func() bool { return !s.Alive(lost.cfg.Self) })
	}
	return time.Since(began)
}

func TestFarMembersAreDeclaredDeadOnlyWhenTheyAre(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		sites     string
		roundTrip time.Duration
	}{{"abc", 220 * time.Millisecond}, {"abc", farRoundTrip}, {"ab", farRoundTrip}, {"baaa", farRoundTrip}} {
		t.Run(fmt.Sprint(c.sites, "-", c.roundTrip), func(t *testing.T) {
			simulate(t, c.roundTrip, func(t *testing.T, w *world) {
				nodes, deaths := w.cluster(c.sites)
				if time.Sleep(2 * settleTime); deaths.Load() > 0 {
					t.Errorf("%d false deaths", deaths.Load())
				}
				if took := w.detect(nodes[0], nodes[1:]...); took > 8*time.Second {
					t.Errorf("a death is noticed after %v", took)
				}
			})
		})
	}
}

func TestALANDetectsALossInAboutASecond(t *testing.T) {
	simulate(t, farRoundTrip, func(t *testing.T, w *world) {
		nodes, _ := w.cluster("aaa")
		time.Sleep(settleTime)
		if took := w.detect(nodes[0], nodes[1:]...); took > 1500*time.Millisecond {
			t.Errorf("noticed after %v", took)
		}
	})
}

func TestAFarMemberAddsNoAllowanceToNearOnes(t *testing.T) {
	simulate(t, farRoundTrip, func(t *testing.T, w *world) {
		nodes, _ := w.cluster("aab")
		time.Sleep(settleTime)
		near, far := nodes[0].allowance(nodes[1].cfg.Self), nodes[0].allowance(nodes[2].cfg.Self)
		if near != 0 || far != allowedRoundTrips*farRoundTrip {
			t.Errorf("the allowances are %v and %v", near, far)
		}
	})
}

// Lost packets can make a node declare a far member dead.
func TestAFalseVerdictFromAfarIsRefutedInTime(t *testing.T) {
	simulate(t, farRoundTrip, func(t *testing.T, w *world) {
		nodes, deaths := w.cluster("aab")
		time.Sleep(settleTime)
		for _, accused := range nodes[1:] {
			var verdict []byte
			codec.NewEncoderBytes(&verdict, &codec.MsgpackHandle{}).MustEncode(map[string]any{"Incarnation": 100, "Node": accused.cfg.Self, "From": "another"})
			if _, err := nodes[2].transport.WriteTo(append([]byte{kindDead}, verdict...), nodes[0].GossipAddr()); err != nil {
				t.Fatal(err)
			}
			time.Sleep(settleTime)
		}
		if deaths.Load() > 0 || nodes[0].list.NumMembers() != 3 {
			t.Errorf("%d false deaths, %d members", deaths.Load(), nodes[0].list.NumMembers())
		}
	})
}

func TestTheTimingFollowsAChangeOfDistance(t *testing.T) {
	simulate(t, lanRoundTrip, func(t *testing.T, w *world) {
		nodes, deaths := w.cluster("abc")
		time.Sleep(settleTime)
		w.change(func() { w.roundTrip = farRoundTrip })
		time.Sleep(3 * settleTime)
		deaths.Store(0) // at first, the change looks like a crash
		if time.Sleep(settleTime); deaths.Load() > 0 || !allAlive(nodes) {
			t.Errorf("%d false deaths after the change", deaths.Load())
		}
		w.change(func() { w.roundTrip = lanRoundTrip })
		time.Sleep(settleTime)
		if took := w.detect(nodes[0], nodes[1:]...); took > 1500*time.Millisecond {
			t.Errorf("near again, a loss is noticed after %v", took)
		}
	})
}

func TestAFarNodeFindsItsSeeds(t *testing.T) {
	simulate(t, farRoundTrip, func(t *testing.T, w *world) {
		nodes, _ := w.cluster("ab")
		if got := nodes[1].Seeds(); !slices.Equal(got, []string{nodes[0].GossipAddr()}) {
			t.Errorf("the seeds are %v", got)
		}
	})
}

func TestAFarCopyIsRefusedBeforeItStarts(t *testing.T) {
	simulate(t, farRoundTrip, func(t *testing.T, w *world) {
		nodes, _ := w.cluster("aa")
		time.Sleep(settleTime)
		if err := w.start('b', copyOf(nodes[0], nodes[1])).Meet(t.Context()); !errors.Is(err, ErrIdentityInUse) {
			t.Errorf("got %v, want ErrIdentityInUse", err)
		}
	})
}
