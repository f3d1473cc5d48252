package httpapi

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/node/apitypes"
	"grapevine/node/front/gateway"
	"grapevine/services/feeds/live"
	"grapevine/services/platform/consistency"
	"grapevine/services/social"
	"grapevine/store"
)

// Live opens streams of new items in the lists that clients read. Its errors are
// live.ErrCursor and social.Errors.
type Live interface {
	Open(ctx context.Context, who social.Identity, channels []string, after string, types ...string) (Stream, error)
}

// Stream is one client's stream. Next returns nothing when the token should be checked. It
// fails with live.ErrDraining when the node stops, and with ctx's error if ctx ends first;
// Next may then be called again.
type Stream interface {
	Next(ctx context.Context) ([]live.Event, error)
	Close()
}

const (
	streamPath = "/v1/stream"
	// heartbeat is the keep-alive interval. The token is rechecked before events and keep-alives, and
	// whenever a login of its account ends.
	heartbeat = 15 * time.Second
)

const streamText = "Events arrive as `text/event-stream` or, if the request upgrades to a WebSocket, as text frames with JSON {id, event, channel, " +
	"user, data}.\n\n" +
	"`open` comes first and lists the channels. `post`, `notification` and `message` carry the same JSON as the corresponding lists. " +
	"`gap` means that the client fell behind: items of the channel older than `before` were skipped, and can be fetched from its list. " +
	"`post.updated` carries an edited post, `post.deleted` the `id` of a deleted post, and `post.counts` a post's `id` and new " +
	"`counts`, at most once per second. These three are sent only if listed in `types`, and are not replayed: after reconnecting, " +
	"fetch the list again. `closed` comes last, with a `reason`: " +
	"`token` if the token is no longer valid or the community now requires one, " +
	"`unavailable` if the token could not be checked, or `draining` if the node is stopping. " +
	"In the last two cases, connect again, to another node if you can.\n\n" +
	"To resume, send the last `id` that you received as `Last-Event-ID`, to any node. Not every event has an `id`, so items can arrive " +
	"twice; ignore duplicates.\n\n" +
	"In server-sent events, `channel` in the data is the stream's channel, such as `tag:NAME`; in a message it is only NAME. `user` is " +
	"the ID of the token's account. A comment is sent every 15 s to keep the connection open. A client that reads nothing for 30 s is " +
	"disconnected."

const channelsText = "" +
	"1 to %d of home, notifications, direct, public, list:ID, tag:NAME and channel:NAME. public:local and " +
	"tag:NAME:local have only the posts of this community, and public:remote those of other servers. Add " +
	":media to a public channel for the posts with media. Public and tag need no token. With the prefix " +
	"concise:, as in concise:home, a timeline has the posts of ?concise=true; if types has post.deleted, it " +
	"also reports recent posts that appear or disappear because of an edit, a follow, a block, a mute or a " +
	"list."

const eventTypesText = "" +
	"The types of event to send: post, notification, message, post.updated, post.deleted, post.counts. " +
	"Defaults to the first three. With notification.moderation, notifications include the kinds sign_up, " +
	"report and warning."

// streamRoutes registers the stream. It bypasses huma, the request timeout and the concurrency
// limit.
func (a *api) streamRoutes() {
	text := &huma.Schema{Type: huma.TypeString}
	a.stream(visitor.scoped(anyScope, streams, takesTokenInQuery), a.live, huma.Operation{
		OperationID: "stream", Method: http.MethodGet, Path: streamPath, Tags: []string{"timelines"},
		Summary: "Receive new posts, notifications and messages live", Description: streamText,
		Parameters: []*huma.Param{
			{Name: "channels", In: "query", Required: true, Schema: listOrText(),
				Description: fmt.Sprintf(channelsText, live.MaxChannels)},
			{Name: "types", In: "query", Schema: listOrText(), Description: eventTypesText},
			{Name: "last_event_id", In: "query", Schema: text, Description: "The same as Last-Event-ID, for clients that cannot set headers."},
			{Name: "access_token", In: "query", Schema: text, Description: "The token, for clients that cannot set headers."},
			{Name: apitypes.HeaderLastEventID, In: "header", Schema: text, Description: "The ID of the last event received, from any node."},
		},
		Responses: map[string]*huma.Response{
			"200": {Description: "A stream of events, open until the client closes it.", Content: map[string]*huma.MediaType{eventStream: {Schema: a.eventSchema()}}},
		},
	})
}

