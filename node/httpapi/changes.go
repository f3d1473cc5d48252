package httpapi

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/node/apitypes"
	"grapevine/node/front/gateway"
	"grapevine/services/integrations/changes"
	"grapevine/services/social"
	"grapevine/store"
)

// ChangeFeed reports all user activity. Its errors are changes.ErrCursor, changes.ErrDraining,
// store.ErrUnavailable and social.Errors.
type ChangeFeed interface {
	// Open returns a reader. If group is not empty, the changes are divided among the readers of
	// that group.
	Open(cursor string, f changes.Filter, group string) (ChangeReader, error)
	// Acknowledge records that a group has processed everything up to a cursor.
	Acknowledge(ctx context.Context, group, cursor string) error
	// Copy calls take for every object in a snapshot of one of this node's partitions. If since is
	// not zero, objects that have not changed after it are omitted.
	Copy(ctx context.Context, p store.Partition, f changes.Filter, since time.Time, take func(social.Change) error) error
}

// ChangeReader is a reader of the change feed. Next fails with changes.ErrDraining when the
// node stops, and with ctx's error if ctx ends first; Next may then be called again.
type ChangeReader interface {
	Next(ctx context.Context) ([]social.Change, error)
	// Mark returns a line that reports the reader's position.
	Mark() social.Change
	Close()
}

const changesPath = "/v1/changes"

const changesText = "Streams every change that users make. `put` carries the current state of a new or changed object. `delete` carries the ID of a " +
	"deleted object, which you may never have received. Objects have the same JSON as elsewhere in the API: `user` is a User; `post` " +
	"is a Post without counts, viewer, entities, reply_to_author and embedded posts (polls include their totals, and each vote sends " +
	"the post again); `follow`, `friend`, `block` and `mute` are a Tie; `like` and `repost` are a Reaction; `list` is an OwnedList; " +
	"and `list_member` is a Listing. Passwords, tokens and keys are never included.\n\n" +
	"Changes are sent as server-sent events, as JSON lines with `Accept: application/x-ndjson`, or as one WebSocket frame each.\n\n" +
	"To resume, send the last `cursor` as `after`, to any node. This also works after nodes fail, join or leave, and after a restore. " +
	"Nothing is skipped, but recent lines can be repeated. If you fall behind by more than a day, or by very many changes, part of the " +
	"data is sent again: `reset` names the affected Span. Discard your copy of that span; its current contents follow.\n\n" +
	"One account's changes arrive in order, and an older state of an object never follows a newer one. There is no order between " +
	"accounts. Several changes to an object can arrive as one. `mark` is sent when you have caught up, every 15 s while idle, and " +
	"every second while you are behind. A client is disconnected if it reads nothing for 30 s, or if its key expires or is revoked."

// changeRoutes registers the change feed. Like the stream, it bypasses huma, the request timeout
// and the concurrency limit.
func (a *api) changeRoutes() {
	text, flag := &huma.Schema{Type: huma.TypeString}, &huma.Schema{Type: huma.TypeBoolean}
	var data []*huma.Schema // huma leaves out of the document a schema that nothing refers to
	for _, t := range []reflect.Type{
		reflect.TypeFor[social.Mark](), reflect.TypeFor[social.Span](), reflect.TypeFor[social.Tie](),
		reflect.TypeFor[social.Reaction](), reflect.TypeFor[social.OwnedList](), reflect.TypeFor[social.Listing](),
	} {
		data = append(data, a.huma.OpenAPI().Components.Schemas.Schema(t, true, ""))
	}
	line := a.huma.OpenAPI().Components.Schemas.Schema(reflect.TypeFor[social.Change](), true, "")
	a.stream(application.with(streams), a.changes, huma.Operation{
		OperationID: "changes", Method: http.MethodGet, Path: changesPath, Tags: []string{"changes"},
		Summary: "Read the change feed", Description: changesText,
		Extensions: map[string]any{"x-data-schemas": data},
		Parameters: []*huma.Param{
			{Name: "after", In: "query", Schema: text, Description: "The last cursor that you received, or `beginning` for a snapshot of all data followed by live changes. Defaults to new changes only."},
			{Name: "types", In: "query", Schema: listOrText(),
				Description: "Object types: " + strings.Join(changes.Types(false), ", ") + ". Defaults to all."},
			{Name: "direct", In: "query", Schema: flag, Description: "Include direct posts."},
			{Name: "group", In: "query", Schema: text, Description: "Share the feed with the other consumers in this group, on any node. Each receives the " +
				"changes of some accounts. The group resumes from its last acknowledged cursor; `after` applies only where there is none."},
			{Name: "until", In: "query", Schema: &huma.Schema{Type: huma.TypeString, Enum: []any{"now"}}, Description: "now: stop with a `mark` once all existing changes have been sent."},
			{Name: "brief", In: "query", Schema: flag, Description: "Omit a cursor that is the same as on the previous line. A cursor is several kilobytes."},
			{Name: apitypes.HeaderLastEventID, In: "header", Schema: text, Description: "The same as after. Browsers send it when they reconnect."},
		},
		Responses: map[string]*huma.Response{
			"200": {Description: "A stream of changes, open until the client or the node closes it.", Content: map[string]*huma.MediaType{eventStream: {Schema: line}, ndjson: {Schema: line}}},
		},
	})
}

