package gateway

import (
	"context"
	"crypto/rand"
	"errors"
	"net/http"
	"runtime/debug"
	"strconv"
	"strings"
	"time"

	"grapevine/node/apitypes"
	"grapevine/node/ops/trace"
	"grapevine/services/platform/ratelimit"
	"grapevine/services/social"
	"grapevine/store"
)

// Exchange is one request and its reply. As the http.ResponseWriter, it adds the session
// token and the number of copies just before the header is sent.
type Exchange struct {
	// Request has the timeout, the trace, the store.Request, and the client's address and languages
	// in its context. A front that routes a copy of it stores the copy here, so that logs and metrics get
	// its Pattern.
	Request *http.Request

	gateway *Gateway
	front   Front
	policy  Policy
	w       http.ResponseWriter
	client  context.Context // done when the client disconnects
	start   time.Time
	store   store.Request // the client's options for the store, and the results
	span    *trace.Span   // nil without tracing
	body    []byte
	account string   // whose session the request's writes belong to, if known
	inbound *inbound // nil unless another node has forwarded the request
	sharing sharing

	status  int   // 0 until the header is written
	written int64 // bytes of the reply's body
	unread  bool  // part of the request's body may still arrive
	paced   bool  // the reply has a deadline for each write instead of one for the whole
	relayed bool  // the reply came from another node

	isAuthenticated, isUnchecked bool // what became of its token
}

// serve runs a request through all steps.
func (x *Exchange) serve(w http.ResponseWriter, r *http.Request) {
	cfg := &x.gateway.cfg
	x.w, x.Request, x.client, x.start = w, r, r.Context(), time.Now()
	x.store.ID, x.store.Brief = x.requestID(), !x.policy.Stream && x.policy.LongPoll == 0
	x.store.Writes = r.Method != http.MethodGet && r.Method != http.MethodHead
	ctx, cancel := context.WithTimeout(r.Context(), cfg.Timeout+x.policy.LongPoll)
	defer cancel()
	if _, traced := trace.Of(ctx); !traced { // otherwise the forwarding call already has a span
		ctx, x.span = cfg.Tracer.Serve(ctx, r.Header.Get("Traceparent"), x.ID())
	}
	ctx = social.WithAcceptLanguage(ctx, r.Header.Get("Accept-Language"))
	if x.store.Writes && x.gateway.forwarder != nil {
		ctx = store.WithLease(ctx, x.lease)
	}
	x.Request = r.WithContext(ratelimit.WithClient(store.WithRequest(ctx, &x.store), x.ClientAddress()))
	defer x.finish()

	h := w.Header()
	h.Set(apitypes.HeaderRequestID, x.ID())
	h.Set("Cache-Control", "no-store")
	h.Set("X-Content-Type-Options", "nosniff")
	x.allowOrigin()
	x.awaitBody()
	if err := x.checkOpen(); err != nil {
		x.Fail(err)
		return
	}
	if err := x.resumeSession(); err != nil {
		x.Fail(err)
		return
	}
	if err := x.bufferBody(); err != nil {
		x.refuse(err)
		return
	}
	leave, err := x.admit()
	if err != nil {
		x.refuse(err)
		return
	}
	defer leave()
	if x.findAccount(); x.forward() || x.preferHome() {
		return
	}
	if err := x.recallSession(); err != nil {
		x.Fail(err)
		return
	}
	x.front.Serve(x)
}

// checkOpen applies Config.Revoked, Config.Refuses and Config.Closed.
func (x *Exchange) checkOpen() error {
	if revoked := x.gateway.cfg.Revoked; revoked != nil && revoked() {
		if path := x.Request.URL.Path; path != "/healthz" && path != "/readyz" && path != "/metrics" {
			return NewError(Revoked, "", "this node was revoked, and no longer serves the community; try another node")
		}
	}
	if refuses := x.gateway.cfg.Refuses; refuses != nil && refuses(x.Request.Context()) && !x.policy.Exempt && !x.IsOperator() {
		return NewError(Forbidden, "", "this community has blocked your network").WithCode(social.CodeNetworkBlocked)
	}
	closed := x.gateway.cfg.Closed
	if closed == nil {
		return nil
	}
	why := closed()
	if why == "" || x.policy.Exempt || x.IsOperator() || strings.HasPrefix(x.Request.URL.Path, "/v1/cluster/") {
		return nil
	}
	if x.inbound != nil {
		x.inbound.failure = declined(why)
	}
	return NewError(Unavailable, "", why)
}