const eventStream = "text/event-stream"

// live serves a stream.
func (a *api) live(x *exchange) error {
	query := x.r.URL.Query()
	after := x.r.Header.Get(apitypes.HeaderLastEventID)
	if after == "" {
		after = query.Get("last_event_id")
	}
	after, ok := a.seals.open(after, eventOf)
	if !ok {
		return badEvent()
	}
	channels := strings.Split(query.Get("channels"), ",")
	s, err := a.Live.Open(x.r.Context(), x.who, channels, after, listOf(query, "types")...)
	if errors.Is(err, live.ErrCursor) {
		return badEvent()
	}
	if err != nil {
		return err
	}
	defer s.Close()
	if err := x.Recheck(x.r.Context()); err != nil { // the login may have ended before s could be notified
		return err
	}
	if x.r.Method == http.MethodHead {
		x.Header().Set("Content-Type", eventStream)
		return nil
	}
	var out eventSink = newEventWriter(x)
	x.LimitSendBuffer()
	if wantsUpgrade(x.r) {
		if out, err = newSocket(x); err != nil {
			return err
		}
	}
	return x.sendEvents(s, out)
}

func badEvent() error {
	return gateway.NewError(gateway.BadRequest, apitypes.HeaderLastEventID,
		"is not a valid event ID; send the ID of the last event that you received, or omit it to start a new stream").
		WithCode(social.CodeInvalidCursor)
}

// eventSink sends events to a client. A call fails if the client accepts nothing for
// gateway.StallTimeout.
type eventSink interface {
	write(events []apitypes.StreamEvent) error
	keepAlive() error
	// done returns a context that ends when the client disconnects.
	done() context.Context
	close(reason string)
}

// sendEvents sends the events of a stream until either end closes it. A client that stops reading
// is not a server error.
func (x *exchange) sendEvents(s Stream, out eventSink) error {
	// Do not apply the request's session to the stream's reads: each wake-up specifies the writes
	// that they must see.
	ctx := store.WithRequest(out.done(), nil)
	for next := time.Now().Add(heartbeat); ; {
		events, err := nextBefore(ctx, s, next)
		switch {
		case ctx.Err() != nil:
			out.close("")
			return nil
		case errors.Is(err, live.ErrDraining):
			return x.end(out, "draining", "the node is shutting down; reconnect to another node")
		case err != nil && !errors.Is(err, context.DeadlineExceeded):
			return err
		}
		if refused := x.shutOut(ctx); refused != nil {
			return x.end(out, closingReason(refused), refused.Error())
		}
		reads := consistency.Brief(ctx)
		if len(events) == 0 {
			reads = ctx // a cache may not yet know that a login has ended
		}
		if refused := x.Recheck(reads); refused != nil {
			return x.end(out, closingReason(refused), refused.Error())
		}
		if len(events) > 0 {
			err = x.writeEvents(out, events...)
		} else {
			next, err = time.Now().Add(heartbeat), out.keepAlive()
		}
		if err != nil {
			x.api.Log.Debug("stream client stopped reading", "request", x.ID(), "error", err)
			out.close("")
			return nil
		}
	}
}

