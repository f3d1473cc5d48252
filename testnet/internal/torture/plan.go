package torture

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"grapevine/testnet/internal/torture/lab"
)

// What a step does to the cluster.
const (
	Kill        = "kill"        // kill -9, and a start later
	KillAll     = "kill all"    // of all nodes at once
	Unconfirmed = "unconfirmed" // kill -9 of a node that holds unconfirmed writes, which are then repeated and undone
	Pause       = "pause"       // SIGSTOP, and SIGCONT later
	Cut         = "partition"   // of the nodes into two groups
	OneWay      = "one-way"     // nodes that receive but cannot send
	Lossy       = "lossy"       // packets lost and delayed on all links, or one node's
	Slow        = "slow"        // one node's uplink has a low rate, and a large file is uploaded through it
	FullDisk    = "full disk"   // no space left, and space again
	Rollback    = "rollback"    // the data directory restored from an older copy
	Replace     = "replace"     // a disk lost permanently: forget the node, start an empty one
	Forget      = "forget"      // a dead node is forgotten, and then returns
	Join        = "join"        // a new node
	Leave       = "leave"       // a node leaves the cluster
	Reweigh     = "reweigh"     // a node restarts with another weight
	Copies      = "copies"      // the number of copies changes

	start  = "start"
	resume = "resume"
	heal   = "heal"
	space  = "space"
	save   = "copy a disk"
	settle = "settle"
)

// Kinds are the faults that a plan may contain.
var Kinds = []string{
	Kill, KillAll, Unconfirmed, Pause, Cut, OneWay, Lossy, Slow, FullDisk,
	Rollback, Replace, Forget, Join, Leave, Reweigh, Copies,
}

// labOnly are the faults that need each node to have its own network or disk.
var labOnly = []string{OneWay, Lossy, FullDisk}

// Step is one step of a schedule.
type Step struct {
	At    time.Duration // on a clock that stands still while the cluster settles
	Do    string
	Nodes []int               // affected nodes, by index
	To    int                 // the new weight, number of copies, or rate in Mbit/s
	Links map[[2]int]lab.Link // state of the links from now on, for network faults
}

func (s Step) String() string {
	out := fmt.Sprintf("%7s %s", s.At.Round(100*time.Millisecond), s.Do)
	if len(s.Nodes) > 0 {
		out += " " + strings.Trim(fmt.Sprint(s.Nodes), "[]")
	}
	if s.Do == Reweigh || s.Do == Copies {
		out += fmt.Sprint(" to ", s.To)
	}
	if s.Do == Slow {
		out += fmt.Sprintf(" (%d Mbit/s)", s.To)
	}
	if s.Do == Lossy {
		for _, l := range s.Links {
			out += fmt.Sprintf(" (loss %.0f %%, delay %s to %s)", 100*l.Loss, l.Delay, l.Delay+l.Jitter)
			break
		}
	}
	return out
}

// PlanConfig determines a schedule.
type PlanConfig struct {
	Seed    uint64
	Nodes   int // at the start: 1, 2, …
	For     time.Duration
	Lab     bool     // each node has its own network, and smallDisk its own disk
	Without []string // kinds to leave out
}

// Limits of schedules.
const (
	settleEvery = time.Minute // longest time between two settle steps
	fewest      = 3           // number of nodes at which no more may leave
	more        = 2           // maximum number of nodes in addition to those at the start
)

// Plan returns the schedule for a configuration. It is deterministic, and its last step is to
// settle.
func Plan(cfg PlanConfig) []Step {
	p := &planner{PlanConfig: cfg, rng: rand.New(rand.NewPCG(cfg.Seed, 0)), state: map[int]string{}}
	p.copies = copiesKept
	for i := range cfg.Nodes {
		p.add(i + 1)
	}
	p.now = 2 * time.Second
	for p.now < cfg.For {
		p.fault()
		p.now += time.Second + time.Duration(p.rng.Int64N(int64(5*time.Second)))
		p.flush(p.now)
		if p.now-p.settled > settleEvery {
			p.settle()
		}
	}
	p.settle()
	return p.steps
}

// planner tracks the state of the cluster while it draws the schedule, so that no step
// contradicts an earlier one.
type planner struct {
	PlanConfig
	rng     *rand.Rand
	now     time.Duration
	settled time.Duration  // time of the last settle step
	nodes   []int          // existing nodes, by index
	next    int            // index of the next node to join
	state   map[int]string // fault of each node, by index; "" means none
	net     bool           // a fault of the network is in force
	lost    bool           // a disk was lost since the last settle step
	saved   int            // the node whose disk was copied, 0 when none was
	copies  int
	idle    int    // the node of weight 0, or 0
	later   []Step // pending ends of faults
	steps   []Step
}

func (p *planner) add(index int) {
	p.nodes = append(p.nodes, index)
	p.next = index + 1
}

func (p *planner) emit(do string, nodes []int, links map[[2]int]lab.Link) {
	p.steps = append(p.steps, Step{At: p.now, Do: do, Nodes: nodes, Links: links})
}

