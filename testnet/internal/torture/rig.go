package torture

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"grapevine/node/client"
	"grapevine/node/ops/loadgen"
	"grapevine/testnet/internal/check"
	"grapevine/testnet/internal/cluster"
	"grapevine/testnet/internal/people"
	"grapevine/testnet/internal/torture/lab"
)

// Timeouts for the cluster. The run fails if one is exceeded.
const (
	forgetWithin = 60 * time.Second // until the others accept that a dead node is forgotten
	leaveWithin  = 3 * time.Minute  // until a node has handed over its data
	settleWithin = 5 * time.Minute  // until all owners have converged
	again        = 250 * time.Millisecond
	ballast      = "ballast" // the file that fills a disk

	// propagateWithin is how long the asynchronous effects of actions may take in a cluster without
	// faults. It is longer than another owner waits before it takes over from one that announces no
	// progress.
	propagateWithin = 60 * time.Second
)

// rig applies the steps of a schedule to a cluster.
type rig struct {
	cluster *cluster.Cluster
	lab     *lab.Lab // nil where nodes are on loopback
	load    *crowd
	files   *fileLoad
	referee *referee

	mu         sync.Mutex
	expected   map[int]bool   // nodes whose process may end
	ended      []string       // nodes that ended by themselves
	nodeFaults map[int]string // current fault of each node, by index
	injected   map[string]int
	network    string       // the fault of the network in force
	blank      map[int]bool // nodes whose disk was wiped, so that they know no other node

	// For the referee:
	members        int  // the fewest nodes that the ring may have; 0 before noteSettled
	hasRingChanged bool // or a node's data, since noteSettled

	timeline timeline
}

func newRig(c *cluster.Cluster, l *lab.Lab, to *crowd) *rig {
	return &rig{
		cluster: c, lab: l, load: to, files: &fileLoad{crowd: to}, referee: newReferee(),
		expected: map[int]bool{}, nodeFaults: map[int]string{}, injected: map[string]int{}, blank: map[int]bool{},
	}
}

// exited is called when a node's process ends, and records unexpected exits.
func (r *rig) exited(index int, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.expected[index] {
		r.ended = append(r.ended, fmt.Sprintf("node %d exited unexpectedly: %v", index, err))
	}
}

// Ended returns the unexpected exits of nodes.
func (r *rig) Ended() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.ended)
}

func (r *rig) expect(index int, end bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.expected[index] = end
	r.referee.set(restarting(index), end)
}

// mark records the current fault of nodes; "" means that it has ended.
func (r *rig) mark(what string, nodes []int) {
	r.update(func() {
		for _, n := range nodes {
			if r.nodeFaults[n] = what; what == "" {
				delete(r.nodeFaults, n)
			}
		}
	})
}

func (r *rig) net(fault string) { r.update(func() { r.network = fault }) }

// do applies one step.
func (r *rig) do(ctx context.Context, s Step) error {
	if slices.Contains(Kinds, s.Do) {
		r.mu.Lock()
		r.injected[s.Do]++
		r.mu.Unlock()
	}
	r.noteStep(s.Do)
	switch s.Do {
	case Cut, OneWay, Lossy:
		r.net(s.Do)
		return r.links(ctx, s)
	case Slow:
		r.net(s.Do)
		return r.slow(ctx, s)
	case heal:
		r.net("")
		return r.links(ctx, s)
	case Reweigh:
		return r.reweigh(ctx, s.Nodes[0], s.To)
	case Copies:
		return r.setCopies(ctx, s.Nodes[0], s.To)
	}
	if slices.Contains([]string{start, resume, space}, s.Do) {
		defer r.mark("", s.Nodes)
	} else if s.Do != Join && s.Do != save {
		r.mark(s.Do, s.Nodes)
	}
	return r.each(ctx, s.Nodes, func(int) string { return s.Do })
}

// each applies a step to several nodes concurrently. what returns the step for a node.
func (r *rig) each(ctx context.Context, nodes []int, what func(index int) string) error {
	var group errgroup.Group
	for _, index := range nodes {
		group.Go(func() error {
			if err := r.one(ctx, what(index), index); err != nil {
				return fmt.Errorf("torture: %s node %d: %w", what(index), index, err)
			}
			return nil
		})
	}
	return group.Wait()
}

// one applies a step to one node.
func (r *rig) one(ctx context.Context, do string, index int) error {
	switch do {
	case Kill, KillAll:
		return r.kill(index)
	case Unconfirmed:
		return r.crashUnconfirmed(ctx, index)
	case start:
		if err := r.reachable(ctx, index); err != nil {
			return err
		}
		return r.start(ctx, index)
	case Pause:
		return r.with(index, r.cluster.Pause)
	case resume:
		return r.with(index, r.cluster.Resume)
	case FullDisk:
		return fill(r.cluster.DataDir(index))
	case space:
		return os.Remove(filepath.Join(r.cluster.DataDir(index), ballast))
	case save:
		return errors.Join(r.kill(index), r.cluster.Save(index, r.copyDir(index)), r.start(ctx, index))
	case Rollback:
		err := errors.Join(r.kill(index), r.cluster.Restore(index, r.copyDir(index)))
		r.lose()
		return err
	case Replace, Forget:
		return r.forget(ctx, index, do == Replace)
	case Join:
		return r.start(ctx, index)
	case Leave:
		return r.leave(ctx, index)
	}
	return fmt.Errorf("there is no such step")
}

