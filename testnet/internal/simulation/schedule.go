package simulation

import (
	"math/rand/v2"
	"slices"
	"time"
)

const (
	maxNodes = 7
	sessions = 4
	rows     = 9
	persons  = 5
	apps     = 2

	minActions, maxActions = 150, 300
)

// generator draws a schedule. It tracks what its actions do to the nodes, so that few actions are
// no-ops.
type generator struct {
	rng   *rand.Rand
	nodes int   // that have been started
	down  []int // those of them that are down
	full  []int // nodes with a full disk
	last  int   // the row that was put last
	next  int   // the node that the next client uses, or 0 for any

	actor, other int // the person who acted last, and towards whom
}

// NewSchedule draws the schedule of a seed. It is the same for the same seed.
//
// Each schedule has only some kinds of faults. With all of them it would have few of
// each, and faults mask one another: this is swarm testing (Groce, Zhang, Eide, Chen,
// Regehr 2012).
func NewSchedule(seed uint64) Schedule {
	m := &generator{rng: rand.New(rand.NewPCG(seed, 0x6772617065))}
	s := Schedule{
		Seed: seed, Nodes: 1 + m.rng.IntN(5),
		MaxDelay: m.delay(),
		Loss:     float64(m.rng.IntN(4)) * 0.1, Duplicate: float64(m.rng.IntN(3)) * 0.1,
	}
	if seed%3 == 0 { // rows are evicted, and reads go to home nodes
		s.RowCache = 8 << 10
	}
	if m.rng.IntN(3) == 0 { // a node that is alone goes on writing
		s.MinCopies = 1
	}
	if seed%5 == 4 {
		m.forReaders(&s)
		return s
	}
	isForPeople := seed%5 == 1
	names, weights := m.swarm(isForPeople)
	if isForPeople {
		s.Nodes, s.Acts = max(s.Nodes, copies), setUpPeople()
	}
	m.nodes = s.Nodes
	for length := minActions + m.rng.IntN(maxActions-minActions); len(s.Acts) < length; {
		name := names[m.weighted(weights)]
		if when := kinds[name].when; when != nil && !when(m) {
			continue
		}
		a := Action{Kind: name, After: m.pause()}
		kinds[name].draw(m, &a)
		if s.Acts = append(s.Acts, a); isForPeople && name == "crash-writing" {
			s.Acts = append(s.Acts, m.doAndUndo()...)
		}
	}
	if seed%7 == 3 { // only some, because RSA is slow
		m.federate(&s)
	}
	contend(&s)
	if seed%4 == 2 {
		m.reshape(&s)
	}
	return s
}

// setUpPeople returns actions after which all people have accounts, two of them locked, and a token is revoked.
func setUpPeople() (acts []Action) {
	for person := 1; person <= persons; person++ {
		acts = append(acts, Action{Kind: "sign-up", Node: 1, Session: person})
	}
	return append(acts,
		Action{Kind: "lock", Node: 1, Session: 1}, Action{Kind: "lock", Node: 1, Session: 2},
		Action{Kind: "change-password", Node: 1, Session: 1}, Action{Kind: "check"})
}

// doAndUndo draws what a person does on a node that is about to crash, and undoes before that returns.
// Independent draws rarely come so close.
func (m *generator) doAndUndo() []Action {
	do := Action{}
	m.pair(&do)
	undo := Action{After: 6 * time.Second, Node: m.running(), Session: do.Session, Row: do.Row}
	switch m.rng.IntN(4) {
	case 0:
		do.Kind, undo.Kind = "follow", "unfollow"
	case 1:
		do.Kind, undo.Kind, undo.Session, undo.Row = "follow", "remove-follower", do.Row, do.Session
	case 2:
		do.Kind, undo.Kind = "like", "unlike"
	default:
		do.Kind, undo.Kind = "post", "retry-post"
		return []Action{do, undo, {Kind: "delete-last", Node: undo.Node, Session: do.Session}, {Kind: "quiet", N: 1}}
	}
	return []Action{do, undo, {Kind: "quiet", N: 1}}
}

// reshape has nodes replaced within seconds, and turns some of a schedule's reads into changes of the ring.
func (m *generator) reshape(s *Schedule) {
	s.ReplaceAfter = time.Duration(1+m.rng.IntN(10)) * time.Second
	for i, a := range s.Acts {
		if a.Kind != "read" {
			continue
		}
		switch m.rng.IntN(12) {
		case 0:
			a.Kind, a.N = "rezone", m.rng.IntN(3)
		case 1:
			a.Kind, a.N = "set-copies", copies+m.rng.IntN(2)
		case 2:
			a.Kind, a.N = "reweigh", 100*m.rng.IntN(2)
		default:
			continue
		}
		s.Acts[i] = Action{After: a.After, Kind: a.Kind, Node: a.Node, N: a.N}
	}
}

// contend turns about a quarter of a schedule's edits into concurrent transactions.
func contend(s *Schedule) {
	for i, a := range s.Acts {
		if a.Kind == "edit" && i%4 == 0 {
			s.Acts[i] = Action{After: a.After, Kind: "contend", Node: a.Node, Row: a.Row}
		}
	}
}