// end schedules the end of a fault, after a random time between least and most.
func (p *planner) end(do string, nodes []int, least, most time.Duration) {
	at := p.now + least + time.Duration(p.rng.Int64N(int64(most-least)))
	p.later = append(p.later, Step{At: at, Do: do, Nodes: nodes})
}

// flush emits the ends of faults that are due.
func (p *planner) flush(until time.Duration) {
	slices.SortStableFunc(p.later, func(a, b Step) int { return int(a.At - b.At) })
	for len(p.later) > 0 && p.later[0].At <= until {
		s := p.later[0]
		p.later = p.later[1:]
		if s.Do == heal {
			p.net = false
		}
		for _, n := range s.Nodes {
			p.state[n] = ""
		}
		p.steps = append(p.steps, s)
	}
}

// settle emits a step that ends all faults.
func (p *planner) settle() {
	p.emit(settle, nil, nil)
	p.later, p.net, p.lost, p.settled = nil, false, false, p.now
	p.nodes = slices.DeleteFunc(p.nodes, func(n int) bool { return p.state[n] == Leave })
	clear(p.state)
}

// healthy returns the nodes without a fault.
func (p *planner) healthy() []int {
	return slices.DeleteFunc(slices.Clone(p.nodes), func(n int) bool { return p.state[n] != "" })
}

// quiet reports whether there is no fault at all.
func (p *planner) quiet() bool { return !p.net && len(p.healthy()) == len(p.nodes) }

// allAnswer reports whether every node that runs can be told of its links.
func (p *planner) allAnswer() bool {
	return !slices.ContainsFunc(p.nodes, func(n int) bool { return p.state[n] == Pause || p.state[n] == Leave })
}

// spare reports whether another node can fail while about half continue to run, so that
// there is load during the fault.
func (p *planner) spare() bool { return len(p.healthy()) > len(p.nodes)/2 }

// rare is the largest weight of a kind that weight favours when there is no fault.
const rare = 2

// weights are the relative frequencies of the kinds that can begin.
var weights = map[string]int{
	Kill: 10, KillAll: 1, Unconfirmed: 2, Pause: 5, Cut: 6, OneWay: 4, Lossy: 4, Slow: 6, FullDisk: 3,
	Rollback: 2, Replace: 2, Forget: 2, Join: 3, Leave: 3, Reweigh: 3, Copies: 3,
}

// weight returns the weight of a kind. Moments without any fault are rare, so it then
// favours the kinds that need one.
func (p *planner) weight(kind string) int {
	if p.quiet() && weights[kind] <= rare {
		return weights[kind] * len(Kinds)
	}
	return weights[kind]
}

// fault draws one of the faults that can begin now.
func (p *planner) fault() {
	var lots []string
	for _, kind := range Kinds {
		if !slices.Contains(p.Without, kind) && p.can(kind) {
			for range p.weight(kind) {
				lots = append(lots, kind)
			}
		}
	}
	if len(lots) > 0 {
		p.begin(lots[p.rng.IntN(len(lots))])
	}
}

// can reports whether a kind of fault can begin. A second disk is lost only after the data of the
// first has been copied to other nodes: otherwise the loss of an acknowledged write would not
// violate the guarantee.
func (p *planner) can(kind string) bool {
	if slices.Contains(labOnly, kind) && !p.Lab {
		return false
	}
	disks := p.storing() >= fewest && !p.lost && !p.net && p.spare()
	switch kind {
	case Kill:
		return p.spare()
	case Pause:
		return p.spare() && (p.Lab || !p.net)
	case Slow:
		return !p.net && len(p.healthy()) > 0 && (p.Lab || p.allAnswer())
	case Cut, OneWay, Lossy:
		return !p.net && len(p.nodes) > 1 && (p.Lab || p.quiet())
	case FullDisk:
		return p.spare() && slices.Contains(p.healthy(), smallDisk)
	case KillAll, Unconfirmed:
		return p.quiet()
	case Join: // a node that reaches no member is not ready, and the schedule would wait for it
		return !p.net && len(p.healthy()) > 0 && len(p.nodes) < p.Nodes+more
	case Leave:
		return p.spare() && p.storing() > fewest && (p.Lab || !p.net)
	case Reweigh:
		return p.spare() && (p.Lab || !p.net)
	case Copies: // the cluster refuses more copies than a disk has room for
		return p.spare() && p.state[smallDisk] != FullDisk
	case Rollback:
		return disks && (!slices.Contains(p.nodes, p.saved) || p.state[p.saved] == "")
	case Replace, Forget:
		return disks
	}
	return false
}

// storing returns the number of nodes that are to own partitions once the pending changes are done.
func (p *planner) storing() (n int) {
	for _, node := range p.nodes {
		if p.state[node] != Leave && node != p.idle {
			n++
		}
	}
	return n
}

// smallDisk is the index of the node whose disk can be filled.
const smallDisk = 2

