// Package outbound sends HTTP requests to user-supplied URLs. These can name hosts that the user
// cannot reach: this machine, its local network, a cloud's metadata service. Therefore each address
// is checked when it is dialled, after name resolution and on every attempt, so that a name cannot
// pass the check and then resolve to another address.
package outbound

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"syscall"
	"time"

	"grapevine/node/apitypes"
	"grapevine/services/platform/delivery"
)

const (
	dialTime = 5 * time.Second
	maxReply = 4 << 10 // maximum bytes read from a reply's body
	maxIdle  = 64      // idle connections that are kept, 2 per host
)

// errForbidden is returned for an address that must not be dialled.
var errForbidden = errors.New("is not a public address, and the operator has not set --webhook-allow-private")

// Poster sends requests by POST. It follows no redirects, uses no proxy, and ignores
// everything in a reply but the status and Retry-After.
type Poster struct{ client *http.Client }

// NewPoster returns a poster that dials permitted addresses only; nil permits all.
func NewPoster(permitted func(netip.Addr) bool) *Poster {
	over := transport(permitted)
	over.DisableCompression = true
	return &Poster{&http.Client{CheckRedirect: keepRedirect, Transport: over}}
}

func keepRedirect(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }

// transport returns a transport that dials permitted addresses only; nil permits all.
func transport(permitted func(netip.Addr) bool) *http.Transport {
	dialer := &net.Dialer{Timeout: dialTime, Control: func(_, address string, _ syscall.RawConn) error {
		at, err := netip.ParseAddrPort(address)
		if err != nil {
			return err
		}
		if permitted != nil && !permitted(at.Addr()) {
			return fmt.Errorf("%s %w", at.Addr(), errForbidden)
		}
		return nil
	}}
	return &http.Transport{
		DialContext: dialer.DialContext, ForceAttemptHTTP2: true,
		TLSHandshakeTimeout: dialTime, MaxIdleConns: maxIdle, MaxIdleConnsPerHost: 2, IdleConnTimeout: 30 * time.Second,
		MaxResponseHeaderBytes: 32 << 10,
	}
}

// Send implements delivery.Poster.
func (p *Poster) Send(ctx context.Context, r delivery.Request) (delivery.Reply, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, r.URL, bytes.NewReader(r.Body))
	if err != nil {
		return delivery.Reply{}, errors.New("the URL is not a valid destination")
	}
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("User-Agent", "Grapevine-Webhooks/1")
	for name, value := range r.Header {
		request.Header.Set(name, value)
	}
	// Receivers deduplicate deliveries by id, so net/http may retry at once on a connection that
	// the receiver has just closed. This key enables that; with a nil value, the header is not
	// sent.
	request.Header["Idempotency-Key"] = nil
	reply, err := p.client.Do(request)
	if err != nil {
		return delivery.Reply{}, userError(err)
	}
	defer reply.Body.Close()
	_, _ = io.Copy(io.Discard, io.LimitReader(reply.Body, maxReply)) // so that the connection can be reused
	return delivery.Reply{Status: reply.StatusCode, RetryAfter: apitypes.RetryAfter(reply.Header)}, nil
}

// Close closes idle connections. Requests in flight end with their contexts.
func (p *Poster) Close() error {
	p.client.CloseIdleConnections()
	return nil
}

// userError returns an error that explains to the owner of a URL what to fix, and reveals nothing
// about this machine's network.
func userError(err error) error {
	var dns *net.DNSError
	var timeout net.Error
	var certificate *tls.CertificateVerificationError
	switch {
	case errors.Is(err, errForbidden):
		return fmt.Errorf("the host %w", errForbidden)
	case errors.As(err, &dns):
		return fmt.Errorf("the name %s cannot be resolved", dns.Name)
	case errors.Is(err, syscall.ECONNREFUSED):
		return errors.New("the connection was refused")
	case errors.As(err, &certificate):
		return fmt.Errorf("the certificate is not valid: %w", certificate.Err)
	case errors.Is(err, http.ErrSchemeMismatch):
		return errors.New("the receiver does not speak TLS")
	case errors.As(err, &timeout) && timeout.Timeout(), errors.Is(err, context.DeadlineExceeded):
		return errors.New("the request timed out")
	}
	return errors.New("the connection failed")
}
