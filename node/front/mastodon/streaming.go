package mastodon

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"grapevine/node/front/gateway"
	"grapevine/services/feeds/live"
	"grapevine/services/social"
	"grapevine/store"
)

const (
	streamingPath = "/api/v1/streaming"
	// heartbeat is the keep-alive interval. The token is rechecked at the same interval.
	heartbeat = 15 * time.Second
	// maxSubscriptions is the maximum number of subscriptions per connection. Each also counts
	// against the limits of services/feeds/live, as does the connection itself.
	maxSubscriptions = 16
)

func (f *Front) streamingRoutes() {
	f.handle("GET "+streamingPath+"/health", anyone, "", healthy).open().policy.Exempt = true
	for _, path := range []string{streamingPath, streamingPath + "/{stream...}"} {
		rt := f.handle("GET "+path, visitor, "", f.stream) // services/feeds/live checks the scopes
		rt.policy.Stream, rt.policy.Compress, rt.token = true, false, streamingToken
	}
}

// streamingToken looks for the token in the places that a browser can use, since it cannot set
// headers.
func streamingToken(r *http.Request) string {
	return cmp.Or(r.URL.Query().Get("access_token"), socketProtocol(r))
}

// changesStreams reports whether a route changes what the open streams of an account should send.
func (rt *route) changesStreams() bool {
	return slices.Contains([]string{"write:filters", "write:lists", "write:follows", "write:blocks", "write:mutes"}, rt.scope)
}

// event is a message of a stream.
type event struct {
	Stream  []string `json:"stream"`
	Name    string   `json:"event"`
	Payload string   `json:"payload,omitempty"` // JSON, or the id of a deleted post
}

// sink sends events to a client. It is safe for concurrent use. A call fails if the client accepts
// nothing for gateway.StallTimeout.
type sink interface {
	send(ctx context.Context, e event) error
	keepAlive(ctx context.Context) error
}

// connection is a client's WebSocket or event stream. Each subscription has a goroutine.
type connection struct {
	*call
	held    *live.Stream    // counts the connection, and signals when to recheck its token
	open    context.Context // ends with the connection
	end     context.CancelCauseFunc
	out     sink
	workers sync.WaitGroup
	// subscriptions belongs to one goroutine at a time: the handler, and then the reader of a WebSocket.
	subscriptions map[topic]*subscription
}

// stream serves a connection until the client disconnects, the token becomes invalid or the node
// stops.
func (f *Front) stream(c *call) (any, error) {
	held, err := f.Live.Hold(c.who)
	if err != nil {
		return nil, err
	}
	defer held.Close()
	// The request's session does not apply to later reads: each wake-up specifies the writes that
	// they must see.
	open, end := context.WithCancelCause(store.WithRequest(c.ClientContext(), nil))
	conn := &connection{call: c, held: held, open: open, end: end, subscriptions: map[topic]*subscription{}}
	defer conn.workers.Wait()
	defer end(nil)

	upgrade := strings.EqualFold(c.Request.Header.Get("Upgrade"), "websocket")
	t, err := c.requestedTopic()
	if err != nil {
		return nil, err
	}
	var first *subscription
	if t.Stream != "" || !upgrade {
		if first, err = conn.subscribe(c.ctx, t); err != nil {
			return nil, err
		}
	}
	serve := conn.serveEvents
	if upgrade {
		serve = conn.serveSocket
	}
	c.LimitSendBuffer()
	started := false
	err = serve(func() {
		if started = true; first != nil {
			conn.workers.Go(first.run)
		}
	})
	if first != nil && !started {
		first.close()
	}
	return nil, err
}

// requestedTopic returns the topic in the path or the query, if any.
func (c *call) requestedTopic() (topic, error) {
	var in struct {
		Stream    string `param:"stream"`
		Tag       string `param:"tag"`
		List      string `param:"list"`
		OnlyMedia bool   `param:"only_media"`
	}
	err := c.bind(&in)
	t := topic{Stream: cmp.Or(strings.ReplaceAll(c.Request.PathValue("stream"), "/", ":"), in.Stream), Tag: in.Tag, List: in.List}
	if in.OnlyMedia && strings.HasPrefix(t.Stream, "public") {
		t.Stream = strings.TrimSuffix(t.Stream, ":media") + ":media"
	}
	return t, err
}

// watch sends keep-alives and checks the token until the connection ends, and returns the reason.
func (c *connection) watch() error {
	for {
		if err := c.Recheck(c.open); err != nil {
			return err
		}
		if err := c.shutOut(c.open); err != nil {
			return err
		}
		ctx, cancel := context.WithTimeout(c.open, heartbeat)
		_, err := c.held.Next(ctx)
		cancel()
		switch {
		case c.open.Err() != nil:
			return context.Cause(c.open)
		case errors.Is(err, context.DeadlineExceeded):
			err = c.out.keepAlive(c.open)
		}
		if err != nil {
			return err
		}
	}
}

// serveEvents serves the connection as server-sent events. It calls start once events can be sent.
func (c *connection) serveEvents(start func()) error {
	c.Header().Set("Content-Type", "text/event-stream")
	c.Header().Set("X-Accel-Buffering", "no") // a buffering proxy would delay events
	if c.Request.Method == http.MethodHead {
		c.WriteHeader(http.StatusOK)
		return nil
	}
	w := &eventWriter{x: c.Exchange, quoteIDs: strings.HasPrefix(c.Request.UserAgent(), "mastodonpy")}
	if err := w.write(":)\n"); err != nil {
		return err
	}
	c.out = w
	start()
	return c.watch()
}

// eventWriter is the sink for server-sent events.
type eventWriter struct {
	x *gateway.Exchange
	// quoteIDs is for Mastodon.py, which reads all data as JSON, and stops at an id that is not a number.
	quoteIDs bool
	mu       sync.Mutex
}

func (w *eventWriter) send(_ context.Context, e event) error {
	data := cmp.Or(e.Payload, "{}") // an event without data would be dropped
	if _, isID := social.SlotOf(data); isID && w.quoteIDs {
		data = `"` + data + `"`
	}
	return w.write("event: " + e.Name + "\ndata: " + data + "\n\n")
}

// keepAlive sends a comment. No blank line follows, because some apps would treat that as an empty
// event.
func (w *eventWriter) keepAlive(context.Context) error { return w.write(":thump\n") }

func (w *eventWriter) write(s string) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	control := http.NewResponseController(w.x)
	_ = control.SetWriteDeadline(time.Now().Add(gateway.StallTimeout)) // fails only for a writer that is not net/http's
	if _, err := w.x.Write([]byte(s)); err != nil {
		return err
	}
	return control.Flush()
}
