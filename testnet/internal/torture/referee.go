package torture

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"grapevine/node/client"
	"grapevine/testnet/internal/people"
)

// The kinds of fault that a referee finds.
const (
	oneCopy = "one copy" // a write was confirmed with one copy in a ring of three or more nodes
	refused = "refused"  // a 503 that no fault justifies
)

// excuse is a state of the cluster that permits a response which is otherwise a fault.
type excuse string

const (
	// oneIsEnough: the ring may have fewer than three nodes, or a node may run a release that confirms one copy.
	oneIsEnough excuse = "one copy is enough"
	// mayBeAlone: a node may reach no other that stores its writes.
	mayBeAlone excuse = "a node may be alone"
	// mayLackOwners: more than one owner of a partition may be missing or behind.
	mayLackOwners excuse = "owners may be missing"
	// mayLoseReplies: some node or link has a fault, so a write may go unanswered, or an owner lag behind a session.
	mayLoseReplies excuse = "replies may be lost"
)

// restarting is the excuse of a node that is down or has just started.
func restarting(index int) excuse { return excuse(fmt.Sprint("node ", index, " restarts")) }

// recoveryTime is how long an excuse outlasts its cause.
const recoveryTime = 15 * time.Second

// referee sees every response to the load, and checks its copies and its 503 against the faults in force. So a slow
// link or the crash of one node excuses no write with one copy, and no data that is unavailable.
type referee struct {
	mu      sync.Mutex
	inForce map[excuse]bool
	ended   map[excuse]time.Time
	faults  []people.Fault
}

// newReferee returns a referee that excuses everything, as for a cluster that is being started.
func newReferee() *referee {
	inForce := map[excuse]bool{oneIsEnough: true, mayBeAlone: true, mayLackOwners: true}
	return &referee{inForce: inForce, ended: map[excuse]time.Time{}}
}

func (w *referee) set(e excuse, inForce bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.inForce[e] && !inForce {
		w.ended[e] = time.Now()
	}
	w.inForce[e] = inForce
}

// Faults returns the responses that had no excuse.
func (w *referee) Faults() []people.Fault {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.faults)
}

// client returns a client for a node, whose responses the referee sees.
func (w *referee) client(index int, url string) *client.Client {
	c := client.New(url)
	c.HTTPClient().Transport = &refereed{c.HTTPClient().Transport.(*http.Transport), w, index}
	return c
}

// refereed is the transport to one node.
type refereed struct {
	*http.Transport
	by    *referee
	index int
}

func (t *refereed) RoundTrip(r *http.Request) (*http.Response, error) {
	sent := time.Now()
	response, err := t.Transport.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	fault := people.Fault{Node: t.index, Thing: r.Method + " " + r.URL.Path}
	switch {
	case response.StatusCode < 300 && response.Header.Get("Grapevine-Copies") == "1":
		fault.Kind, fault.Detail = oneCopy, response.Status
		t.by.accuse(fault, sent, oneIsEnough)
	case response.StatusCode == http.StatusServiceUnavailable && r.URL.Path != "/readyz":
		body, err := io.ReadAll(response.Body)
		_ = response.Body.Close() // it has been read
		if err != nil {
			return nil, err
		}
		response.Body = io.NopCloser(bytes.NewReader(body))
		var problem client.Problem
		_ = json.Unmarshal(body, &problem) // the client reports one that is malformed
		fault.Kind, fault.Detail = refused, problem.Detail
		t.by.judgeRefusal(fault, sent, problem)
	}
	return response, nil
}

func (w *referee) judgeRefusal(f people.Fault, sent time.Time, p client.Problem) {
	switch kind := strings.TrimPrefix(p.Type, "urn:grapevine:problem:"); {
	case kind == "durability", strings.Contains(p.Detail, "no second storage node"):
		w.accuse(f, sent, mayBeAlone, restarting(f.Node))
	case kind == "unavailable":
		w.accuse(f, sent, mayBeAlone, restarting(f.Node), mayLackOwners)
	case kind != "overloaded": // that depends on the machine
		w.accuse(f, sent, mayBeAlone, restarting(f.Node), mayLackOwners, mayLoseReplies)
	}
}

// accuse records a fault, unless one of the excuses has applied since its request was sent.
func (w *referee) accuse(f people.Fault, sent time.Time, excuses ...excuse) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !slices.ContainsFunc(excuses, func(e excuse) bool { return w.inForce[e] || sent.Sub(w.ended[e]) < recoveryTime }) {
		f.Detail += " (at " + time.Now().Format(time.TimeOnly) + ")"
		w.faults = append(w.faults, f)
	}
}

// updateExcuses tells the referee what the faults in force permit. The caller holds r.mu.
func (r *rig) updateExcuses() {
	isolating := r.network != "" && r.network != Slow
	for _, what := range r.nodeFaults {
		isolating = isolating || what == Pause || what == FullDisk || what == KillAll
	}
	r.referee.set(oneIsEnough, r.members < fewest)
	r.referee.set(mayBeAlone, isolating || r.members-len(r.nodeFaults) < 2)
	r.referee.set(mayLackOwners, len(r.nodeFaults) > 1 || r.hasRingChanged)
	r.referee.set(mayLoseReplies, len(r.nodeFaults) > 0 || r.network != "")
}

// update changes the rig's record of the faults in force.
func (r *rig) update(change func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	change()
	r.updateExcuses()
	r.updateTimeline()
}

// noteStep records how a step that is about to begin changes the ring.
func (r *rig) noteStep(do string) {
	r.update(func() {
		if slices.Contains([]string{Leave, Replace, Forget}, do) {
			r.members--
		}
		if slices.Contains([]string{Leave, Replace, Forget, Join, Reweigh, Copies, Rollback, save}, do) {
			r.hasRingChanged = true
		}
	})
}

// noteSettled records that the ring is complete, and that all nodes keep this release's promises.
func (r *rig) noteSettled() {
	r.update(func() { r.members, r.hasRingChanged = len(r.load.nodes.All()), false })
}