// writeEvents encodes events and sends them.
func (x *exchange) writeEvents(out eventSink, events ...live.Event) (err error) {
	encoded := make([]apitypes.StreamEvent, len(events))
	for i, e := range events {
		encoded[i] = apitypes.StreamEvent{ID: x.api.seals.seal(e.ID, eventOf), Event: string(e.Kind), Channel: e.Channel, User: x.who.User}
		if post, ok := e.Data.(*social.Post); ok {
			encoded[i].Data, err = x.api.Encoder.encode(post)
		} else {
			encoded[i].Data, err = social.JSON(e.Data)
		}
		if err != nil {
			return err
		}
		if x.signsMedia() {
			encoded[i].Data = x.api.Signer.SignJSON(encoded[i].Data, "")
		}
	}
	return out.write(encoded)
}

func nextBefore(ctx context.Context, s Stream, at time.Time) ([]live.Event, error) {
	ctx, cancel := context.WithDeadline(ctx, at)
	defer cancel()
	return s.Next(ctx)
}

// closingReason returns the reason for the end of a stream whose client may no longer read it.
func closingReason(refused error) string {
	if social.KindOf(refused) == social.Unauthenticated {
		return "token"
	}
	return "unavailable"
}

// end sends the client the reason why its stream ends, and closes it.
func (x *exchange) end(out eventSink, reason, detail string) error {
	if err := x.writeEvents(out, live.Event{Kind: live.KindClosed, Data: social.StreamClosed{Reason: reason, Detail: detail}}); err != nil {
		x.api.Log.Debug("could not send the closing event to a stream client", "request", x.ID(), "error", err)
	}
	out.close(reason)
	return nil
}

// eventWriter writes server-sent events.
type eventWriter struct {
	x          *exchange
	connection *http.ResponseController
}

func newEventWriter(x *exchange) *eventWriter {
	return &eventWriter{x, http.NewResponseController(x)}
}

func (w *eventWriter) done() context.Context { return w.x.ClientContext() }

func (w *eventWriter) close(string) {}

func (w *eventWriter) keepAlive() error { return w.send([]byte(":\n\n")) }

func (w *eventWriter) write(events []apitypes.StreamEvent) error {
	if w.x.Status() == 0 {
		h := w.x.Header()
		h.Set("Content-Type", eventStream)
		h.Set("X-Accel-Buffering", "no") // a buffering proxy would delay events
	}
	var b []byte
	for _, e := range events {
		b = appendEvent(b, e)
	}
	for piece := range slices.Chunk(b, gateway.StreamBuffer) { // each piece has its own deadline
		if err := w.send(piece); err != nil {
			return err
		}
	}
	return nil
}

func (w *eventWriter) send(b []byte) error {
	// This fails only for a ResponseWriter that is not net/http's, as in tests.
	_ = w.connection.SetWriteDeadline(time.Now().Add(gateway.StallTimeout))
	if _, err := w.x.Write(b); err != nil {
		return err
	}
	err := w.connection.Flush()
	if errors.Is(err, http.ErrNotSupported) {
		return nil
	}
	return err
}

// appendEvent appends an event in the format of server-sent events, with its
// channel and the user in the data. Go encodes JSON without line breaks.
func appendEvent(b []byte, e apitypes.StreamEvent) []byte {
	if e.ID != "" {
		b = append(append(append(b, "id: "...), e.ID...), '\n')
	}
	b = append(append(append(b, "event: "...), e.Event...), "\ndata: "...)
	if len(e.Data) < 3 {
		return append(append(b, e.Data...), "\n\n"...)
	}
	b = append(b, '{')
	if e.Channel != "" && e.Event != string(live.KindMessage) {
		b = append(append(append(b, `"channel":`...), quoted(e.Channel)...), ',')
	}
	if e.User != "" {
		b = append(append(append(b, `"user":`...), quoted(e.User)...), ',')
	}
	return append(append(b, e.Data[1:]...), "\n\n"...)
}

func quoted(s string) []byte {
	b, err := json.Marshal(s)
	if err != nil {
		panic(err) // a string
	}
	return b
}
