package simulation

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"grapevine/crdt"
	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/services/fanout/rules"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// followTime is the timeout of one read of the change feed, which may wait for an unreachable node.
const followTime = 5 * time.Second

// follower stores the objects that the change feed reports, reading from one node after another. It
// makes one request at a time.
type follower struct {
	w       *world
	queue   chan func()
	cursor  string
	objects map[string]string // by type and id
}

func newFollower(w *world) *follower {
	return &follower{w: w, queue: make(chan func(), queueLen), cursor: client.Beginning, objects: map[string]string{}}
}

// work performs what is queued.
func (f *follower) work() {
	for act := range f.queue {
		act()
	}
}

// read reads changes from a node until the follower has caught up, or for the duration d. It
// reports whether it has caught up.
func (f *follower) read(node int, d time.Duration) bool {
	ctx, cancel := context.WithTimeout(context.Background(), d)
	defer cancel()
	api := f.w.web.At("http://" + string(f.w.id(node))).With(client.WithToken(config.Secret{1}.OperatorToken()))
	current := false
	err := api.Changes(ctx, client.FeedOptions{After: f.cursor, Direct: true, Once: true}, func(c client.Change) error {
		current = c.Op == social.OpMark && string(c.Object) == `{"behind":0}`
		return f.take(c)
	})
	f.w.trace.event("  the follower read on node-%d: %d objects, current %t, %v", node, len(f.objects), current, err)
	return current && errors.Is(err, io.EOF)
}

func (f *follower) take(c client.Change) error {
	if c.Cursor != "" {
		f.cursor = c.Cursor
	}
	name := c.Type + " " + c.ID
	switch c.Op {
	case social.OpPut:
		f.objects[name] = string(c.Object)
	case social.OpDelete:
		delete(f.objects, name)
	case social.OpReset:
		var span social.Span
		if err := json.Unmarshal(c.Object, &span); err != nil {
			return err
		}
		maps.DeleteFunc(f.objects, func(name, _ string) bool {
			_, id, _ := strings.Cut(name, " ")
			return span.From <= id[10:14] && id[10:14] <= span.To
		})
	case social.OpMark:
	}
	return nil
}

// difference returns an object that differs between two followers, or "" if there is none.
func (f *follower) difference(o *follower) string {
	for name := range f.objects {
		if f.objects[name] != o.objects[name] {
			return fmt.Sprintf("%s is %s, and not %s", name, f.objects[name], o.objects[name])
		}
	}
	for name := range o.objects {
		if _, has := f.objects[name]; !has {
			return name + " is missing"
		}
	}
	return ""
}

// followChanges has the follower read on the n-th node.
func (w *world) followChanges(n int) {
	w.follower.queue <- func() { w.follower.read(n%len(w.peers)+1, followTime) }
}

// judgeFollower compares the follower's objects with those that a new reader gets from another
// node. They read one after the other, so fan-out must have nothing left to write.
func (w *world) judgeFollower() {
	if f := w.awaitFanout(); f != nil {
		w.trace.fail(f.invariant, "after %v without faults: %s", fanoutTime, f.detail)
		return
	}
	var up []int
	for _, p := range w.peers {
		if p.up() {
			up = append(up, p.number)
		}
	}
	whole := newFollower(w)
	if !w.follower.read(up[0], settleTime) || !whole.read(up[len(up)-1], settleTime) {
		w.trace.fail(ChangesDelivered, "a reader of changes never had everything")
		return
	}
	switch odd := w.follower.difference(whole); {
	case odd == "":
	case w.ledger.now() > 0 && w.hasRowsOfLostWrites():
		w.trace.event("  the follower starts over, since rows have outlived their write: %s", odd)
		w.follower.cursor, w.follower.objects = whole.cursor, whole.objects
	default:
		w.trace.fail(ChangesDelivered, "of what a reader of changes has, %s", odd)
	}
}

// fanoutTime is the time within which fan-out must end, even if it waits for a row that was lost.
const fanoutTime = rules.MaxPostponement + propagationTime

// awaitFanout waits until fan-out has ended. It returns the reason if it has not within fanoutTime.
func (w *world) awaitFanout() *fault {
	for deadline := time.Now().Add(fanoutTime); ; time.Sleep(settlePoll) {
		if f := w.unfinishedFanout(); f == nil || time.Now().After(deadline) {
			return f
		}
	}
}

// unfinishedFanout finds a node whose fan-out has work, or will get some with a write that it lacks.
func (w *world) unfinishedFanout() *fault {
	for _, p := range w.peers {
		if n, _ := p.running(); n != nil && !n.Fanout().Idle() {
			doubts, _, _ := n.Store().ScanIndex(context.Background(), store.IndexRange{Family: schema.FamilyInDoubt, Limit: 1})
			return &fault{LogsEmpty, fmt.Sprintf("%s has changes to review, %d to derive, or one of these rows in doubt: %v",
				p.id, int(n.Fanout().Pending()), doubts)}
		}
	}
	return w.unequalOwners()
}

// hasRowsOfLostWrites reports whether a settled cluster has a birth or a field that no version vector
// has. Only a snapshot of the feed is sure to include it.
func (w *world) hasRowsOfLostWrites() bool {
	for _, peer := range w.peers {
		for p := store.Partition(0); peer.up() && int(p) < peer.node.Store().Ring().Partitions(); p++ {
			applied, _, ok := peer.node.Store().Copy(p)
			if !ok {
				continue
			}
			found := false
			visit := func(e store.Entry) bool {
				found = slices.ContainsFunc(e.Row.Births, func(b crdt.Birth) bool { return !applied.Contains(b.Dot) }) ||
					slices.ContainsFunc(e.Row.Fields, func(f crdt.Field) bool { return !applied.Contains(f.Dot) })
				return !found
			}
			err := peer.node.Store().View(context.Background(), func(v store.View) error {
				return v.Rows(p, store.Key{}, func(store.Family) bool { return true }, visit)
			})
			if err == nil && found {
				return true
			}
		}
	}
	return false
}