// begin emits the steps of one fault and schedules its end.
func (p *planner) begin(kind string) {
	switch kind {
	case Kill, Unconfirmed:
		p.down(kind, p.one(p.healthy()), start, time.Second, 20*time.Second)
	case KillAll:
		p.down(kind, slices.Clone(p.nodes), start, time.Second, 5*time.Second)
	case Pause:
		p.down(kind, p.one(p.healthy()), resume, time.Second, time.Minute)
	case FullDisk:
		p.down(kind, []int{smallDisk}, space, 5*time.Second, 20*time.Second)
	case Cut, OneWay, Lossy:
		p.network(kind)
	case Slow:
		p.slow(p.one(p.healthy())[0])
	case Rollback:
		p.rollback()
	case Replace, Forget:
		p.lost = true
		node := p.one(p.healthy())
		if node[0] == p.saved {
			p.saved = 0 // the copy belongs to the node's previous identity
		}
		p.down(kind, node, start, 2*time.Second, 15*time.Second)
	case Join:
		p.add(p.next)
		p.emit(Join, []int{p.next - 1}, nil)
	case Leave:
		node := p.one(p.healthy())
		p.emit(Leave, node, nil)
		p.state[node[0]] = Leave
	case Reweigh:
		p.reweigh(p.one(p.healthy())[0])
	case Copies:
		p.copies = 2*copiesKept + 1 - p.copies // one more, and back
		p.steps = append(p.steps, Step{At: p.now, Do: Copies, Nodes: p.one(p.healthy()), To: p.copies})
	}
}

// reweigh draws a weight. One node at a time may have none, if enough others store data.
func (p *planner) reweigh(node int) {
	weight := 50 << p.rng.IntN(3)
	switch {
	case node == p.idle:
		p.idle = 0
	case !slices.Contains(p.nodes, p.idle) && p.storing() > fewest && p.rng.IntN(2) == 0:
		p.idle, weight = node, 0
	}
	p.steps = append(p.steps, Step{At: p.now, Do: Reweigh, Nodes: []int{node}, To: weight})
}

// one draws a node.
func (p *planner) one(from []int) []int { return []int{from[p.rng.IntN(len(from))]} }

// down emits a fault of nodes and schedules the step that ends it.
func (p *planner) down(kind string, nodes []int, end string, least, most time.Duration) {
	p.emit(kind, nodes, nil)
	for _, n := range nodes {
		p.state[n] = kind
	}
	p.end(end, nodes, least, most)
}

// rollback copies a disk at the first call and restores the copy at the second. Writes
// that the node acknowledged in between are lost on its disk.
func (p *planner) rollback() {
	if p.saved == 0 || !slices.Contains(p.nodes, p.saved) {
		p.saved = p.one(p.healthy())[0]
		p.emit(save, []int{p.saved}, nil)
		return
	}
	p.lost = true
	p.down(Rollback, []int{p.saved}, start, time.Second, 10*time.Second)
	p.saved = 0
}

// network emits a fault of links and schedules its end.
func (p *planner) network(kind string) {
	side := p.side()
	links := map[[2]int]lab.Link{}
	bad := p.link(kind)
	for _, a := range p.nodes {
		for _, b := range p.nodes {
			from, to := slices.Contains(side, a), slices.Contains(side, b)
			if a != b && (kind == Lossy && (from || to) || from && !to || kind == Cut && to && !from) {
				links[[2]int{a, b}] = bad
			}
		}
	}
	p.net = true
	p.emit(kind, side, links)
	p.end(heal, nil, 3*time.Second, 30*time.Second)
}

// mbit is 1 Mbit/s, in bytes per second.
const mbit = 1_000_000 / 8

// slow limits a node's uplink to 2, 4 or 8 Mbit/s, and schedules the end of that.
func (p *planner) slow(node int) {
	s := Step{At: p.now, Do: Slow, Nodes: []int{node}, To: 2 << p.rng.IntN(3), Links: map[[2]int]lab.Link{}}
	for _, peer := range p.nodes {
		if peer != node {
			s.Links[[2]int{node, peer}] = lab.Link{Rate: s.To * mbit}
		}
	}
	p.net = true
	p.steps = append(p.steps, s)
	p.end(heal, nil, 10*time.Second, 30*time.Second)
}

// side draws at least one of the nodes, but not all.
func (p *planner) side() []int {
	side := slices.Clone(p.nodes)
	p.rng.Shuffle(len(side), func(i, j int) { side[i], side[j] = side[j], side[i] })
	side = side[:1+p.rng.IntN(len(side)-1)]
	slices.Sort(side)
	return side
}

func (p *planner) link(kind string) lab.Link {
	if kind != Lossy {
		return lab.Link{Cut: true}
	}
	return lab.Link{
		Loss:   float64(p.rng.IntN(11)) / 100,
		Delay:  time.Duration(p.rng.IntN(80)) * time.Millisecond,
		Jitter: time.Duration(p.rng.IntN(40)) * time.Millisecond,
	}
}
