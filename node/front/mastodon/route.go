package mastodon

import (
	"context"
	"net/http"
	"strconv"
	"strings"
	"time"

	"grapevine/node/apitypes"
	"grapevine/node/front/gateway"
	"grapevine/services/federation"
	"grapevine/services/platform/ratelimit"
	"grapevine/services/social"
)

//go:generate go test -run TestTheTableOfRoutesIsCurrent -update .

// maxBody is the maximum size of a request body in bytes, except for uploads. The longest post with
// all its descriptions fits, even as a form, which takes 12 bytes for an emoji.
const maxBody = 640 << 10

// handler answers a request. What it returns is sent as JSON, and nil as {}, unless it has
// written the reply itself.
type handler func(c *call) (any, error)

// route is an entry of the route table, which testdata/routes.txt lists.
type route struct {
	pattern string // as for http.ServeMux
	need    access
	scope   string // that a token must have, such as read:statuses; empty for any
	serve   handler
	policy  gateway.Policy
	isOpen  bool
	// takesKey marks a route that is idempotent with an Idempotency-Key.
	takesKey bool
	// takesFiles leaves a multipart body to the handler; see readFiles.
	takesFiles bool
	// resolves marks a search, which may wait for the server of an address or a URL.
	resolves bool
	// token, if set, finds a bearer token outside the Authorization header.
	token func(r *http.Request) string
}

// handle adds a route, and returns it so that the caller can declare the rest.
func (f *Front) handle(pattern string, need access, scope string, serve handler) *route {
	rt := &route{pattern: pattern, need: need, scope: scope, serve: serve}
	rt.policy = gateway.Policy{Session: true, Forward: true, IgnoreToken: need == anyone, Compress: true, MaxBody: maxBody, CORS: &cors}
	f.mux.Handle(pattern, rt)
	f.table = append(f.table, rt)
	return rt
}

// open has a members-only community serve the route without an account. It is for those that an app needs to
// describe the server, sign up and log in.
func (rt *route) open() *route {
	rt.isOpen = true
	return rt
}

// idempotent marks a route that sets a state, so that a repeat has no further effect.
func (rt *route) idempotent() *route {
	rt.policy.Idempotent = true
	return rt
}

var cors = gateway.CORS{
	RequestHeaders: strings.Join([]string{
		"Authorization", "Content-Type", "Cache-Control", "X-Requested-With", apitypes.HeaderIdempotency, apitypes.HeaderRequestID, apitypes.HeaderSession,
	}, ", "),
	ReplyHeaders: strings.Join([]string{
		"Link", "Retry-After", "X-RateLimit-Limit", "X-RateLimit-Remaining", "X-RateLimit-Reset", apitypes.HeaderCopies, apitypes.HeaderRequestID, apitypes.HeaderSession,
	}, ", "),
}

// routeOf returns the route of a request, or nil.
func (f *Front) routeOf(r *http.Request) *route {
	h, _ := f.mux.Handler(r)
	rt, _ := h.(*route)
	return rt
}

// Policy implements gateway.Front.
func (f *Front) Policy(r *http.Request) gateway.Policy {
	rt := f.routeOf(r)
	if rt == nil {
		return gateway.Policy{CORS: &cors}
	}
	p := rt.policy
	if rt.takesFiles && boundaryOf(r) != "" {
		p.MaxBody, p.Slow = 0, true
	}
	if rt.resolves && federation.IsResolvable(r.URL.Query().Get("q")) {
		p.Slow = true
	}
	p.Idempotent = p.Idempotent || rt.takesKey && r.Header.Get(apitypes.HeaderIdempotency) != ""
	if rt.token != nil {
		p.Token = rt.token(r)
	}
	return p
}

// call is a request that is being served.
type call struct {
	*gateway.Exchange
	f        *Front
	ctx      context.Context
	who      social.Identity // anonymous unless the request has an account's token
	base     string          // prefix of absolute URLs
	isMember bool            // set by admit
	params   params          // of the query and the body
}

