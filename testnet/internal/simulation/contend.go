package simulation

import (
	"context"
	"sync"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/node"
	"grapevine/store"
	"grapevine/store/transact"
)

// decision is what a transaction was based on: a state of a row at one coordinator.
type decision struct {
	coordinator causal.Replica
	losses      int // a lost disk can bring an earlier state back
	row         store.Key
	state       string
}

// decisions holds the dots of the transactions that were acknowledged. It is safe for concurrent use.
type decisions struct {
	mu   sync.Mutex
	dots map[decision]causal.Dot
}

// add records a transaction, and returns the dot of an earlier one with the same basis, if there is one.
func (ds *decisions) add(d decision, dot causal.Dot) causal.Dot {
	ds.mu.Lock()
	defer ds.mu.Unlock()
	if ds.dots == nil {
		ds.dots = map[decision]causal.Dot{}
	}
	earlier := ds.dots[d]
	ds.dots[d] = dot
	return earlier
}

// contend has all sessions replace one row at once, through different nodes, like the devices of one account.
func (w *world) contend(a Action) {
	nodes := len(w.peers)
	for i, s := range w.sessions {
		through, m := Action{Node: 1 + (a.Node+i)%nodes}, store.Mutation{Key: key(a.Row), Op: store.Put, Value: w.value()}
		s.queue <- func() { s.replace(through, m) }
	}
}

// replace reads a row and puts it, in a transaction. Under faults there can be several coordinators, but
// none of them may accept two transactions that replace the same state.
func (s *session) replace(a Action, m store.Mutation) {
	losses := s.w.ledger.now()
	var read []crdt.Row
	var receipt store.Receipt
	replied, err := s.call(a, new(store.Request), "a transaction", func(ctx context.Context, n *node.Node) error {
		return transact.Run(ctx, m.Key.Slot, func(tx context.Context) (err error) {
			if read, err = n.Store().GetMany(tx, []store.Key{m.Key}); err == nil {
				receipt, err = n.Store().Write(tx, store.Write{Mutations: []store.Mutation{m}})
			}
			return err
		})
	})
	s.w.trace.event("  %s replaced %s: %v on %d copies, replied %v, error %v", s.name, m.Key.Sort, receipt.Dot, receipt.Copies, replied, err)
	if !replied || err != nil {
		return
	}
	s.acknowledged(m, store.Seen{Partition: receipt.Partition, Dot: receipt.Dot}, promise{receipt.Copies, losses})
	if !read[0].Exists() { // a row can be absent more than once
		return
	}
	basis := decision{receipt.Dot.Replica, losses, m.Key, describe(read[0])}
	if earlier := s.w.decisions.add(basis, receipt.Dot); !earlier.IsZero() {
		s.w.trace.fail(ReadsValidated, "%v and %v both replaced %s as %s", earlier, receipt.Dot, m.Key.Sort, describe(read[0]))
	}
}
