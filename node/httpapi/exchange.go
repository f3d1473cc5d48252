package httpapi

import (
	"context"
	"crypto/rand"
	"log/slog"
	"net/http"
	"runtime/debug"
	"strconv"
	"strings"
	"time"

	"golang.org/x/time/rate"

	"grapevine/node/client"
	"grapevine/node/ops/trace"
	"grapevine/services/changes"
	"grapevine/services/social"
	"grapevine/store"
)

// exchange is one request and its reply. It wraps the http.ResponseWriter, so that the
// headers about the store's work are added just before the reply's header is sent,
// whichever handler writes it.
type exchange struct {
	http.ResponseWriter
	api     *api
	r       *http.Request
	client  context.Context // done when the client disconnects
	timeout timeout
	id      string
	start   time.Time
	body    []byte        // of the request, unless that is an upload
	status  int           // 0 until the header is written
	written int64         // bytes of the reply's body
	span    *trace.Span   // nil without tracing
	req     store.Request // the client's options for the store, and the results
	who     social.Identity
	key     changes.Key // of the application that asks for changes; zero for an operator

	held   bool    // the header waits for the body, which gives it a tag
	unread bool    // a part of the request's body may still come
	paced  bool    // the reply has no deadline as a whole
	page   *[]byte // taken from pages
}

// Values of headers that replies share. Nothing changes a value in place.
var (
	noStore, noCache, noSniff = []string{"no-store"}, []string{"private, no-cache"}, []string{"nosniff"}
	jsonType, byEncoding      = []string{"application/json"}, []string{"Accept-Encoding"}
)

type exchangeKey struct{}

func exchangeOf(ctx context.Context) *exchange {
	return ctx.Value(exchangeKey{}).(*exchange)
}

// viewer returns the account that a request acts for. It is anonymous if the operation
// does not check tokens or the request has none.
func viewer(ctx context.Context) social.Identity { return exchangeOf(ctx).who }

// ServeHTTP handles a request, and compresses the reply if that makes it shorter.
func (a *api) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if mayCompress(r) {
		if r.Header["Accept-Encoding"] != nil {
			a.compressed(w, r)
			return
		}
		w.Header()["Vary"] = byEncoding
	}
	a.serve(w, r)
}

// serve handles a request in steps: assign an id, set the timeout, read the session
// token and the store options, read the body, admit it, route it.
func (a *api) serve(w http.ResponseWriter, r *http.Request) {
	x := &exchange{ResponseWriter: w, api: a, r: r, client: r.Context(), id: requestID(r), start: time.Now()}
	x.req.ID, x.req.Brief = x.id, !isLive(r.URL.Path) && !isLease(r)
	defer x.finish()
	h := w.Header()
	h[client.HeaderRequestID], h["Cache-Control"], h["X-Content-Type-Options"] = []string{x.id}, noStore, noSniff
	share(h, r)
	x.awaitBody()

	x.timeout = timeout{parent: r.Context(), deadline: x.start.Add(a.Timeout)}
	if isLease(r) {
		x.timeout.deadline = x.timeout.deadline.Add(social.MaxLeaseWait * time.Second)
	}
	defer x.timeout.end()
	var ctx context.Context
	ctx, x.span = a.Tracer.Serve(&x.timeout, r.Header.Get("Traceparent"), x.id)
	ctx = context.WithValue(store.WithRequest(ctx, &x.req), exchangeKey{}, x)
	x.r = r.WithContext(ctx)
	takeToken(x.r)
	if f := x.prepare(); f != nil {
		writeFault(x, f)
		return
	}
	leave, f := x.admit()
	if f != nil {
		writeFault(x, f)
		return
	}
	defer leave()
	a.mux.ServeHTTP(x, x.r)
}

// prepare does the checks that come before a request is admitted.
func (x *exchange) prepare() *fault {
	if f := x.keepApart(); f != nil {
		return f
	}
	if !strings.HasPrefix(x.r.URL.Path, "/v1/") {
		return nil
	}
	if f := checkURL(x.r.URL); f != nil {
		return f
	}
	if f := x.readWishes(); f != nil {
		return f
	}
	return x.readBody()
}

