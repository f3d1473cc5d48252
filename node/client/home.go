package client

import (
	"context"
	"errors"
	"maps"
	"net"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"time"
)

// homePause is how long a client avoids a home node that has failed.
const homePause = time.Minute

// WithNodes gives the URLs of further nodes that may receive the token. The client sends an account's calls to its
// home node if that is one of them, because its caches have the account's data. After a failure there, it returns
// to its own node for a minute. Uploads, downloads, streams and cluster operations always use its own node.
//
// The home node is learned from replies, so keep the client that WithToken derives.
func WithNodes(urls ...string) Option {
	given := &nodes{named: map[string]*url.URL{}}
	for _, text := range urls {
		if u, err := url.Parse(text); err == nil && u.Host != "" {
			given.unnamed = append(given.unnamed, u)
		}
	}
	return func(c *Client) { c.nodes = given }
}

// nodes are those of WithNodes. Replies name nodes only by their IDs, so the client learns which node has which ID.
type nodes struct {
	mu      sync.Mutex
	named   map[string]*url.URL // by short ID
	unnamed []*url.URL          // the one to try next comes first
}

// find returns the node with an ID, or nil. If that is unknown, a read goes to a node that may have it.
func (n *nodes) find(id string, isRead bool) *url.URL {
	if n == nil {
		return nil
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.named[id] != nil || !isRead || len(n.unnamed) == 0 {
		return n.named[id]
	}
	next := n.unnamed[0]
	n.unnamed = append(n.unnamed[1:], next)
	return next
}

// learn records the ID that a node has given in a reply.
func (n *nodes) learn(node *url.URL, resp *http.Response) {
	id := resp.Header.Get(HeaderNode)
	n.mu.Lock()
	defer n.mu.Unlock()
	if id == "" || n.named[id] == node {
		return
	}
	maps.DeleteFunc(n.named, func(_ string, u *url.URL) bool { return u == node })
	n.named[id] = node
	n.unnamed = slices.DeleteFunc(n.unnamed, func(u *url.URL) bool { return u == node })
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
	if name == "" || IsForOperators(req.URL.Path) {
		return c.send(c.http, req)
	}
	node := c.nodes.find(name, req.Method == http.MethodGet)
	if node == nil {
		req.Header.Set(HeaderHome, name) // for a proxy to route by
		return c.send(c.http, req)
	}
	resp, err := c.http.Do(withAddress(req, node))
	if err == nil {
		c.nodes.learn(node, resp)
	}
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
