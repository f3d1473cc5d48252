package client

import (
	"cmp"
	"net/http"
	"net/url"
	"sync"

	"grapevine/node/apitypes"
)

// WithAdmin sets the URL to try if the node serves operator routes only on its --admin address and
// does not return that address. The node returns it to requests that have the operator token.
func WithAdmin(url string) Option { return func(c *Client) { c.admin = url } }

// admins caches the --admin URL of each node URL for which one was needed.
type admins struct{ sync.Map }

// OperatorBase returns the URL to which cluster operations go: the node's --admin address once an operation has been
// sent there, and otherwise Base.
func (c *Client) OperatorBase() string {
	if admin, known := c.admins.Load(c.base); known {
		return admin.(*url.URL).String()
	}
	return c.base
}

// send sends a request to the node, and retries on its --admin address if the route is served only
// there. If that address is unreachable, it returns the node's original reply.
func (c *Client) send(h *http.Client, req *http.Request) (*http.Response, error) {
	forOperators := IsForOperators(req.URL.Path)
	if admin, known := c.admins.Load(c.base); known && forOperators {
		resp, err := h.Do(withAddress(req, admin.(*url.URL)))
		if err != nil {
			c.admins.Delete(c.base) // the node may have restarted with another address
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
	adminResp, err := h.Do(withAddress(req, admin))
	if err != nil {
		return resp, nil
	}
	resp.Body.Close()
	c.admins.Store(c.base, admin)
	return adminResp, nil
}

// withAddress returns a copy of a request for the same path at another address.
func withAddress(req *http.Request, to *url.URL) *http.Request {
	out := req.Clone(req.Context())
	out.URL.Scheme, out.URL.Host, out.Host = to.Scheme, to.Host, ""
	if req.GetBody != nil {
		out.Body, _ = req.GetBody() // the body is in memory
	}
	return out
}

// OnLoopback reports whether a URL refers to the local machine.
func OnLoopback(base string) bool { return apitypes.OnLoopback(base) }
