// Package simulation runs complete nodes, wired as in production, on in-memory disks, a simulated
// network and virtual time. Each seed determines a schedule of faults. The behaviour of the nodes
// is compared with an independent record of what they promised. A schedule that breaks an invariant
// is shrunk until no action can be removed.
package simulation

import (
	"fmt"
	"io"
	"time"
)

// Result is the result of a run.
type Result struct {
	Failure   *Failure      `json:"failure,omitempty"` // nil when all invariants held
	Simulated time.Duration `json:"simulated"`         // virtual time
	Writes    int           `json:"writes"`            // that nodes coordinated
}

// checkOwnersEvery is the number of actions between two reads of all owners.
const checkOwnersEvery = 8

// maxRunTime is the maximum virtual time of a run; a run that takes longer has hung.
const maxRunTime = 24 * time.Hour

// Run performs a schedule and checks the invariants until one fails. It writes a trace to
// out, which may be nil, and includes the nodes' logs if verbose is set. It must be
// called in a testing/synctest bubble.
func Run(s Schedule, out io.Writer, verbose bool) Result {
	t := newTrace(out, verbose)
	watchdog := time.AfterFunc(maxRunTime, func() { panic("simulation: " + Terminates + ": the run has hung") })
	defer watchdog.Stop()
	w := newWorld(s, t)
	w.begin()
	for i, a := range s.Acts {
		if t.failed() != nil {
			break
		}
		time.Sleep(a.After)
		t.event("%v", a)
		w.stopCrashed()
		w.removeDeparted()
		w.perform(a)
		w.checkNewlyStarted()
		if i%checkOwnersEvery == 0 {
			w.followChanges(i / checkOwnersEvery)
			w.checkOwners()
		}
	}
	if t.failed() == nil {
		t.event("the end")
		w.check(Action{})
	}
	w.close()
	return Result{Failure: t.failed(), Simulated: time.Since(t.began), Writes: w.ledger.size()}
}

// begin waits until the first nodes form a cluster, and creates some of the rows.
func (w *world) begin() {
	if f := w.settle(); f != nil {
		w.trace.fail(f.invariant, "at the beginning: %s", f.detail)
		return
	}
	w.checkOwners()
	for row := rows / 2; row <= rows; row++ {
		w.put(Action{Node: 1, Session: 1, Row: row, N: min(copies, len(w.peers))})
	}
	w.awaitClients()
	if w.federation != nil {
		w.federation.begin()
	}
	w.noteWhole()
}

func (w *world) perform(a Action) {
	k, known := kinds[a.Kind]
	if !known {
		panic(fmt.Sprintf("simulation: there are no acts of kind %q", a.Kind))
	}
	before := w.faults.weight.Load()
	if w.faults.note(k); w.audience != nil && w.faults.weight.Load() > before && w.confirmsAlone() {
		w.audience.Disturb() // the others cannot know what a node that is alone has confirmed
	}
	k.do(w, a)
}
