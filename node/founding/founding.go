// Package founding notices when a node has founded a cluster by mistake, for example on an empty
// directory after a failed mount. A first node cannot know that in advance, and must be ready at
// once. So it watches for signs of an earlier cluster afterwards. DESIGN.md has the rules.
package founding

import (
	"context"
	"fmt"
	"log/slog"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"grapevine/p2p"
)

const (
	checkInterval = 500 * time.Millisecond
	// callWindow is how soon the nodes of an earlier cluster call, if they are running.
	callWindow = 12 * time.Second
	// callPatience is how long a restarted node waits for the calls to resume.
	callPatience = time.Minute
	// probation is the age at which a cluster with accounts and without doubts is confirmed.
	probation = time.Hour
	// probationCheck is the interval at which a cluster beyond that age is checked for accounts.
	probationCheck = time.Minute
)

// Node is the node that a Watch observes. All fields are required.
type Node struct {
	// Transport reaches the nodes of all clusters that have the secret.
	Transport p2p.Transport
	// Cluster returns the ID of the node's cluster, and whether that has never had another member.
	Cluster func() (id string, alone bool)
	// Empty reports whether the cluster certainly has no accounts.
	Empty func(context.Context) bool
	// Strangers returns the nodes that have the secret, but are in another cluster.
	Strangers func() []p2p.Member
	// Callers returns the addresses from which nodes with another secret keep calling, and when the first began.
	Callers func() (from []netip.Addr, since time.Time)
	Log     *slog.Logger
}

// Doubt is a reason to think that the node's cluster is a mistake.
type Doubt struct {
	What, Do string
	// Unready means that the node must not serve the community.
	Unready bool
}

// Watch observes a node's cluster until that is confirmed. It is safe for concurrent use.
type Watch struct {
	dir     string
	doubt   atomic.Pointer[Doubt]
	yielded chan struct{}

	mu      sync.Mutex
	record  record
	yieldTo string // the ID of the cluster to join, once yielded is closed
}

// Doubt returns the current doubt, or nil. A nil Watch has none.
func (w *Watch) Doubt() *Doubt {
	if w == nil {
		return nil
	}
	return w.doubt.Load()
}

// Confirm records that the node's cluster is intended, which ends all doubts. A nil Watch does nothing.
func (w *Watch) Confirm() error {
	if w == nil {
		return nil
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if err := w.save(record{Founded: w.record.Founded, Confirmed: true}); err != nil {
		return fmt.Errorf("recording that the cluster is intended: %w", err)
	}
	w.doubt.Store(nil)
	return nil
}

// Joins returns the ID of the cluster that the node has decided to join, or "".
func (w *Watch) Joins() string { return w.current().Join }

// NeverHadCluster reports whether the node is known never to have been in a cluster, or to have chosen one.
func (w *Watch) NeverHadCluster() bool { return w.current() == record{} }

func (w *Watch) current() record {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.record
}

// Yielded returns a channel that is closed when the node is to join another cluster. The caller then
// stops serving, calls Abandon, and starts the node again.
func (w *Watch) Yielded() <-chan struct{} { return w.yielded }

// Abandon makes the next Open give up the node's cluster, unless that has got an account, a member or
// a confirmation since Yielded was closed.
func (w *Watch) Abandon(ctx context.Context, n Node) error {
	own, alone := n.Cluster()
	empty := n.Empty(ctx)
	w.mu.Lock()
	defer w.mu.Unlock()
	if !alone || !empty || w.record.Confirmed {
		return nil
	}
	n.Log.Warn("giving up this node's cluster, which has no accounts, to join an earlier one; its files are kept, and can be deleted",
		"cluster", w.yieldTo, "files", abandoned(w.dir, own))
	return w.save(record{Join: w.yieldTo, Abandon: own})
}

// Run watches until the cluster is confirmed, the node has yielded, or ctx ends. Call it once, when the
// node has a cluster.
func (w *Watch) Run(ctx context.Context, n Node) {
	started := time.Now()
	var lastProbationCheck time.Time
	for r := w.current(); !r.Confirmed; r = w.current() {
		if r.Founded.IsZero() {
			r.Founded = time.Now().Round(0)
		}
		var doubt *Doubt
		_, alone := n.Cluster()
		if alone {
			if doubt = w.judgeStrangers(ctx, n, r); doubt == nil {
				doubt = judgeCallers(ctx, n, &r, started)
			}
		}
		r.Confirmed = !alone
		if alone && doubt == nil && time.Since(r.Founded) > probation && time.Since(lastProbationCheck) > probationCheck {
			r.Confirmed, lastProbationCheck = !n.Empty(ctx), time.Now()
		}
		if ctx.Err() != nil { // the answers mean nothing
			return
		}
		w.conclude(n, r, doubt)
		select {
		case <-time.After(checkInterval):
		case <-w.yielded:
			return
		case <-ctx.Done():
			return
		}
	}
}

// conclude stores the outcome of a check, unless the operator has confirmed the cluster meanwhile.
func (w *Watch) conclude(n Node, r record, doubt *Doubt) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.record.Confirmed {
		return
	}
	if r.Confirmed {
		r = record{Founded: r.Founded, Confirmed: true}
	}
	if err := w.save(r); err != nil {
		n.Log.Warn("could not record how this node got its cluster", "error", err)
		w.record = r // it holds until the next start
	}
	switch old := w.doubt.Swap(doubt); {
	case doubt != nil && (old == nil || *old != *doubt):
		n.Log.Warn(doubt.What, "do", doubt.Do)
	case doubt == nil && old != nil:
		n.Log.Info("there is no longer a sign that this node's cluster is a mistake")
	}
	if w.yieldTo != "" {
		close(w.yielded)
	}
}

const (
	mistake = "this node may have started a new cluster by mistake"
	// keep ends all advice.
	keep = "If the new cluster is intended, run `grapevine confirm-cluster --secret-file FILE`"
)

// judgeCallers returns the doubt that nodes with another secret cause, or nil, and updates r.Called.
// They are not authenticated, so they do not stop a cluster that had accounts before they came.
func judgeCallers(ctx context.Context, n Node, r *record, started time.Time) *Doubt {
	from, since := n.Callers()
	if len(from) == 0 {
		if r.Called = r.Called && time.Since(started) < callPatience; !r.Called {
			return nil
		}
	}
	r.Called = r.Called || since.Sub(r.Founded) < callWindow || n.Empty(ctx)
	return calledBy(from, r.Called)
}

func calledBy(from []netip.Addr, unready bool) *Doubt {
	var addrs []string
	for _, addr := range from[:min(len(from), 3)] {
		addrs = append(addrs, addr.String())
	}
	who := "the callers"
	if len(addrs) > 0 {
		who = "the nodes at " + strings.Join(addrs, ", ")
	}
	return &Doubt{
		What: mistake + ": nodes with another secret keep calling it", Unready: unready,
		Do: "if its disk is not mounted, stop it, mount the disk and start it. If its data is lost, start it with an empty --data, the secret of " +
			who + ", and --join one of them. " + keep,
	}
}
