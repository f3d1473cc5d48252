package outbound

import (
	"bytes"
	"context"
	"errors"
	"net/http"
	"net/netip"
	"strings"

	"grapevine/node/apitypes"
	"grapevine/services/platform/delivery"
)

// Client talks to other ActivityPub servers. It follows no redirects, because each needs a new signature,
// and uses no proxy.
type Client struct {
	client  *http.Client
	anyPort bool
}

// NewClient returns a client with the restrictions of NewReader.
func NewClient(permitted func(netip.Addr) bool, anyPort bool) *Client {
	over := transport(permitted)
	over.MaxIdleConns, over.MaxIdleConnsPerHost = 4*maxIdle, 8
	return &Client{&http.Client{Transport: over, CheckRedirect: keepRedirect}, anyPort}
}

// Do implements delivery.Client. The caller limits the time, through ctx.
func (c *Client) Do(ctx context.Context, r delivery.Request) (delivery.Response, error) {
	method := http.MethodGet
	if r.Body != nil {
		method = http.MethodPost
	}
	request, err := http.NewRequestWithContext(ctx, method, r.URL, bytes.NewReader(r.Body))
	if err != nil {
		return delivery.Response{}, errors.New("the address is not valid")
	}
	if err := checkURL(request.URL, c.anyPort); err != nil {
		return delivery.Response{}, err
	}
	for name, value := range r.Header {
		request.Header.Set(name, value)
	}
	request.Header["Idempotency-Key"] = nil // as in Poster.Send
	reply, err := c.client.Do(request)      //nolint:bodyclose // the caller closes it
	if err != nil {
		return delivery.Response{}, userError(err)
	}
	date, _ := http.ParseTime(reply.Header.Get("Date"))
	return delivery.Response{
		Date:        date,
		Reply:       delivery.Reply{Status: reply.StatusCode, RetryAfter: apitypes.RetryAfter(reply.Header)},
		ContentType: reply.Header.Get("Content-Type"), Location: reply.Header.Get("Location"), Body: reply.Body,
		Link: strings.Join(reply.Header.Values("Link"), ", "),
	}, nil
}

// Close closes idle connections. Requests in flight end with their contexts.
func (c *Client) Close() error {
	c.client.CloseIdleConnections()
	return nil
}
