package client

import (
	"cmp"
	"net"
	"net/http"
	"net/url"
	"sync"
)

// WithAdmin names the URL to try if the node serves operators only at its --admin and does
// not say where that is. It tells those who send the operator token.
func WithAdmin(url string) Option { return func(c *Client) { c.admin = url } }

// admins maps the URLs of nodes to those of their --admin, as far as these were needed.
type admins struct{ sync.Map }

// send sends a request to the node, and to its --admin if only that serves it. If that
// cannot be reached, the node's refusal is the reply.
func (c *Client) send(h *http.Client, req *http.Request) (*http.Response, error) {
	forOperators := IsForOperators(req.URL.Path)
	if admin, known := c.admins.Load(c.base); known && forOperators {
		resp, err := h.Do(moved(req, admin.(*url.URL)))
		if err != nil {
			c.admins.Delete(c.base) // the node may have started again with another one
		}
		return resp, err
	}
	resp, err := h.Do(req)
	if err != nil || resp.StatusCode != http.StatusNotFound || !forOperators {
		return resp, err
	}
	admin, err := url.Parse(cmp.Or(resp.Header.Get(HeaderAdmin), c.admin))
	if err != nil || admin.Host == "" || OnLoopback(admin.String()) && !OnLoopback(c.base) {
		return resp, nil
	}
	there, err := h.Do(moved(req, admin))
	if err != nil {
		return resp, nil
	}
	resp.Body.Close()
	c.admins.Store(c.base, admin)
	return there, nil
}

// moved returns a copy of a request for the same path at another address.
func moved(req *http.Request, to *url.URL) *http.Request {
	out := req.Clone(req.Context())
	out.URL.Scheme, out.URL.Host, out.Host = to.Scheme, to.Host, ""
	if req.GetBody != nil {
		out.Body, _ = req.GetBody() // it is in memory
	}
	return out
}

// OnLoopback reports whether a URL leads to the machine on which it is used.
func OnLoopback(base string) bool {
	u, err := url.Parse(base)
	if err != nil {
		return false
	}
	ip := net.ParseIP(u.Hostname())
	return u.Hostname() == "localhost" || ip != nil && ip.IsLoopback()
}
