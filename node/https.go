//go:build !wasip1

package node

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"net/url"
	"path/filepath"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"grapevine/node/apitypes"
	"grapevine/node/certs"
	"grapevine/node/config"
	"grapevine/node/ops/finding"
	"grapevine/services/platform/secrets"
)

// strictTransport makes browsers use only HTTPS for the host, for 180 days. It leaves subdomains
// alone, since those may be served by others.
const strictTransport = "max-age=15552000"

// openCerts returns the TLS configuration of --acme.
func (m *Machine) openCerts(
	cfg config.Config, keyring *secrets.Keyring, metrics prometheus.Registerer,
) (*tls.Config, error) {
	host, _ := cfg.PublicHost()
	var err error
	m.certs, err = certs.New(certs.Config{
		Host: host, Directory: cfg.ACMEDirectory, Email: cfg.ACMEEmail,
		Secrets: keyring, File: filepath.Join(cfg.Data, "certificate"),
		Client: &http.Client{Transport: http.DefaultTransport.(*http.Transport).Clone()},
		Now:    time.Now, Log: m.log, Metrics: metrics,
	})
	if err != nil {
		return nil, err
	}
	m.certificate = m.certs.Status
	return m.certs.TLSConfig(), nil
}

// listenPublic binds the public addresses of --acme. If the cluster's settings ask for one that fails, its listener is
// nil, and there is a problem. So it must follow the node's other listeners, whose ports it could take.
func (m *Machine) listenPublic(cfg config.Config) (problems []apitypes.HealthProblem, err error) {
	if m.certs == nil {
		return nil, nil
	}
	bind := func(flag, addr string, encrypted *tls.Config, isStored bool) (net.Listener, error) {
		l, err := m.bind(&m.parts, flag, addr, encrypted)
		if err == nil || !isStored {
			return l, err
		}
		m.log.Error("starting without a listener that the cluster's settings ask for", "error", err)
		missing := finding.ListenerMissing.Found("it could not listen at %s, which acme needs", flag)
		problems = append(problems, missing.OfNode())
		return l, nil
	}
	isStored, hasStoredPort := cfg.IsInherited("acme"), cfg.PublicHTTPS == "" && cfg.IsInherited("public-url")
	if m.https, err = bind("--public-https", cfg.HTTPSAddr(), m.certs.TLSConfig(), isStored || hasStoredPort); err == nil {
		m.redirect, err = bind("--public-http", cfg.PublicHTTP, nil, isStored)
	}
	return problems, err
}

// keepCertificate starts taking part in getting and renewing the certificate, if --acme is set.
func (m *Machine) keepCertificate(cfg config.Config) (err error) {
	if m.certs == nil {
		return nil
	}
	m.parts.add("the certificate", m.onceServing(func(ctx context.Context) {
		m.certs.Run(ctx, certs.Cluster{Rows: m.store, Self: m.ID(), Alive: m.swim.Alive})
	}))
	if m.https != nil {
		m.ready.PublicHTTPS, err = advertised(cfg, cfg.HTTPSAddr(), m.https)
	}
	if m.redirect != nil && err == nil {
		m.ready.PublicHTTP, err = advertised(cfg, cfg.PublicHTTP, m.redirect)
	}
	return err
}

// answerHTTPS serves the API at --public-https.
func (m *Machine) answerHTTPS(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Strict-Transport-Security", strictTransport)
	m.handler.ServeHTTP(w, r)
}

// answerPlain serves --public-http: challenges, probes, and a redirect for everything else. The
// redirect ignores the Host header, which the client chooses.
func (m *Machine) answerPlain(w http.ResponseWriter, r *http.Request) {
	switch path := r.URL.Path; {
	case strings.HasPrefix(path, certs.ChallengePath):
		m.certs.ServeChallenge(w, r)
	case path == "/healthz" || path == "/readyz":
		m.handler.ServeHTTP(w, r)
	default:
		public, _ := url.Parse(m.cfg.PublicURL) // it has been verified
		to := url.URL{Scheme: "https", Host: public.Host, Path: path, RawPath: r.URL.RawPath, RawQuery: r.URL.RawQuery}
		status := http.StatusPermanentRedirect
		if r.Method == http.MethodGet || r.Method == http.MethodHead {
			status = http.StatusMovedPermanently
		}
		http.Redirect(w, r, to.String(), status)
	}
}
