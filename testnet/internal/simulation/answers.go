package simulation

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strconv"
	"time"

	"grapevine/node/client"
	"grapevine/p2p"
	"grapevine/services/integrations/objects"
	"grapevine/store"
	"grapevine/testnet/internal/readers"
)

// This file checks when a node may confirm a request, and when it may refuse one.

const (
	// noticeTime is how long the nodes may take to notice a crash or a split.
	noticeTime = 6 * time.Second
	// answerTime is how long a small write may take after that, even beside a large file.
	answerTime = time.Second
)

// confirmsAlone reports whether one copy may be enough for a default write: the operator has said so, or some node
// has a ring of one or two.
func (w *world) confirmsAlone() bool {
	for number := 1; number <= maxNodes; number++ {
		if n, _ := w.peer(number).running(); n != nil {
			if r := n.Store().Ring(); r != nil && len(r.Owners(0)) < copies {
				return true
			}
		}
	}
	return w.schedule.MinCopies == 1
}

// expectCopies is called before a request. Its result judges the copies of a success, which are 0 without a write.
func (w *world) expectCopies(isDefault bool) func(copies int, what string) {
	needsTwo := isDefault && !w.confirmsAlone()
	return func(copies int, what string) {
		if copies == 1 && needsTwo && !w.confirmsAlone() {
			w.trace.fail(ConfirmedOnTwo, "%s is confirmed with one copy", what)
		}
	}
}

// noteWhole records that the cluster was found healthy.
func (w *world) noteWhole() {
	w.faults.isWhole.Store(w.schedule.MaxDelay <= quickDelay && time.Now().After(w.disturbed) && w.ledger.now() == 0)
}

// expectResponse is called before a request. Its result judges the response.
func (w *world) expectResponse(r *http.Request, at p2p.NodeID) func(*httptest.ResponseRecorder) {
	isDefault := !r.URL.Query().Has("durability")
	what := fmt.Sprintf("%s %s on %s", r.Method, r.URL.Path, at)
	judgeCopies, wasWhole := w.expectCopies(isDefault), w.faults.isWhole.Load()
	return func(reply *httptest.ResponseRecorder) {
		copies, _ := strconv.Atoi(reply.Header().Get(client.HeaderCopies)) // 0 without the header
		switch {
		case reply.Code < http.StatusMultipleChoices && r.Method != http.MethodGet:
			judgeCopies(copies, what)
		case reply.Code != http.StatusServiceUnavailable || !isDefault || r.Context().Err() != nil:
		case wasWhole && w.faults.isWhole.Load():
			w.trace.fail(readers.SidesKeepServing, "%s without faults: %s", what, reply.Body)
		case reply.Header().Get("Retry-After") == "":
			w.trace.fail(readers.SidesKeepServing, "%s is a 503 without Retry-After: %s", what, reply.Body)
		}
	}
}

// probe checks that each node serves what it can, and refuses the rest. It is for a cluster whose only faults are
// crashes, splits and slow uplinks.
func (w *world) probe(Action) {
	time.Sleep(noticeTime)
	for _, p := range w.peers {
		if p.up() {
			for row := 1; row <= 3; row++ { // one in each partition
				w.probeRow(p, key(row))
			}
			w.probeObject(p)
		}
	}
}

func (w *world) probeRow(p *peer, k store.Key) {
	m := store.Mutation{Key: k, Op: store.Put, Value: w.value()}
	began := time.Now()
	err := (&session{w: w, name: "a probe"}).write(Action{Node: p.number}, m, false)
	switch mustAccept := w.reached(p, w.ids()) > 1 || w.confirmsAlone(); {
	case mustAccept && err != nil:
		w.trace.fail(readers.SidesKeepServing, "%s refuses to write %s: %v", p.id, k.Sort, err)
	case time.Since(began) > answerTime:
		w.trace.fail(readers.SidesKeepServing, "%s takes %v to answer a write of %s", p.id, time.Since(began), k.Sort)
	case !mustAccept && w.ledger.hasValue(m):
		w.trace.fail(LoneNodeRefuses, "%s has written %s, and says %v", p.id, k.Sort, err)
	}
	n, _ := p.running()
	_, err = n.Store().GetMany(context.Background(), []store.Key{k})
	if err != nil && w.reached(p, n.Store().Ring().Owners(w.partitionOf(k.Slot))) > 0 {
		w.trace.fail(readers.SidesKeepServing, "%s reaches an owner of %s, and does not read it: %v", p.id, k.Sort, err)
	}
}

func (w *world) probeObject(p *peer) {
	n, _ := p.running()
	owners := n.Store().Ring().Owners(w.partitionOf(bucketSlot))
	_, err := n.Objects().Get(context.Background(), bucket, keysOfObjects[0])
	isAnswer := err == nil || errors.Is(err, objects.ErrNoObject)
	switch hasMajority := 2*w.reached(p, owners) > len(owners); {
	case hasMajority && !isAnswer:
		w.trace.fail(readers.SidesKeepServing, "%s reaches most owners of an object, and says %v", p.id, err)
	case !hasMajority && isAnswer:
		w.trace.fail(ObjectsConsistent, "%s reads an object without most of its owners", p.id)
	}
}

// reached returns how many of some nodes run, and are a peer itself or have a link to it.
func (w *world) reached(p *peer, nodes []p2p.NodeID) (n int) {
	for _, id := range nodes {
		if w.named(id).up() && (id == p.id || w.net.Connected(p.id, id)) {
			n++
		}
	}
	return n
}

// seesAll reports whether a node can know all that was confirmed: it reaches an owner of each partition, and there are
// no two other nodes that could confirm a write without it.
func (w *world) seesAll(p *peer) bool {
	for id := range store.Partition(1 << partitionBits) {
		if w.reached(p, w.ring().Owners(id)) == 0 {
			return false
		}
	}
	return w.reached(p, w.ids()) >= len(w.peers)-1
}

// ids returns the identities of all peers.
func (w *world) ids() (ids []p2p.NodeID) {
	for _, p := range w.peers {
		ids = append(ids, p.id)
	}
	return ids
}
