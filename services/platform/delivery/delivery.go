// Package delivery sends to other servers: webhooks, push messages and mail. A pending delivery
// is a row. The leader of its partition schedules it, limits the attempts per destination and
// host, and calls its Kind to make each attempt. DESIGN.md states the guarantees.
package delivery

import (
	"context"
	"io"
	"math/rand/v2"
	"time"

	"grapevine/store"
)

// Kind is one kind of delivery. Each kind has its own limits, so it cannot delay another.
type Kind struct {
	// Name is the subsystem of the kind's metrics.
	Name   string
	Limits Limits
	// Backlog, unless nil, is kept up to date by the dispatcher.
	Backlog *Backlog
	// Family has the rows of deliveries. Each belongs to a row of Parent, an indexed family.
	Family, Parent store.Family
	// Under returns the range of a parent's deliveries, without a limit, or false if it has none.
	Under func(parent store.Key) (store.Range, bool)
	// Has reports whether a changed row is a delivery of this kind or, in the family Parent, one
	// whose deliveries must be routed again.
	Has func(store.Key) bool
	// Route says where and when the delivery in an existing row is to be sent. It returns nil if
	// the delivery is not pending. It must read only from the row's partition.
	Route func(ctx context.Context, row store.Entry) (*Route, error)
	// Attempt reads a delivery and its content, sends it if it is still pending, and records the
	// outcome. Waiting counts the other deliveries to its destination. An error means a local
	// failure, not the receiver's: Attempt is called again after a pause.
	Attempt func(ctx context.Context, key store.Key, waiting int) (Result, error)
}

// Limits bound the concurrency and memory of a Kind on one node. Zero means the default.
type Limits struct {
	Total          int // concurrent attempts: 256
	PerHost        int // of those, to one host: 8
	PerDestination int // of those, to one destination: 2
	Held           int // deliveries in memory, about 400 bytes each: 100,000; others wait in their rows
}

// Route says where and when a delivery is to be sent.
type Route struct {
	// Destination names the receiver, such as a webhook or a push subscription. Its deliveries
	// start in the order of Due, and then of their keys.
	Destination string
	Host        string
	Due         time.Time // zero means at once
	Created     time.Time
}

// Result describes what to do after an attempt. The zero Result means that the delivery is
// finished. If its row says otherwise, it is attempted again.
type Result struct {
	// Again is when to retry the same row.
	Again time.Time
	// Pause holds back all deliveries to the destination.
	Pause time.Duration
	// Resume, returned with an error, is called instead of the next attempt. With it, a failure
	// to record an outcome does not repeat the request.
	Resume func(context.Context) (Result, error)
}

// Request is an HTTP request to another server.
type Request struct {
	URL    string
	Header map[string]string
	Body   []byte
}

// Reply is the reply of another server.
type Reply struct {
	Status     int
	RetryAfter time.Duration // 0 for none
}

// Poster sends a request by POST, once, if its address is permitted. An error means that no reply
// was received; its text may be shown to the account.
type Poster interface {
	Send(ctx context.Context, r Request) (Reply, error)
}

// Response is a Reply with its content.
type Response struct {
	Reply
	ContentType, Location string
	Link                  string        // all Link headers, joined by commas
	Date                  time.Time     // by the other server's clock; zero if it does not say
	Body                  io.ReadCloser // the caller limits what it reads, and closes it
}

// Client sends a request once, if its address is permitted, and follows no redirect. A Request without
// a body is a GET. Errors are those of a Poster.
type Client interface {
	Do(ctx context.Context, r Request) (Response, error)
}

const (
	// Timeout is the timeout of one request.
	Timeout = 10 * time.Second
	// MaxBackoff is the pause at which Backoff stops growing.
	MaxBackoff = 6 * time.Hour
)

// Backoff returns the pause after this many failures: first, tripled after each, up to MaxBackoff.
// It adds 20% jitter, so that deliveries that failed together are not retried together.
func Backoff(first time.Duration, failures int) time.Duration {
	pause := first
	for i := 1; i < failures && pause < MaxBackoff; i++ {
		pause *= 3
	}
	pause = min(pause, MaxBackoff)
	return pause*4/5 + rand.N(pause*2/5)
}
