package outbound

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"net/url"
	"strings"

	"golang.org/x/net/idna"
)

// maxRedirects is the maximum number of redirects to follow.
const maxRedirects = 5

// Reader reads pages by GET. It follows a few redirects, each of which must lead to a
// permitted address too, uses no proxy, and keeps no cookies and no connections.
type Reader struct {
	client  *http.Client
	anyPort bool
	blocked func(ctx context.Context, host string) bool // may be nil
}

// NewReader returns a reader that dials permitted addresses only; nil permits all. Without anyPort
// it connects only to ports 80 and 443: other services, even public ones, may trust this machine's
// address.
func NewReader(permitted func(netip.Addr) bool, anyPort bool) *Reader {
	over := transport(permitted)
	over.DisableKeepAlives = true
	g := &Reader{client: &http.Client{Transport: over}, anyPort: anyPort}
	g.client.CheckRedirect = func(r *http.Request, before []*http.Request) error {
		r.Header.Del("Referer")
		if len(before) > maxRedirects {
			return errRedirects
		}
		return g.check(r)
	}
	return g
}

// Except makes the reader refuse some hosts, also after a redirect. blocked gets a host in lower case and
// ASCII, with its port if the URL has one. Call it before Get.
func (g *Reader) Except(blocked func(ctx context.Context, host string) bool) *Reader {
	g.blocked = blocked
	return g
}

func (g *Reader) check(r *http.Request) error {
	host := r.URL.Host
	if ascii, err := idna.Lookup.ToASCII(r.URL.Hostname()); err == nil { // as net/http dials it
		host = strings.Replace(host, r.URL.Hostname(), ascii, 1)
	}
	if g.blocked != nil && g.blocked(r.Context(), strings.ToLower(host)) {
		return errBlocked
	}
	return checkURL(r.URL, g.anyPort)
}

var (
	errRedirects = errors.New("too many redirects")
	errBlocked   = errors.New("this community blocks the domain")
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
	if err := g.check(request); err != nil {
		return "", nil, err
	}
	request.Header.Set("User-Agent", "Grapevine-Previews/1")
	request.Header.Set("Accept", "text/html, application/xhtml+xml, image/*;q=0.5")
	reply, err := g.client.Do(request)
	switch {
	case errors.Is(err, errRedirects):
		return "", nil, errRedirects
	case errors.Is(err, errBlocked):
		return "", nil, errBlocked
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
