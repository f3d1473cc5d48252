package client

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"
)

// homePause is how long a client avoids a home node that has failed.
const homePause = time.Minute

// WithNodes gives the URLs of further nodes that may receive the token, such as those of Members. The
// client sends an account's calls to its home node if that is one of them, because its caches have
// the account's data. After a failure there, it returns to its own node for a minute. Uploads,
// downloads, streams and cluster operations always use its own node.
//
// The home node is learned from replies, so keep the client that WithToken derives.
func WithNodes(urls ...string) Option {
	nodes := map[string]*url.URL{}
	for _, text := range urls {
		text = strings.TrimRight(text, "/")
		if u, err := url.Parse(text); err == nil && u.Host != "" {
			nodes[text] = u
		}
	}
	return func(c *Client) { c.nodes = nodes }
}

// home is what is known of the home node of one token.
type home struct {
	mu       sync.Mutex
	name     string // from the latest HeaderHome
	failedAt time.Time
}

// get returns the name of the home node, or "" if it is unknown or being avoided.
func (h *home) get() string {
	h.mu.Lock()
	defer h.mu.Unlock()
	if time.Since(h.failedAt) < homePause {
		return ""
	}
	return h.name
}

func (h *home) learn(resp *http.Response) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if name := resp.Header.Get(HeaderHome); name != "" {
		h.name = name
	}
}

func (h *home) fail() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.failedAt = time.Now()
}

// sendHome sends a request to the home node, if it may. If that fails, a read goes to the client's
// own node, and so does a write that has not been sent.
func (c *Client) sendHome(req *http.Request) (*http.Response, error) {
	name := c.home.get()
	if name == "" || name == c.base || IsForOperators(req.URL.Path) {
		return c.send(c.http, req)
	}
	node := c.nodes[name]
	if node == nil {
		req.Header.Set(HeaderHome, name) // for a proxy to route by
		return c.send(c.http, req)
	}
	resp, err := c.http.Do(withAddress(req, node))
	if err == nil && resp.StatusCode < 500 || errors.Is(err, context.Canceled) {
		return resp, err
	}
	c.home.fail()
	if failed, ok := errors.AsType[*net.OpError](err); req.Method != http.MethodGet && (!ok || failed.Op != "dial") {
		return resp, err
	}
	if err == nil {
		resp.Body.Close()
	}
	return c.send(c.http, req)
}