func (r *rig) with(index int, fn func(cluster.Node) error) error {
	n, err := r.cluster.Node(index)
	if err != nil {
		return err
	}
	return fn(n)
}

func (r *rig) kill(index int) error {
	r.expect(index, true)
	return r.with(index, r.cluster.Kill)
}

// stop terminates a node as an operator does.
func (r *rig) stop(index int) error {
	r.expect(index, true)
	return r.with(index, r.cluster.End)
}

func (r *rig) start(ctx context.Context, index int) error {
	r.referee.set(restarting(index), true) // also one that is new
	n, err := r.cluster.Restart(ctx, index)
	if err != nil {
		return err
	}
	r.expect(index, false)
	r.load.nodes.Set(index, r.referee.client(index, n.URL()))
	return nil
}

// reachable ends the faults of the network before the start of a node that knows only the
// addresses to join. Behind a network split, such a node correctly waits for these
// addresses, and the schedule would wait for the node.
func (r *rig) reachable(ctx context.Context, index int) error {
	r.mu.Lock()
	cutOff := r.blank[index] && r.network != ""
	delete(r.blank, index)
	r.mu.Unlock()
	if !cutOff {
		return nil
	}
	r.net("")
	return r.links(ctx, Step{Do: heal})
}

func (r *rig) copyDir(index int) string {
	return filepath.Join(r.cluster.Dir(), fmt.Sprintf("copy-of-node%d", index))
}

// lose records the loss of a disk. The node must be down, so that it has sent all its
// acknowledgements before.
func (r *rig) lose() { r.load.Journal.Add(people.Entry{Action: people.DiskLost}) }

// forget kills a node and makes the others forget it. With wipe the node loses its disk;
// otherwise it returns with its data.
func (r *rig) forget(ctx context.Context, index int, wipe bool) error {
	gone, err := r.cluster.Node(index)
	if err != nil {
		return err
	}
	if err := r.kill(index); err != nil {
		return err
	}
	if wipe {
		r.lose()
		if err := r.cluster.Wipe(index); err != nil {
			return err
		}
		r.mu.Lock()
		r.blank[index] = true
		r.mu.Unlock()
	}
	return r.until(ctx, forgetWithin, func(ctx context.Context) error {
		return r.atAnother(index, func(c *client.Client) error {
			// The other owners of a partition may be down as well. They return, and the referee misses what they lack.
			_, err := c.Forget(ctx, gone.ID, client.RemovalOptions{AcceptLoss: true})
			return err
		})
	})
}

// leave asks a node to leave, which takes place in the background. healAll waits for it.
func (r *rig) leave(ctx context.Context, index int) error {
	r.expect(index, true)
	return r.as(index, func(c *client.Client) error {
		_, err := c.Leave(ctx)
		return err
	})
}

// reweigh restarts a node with another weight, which it keeps.
func (r *rig) reweigh(ctx context.Context, index, weight int) error {
	r.cluster.Flags[index] = []string{"--weight", strconv.Itoa(weight)}
	if err := r.stop(index); err != nil {
		return err
	}
	return r.start(ctx, index)
}

func (r *rig) setCopies(ctx context.Context, index, copies int) error {
	return r.as(index, func(c *client.Client) error {
		_, err := c.ChangeRing(ctx, client.RingPatch{Copies: copies})
		return err
	})
}

// atAnother calls do with an operator's client for a node that serves, other than the
// given one.
func (r *rig) atAnother(than int, do func(*client.Client) error) error {
	r.mu.Lock()
	wrong := maps.Clone(r.nodeFaults)
	r.mu.Unlock()
	for _, t := range r.load.nodes.All() {
		if what := wrong[t.Index]; t.Index != than && (what == "" || what == FullDisk) {
			return r.as(t.Index, do)
		}
	}
	return errors.New("no other node is healthy")
}

// as calls do with an operator's client for a node.
func (r *rig) as(index int, do func(*client.Client) error) error {
	return r.with(index, func(n cluster.Node) error {
		c, err := r.cluster.Operator(n)
		if err != nil {
			return err
		}
		defer c.Close()
		return do(c)
	})
}

// until calls try repeatedly until it succeeds or the time is over.
func (r *rig) until(ctx context.Context, within time.Duration, try func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	for {
		err := try(ctx)
		if err == nil || loadgen.Pause(ctx, again) != nil {
			return err
		}
	}
}

// links applies the links of a step: in the relay if there is one, else by telling the
// nodes which others to block.
func (r *rig) links(ctx context.Context, s Step) error {
	if r.lab != nil {
		r.lab.Set(s.Links)
		return nil
	}
	return r.cluster.Partition(ctx, r.groups(s.Nodes))
}

