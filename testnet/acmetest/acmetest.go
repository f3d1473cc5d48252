// Package acmetest runs Pebble, the test authority of Let's Encrypt, inside a test. It really
// validates challenges: its own DNS server resolves every name to a loopback load balancer, which
// passes the connections to the node that the test has chosen.
//
//	ca := acmetest.Start(t, 90*24*time.Hour)
//	// Start nodes with --acme --acme-directory ca.Directory --public-https 127.0.0.1:0
//	// --public-http 127.0.0.1:0, and SSL_CERT_FILE=ca.RootFile in their environment.
//	ca.Route(ready.PublicHTTP, ready.PublicHTTPS)
package acmetest

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/letsencrypt/pebble/v2/ca"
	"github.com/letsencrypt/pebble/v2/db"
	"github.com/letsencrypt/pebble/v2/va"
	"github.com/letsencrypt/pebble/v2/wfe"
)

// Step is a step of an order: the prefix of its path at Pebble.
type Step string

// The steps that a test can intercept.
const (
	NewOrder Step = "/order-plz"
	Finalize Step = "/finalize-order/"
)

// Authority is a running certificate authority. It stops when the test ends.
type Authority struct {
	// Directory is the URL of its ACME directory.
	Directory string
	// RootFile is a PEM file with which clients trust both the directory and the issued certificates.
	RootFile string

	t         testing.TB
	db        *db.MemoryStore
	validator *va.VAImpl
	balancer  *balancer

	mu         sync.Mutex
	pebble     http.Handler
	roots      []byte
	intercepts map[Step]Interceptor
	orders     int
}

// Interceptor sees a request before Pebble does. It returns false if Pebble should not answer it.
type Interceptor func(http.ResponseWriter, *http.Request) bool

// Start starts an authority whose certificates last for lifetime. Validations wait for the first call of Route.
func Start(t testing.TB, lifetime time.Duration) *Authority {
	t.Helper()
	// Pebble has no other way to turn off its random delays, and its random reuse of validations.
	// It still reuses one in a hundred, and rejects some nonces on purpose.
	for name, value := range map[string]string{"PEBBLE_VA_NOSLEEP": "1", "PEBBLE_AUTHZREUSE": "0"} {
		check(t, os.Setenv(name, value))
	}
	a := &Authority{
		RootFile: filepath.Join(t.TempDir(), "roots.pem"),
		t:        t, db: db.NewMemoryStore(), balancer: startBalancer(t), intercepts: map[Step]Interceptor{},
	}
	quiet := slog.NewLogLogger(slog.DiscardHandler, slog.LevelDebug)
	a.validator = va.New(quiet, a.balancer.ports[plain], a.balancer.ports[encrypted], true, startDNS(t), a.db)
	server := httptest.NewUnstartedServer(http.HandlerFunc(a.serve))
	server.Config.ErrorLog = quiet
	server.Config.BaseContext = func(net.Listener) context.Context { return t.Context() }
	server.StartTLS()
	t.Cleanup(server.Close)
	a.Directory = server.URL + wfe.DirectoryPath
	a.roots = pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	a.SetLifetime(lifetime)
	return a
}

// SetLifetime changes the lifetime of further certificates. They have another root, which is added to RootFile.
func (a *Authority) SetLifetime(lifetime time.Duration) {
	quiet := slog.NewLogLogger(slog.DiscardHandler, slog.LevelDebug)
	issuer := ca.New(quiet, a.db, "", "ecdsa", 0, 1, map[string]ca.Profile{"default": {ValidityPeriod: uint64(lifetime.Seconds())}})
	front := wfe.New(quiet, a.db, a.validator, issuer, []string{"pebble.test"}, true, false, 0, 0)
	a.mu.Lock()
	defer a.mu.Unlock()
	a.pebble, a.roots = front.Handler(), append(a.roots, issuer.GetRootCert(0).PEM()...)
	check(a.t, os.WriteFile(a.RootFile, a.roots, 0o600))
}

// Route sends further validations to these addresses, which stand for ports 80 and 443. The address "" is a closed port.
func (a *Authority) Route(http, https string) { a.balancer.route(http, https) }

// Intercept passes the requests of a step to f, in place of the previous interceptor. f may be nil.
func (a *Authority) Intercept(step Step, f Interceptor) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.intercepts[step] = f
}

// Hold makes the requests of a step wait until release is called. It closes arrived at the first one.
func (a *Authority) Hold(step Step) (arrived <-chan struct{}, release func()) {
	first, released := make(chan struct{}), make(chan struct{})
	arrive := sync.OnceFunc(func() { close(first) })
	a.Intercept(step, func(_ http.ResponseWriter, r *http.Request) bool {
		arrive()
		select {
		case <-released:
		case <-r.Context().Done():
		}
		return r.Context().Err() == nil
	})
	return first, sync.OnceFunc(func() { close(released) })
}

// Orders returns the number of orders that the authority has accepted.
func (a *Authority) Orders() int {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.orders
}

// Roots returns the certificates in RootFile.
func (a *Authority) Roots() *x509.CertPool {
	a.mu.Lock()
	defer a.mu.Unlock()
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM(a.roots)
	return pool
}

// Client returns a client that trusts Roots. It connects to addr whatever the host of a URL is, unless addr is "".
func (a *Authority) Client(addr string) *http.Client {
	transport := &http.Transport{ForceAttemptHTTP2: true, TLSClientConfig: &tls.Config{RootCAs: a.Roots()}}
	if addr != "" {
		transport.DialContext = func(ctx context.Context, network, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, network, addr)
		}
	}
	a.t.Cleanup(transport.CloseIdleConnections)
	return &http.Client{Transport: transport}
}

func (a *Authority) serve(w http.ResponseWriter, r *http.Request) {
	// The server notices that a client has gone only once the body has been read.
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return
	}
	r.Body = io.NopCloser(strings.NewReader(string(body)))
	step := Step(r.URL.Path)
	if strings.HasPrefix(r.URL.Path, string(Finalize)) {
		step = Finalize
	}
	a.mu.Lock()
	intercept := a.intercepts[step]
	a.mu.Unlock()
	if intercept != nil && !intercept(w, r) {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock() // so that an order is counted before anybody can see its effects
	a.pebble.ServeHTTP(w, r)
	if step == NewOrder && w.Header().Get("Location") != "" {
		a.orders++
	}
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
