package simcluster

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
)

// Listener is a client that reads a stream of server-sent events.
type Listener struct {
	s      *Simulation
	Node   int
	cancel context.CancelFunc
	Ended  chan struct{}

	Taking chan struct{} // capacity 1; while it is full, the client reads nothing
	mu     sync.Mutex
	header http.Header
	text   bytes.Buffer
}

// Header implements http.ResponseWriter.
func (l *Listener) Header() http.Header { return l.header }

// WriteHeader implements http.ResponseWriter.
func (l *Listener) WriteHeader(int) {}

// Write implements http.ResponseWriter.
func (l *Listener) Write(b []byte) (int, error) {
	l.Taking <- struct{}{}
	defer func() { <-l.Taking }()
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(b)
}

// Listen opens a stream on a node. After, if not empty, is the id of the last event received.
func (s *Simulation) Listen(i int, who *Account, channels, after string) *Listener {
	s.T.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	r := httptest.NewRequestWithContext(ctx, "GET", "/v1/stream?channels="+channels, nil)
	if who != nil {
		r.Header.Set("Authorization", "Bearer "+who.Session.Token)
	}
	if after != "" {
		r.Header.Set("Last-Event-ID", after)
	}
	l := &Listener{s: s, Node: i, cancel: cancel, Ended: make(chan struct{}), Taking: make(chan struct{}, 1), header: http.Header{}}
	go func() {
		defer close(l.Ended)
		s.Nodes[i].Handler().ServeHTTP(l, r)
	}()
	s.Eventually("the stream is open", func() error {
		if len(l.Events()) == 0 {
			return fmt.Errorf("it says %q", l.Body())
		}
		return nil
	})
	return l
}

// Stop closes the stream.
func (l *Listener) Stop() {
	l.cancel()
	<-l.Ended
}

// Body returns the text received so far.
func (l *Listener) Body() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

// StreamEvent is a decoded event.
type StreamEvent struct {
	ID, Event string
	Data      struct {
		Channel string `json:"channel"`
		ID      string `json:"id"`
		Text    string `json:"text"`
		Message string `json:"message"`
		Kind    string `json:"kind"`
		Reason  string `json:"reason"`
	}
}

// Events returns the events received so far.
func (l *Listener) Events() []StreamEvent {
	var all []StreamEvent
	for block := range strings.SplitSeq(l.Body(), "\n\n") {
		var e StreamEvent
		for line := range strings.SplitSeq(block, "\n") {
			name, value, _ := strings.Cut(line, ": ")
			switch name {
			case "id":
				e.ID = value
			case "event":
				e.Event = value
			case "data":
				if err := json.Unmarshal([]byte(value), &e.Data); err != nil {
					l.s.T.Errorf("%v in %q", err, line)
				}
			}
		}
		if e.Event != "" {
			all = append(all, e)
		}
	}
	return all
}

// Last returns the id from which to resume.
func (l *Listener) Last() string {
	id := ""
	for _, e := range l.Events() {
		if e.ID != "" {
			id = e.ID
		}
	}
	return id
}

// ItemsAfterLastID returns the items after the last event with an id. They are repeated when the
// stream resumes.
func (l *Listener) ItemsAfterLastID() []string {
	events := l.Events()
	for i, e := range slices.Backward(events) {
		if e.ID != "" {
			return formatEvents(events[i+1:])
		}
	}
	return formatEvents(events)
}

// Received returns the distinct items with their channels, sorted.
func (l *Listener) Received() []string { return formatEvents(l.Events()) }

func formatEvents(events []StreamEvent) []string {
	var all []string
	for _, e := range events {
		switch e.Event {
		case "post":
			all = append(all, e.Data.Channel+" "+e.Data.Text)
		case "message":
			all = append(all, e.Data.Channel+" "+e.Data.Message)
		case "notification":
			all = append(all, e.Data.Channel+" "+e.Data.Kind)
		case "gap", "closed":
			all = append(all, e.Event+" "+e.Data.Channel+e.Data.Reason)
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// ExpectItems waits until a stream has delivered exactly these items, in any order.
func (l *Listener) ExpectItems(want ...string) {
	l.s.T.Helper()
	slices.Sort(want)
	l.s.Eventually(fmt.Sprintf("the stream on node %d tells %q", l.Node, want), func() error {
		if got := l.Received(); !slices.Equal(got, want) {
			return fmt.Errorf("it tells %q", got)
		}
		return nil
	})
}

// ExpectItem waits until the stream has delivered an item, possibly among others.
func (l *Listener) ExpectItem(what string) {
	l.s.T.Helper()
	l.s.Eventually(fmt.Sprintf("the stream on node %d tells %q", l.Node, what), func() error {
		if got := l.Received(); !slices.Contains(got, what) {
			return fmt.Errorf("it tells %q", got)
		}
		return nil
	})
}
