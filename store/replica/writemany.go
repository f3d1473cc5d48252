package replica

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"grapevine/crdt/causal"
	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/replica/internal/wire"
)

const (
	// maxGroupBytes is the maximum estimated size of the writes in one request.
	maxGroupBytes = 2 * store.MaxWrite
	// singleWriters is the maximum concurrency for the writes of a writeGroup that are made
	// individually.
	singleWriters = 64
	// detectionTime is about how long the failure detector takes.
	detectionTime = 1500 * time.Millisecond
)

// writeGroup holds the writes of one WriteMany call that go to one coordinator or, if node is "",
// that are made individually.
type writeGroup struct {
	node   p2p.NodeID
	writes []store.Write
	places []int // indexes of the writes in the call
	bytes  int
}

// WriteMany implements store.Rows. A write that its coordinator has certainly not applied is
// repeated with Write, which tries the other owners and keeps hints.
func (wp *writePath) WriteMany(ctx context.Context, ws []store.Write, urgent bool, done func(int, error)) {
	var all sync.WaitGroup
	defer all.Wait()
	for _, c := range wp.groupWrites(ws) {
		all.Go(func() {
			applied, err := wp.writeAt(ctx, c, urgent)
			singles, _ := groupWithLimit(ctx, singleWriters)
			for i, w := range c.writes {
				if err != nil || applied != nil && applied[i] {
					done(c.places[i], err)
					continue
				}
				singles.Go(func() error {
					w.Independent, w.Wait = true, store.WaitCopies
					_, err := wp.Write(ctx, w)
					done(c.places[i], err)
					return nil
				})
			}
			_ = singles.Wait() // its functions return no errors
		})
	}
}

// groupWrites divides writes among their coordinators.
func (wp *writePath) groupWrites(ws []store.Write) (all []*writeGroup) {
	coordinator, open := wp.coordinators(), map[p2p.NodeID]*writeGroup{}
	for i, w := range ws {
		var node p2p.NodeID
		for j := range w.Mutations {
			w.Mutations[j].OnlySeen = w.Mutations[j].Op == store.Remove
		}
		p, size, err := wp.admit(&w)
		if err == nil && !w.Serial {
			node = coordinator(p)
		}
		c := open[node]
		if c == nil || c.bytes+size > maxGroupBytes {
			c = &writeGroup{node: node}
			open[node], all = c, append(all, c)
		}
		c.writes, c.places, c.bytes = append(c.writes, w), append(c.places, i), c.bytes+size
	}
	return all
}

// coordinators returns a function that chooses the coordinator of a partition: this node if it can,
// else the first healthy owner that follows it in id order, else "". As a result, a few peers get
// all writes, each node prefers different ones, and a removal goes to the owner that coordinated
// the put.
func (wp *writePath) coordinators() func(store.Partition) p2p.NodeID {
	place, now := wp.placement.Load(), time.Now()
	if place == nil {
		return func(store.Partition) p2p.NodeID { return "" }
	}
	order := slices.DeleteFunc(slices.Clone(place.owners), func(node p2p.NodeID) bool {
		return !wp.net.alive(node) || wp.replicator.senders.failedLately(node, now) || wp.cfg.Router.Ejected(OpWrite, node)
	})
	return func(p store.Partition) p2p.NodeID {
		if wp.copies.serves(p) {
			return wp.cfg.Self
		}
		return place.firstOwner(p, order, func(node p2p.NodeID) bool { return !wp.net.refusals.recent(node, p, now) })
	}
}

// writeAt sends the writes of a writeGroup to their coordinator, and reports which were applied;
// nil means none. After an error, any of them may have been applied.
func (wp *writePath) writeAt(ctx context.Context, c *writeGroup, urgent bool) (applied []bool, err error) {
	switch c.node {
	case "":
		return nil, nil
	case wp.cfg.Self:
		return wp.writeManyHere(ctx, c.writes, urgent)
	}
	within, cancel := context.WithTimeout(ctx, writeAttempt)
	defer cancel()
	defer time.AfterFunc(detectionTime, func() {
		if !wp.net.alive(c.node) || wp.replicator.senders.failedLately(c.node, time.Now()) {
			cancel()
		}
	}).Stop()
	err = wp.net.call(within, c.node, protoWrites, encodeWrites(c.writes, urgent), &applied)
	switch {
	case err == nil && len(applied) == len(c.writes):
		return applied, nil
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case errors.Is(err, p2p.ErrTooLarge), retryable(err) && !interrupted(err):
		for _, w := range c.writes {
			wp.net.refusals.note(c.node, wp.partitionOf(w.Mutations[0].Key.Slot), time.Now())
		}
		return nil, nil
	}
	wp.replicator.senders.failed(c.node, time.Now())
	return nil, store.ErrUncertain // as in writeRemote, no other owner may be tried
}

