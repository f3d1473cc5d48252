package replica_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"grapevine/p2p/simnet"
	"grapevine/store"
)

// spreadWrites is the number of writes of acrossRing.
const spreadWrites = 64

func spreadKey(i int, sort string) store.Key { return key(i*1024, sort) }

// acrossRing returns writes to slots all over the ring.
func acrossRing(write func(store.Key) store.Write, sort string) (ws []store.Write) {
	for i := range spreadWrites {
		ws = append(ws, write(spreadKey(i, sort)))
	}
	return ws
}

func putV(k store.Key) store.Write { return put(k, "v") }

// writeMany makes writes through the first node, and returns their results and how long each took.
func (c *cluster) writeMany(ws []store.Write) (errs []error, took []time.Duration) {
	errs, took = make([]error, len(ws)), make([]time.Duration, len(ws))
	for i := range errs {
		errs[i] = errors.New("no result")
	}
	began := time.Now()
	c.on(id(0)).WriteMany(c.t.Context(), ws, false, func(i int, err error) { errs[i], took[i] = err, time.Since(began) })
	return errs, took
}

func (c *cluster) mustWriteMany(ws []store.Write) {
	c.t.Helper()
	if errs, _ := c.writeMany(ws); errors.Join(errs...) != nil {
		c.t.Fatal(errors.Join(errs...))
	}
}

// expectAcrossRing checks that the rows of acrossRing exist, or that none does.
func (c *cluster) expectAcrossRing(sort string, exist bool) {
	c.t.Helper()
	c.settle()
	for i := range spreadWrites {
		if row, err := c.on(id(0)).Get(c.t.Context(), spreadKey(i, sort)); row.Exists() != exist || len(row.Births) > 1 {
			c.t.Errorf("row %d: %+v, %v", i, row, err)
		}
	}
}

// messages returns how many messages were sent with protocols that begin with one of the prefixes.
func (c *cluster) messages(prefixes ...string) (n int64) {
	for flow, volume := range c.net.Traffic() {
		if slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(flow.Protocol, p) }) {
			n += volume.Messages
		}
	}
	return n
}

func TestBackgroundWritesAreBatchedPerPeer(t *testing.T) {
	t.Parallel()
	const nodes, calls = 6, 60
	simulateBits(t, 6, nodes, simnet.Options{MinDelay: 100 * time.Microsecond, MaxDelay: 100 * time.Microsecond}, func(c *cluster) {
		c.net.ResetTraffic()
		for call := range calls {
			c.mustWriteMany(acrossRing(putV, fmt.Sprint(call)))
			c.mustWriteMany(acrossRing(remove, fmt.Sprint(call))) // removes rows that some owners have not received yet
		}
		requests, bundles := c.messages("replica/write")/(2*calls), c.messages("replica/bundle")/(2*calls)
		if requests > 2*(nodes-3) || bundles > 2*nodes*(nodes-1) || c.messages("replica/push") > 0 {
			t.Errorf("%d writes take %d messages to coordinators and %d bundles: %v", spreadWrites, requests, bundles, c.net.Traffic())
		}
		c.expectAcrossRing(fmt.Sprint(calls-1), false)
	})
}

func TestRejectedBackgroundWriteDoesNotFailOthers(t *testing.T) {
	t.Parallel()
	simulate(t, 5, lan, func(c *cluster) {
		c.mustWriteMany(acrossRing(putV, "taken"))
		c.settle()
		claim := func(k store.Key) store.Write {
			return store.Write{Mutations: []store.Mutation{{Key: k, Op: store.Put, If: store.IfAbsent}}}
		}
		errs, _ := c.writeMany(slices.Concat(acrossRing(claim, "taken"), acrossRing(claim, "free"), []store.Write{{}}))
		for i, err := range errs[:spreadWrites] {
			if !errors.Is(err, store.ErrExists) || errs[spreadWrites+i] != nil {
				t.Errorf("slot %d: %v for a taken key, %v for a free one", i, err, errs[spreadWrites+i])
			}
		}
		if errs[len(errs)-1] == nil {
			t.Error("an empty write was accepted")
		}
		c.expectAcrossRing("free", true)
	})
}

func TestBackgroundWritesAvoidFailedPeer(t *testing.T) {
	t.Parallel()
	for name, harm := range map[string]func(*cluster){
		"crashed": func(c *cluster) { c.crash(id(1)) },
		"silent":  func(c *cluster) { c.net.Sever(id(0), id(1)) },
	} {
		simulate(t, 5, lan, func(c *cluster) {
			c.mustWriteMany(acrossRing(putV, "before"))
			harm(c)
			errs, took := c.writeMany(acrossRing(putV, "meanwhile"))
			for i, err := range errs {
				if err != nil && !errors.Is(err, store.ErrUncertain) || err == nil && took[i] > 1500*time.Millisecond {
					t.Errorf("%s: write %d: %v after %s", name, i, err, took[i])
				}
			}
			if errs, took = c.writeMany(acrossRing(putV, "after")); errors.Join(errs...) != nil || slices.Max(took) > time.Second {
				t.Errorf("%s: later writes took %s: %v", name, slices.Max(took), errors.Join(errs...))
			}
		})
	}
}