// refuse fails a request before it reaches the front. If it was forwarded and this node is
// overloaded, the sender tries another node.
func (x *Exchange) refuse(err error) {
	if e, ok := errors.AsType[*Error](err); ok && e.Class == Overloaded && x.inbound != nil {
		x.inbound.failure = declined("the node is busy")
	}
	x.Fail(err)
}

// reads reports whether the request's method is read-only.
func (x *Exchange) reads() bool {
	return x.Request.Method == http.MethodGet || x.Request.Method == http.MethodHead
}

// requestID returns the client's request id if it is safe to log, or else a new one.
func (x *Exchange) requestID() string {
	id := x.Request.Header.Get(apitypes.HeaderRequestID)
	if x.inbound != nil {
		id = x.inbound.request.ID
	}
	if id == "" || len(id) > store.MaxRequestID || strings.ContainsFunc(id, func(c rune) bool { return c <= ' ' || c > '~' || c == '"' }) {
		return rand.Text()
	}
	return id
}

// resumeSession reads the session tokens of the request.
func (x *Exchange) resumeSession() error {
	if !x.policy.Session {
		return nil
	}
	// A browser joins headers of the same name with commas. A token contains no comma.
	for token := range strings.SplitSeq(strings.Join(x.Request.Header.Values(apitypes.HeaderSession), ","), ",") {
		if token = strings.TrimSpace(token); token != "" && x.store.Resume(token) != nil {
			return NewError(BadRequest, apitypes.HeaderSession,
				"invalid session token; send the one from the latest response, or none").WithCode(social.CodeInvalidSessionHeader)
		}
	}
	return nil
}

// ID returns the id under which the request is logged on all nodes.
func (x *Exchange) ID() string { return x.store.ID }

// ActsFor sets the account of a request that has no token for it, such as a sign-up or a login.
// With Policy.Forward, the account's next request then sees this one's writes. Call it before the
// reply's header is written.
func (x *Exchange) ActsFor(account string) { x.account = account }

// Status returns the status of the reply, or 0 if its header has not been written.
func (x *Exchange) Status() int { return x.status }

// ClientContext returns a context without the request's timeout, for streams. It ends when
// the client disconnects.
func (x *Exchange) ClientContext() context.Context { return x.client }

// Header implements http.ResponseWriter.
func (x *Exchange) Header() http.Header { return x.w.Header() }

// WriteHeader implements http.ResponseWriter.
func (x *Exchange) WriteHeader(status int) {
	if x.status == 0 {
		x.status = status
		x.shareSession()
		x.Header().Set(apitypes.HeaderSession, x.store.Token())
		if copies, wrote := x.store.Copies(); wrote {
			x.Header().Set(apitypes.HeaderCopies, strconv.Itoa(copies))
		}
	}
	x.w.WriteHeader(status)
}

// Write implements http.ResponseWriter.
func (x *Exchange) Write(b []byte) (int, error) {
	if x.status == 0 {
		x.WriteHeader(http.StatusOK)
	}
	n, err := x.w.Write(b)
	x.written += int64(n)
	return n, err
}

// Unwrap gives http.ResponseController access to the connection.
func (x *Exchange) Unwrap() http.ResponseWriter { return x.w }

// finish ends an exchange, including one whose handler panicked.
func (x *Exchange) finish() {
	p := recover()
	if p != nil && p != http.ErrAbortHandler {
		x.gateway.cfg.Log.Error("handler panicked", "request", x.ID(), "method", x.Request.Method,
			"route", x.Route(), "panic", p, "stack", string(debug.Stack()))
	}
	begun := x.status != 0
	if p != nil && !begun {
		x.Fail(internalError())
	} else if !begun {
		x.WriteHeader(http.StatusOK)
	}
	x.setFinalDeadlines()
	x.observe(time.Since(x.start))
	switch {
	case x.inbound != nil && p != nil && begun:
		x.inbound.failure = http.ErrAbortHandler
	case x.inbound != nil && x.senderMayDoBetter():
		x.inbound.failure = declined("the node could not serve the read in full")
	case x.inbound != nil:
		x.inbound.reply.Pattern = x.Request.Pattern
	case p != nil && begun:
		panic(http.ErrAbortHandler) // aborting the connection shows the client that the reply is incomplete
	}
}