// acknowledgement is the input of acknowledge-changes.
type acknowledgement struct {
	Name string `path:"name" maxLength:"64" doc:"The name of the group."`
	Body apitypes.Acknowledged
}

// groupRoutes registers the additional routes that reader groups need.
func (a *api) groupRoutes() {
	register(a, application, huma.Operation{
		OperationID: "acknowledge-changes", Method: http.MethodPost, Path: changesPath + "/groups/{name}", Tags: []string{"changes"}, DefaultStatus: http.StatusNoContent,
		Summary: "Acknowledge changes for a consumer group",
		Description: "Consumers of the group that connect later, to any node, resume after this cursor. Periodically send the last cursor that you have " +
			"processed. Send `beginning` to restart the group from the start.",
	}, func(ctx context.Context, in *acknowledgement) (*struct{}, error) {
		return nil, a.Changes.Acknowledge(ctx, in.Name, in.Body.Cursor)
	})
}

// changesQuery holds the parameters of a change feed request.
type changesQuery struct {
	after  string
	filter changes.Filter
	group  string
	once   bool
	brief  bool
}

func readChangesQuery(r *http.Request) (f changesQuery, _ error) {
	query := r.URL.Query()
	f.after = cmp.Or(r.Header.Get(apitypes.HeaderLastEventID), query.Get("after"))
	f.filter.Types = listOf(query, "types")
	for name, value := range map[string]*bool{"direct": &f.filter.Direct, "brief": &f.brief} {
		var wrong error
		if *value, wrong = readBool(query, name); wrong != nil {
			return f, wrong
		}
	}
	f.group = query.Get("group")
	switch query.Get("until") {
	case "":
	case "now":
		f.once = true
	default:
		return f, gateway.NewError(gateway.Invalid, "until", "must be \"now\" or omitted")
	}
	return f, nil
}

// changes serves the change feed.
func (a *api) changes(x *exchange) error {
	asked, err := readChangesQuery(x.r)
	if err != nil {
		return err
	}
	if err := x.admitKey(x.r.Context()); err != nil {
		return err
	}
	asked.filter.Public = x.key.Public
	reader, err := a.Changes.Open(asked.after, asked.filter, asked.group)
	switch {
	case errors.Is(err, changes.ErrCursor):
		return gateway.NewError(gateway.BadRequest, "after",
			"is not a valid cursor for this feed; send the last cursor that you received, or \"beginning\"").
			WithCode(social.CodeInvalidCursor)
	case errors.Is(err, changes.ErrDraining):
		return store.ErrUnavailable
	case err != nil:
		return err
	}
	defer reader.Close()
	out, err := newLineWriter(x, asked.brief)
	if err != nil || x.r.Method == http.MethodHead {
		return err
	}
	return x.sendChanges(reader, out, asked.once)
}

