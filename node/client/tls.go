package client

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net/http"
	"strings"
)

// At returns a client of another node with the same settings. Both share connections,
// certificates, token and session. It ignores WithNodes.
func (c *Client) At(baseURL string) *Client {
	other := *c
	other.base, other.nodes = strings.TrimRight(baseURL, "/"), nil
	return &other
}

// ErrNoCertificate is returned by TrustCA if the file has no certificates.
var ErrNoCertificate = errors.New("client: no certificate found in the PEM data")

// TrustCA returns an option that verifies https certificates against these authorities,
// in PEM, instead of the system's.
func TrustCA(pem []byte) (Option, error) {
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(pem) {
		return nil, ErrNoCertificate
	}
	return func(c *Client) {
		t := newTransport()
		t.TLSClientConfig = &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: pool}
		c.http = &http.Client{Transport: t, Timeout: c.http.Timeout}
	}, nil
}

// WithServerName verifies https certificates for this name instead of the host of the URL. It is for a node
// that is reached at an address which its certificate does not name. Apply it after TrustCA. It has no effect
// on a client from WithHTTPClient whose transport is not an *http.Transport.
func WithServerName(name string) Option {
	return func(c *Client) {
		t, ok := c.http.Transport.(*http.Transport)
		if !ok {
			return
		}
		if t = t.Clone(); t.TLSClientConfig == nil {
			t.TLSClientConfig = &tls.Config{MinVersion: tls.VersionTLS12}
		}
		t.TLSClientConfig.ServerName = name
		named := *c.http
		named.Transport = t
		c.http = &named
	}
}