// Serve implements gateway.Front.
func (f *Front) Serve(x *gateway.Exchange) {
	c := &call{Exchange: x, f: f, base: f.baseURL(x)}
	c.ctx = ratelimit.WithReport(x.Request.Context(), func(_ string, q ratelimit.Quota) { c.reportQuota(q) })
	f.mux.ServeHTTP(c, x.Request)
}

func (f *Front) baseURL(x *gateway.Exchange) string {
	if f.PublicURL != "" {
		return f.PublicURL
	}
	return x.Origin()
}

// ServeHTTP implements http.Handler for the mux, which passes on the call as the writer.
func (rt *route) ServeHTTP(w http.ResponseWriter, _ *http.Request) {
	c := w.(*call)
	reply, err := rt.run(c)
	if err == nil && rt.changesStreams() {
		c.f.Announce(c.ctx, c.who.User)
	}
	switch {
	case c.Status() != 0:
	case err != nil:
		c.Fail(err)
	case reply == nil:
		c.reply(http.StatusOK, struct{}{})
	default:
		c.reply(http.StatusOK, reply)
	}
}

func (rt *route) run(c *call) (any, error) {
	if err := c.authorize(rt); err != nil {
		return nil, err
	}
	if err := c.admit(rt); err != nil {
		return nil, err
	}
	if !c.who.Anonymous() {
		c.reportQuota(c.f.PostLimit.Quota(time.Now(), c.who.User))
	}
	var err error
	if c.params, err = parseParams(c.Request.URL.RawQuery, c.Request.Header.Get("Content-Type"), c.Body()); err != nil {
		return nil, err
	}
	if err := c.useOwnIDs(); err != nil {
		return nil, err
	}
	return rt.serveWhole(c)
}

// id returns the {id} of the path.
func (c *call) id() string { return c.Request.PathValue("id") }

// reply sends a value as JSON.
func (c *call) reply(status int, v any) {
	if body, encoded := v.(rawJSON); encoded {
		writeJSON(c.Exchange, status, c.forApp(body))
		return
	}
	body, err := social.JSON(v)
	if err != nil {
		c.Fail(err)
		return
	}
	writeJSON(c.Exchange, status, c.forApp(body))
}

func writeJSON(x *gateway.Exchange, status int, body []byte) {
	x.Header().Set("Content-Type", "application/json; charset=utf-8")
	x.Header().Set("Content-Length", strconv.Itoa(len(body)))
	x.WriteHeader(status)
	_, _ = x.Write(body) // fails only if the client is gone
}

// reportQuota adds to the reply the remaining quota of a rate limit, and when it next grows.
func (c *call) reportQuota(q ratelimit.Quota) {
	if q.Limit > 0 {
		setQuota(c.Header(), q.Limit, q.Remaining, q.Next)
	}
}

func setQuota(h http.Header, limit, remaining int, reset time.Duration) {
	h.Set("X-RateLimit-Limit", strconv.Itoa(limit))
	h.Set("X-RateLimit-Remaining", strconv.Itoa(remaining))
	h.Set("X-RateLimit-Reset", time.Now().Add(reset).UTC().Format("2006-01-02T15:04:05.000000Z"))
}

// noRoute answers a CORS preflight, 405 if the path takes other methods, and 404 otherwise.
func (f *Front) noRoute(w http.ResponseWriter, r *http.Request) {
	c, probe := w.(*call), r.Clone(r.Context())
	var methods []string
	for _, probe.Method = range []string{http.MethodGet, http.MethodPost, http.MethodPut, http.MethodPatch, http.MethodDelete} {
		if f.routeOf(probe) != nil {
			methods = append(methods, probe.Method)
		}
	}
	switch {
	// Also for unknown paths: otherwise an app in a browser could not distinguish their 404 from a
	// network error.
	case c.Preflight("GET, POST, PUT, PATCH, DELETE"):
	case len(methods) == 0:
		c.Fail(gateway.NewError(gateway.NotFound, "", "Grapevine does not serve this part of Mastodon's API"))
	default:
		c.Header().Set("Allow", strings.Join(methods, ", "))
		c.Fail(gateway.NewError(gateway.WrongMethod, "", "this path allows "+strings.Join(methods, ", ")))
	}
}
