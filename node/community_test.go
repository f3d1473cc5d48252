package node_test

import (
	"encoding/json"
	"sync"
	"testing"

	"grapevine/p2p"
	"grapevine/services/social"
)

// community is a simulated cluster with the users ada and bob and the moderator mia, who use the Go
// client.
type community struct{ *simulation }

const testPassword = "a long password"

var firstPage = social.PageRequest{}

func withCommunity(t *testing.T, nodes int, test func(*community)) {
	layout{Nodes: nodes, Copies: 3}.withCommunity(t, test)
}

func (l layout) withCommunity(t *testing.T, test func(*community)) {
	t.Parallel()
	l.simulate(t, lan, func(s *simulation) {
		w := &community{s}
		w.Join("mia", "ada", "bob")
		w.Succeeds(w.As(operator, 0).SetRole(w.T.Context(), "@mia", social.RoleModerator))
		test(w)
	})
}

// split cuts node 0 off, and returns the function that heals the network.
func (w *community) split() (heal func()) {
	w.Settle()
	var others []p2p.NodeID
	for _, n := range w.Nodes[1:] {
		others = append(others, n.Name)
	}
	w.Net.Partition([]p2p.NodeID{w.Nodes[0].Name}, others)
	w.Settle()
	return func() {
		w.Net.Heal()
		w.Converge()
		w.Settle()
	}
}

// mustValue returns the result of a call that is expected to succeed.
func mustValue[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// mailbox reads the e-mail in the logs of nodes.
type mailbox struct {
	mu       sync.Mutex
	messages []mailMessage
}

type mailMessage struct{ To, Code, Text string }

func (m *mailbox) Write(line []byte) (int, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if l := (mailMessage{}); json.Unmarshal(line, &l) == nil && l.Text != "" {
		m.messages = append(m.messages, l)
	}
	return len(line), nil
}

// mailed returns the messages since the last call.
func (w *community) mailed() (messages []mailMessage) {
	w.Settle()
	w.mail.mu.Lock()
	defer w.mail.mu.Unlock()
	messages, w.mail.messages = w.mail.messages, nil
	return messages
}