// federate turns some of a schedule's calls into actions of federation. It removes the loss of disks,
// after which nothing makes the servers agree again.
func (m *generator) federate(s *Schedule) {
	s.Federates = true
	s.Acts = slices.DeleteFunc(s.Acts, func(a Action) bool { return a.Kind == "lose-disk" || a.Kind == "roll-back" || a.Kind == "forget" })
	var names []string
	var weights []int
	for _, name := range Kinds() {
		if k := kinds[name]; k.group == federating {
			names, weights = append(names, name), append(weights, k.weight)
		}
	}
	for i, a := range s.Acts {
		if a.Kind == "read" || a.Kind == "edit" || a.Kind == "bulk" {
			s.Acts[i] = Action{After: a.After, Kind: names[m.weighted(weights)], Node: a.Node}
			kinds[s.Acts[i].Kind].draw(m, &s.Acts[i])
		}
	}
}

// meeting draws a member, a remote account as the row, and a number that chooses among what they can do.
func (m *generator) meeting(a *Action) {
	a.Session, a.Row, a.N = 1+m.rng.IntN(len(memberNames)), 1+m.rng.IntN(len(remoteHosts)), m.rng.IntN(100)
}

// delay draws the maximum delay of the network: up to 30 ms, as within a region, or up to
// 1.5 s, as on a very slow link.
func (m *generator) delay() time.Duration {
	if m.rng.IntN(4) == 0 {
		return time.Duration(100+m.rng.IntN(1400)) * time.Millisecond
	}
	return time.Duration(1+m.rng.IntN(30)) * time.Millisecond
}

// swarm chooses the kinds of actions: those without a group, and those of about half the groups. A schedule
// that is for people has crashes, and mostly their actions.
func (m *generator) swarm(isForPeople bool) (names []string, weights []int) {
	chosen := map[string]bool{federating: false, contending: false, reading: false, reshaping: false}
	if isForPeople {
		chosen["people"], chosen["crashes"] = true, true
	}
	for _, name := range Kinds() {
		k := kinds[name]
		if _, drawn := chosen[k.group]; !drawn {
			chosen[k.group] = m.rng.IntN(2) == 0
		}
		if k.group != "" && !chosen[k.group] {
			continue
		}
		if isForPeople && k.group == "people" {
			k.weight *= 4
		}
		names, weights = append(names, name), append(weights, k.weight)
	}
	return names, weights
}

func (m *generator) weighted(weights []int) int {
	sum := 0
	for _, w := range weights {
		sum += w
	}
	roll := m.rng.IntN(sum)
	for i, w := range weights {
		if roll -= w; roll < 0 {
			return i
		}
	}
	panic("simulation: weights do not add up")
}

// pause draws the time between two actions: mostly so short that they overlap, and sometimes long
// enough for timeouts to expire.
func (m *generator) pause() time.Duration {
	switch roll := m.rng.IntN(100); {
	case roll < 70:
		return time.Duration(m.rng.IntN(20_000)) * time.Microsecond
	case roll < 95:
		return time.Duration(m.rng.IntN(500_000)) * time.Microsecond
	default:
		return time.Duration(m.rng.IntN(5_000_000)) * time.Microsecond
	}
}

func (m *generator) node() int { return 1 + m.rng.IntN(m.nodes) }

// running draws a node that should be up, if there is one.
func (m *generator) running() int {
	if n := m.next; n != 0 {
		m.next = 0
		return n
	}
	for range 8 {
		if n := m.node(); !slices.Contains(m.down, n) {
			return n
		}
	}
	return m.node()
}

// takeDown draws a node to go down.
func (m *generator) takeDown() int {
	n := m.running()
	if !slices.Contains(m.down, n) {
		m.down = append(m.down, n)
	}
	return n
}

// bringUp draws a node to come up, one that is down if there is one.
func (m *generator) bringUp() int {
	if len(m.down) == 0 {
		return m.node()
	}
	i := m.rng.IntN(len(m.down))
	n := m.down[i]
	m.down = slices.Delete(m.down, i, i+1)
	return n
}

// two draws two different nodes.
func (m *generator) two(a *Action) {
	a.Node = m.node()
	a.Peer = 1 + (a.Node+m.rng.IntN(m.nodes-1))%m.nodes
}

// client draws a session and the node that it uses.
func (m *generator) client(a *Action) {
	a.Node, a.Session = m.running(), 1+m.rng.IntN(sessions)
}

// row draws a client and a row.
func (m *generator) row(a *Action) {
	m.client(a)
	a.Row = 1 + m.rng.IntN(rows)
}

// durability draws a row to be written and on how many copies: mostly the default.
func (m *generator) durability(a *Action) {
	m.row(a)
	a.N = m.copies()
}

// fresh draws a row to be put.
func (m *generator) fresh(a *Action) {
	m.durability(a)
	m.last = a.Row
}

// again draws a row to be removed, often the one that was put last: its birth may not
// have reached all replicas.
func (m *generator) again(a *Action) {
	m.durability(a)
	if m.last != 0 && m.rng.IntN(2) == 0 {
		a.Row = m.last
	}
}

func (m *generator) copies() int {
	return []int{0, 0, 0, 0, 1, 2, 2, 3, -1}[m.rng.IntN(9)]
}