// sendChanges sends changes until either end closes the stream or, if once is set, until the reader
// has caught up. A client that stops reading is not a server error.
func (x *exchange) sendChanges(reader ChangeReader, out *lineWriter, once bool) error {
	ctx, patience := out.done(), heartbeat
	if x.key != (changes.Key{}) {
		patience = keyCheck
	}
	for written := time.Now(); ; {
		wait, cancel := context.WithTimeout(ctx, patience)
		lines, err := reader.Next(wait)
		cancel()
		switch refused := x.recheckKey(ctx); {
		case ctx.Err() != nil:
			out.close("")
			return nil
		case refused != nil:
			out.close(closingReason(refused))
			return nil
		case errors.Is(err, context.DeadlineExceeded) && time.Since(written) < heartbeat:
			continue
		case errors.Is(err, context.DeadlineExceeded):
			lines = []social.Change{reader.Mark()}
		case errors.Is(err, changes.ErrDraining):
			out.close("draining")
			return nil
		case err != nil:
			return err
		}
		if err := out.write(lines); err != nil {
			x.api.Log.Debug("change feed consumer stopped reading", "request", x.ID(), "error", err)
			out.close("")
			return nil
		}
		written = time.Now()
		if last := lines[len(lines)-1]; once && isCurrent(last) {
			out.close("done")
			return nil
		}
	}
}

// An idle stream checks its application key every keyCheck. keyTimeout limits a check, and outlasts an owner's crash.
const keyCheck, keyTimeout = time.Second, 10 * time.Second

// recheckKey fails if the request's application key has expired, was revoked or cannot be checked. A stream calls it
// before it sends anything.
func (x *exchange) recheckKey(ctx context.Context) error {
	if x.key == (changes.Key{}) {
		if x.IsOperator() {
			return nil
		}
		return gateway.ErrLoggedOut // the secret was rotated
	}
	// The client's session must not delay the check.
	ctx, cancel := context.WithTimeout(store.WithRequest(ctx, nil), keyTimeout)
	defer cancel()
	if err := x.api.Applications.Check(ctx, x.key); err != nil {
		return err
	}
	return x.admitKey(ctx)
}

// isCurrent reports whether a line says that the reader has caught up.
func isCurrent(c social.Change) bool {
	return c.Op == social.OpMark && string(c.Object) == `{"behind":0}`
}

// lineWriter writes change feed lines in the format that the client requested.
type lineWriter struct {
	events *eventWriter // nil for a WebSocket
	socket *socket
	lines  bool // NDJSON
	brief  bool
	cursor string // of the last line
}

func newLineWriter(x *exchange, brief bool) (w *lineWriter, err error) {
	w = &lineWriter{brief: brief}
	if x.r.Method != http.MethodHead && wantsUpgrade(x.r) {
		w.socket, err = newSocket(x)
		return w, err
	}
	w.lines = acceptsLines(x.r)
	w.events = newEventWriter(x)
	h := x.Header()
	h.Set("Content-Type", eventStream)
	if w.lines {
		h.Set("Content-Type", ndjson)
	}
	h.Set("X-Accel-Buffering", "no") // a buffering proxy would delay lines
	x.LimitSendBuffer()
	return w, nil
}

// acceptsLines reports whether a client asks for NDJSON.
func acceptsLines(r *http.Request) bool {
	return strings.Contains(strings.Join(r.Header.Values("Accept"), ","), ndjson)
}

func (w *lineWriter) done() context.Context {
	if w.socket != nil {
		return w.socket.done()
	}
	return w.events.done()
}

func (w *lineWriter) close(reason string) {
	if w.socket != nil {
		w.socket.close(reason)
	}
}

func (w *lineWriter) write(all []social.Change) error {
	var b []byte
	for _, c := range all {
		news := c.Cursor != w.cursor
		w.cursor = c.Cursor
		if w.socket != nil {
			if err := w.socket.text(appendLine(nil, c, news || !w.brief)); err != nil {
				return err
			}
			continue
		}
		if !w.lines {
			if news {
				b = append(append(append(b, "id: "...), c.Cursor...), '\n')
			}
			b = append(b, "data: "...)
		}
		b = append(appendLine(b, c, news || !w.brief), '\n')
		if !w.lines {
			b = append(b, '\n')
		}
	}
	for piece := range slices.Chunk(b, gateway.StreamBuffer) { // each piece has its own deadline
		if err := w.events.send(piece); err != nil {
			return err
		}
	}
	return nil
}

// appendLine appends the JSON of a change.
func appendLine(b []byte, c social.Change, withCursor bool) []byte {
	b = append(b, '{')
	if withCursor {
		b = append(append(append(b, `"cursor":"`...), c.Cursor...), `",`...)
	}
	b = append(append(append(b, `"op":"`...), c.Op...), `","type":"`...)
	b = append(append(append(b, c.Type...), `","id":`...), quoted(c.ID)...)
	if len(c.Object) > 0 {
		b = append(append(b, `,"object":`...), c.Object...)
	}
	return append(b, '}')
}
