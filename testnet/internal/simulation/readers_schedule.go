package simulation

import (
	"time"
)

// forReaders draws a schedule of a few episodes on five or six nodes. Each has one fault while people chat, so that it is
// clear what their apps must be shown.
func (m *generator) forReaders(s *Schedule) {
	m.nodes = 5 + m.rng.IntN(2)
	s.Nodes, s.MaxDelay = m.nodes, min(s.MaxDelay, 30*time.Millisecond)
	for range 3 {
		s.Acts = append(append(s.Acts, m.episode()...), Action{Kind: "check", After: time.Second}, Action{Kind: "quiet", N: 4})
	}
}

func (m *generator) episode() []Action {
	node, chat := m.node(), Action{Kind: "chat", N: 4}
	soon := time.Duration(m.rng.IntN(200_000)) * time.Microsecond // with requests in flight
	later := time.Duration(1000+m.rng.IntN(5000)) * time.Millisecond
	const hour, year = 3600, 365 * 24 * 3600
	skew := Action{Kind: "skew-clock", Node: node, N: []int{2, 55, 2 * hour, year}[m.rng.IntN(4)] * (2*m.rng.IntN(2) - 1)}
	switch m.rng.IntN(10) {
	case 0:
		return []Action{chat, {Kind: "slow-disk", Node: node, N: m.rng.IntN(200)}, chat, {Kind: "quiet", N: 4}}
	case 1, 2:
		return []Action{chat, {Kind: "pause", Node: node, After: soon}, {Kind: "resume", Node: node, After: later}}
	case 3:
		return []Action{chat, {Kind: "crash", Node: node, After: soon}, {Kind: "visit"}, {Kind: "probe"}}
	case 4:
		return []Action{chat, skew, {Kind: "chat", N: 4, After: later}, {Kind: "quiet", N: 4}}
	case 5:
		return []Action{{Kind: "chat", N: 1}, {Kind: "crash", Node: node, After: later}, skew, {Kind: "restart", Node: node}, chat, {Kind: "quiet", N: 4}}
	case 6:
		return []Action{chat, {Kind: "crash-writing", Node: node, After: soon}, {Kind: "restart", Node: node, After: later}}
	}
	split := Action{Kind: "partition", N: 1<<(node-1) | m.rng.IntN(2)<<(node%m.nodes), After: soon}
	if m.rng.IntN(2) == 0 {
		poll := Action{Kind: "poll", Node: node, After: later - time.Second}
		return []Action{{Kind: "chat-unread", N: 4}, {Kind: "quiet", N: 6}, split, poll, {Kind: "probe"}, chat, poll}
	}
	return []Action{chat, split, {Kind: "visit"}, chat, {Kind: "quiet", N: 8}}
}
