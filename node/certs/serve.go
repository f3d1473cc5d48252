package certs

import (
	"crypto/tls"
	"errors"
	"io"
	"net/http"
	"slices"
	"strings"

	"golang.org/x/crypto/acme"
)

// ChallengePath is the prefix of the paths that ServeChallenge answers.
const ChallengePath = "/.well-known/acme-challenge/"

// TLSConfig returns a configuration that serves the newest certificate, whatever name the client asks
// for, and answers TLS-ALPN-01 challenges. Handshakes fail while there is no certificate.
func (m *Manager) TLSConfig() *tls.Config {
	return &tls.Config{MinVersion: tls.VersionTLS12, NextProtos: []string{"h2", "http/1.1", acme.ALPNProto}, GetCertificate: m.certificateFor}
}

func (m *Manager) certificateFor(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
	if slices.Equal(hello.SupportedProtos, []string{acme.ALPNProto}) {
		return m.challengeCertificate(hello)
	}
	if m.served() == nil {
		m.fresh(hello.Context())
	}
	if c := m.served(); c != nil {
		return &c.pair, nil
	}
	return nil, errors.New("certs: there is no certificate yet")
}

// served returns the certificate that clients get, or nil.
func (m *Manager) served() *certificate {
	if c := m.current.Load(); c != nil {
		return c
	}
	return m.former
}

// challengeCertificate answers the newest TLS-ALPN-01 challenge for the host in hello. The
// validation of an IP address names it in another form (RFC 8738).
func (m *Manager) challengeCertificate(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
	host := strings.ToLower(hello.ServerName)
	if strings.HasSuffix(host, ".arpa") && !strings.HasSuffix(host, ".home.arpa") {
		host = m.cfg.Host
	}
	var newest order
	for _, o := range m.fresh(hello.Context()).challenges {
		if o.ALPN && o.Host == host && o.Started.After(newest.Started) {
			newest = o
		}
	}
	if newest.Token == "" {
		return nil, errors.New("certs: there is no open challenge")
	}
	client, err := newest.client()
	if err != nil {
		return nil, err
	}
	answer, err := client.TLSALPN01ChallengeCert(newest.Token, host)
	return &answer, err
}

// ServeChallenge answers an HTTP-01 challenge of any node's order, and other tokens with 404.
func (m *Manager) ServeChallenge(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Cache-Control", "no-store")
	token, open := strings.TrimPrefix(r.URL.Path, ChallengePath), m.fresh(r.Context()).challenges
	i := slices.IndexFunc(open, func(o order) bool { return o.Token == token })
	if i < 0 {
		http.Error(w, "there is no such challenge", http.StatusNotFound)
		return
	}
	var answer string
	client, err := open[i].client()
	if err == nil {
		answer, err = client.HTTP01ChallengeResponse(token)
	}
	if err != nil {
		http.Error(w, "the account key cannot be read", http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "text/plain")
	_, _ = io.WriteString(w, answer) // the client may have gone
}
