package simcluster

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"sync"

	"grapevine/services/platform/delivery"
)

// mailbox reads the e-mail in the logs of nodes.
type mailbox struct {
	mu       sync.Mutex
	messages []MailMessage
}

// MailMessage is an e-mail that a node has sent.
type MailMessage struct{ To, Code, Text string }

func (m *mailbox) Write(line []byte) (int, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if l := (MailMessage{}); json.Unmarshal(line, &l) == nil && l.Text != "" {
		m.messages = append(m.messages, l)
	}
	return len(line), nil
}

// Mailed returns the messages since the last call.
func (s *Simulation) Mailed() (messages []MailMessage) {
	s.Settle()
	s.mail.mu.Lock()
	defer s.mail.mu.Unlock()
	messages, s.mail.messages = s.mail.messages, nil
	return messages
}

// WebhookRecorder receives webhook requests in place of the network.
type WebhookRecorder struct {
	mu     sync.Mutex
	refuse bool
	Got    map[string][]string // distinct event ids received, by URL
	bodies map[string][]string // of those events
	times  map[string]int      // how often each was received
}

func newWebhookRecorder() *WebhookRecorder {
	return &WebhookRecorder{Got: map[string][]string{}, bodies: map[string][]string{}, times: map[string]int{}}
}

// Send implements delivery.Poster.
func (b *WebhookRecorder) Send(_ context.Context, r delivery.Request) (delivery.Reply, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.refuse {
		return delivery.Reply{Status: 503}, nil
	}
	if odd := OddTimes(string(r.Body), ""); odd != "" {
		return delivery.Reply{}, errors.New("times without three decimals: " + odd)
	}
	id := r.Header["webhook-id"]
	if b.times[id]++; b.times[id] == 1 {
		b.Got[r.URL] = append(b.Got[r.URL], id)
		b.bodies[r.URL] = append(b.bodies[r.URL], string(r.Body))
	}
	return delivery.Reply{Status: 200}, nil
}

// Of returns the ids of the events that a URL has received.
func (b *WebhookRecorder) Of(url string) []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Clone(b.Got[url])
}

// Bodies returns the events that a URL has received.
func (b *WebhookRecorder) Bodies(url string) []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Clone(b.bodies[url])
}

// SetRefuse sets whether requests get a 503.
func (b *WebhookRecorder) SetRefuse(refuse bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.refuse = refuse
}
