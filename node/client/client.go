// Package client is the typed Go client of a Grapevine node's HTTP API. It has an alias for
// every type that it takes or returns, so a program needs no other package of this module.
//
// The methods are not generated. Most have a body of one line, but the OpenAPI document does not
// determine their names, parameters or comments, so a generator would need a table that is
// about as long as the methods themselves.
package client

import (
	"context"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"

	"grapevine/store"
)

// Client calls the API of one node. It is safe for concurrent use. It sends back the
// session token of earlier replies, so that it reads its own writes.
type Client struct {
	base        string
	http        *http.Client
	token       string
	durability  string
	consistency string
	session     *session
	nodes       *nodes          // see WithNodes; may be nil
	home        *home           // of the token
	admin       string          // see WithAdmin
	admins      *admins         // shared like the connections
	waitNotice  func(why error) // see WithWaitNotice; may be nil
	secrets     []ClusterSecret // see WithSecrets
}

// session is shared by the clients that With derives from one another.
type session struct {
	mu    sync.Mutex
	token string
}

// Option configures a Client.
type Option func(*Client)

// WithToken authorizes requests with an account's token, from SignUp or LogIn, or with
// the operator token.
func WithToken(token string) Option { return func(c *Client) { c.token, c.home = token, &home{} } }

// WithHTTPClient replaces the HTTP client and its connections.
func WithHTTPClient(h *http.Client) Option { return func(c *Client) { c.http = h } }

// HTTPClient returns the HTTP client, which trusts the authorities of TrustCA.
func (c *Client) HTTPClient() *http.Client { return c.http }

// WithDurability requests "1", "2", "3" or "all" durable copies of each write.
func WithDurability(copies string) Option { return func(c *Client) { c.durability = copies } }

// WithConsistency requests reads from "one" owner or a "quorum".
func WithConsistency(level string) Option { return func(c *Client) { c.consistency = level } }

// WithSession sets the initial session token. The session is not shared with other
// clients.
func WithSession(token string) Option {
	return func(c *Client) { c.session = &session{token: token} }
}

// New returns a client of the node at baseURL, such as http://127.0.0.1:7400. A malformed
// URL is reported by the first call.
func New(baseURL string, opts ...Option) *Client {
	c := &Client{
		base:    strings.TrimRight(baseURL, "/"),
		http:    &http.Client{Transport: newTransport(), Timeout: 30 * time.Second},
		session: &session{},
		home:    &home{},
		admins:  &admins{},
	}
	return c.With(opts...)
}

// With returns a copy of the client with options applied. Both share connections and,
// unless WithSession is among the options, the session.
func (c *Client) With(opts ...Option) *Client {
	derived := *c
	for _, o := range opts {
		o(&derived)
	}
	return &derived
}

// newTransport returns a transport that keeps up to 256 idle connections to a host.
// With the default of two, a busy client would open a new connection for most requests.
func newTransport() *http.Transport {
	t := http.DefaultTransport.(*http.Transport).Clone()
	t.MaxIdleConns = 1024
	t.MaxIdleConnsPerHost = 256
	// Over TLS the client speaks HTTP/1.1, so it must not offer HTTP/2 as the default transport does.
	t.ForceAttemptHTTP2 = false
	if t.TLSClientConfig != nil {
		t.TLSClientConfig.NextProtos = nil
	}
	t.DisableCompression = true // within one site, it costs more time than it saves
	return t
}

// Base returns the URL of the node.
func (c *Client) Base() string { return c.base }

// Session returns the session token, which names the writes that this client has made.
func (c *Client) Session() string {
	c.session.mu.Lock()
	defer c.session.mu.Unlock()
	return c.session.token
}

// Close closes idle connections.
func (c *Client) Close() { c.http.CloseIdleConnections() }

// Reply has the values of a reply's headers.
type Reply struct {
	Status    int
	Copies    int // durable copies of a write, 0 if the header is absent
	Session   string
	RequestID string
}

type replyKey struct{}

// Capture returns a context with which a call stores its reply's headers in r, even if it
// fails with a *Problem.
func Capture(ctx context.Context, r *Reply) context.Context {
	return context.WithValue(ctx, replyKey{}, r)
}

// recordReply stores the reply's session token and home node, and fills the Reply of Capture.
func (c *Client) recordReply(ctx context.Context, resp *http.Response) {
	c.home.learn(resp)
	token := resp.Header.Get(HeaderSession)
	if token != "" {
		c.session.merge(token)
	}
	if r, ok := ctx.Value(replyKey{}).(*Reply); ok {
		copies, err := strconv.Atoi(resp.Header.Get(HeaderCopies))
		if err != nil {
			copies = 0
		}
		*r = Reply{
			Status: resp.StatusCode, Copies: copies, Session: token,
			RequestID: resp.Header.Get(HeaderRequestID),
		}
	}
}

// merge adds the writes in a reply's token to the session. Replacing the token would lose
// writes, since a concurrent request's reply need not name them. If either token cannot
// be parsed, the new one replaces the old one.
func (s *session) merge(token string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.token == "" || s.token == token {
		s.token = token
		return
	}
	var both store.Request
	if both.Resume(s.token) != nil || both.Resume(token) != nil {
		s.token = token
		return
	}
	s.token = both.Token()
}