// writeManyHere coordinates writes, and reports which it has applied. It queues all before it waits
// for the first, so that they share a commit and their messages. It fails if one of them is not confirmed.
func (wp *writePath) writeManyHere(ctx context.Context, ws []store.Write, urgent bool) (applied []bool, _ error) {
	applied, g := make([]bool, len(ws)), wp.replicator.goalOf(ctx)
	if g.durability = store.Default; wp.replicator.refuseIfAlone(g) != nil {
		return applied, nil //nolint:nilerr // each write is then tried alone, and gets the error
	}
	queued := make([]*localWrite, len(ws))
	unproven := !wp.applier.identity.now().proven && wp.awaitingProof.Load() // see awaitProof
	for i, w := range ws {
		p, size, err := wp.checkWrite(w)
		if err != nil || !wp.placement.Load().own[p] || !wp.copies.serves(p) || unproven {
			continue
		}
		if queued[i] = newLocalWrite(p, w, size); urgent {
			queued[i].urgency = onePeer
		} else {
			queued[i].urgency = background
		}
	}
	wp.applier.noteClient()
	for i, local := range queued {
		if local != nil && wp.applier.submit(ctx, local) != nil {
			queued[i] = nil
		}
	}
	for _, local := range queued {
		if local != nil {
			<-local.done
		}
	}
	for i, local := range queued {
		var err error
		switch applied[i] = local != nil && local.err == nil; {
		case !applied[i]:
		case len(local.delta.rows) > 0:
			_, err = wp.replicator.waitCopies(ctx, store.Receipt{Copies: 1}, local.delivery, g)
		default:
			err = wp.replicator.confirmRows(ctx, local.partition, basis{mutations: local.write.Mutations}, g)
		}
		if err != nil {
			return nil, store.ErrOneCopy // not one that would let the sender try another owner
		}
	}
	return applied, nil
}

// writesRequest has writes for the receiver to coordinate. The reply reports which were applied.
type writesRequest struct {
	Urgent bool         `cbor:"1,keyasint,omitempty"`
	Keys   []byte       `cbor:"2,keyasint"` // a packed wire.KeyList, of all mutations
	Writes [][]mutation `cbor:"3,keyasint"`
}

// mutation is a store.Mutation without its key and the names of its fields.
type mutation struct {
	_      struct{} `cbor:",toarray"`
	Op     store.Op
	If     store.Condition
	Value  []byte
	Fields []store.FieldValue
	Ends   []causal.Dot
}

func encodeWrites(ws []store.Write, urgent bool) writesRequest {
	request, keys := writesRequest{Urgent: urgent, Writes: make([][]mutation, len(ws))}, wire.Packed()
	for i, w := range ws {
		request.Writes[i] = make([]mutation, len(w.Mutations))
		for j, m := range w.Mutations {
			request.Keys = keys.Append(request.Keys, m.Key)
			request.Writes[i][j] = mutation{Op: m.Op, If: m.If, Value: m.Value, Fields: m.Fields, Ends: m.Ends}
		}
	}
	return request
}

func (r writesRequest) decode() (ws []store.Write, err error) {
	ws, keys, rest, bytes := make([]store.Write, len(r.Writes)), wire.Packed(), r.Keys, 0
	for i, ms := range r.Writes {
		ws[i].Mutations = make([]store.Mutation, len(ms))
		for j, m := range ms {
			var k store.Key
			k, rest, err = keys.Consume(rest)
			if bytes += len(k.Sort); err != nil || bytes > maxGroupBytes {
				return nil, wire.ErrMalformed
			}
			ws[i].Mutations[j] = store.Mutation{Key: k, Op: m.Op, If: m.If, Value: m.Value, Fields: m.Fields, Ends: m.Ends}
			ws[i].Mutations[j].OnlySeen = m.Op == store.Remove // as all of WriteMany
		}
	}
	return ws, nil
}

func (wp *writePath) handleWrites(ctx context.Context, _ p2p.NodeID, request writesRequest) ([]bool, error) {
	ws, err := request.decode()
	if err != nil {
		return nil, err
	}
	return wp.writeManyHere(ctx, ws, request.Urgent)
}
