package outbound

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"net/url"
)

// maxRedirects is the maximum number of redirects to follow.
const maxRedirects = 5

// Reader reads pages by GET. It follows a few redirects, each of which must lead to a
// permitted address too, uses no proxy, and keeps no cookies and no connections.
type Reader struct {
	client  *http.Client
	anyPort bool
}

// NewReader returns a reader that dials permitted addresses only; nil permits all. Without anyPort
// it connects only to ports 80 and 443: other services, even public ones, may trust this machine's
// address.
func NewReader(permitted func(netip.Addr) bool, anyPort bool) *Reader {
	over := transport(permitted)
	over.DisableKeepAlives = true
	g := &Reader{&http.Client{Transport: over}, anyPort}
	g.client.CheckRedirect = func(r *http.Request, before []*http.Request) error {
		r.Header.Del("Referer")
		if len(before) > maxRedirects {
			return errRedirects
		}
		return checkURL(r.URL, anyPort)
	}
	return g
}

var (
	errRedirects = errors.New("too many redirects")
	errURL       = errors.New("only URLs on ports 80 and 443, without a password, are fetched")
)

// checkURL rejects URLs with credentials or a disallowed port.
func checkURL(u *url.URL, anyPort bool) error {
	if port := u.Port(); u.User != nil || !anyPort && port != "" && port != "80" && port != "443" {
		return errURL
	}
	return nil
}

// Get implements previews.Web. The caller limits the time, through ctx, and the bytes read.
func (g *Reader) Get(ctx context.Context, address string) (string, io.ReadCloser, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return "", nil, errors.New("the address is not valid")
	}
	if err := checkURL(request.URL, g.anyPort); err != nil {
		return "", nil, err
	}
	request.Header.Set("User-Agent", "Grapevine-Previews/1")
	request.Header.Set("Accept", "text/html, application/xhtml+xml, image/*;q=0.5")
	reply, err := g.client.Do(request)
	switch {
	case errors.Is(err, errRedirects):
		return "", nil, errRedirects
	case errors.Is(err, errURL):
		return "", nil, errURL
	case err != nil:
		return "", nil, userError(err)
	}
	if reply.StatusCode != http.StatusOK {
		reply.Body.Close()
		return "", nil, fmt.Errorf("the website answered %d", reply.StatusCode)
	}
	return reply.Header.Get("Content-Type"), reply.Body, nil
}
