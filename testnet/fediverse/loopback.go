package fediverse

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"time"
)

// Authority is a throwaway certificate for localhost, which is its own root.
type Authority struct {
	Certificate tls.Certificate
	File        string // for SSL_CERT_FILE
}

// NewAuthority makes a certificate, and writes it into a directory.
func NewAuthority(dir string) (Authority, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return Authority{}, err
	}
	template := &x509.Certificate{
		DNSNames: []string{"localhost"}, NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(24 * time.Hour),
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageDigitalSignature,
	}
	template.Subject.CommonName = "a test's authority"
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return Authority{}, err
	}
	a := Authority{tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}, filepath.Join(dir, "root.pem")}
	return a, os.WriteFile(a.File, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), 0o600)
}

// Loopback is a Network whose servers also answer real processes, by HTTPS.
type Loopback struct {
	Network
	server  http.Server
	serving sync.WaitGroup
}

// NewLoopback returns a network without servers.
func NewLoopback(a Authority) *Loopback {
	l := new(Loopback)
	l.server = http.Server{
		Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if h := l.handler(r.Host); h != nil {
				h.ServeHTTP(w, r)
			} else {
				http.NotFound(w, r)
			}
		}),
		TLSConfig: &tls.Config{Certificates: []tls.Certificate{a.Certificate}}, ReadHeaderTimeout: time.Minute,
		ErrorLog: slog.NewLogLogger(slog.DiscardHandler, slog.LevelError), // clients give up on slow servers
	}
	return l
}

// Listen adds a server whose host is localhost with a port of its own.
func (l *Loopback) Listen() (*Server, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	l.serving.Go(func() { _ = l.server.ServeTLS(listener, "", "") })
	return l.NewServer(fmt.Sprint("localhost:", listener.Addr().(*net.TCPAddr).Port)), nil
}

// Close stops all servers.
func (l *Loopback) Close() error {
	defer l.serving.Wait()
	return l.server.Close()
}