// WriteHeader implements http.ResponseWriter.
func (x *exchange) WriteHeader(status int) {
	if x.status == 0 || x.held {
		x.status = status
		h := x.Header()
		h[client.HeaderSession] = []string{x.req.Token()}
		if copies, wrote := x.req.Copies(); wrote {
			h[client.HeaderCopies] = []string{strconv.Itoa(copies)}
		}
		if x.held = status == http.StatusOK && x.isTagged(); x.held {
			return
		}
	}
	x.ResponseWriter.WriteHeader(status)
}

// Write implements http.ResponseWriter.
func (x *exchange) Write(b []byte) (int, error) {
	if x.status == 0 {
		x.WriteHeader(http.StatusOK)
	}
	sent := b
	if x.held {
		sent = x.tag(b)
	}
	if x.status == http.StatusNotModified {
		return len(b), nil
	}
	if _, err := x.ResponseWriter.Write(sent); err != nil {
		return 0, err
	}
	x.written += int64(len(b))
	return len(b), nil
}

// Unwrap gives http.ResponseController access to the connection.
func (x *exchange) Unwrap() http.ResponseWriter { return x.ResponseWriter }

// finish ends an exchange, including one whose handler panicked.
func (x *exchange) finish() {
	p := recover()
	if p != nil && p != http.ErrAbortHandler {
		x.api.Log.Error("handler panicked", "request", x.id, "method", x.r.Method,
			"path", loggedPath(x.r), "panic", p, "stack", string(debug.Stack()))
	}
	begun := x.status != 0 && !x.held
	if p != nil && !begun {
		writeFault(x, x.internalFault())
	} else if !begun {
		_, _ = x.Write(nil)
	}
	if x.page != nil {
		pages.Put(x.page)
	}
	x.partWithClient()
	took := time.Since(x.start)
	if !x.isStream() {
		x.api.metrics.observe(x.r, x.status, took)
	}
	x.log(took)
	x.endSpan()
	if p != nil && begun {
		panic(http.ErrAbortHandler) // a cut connection shows the client that the reply is incomplete
	}
}

// maxRequestID bounds the bytes of a request id sent by a client.
const maxRequestID = store.MaxRequestID

// requestID returns the client's request id if it is safe to log, or else a new one.
func requestID(r *http.Request) string {
	id := r.Header.Get(client.HeaderRequestID)
	if id == "" || len(id) > maxRequestID {
		return rand.Text()
	}
	for i := range len(id) {
		if c := id[i]; c <= ' ' || c > '~' || c == '"' {
			return rand.Text()
		}
	}
	return id
}

const (
	// slowRequest is the duration from which a request is logged at info.
	slowRequest = time.Second
	// slowLines bounds the slow requests that are logged, in lines per second: if all
	// requests are slow, the log must not slow them further.
	slowLines = 20
)

func newSlowLines() *rate.Limiter { return rate.NewLimiter(slowLines, slowLines) }

// log writes the log line of a finished request. It leaves the query out, which may
// contain what a user searches for.
func (x *exchange) log(took time.Duration) {
	level := slog.LevelDebug
	if took >= slowRequest && !x.isStream() && x.api.slowLines.Allow() {
		level = slog.LevelInfo
	}
	ctx := x.r.Context()
	if !x.api.Log.Enabled(ctx, level) {
		return
	}
	x.api.Log.LogAttrs(context.WithoutCancel(ctx), level, "request",
		slog.String("request", x.id), slog.String("method", method(x.r)), slog.String("path", loggedPath(x.r)),
		slog.String("route", route(x.r)), slog.Int("status", x.status), slog.Int64("bytes", x.written),
		slog.Duration("took", took), slog.String("client", x.clientAddress()), slog.String("protocol", x.r.Proto))
}

// endSpan ends the trace span of the request. Only a 5xx counts as an error.
func (x *exchange) endSpan() {
	if x.span == nil {
		return
	}
	wrong := ""
	if x.status >= 500 {
		wrong = "status " + strconv.Itoa(x.status)
	}
	x.span.End(method(x.r)+" "+route(x.r), wrong,
		trace.Attribute{Key: "http.request.method", Value: method(x.r)},
		trace.Attribute{Key: "http.route", Value: route(x.r)},
		trace.Attribute{Key: "http.response.status_code", Value: x.status})
}

// isStream reports whether the request lasts as long as its client wants: the reply is a stream,
// or waits for jobs.
func (x *exchange) isStream() bool {
	return isLease(x.r) || isLive(x.r.URL.Path) && x.status < 300
}

// isLive reports whether a path is that of a stream that lasts until somebody ends it.
func isLive(path string) bool { return path == streamPath || path == changesPath }