// groups returns the nodes in two groups, side and the others, or nil if side is empty.
func (r *rig) groups(side []int) [][]int {
	if len(side) == 0 {
		return nil
	}
	var other []int
	for _, n := range r.load.nodes.All() {
		if !slices.Contains(side, n.Index) {
			other = append(other, n.Index)
		}
	}
	return [][]int{side, other}
}

// ends maps the faults of nodes to the steps that end them.
var ends = map[string]string{
	Kill: start, KillAll: start, Unconfirmed: start, Pause: resume, FullDisk: space,
	Rollback: start, Replace: start, Forget: start,
}

// healAll ends all faults of nodes and of the network, and waits for nodes that are leaving.
func (r *rig) healAll(ctx context.Context) error {
	r.mu.Lock()
	wrong := maps.Clone(r.nodeFaults)
	r.mu.Unlock()
	defer r.update(func() { clear(r.nodeFaults) })
	var paused, leaving, others []int
	for _, n := range slices.Sorted(maps.Keys(wrong)) {
		switch wrong[n] {
		case Pause:
			paused = append(paused, n)
		case Leave:
			leaving = append(leaving, n)
		default:
			others = append(others, n)
		}
	}
	end := func(n int) string { return ends[wrong[n]] }
	// A paused node cannot be notified that its links are restored.
	if err := r.each(ctx, paused, end); err != nil {
		return err
	}
	if err := r.links(ctx, Step{}); err != nil {
		return err
	}
	r.net("")
	if err := r.each(ctx, others, end); err != nil {
		return err
	}
	for _, n := range leaving {
		if err := r.left(n); err != nil {
			return err
		}
	}
	return nil
}

// left waits until a leaving node has exited, and removes it.
func (r *rig) left(index int) error {
	if err := r.with(index, func(n cluster.Node) error { return r.cluster.AwaitExit(n, leaveWithin) }); err != nil {
		return fmt.Errorf("torture: node %d has not left within %s: %w", index, leaveWithin, err)
	}
	r.load.nodes.Remove(index)
	return errors.Join(r.cluster.Retire(index), r.cluster.Wipe(index))
}

// converge waits until all owners have converged, and adds a Settled mark to the journal.
// There must be no faults, and the load must be paused.
func (r *rig) converge(ctx context.Context) error {
	operator, err := r.cluster.OperatorToken()
	if err != nil {
		return err
	}
	isSettled := func(ctx context.Context) error { return r.pendingChange(ctx, operator) }
	if err := r.until(ctx, settleWithin, isSettled); err != nil {
		return fmt.Errorf("torture: after %s: %w", settleWithin, err)
	}
	if _, left := check.Converge(ctx, r.load.nodes, operator, settleWithin); len(left) > 0 {
		return errors.Join(ctx.Err(), fmt.Errorf("torture: not converged within %s: %v", settleWithin, left))
	}
	r.load.Journal.Add(people.Entry{Action: people.Settled, Copies: min(copiesKept, len(r.load.nodes.All()))})
	return nil
}

// pendingChange returns an error if a node knows of a change of the ring that is not completed.
func (r *rig) pendingChange(ctx context.Context, operator string) error {
	isChanging := func(m client.RingMember) bool { return m.Next != nil || m.State == "joining" }
	for _, n := range r.load.nodes.All() {
		ring, err := n.With(client.WithToken(operator)).Ring(ctx)
		if err != nil {
			return err
		}
		if ring.NextCopies != 0 || slices.ContainsFunc(ring.Members, isChanging) {
			return fmt.Errorf("the ring of node %d is still changing: %+v", n.Index, ring)
		}
	}
	return nil
}

// drain waits until no node has changes left to process.
func (r *rig) drain(ctx context.Context) error {
	operator, err := r.cluster.OperatorToken()
	if err != nil {
		return err
	}
	return r.until(ctx, propagateWithin, func(ctx context.Context) error {
		for _, n := range r.load.nodes.All() {
			load, err := n.With(client.WithToken(operator)).Load(ctx)
			if err != nil {
				return err
			}
			if left := load.Waiting.Fanout; left > 0 {
				return fmt.Errorf("node %d has %v changes to fan out", n.Index, left)
			}
		}
		return nil
	})
}

// state describes the current faults briefly.
func (r *rig) state() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	var parts []string
	if r.network != "" {
		parts = append(parts, r.network)
	}
	for _, n := range slices.Sorted(maps.Keys(r.nodeFaults)) {
		parts = append(parts, fmt.Sprintf("node %d: %s", n, r.nodeFaults[n]))
	}
	if parts == nil {
		return "all is well"
	}
	return strings.Join(parts, ", ")
}

// end marks all further exits of nodes as expected, and resumes paused nodes so that they
// can be terminated.
func (r *rig) end() {
	r.mu.Lock()
	paused := map[int]bool{}
	for n, what := range r.nodeFaults {
		paused[n] = what == Pause
	}
	r.mu.Unlock()
	for _, n := range r.load.nodes.All() {
		r.expect(n.Index, true)
		if paused[n.Index] {
			// A node that cannot be resumed is killed later, like any that does not
			// terminate.
			_ = r.with(n.Index, r.cluster.Resume)
		}
	}
}
