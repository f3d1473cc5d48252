package node_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/p2p"
	"grapevine/services/social"
)

// community is a simulated cluster with the users ada and bob and the moderator mia, who use the Go
// client.
type community struct {
	*simulation
	tokens map[string]string // by username, plus the operator's
}

const testPassword = "a long password"

var firstPage = social.PageRequest{}

func withCommunity(t *testing.T, nodes int, test func(*community)) {
	layout{nodes: nodes, copies: 3}.withCommunity(t, test)
}

func (l layout) withCommunity(t *testing.T, test func(*community)) {
	t.Parallel()
	l.simulate(t, lan, func(s *simulation) {
		w := &community{s, map[string]string{operator: config.Secret{1}.OperatorToken()}}
		w.join("mia", "ada", "bob")
		w.succeeds(w.as(operator, 0).SetRole(w.t.Context(), "@mia", social.RoleModerator))
		test(w)
	})
}

func (n *simulated) RoundTrip(r *http.Request) (*http.Response, error) {
	w, served := httptest.NewRecorder(), httptest.NewRequest(r.Method, r.URL.String(), r.Body)
	served.Header = r.Header
	n.Handler().ServeHTTP(w, served)
	return w.Result(), nil
}

// as returns a user's client for a node. It has no session, so it knows of no earlier writes.
func (w *community) as(name string, node int) *client.Client {
	return client.New("http://node", client.WithToken(w.tokens[name]), client.WithHTTPClient(&http.Client{Transport: w.nodes[node]}))
}

func (w *community) join(names ...string) {
	for _, name := range names {
		w.tokens[name] = w.signUp(0, name).Session.Token
	}
	w.settle()
}

// settle lets enough virtual time pass for fan-out to complete.
func (w *community) settle() { time.Sleep(15 * time.Second) }

// split cuts node 0 off, and returns the function that heals the network.
func (w *community) split() (heal func()) {
	w.settle()
	var others []p2p.NodeID
	for _, n := range w.nodes[1:] {
		others = append(others, n.id)
	}
	w.net.Partition([]p2p.NodeID{w.nodes[0].id}, others)
	w.settle()
	return func() {
		w.net.Heal()
		w.converge()
		w.settle()
	}
}

// errorOf returns the error among the results of a call.
func errorOf(results ...any) error {
	err, _ := results[len(results)-1].(error)
	return err
}

// succeeds fails the test if the results of a call contain an error.
func (w *community) succeeds(results ...any) {
	w.t.Helper()
	if err := errorOf(results...); err != nil {
		w.t.Fatal(err)
	}
}

// refused returns a function like succeeds, for a call that must fail with the given status and
// message.
func (w *community) refused(status int, says string) func(results ...any) {
	return func(results ...any) {
		w.t.Helper()
		if err := errorOf(results...); client.StatusOf(err) != status || !strings.Contains(err.Error(), says) {
			w.t.Fatalf("got %v, want %d with %q", err, status, says)
		}
	}
}

// equal checks that the formatted values equal want.
func (w *community) equal(want string, got ...any) {
	w.t.Helper()
	if is := strings.TrimSpace(fmt.Sprintln(got...)); is != want {
		w.t.Errorf("got %q, want %q", is, want)
	}
}

// mustValue returns the result of a call that is expected to succeed.
func mustValue[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func (w *community) postText(name string, node int, text string) string {
	w.t.Helper()
	p, err := w.as(name, node).Post(w.t.Context(), client.NewPost{Text: text})
	w.succeeds(err)
	w.settle()
	return p.ID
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
	w.settle()
	w.mail.mu.Lock()
	defer w.mail.mu.Unlock()
	messages, w.mail.messages = w.mail.messages, nil
	return messages
}
