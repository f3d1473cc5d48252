package main

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"
)

func TestCommandsReachANodeThatServesItsOwnCertificate(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("needs SSL_CERT_FILE")
	}
	s := newManualHost(t)
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	public, key, err := ed25519.GenerateKey(nil)
	check(err)
	template := &x509.Certificate{DNSNames: []string{"*.example.org", "localhost"}, NotAfter: time.Now().Add(time.Hour)}
	cert, err := x509.CreateCertificate(rand.Reader, template, template, public, key)
	check(err)
	der, err := x509.MarshalPKCS8PrivateKey(key)
	check(err)
	check(os.WriteFile(filepath.Join(s.dir, "cert.pem"), pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert}), 0o600))
	check(os.WriteFile(filepath.Join(s.dir, "key.pem"), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), 0o600))

	n := s.start("--data node --tls-cert cert.pem --tls-key key.pem")
	byName := "--secret-file node/secret --node " + strings.Replace(n.URL, "127.0.0.1", "localhost", 1)
	for _, target := range []string{byName, "--data node"} {
		s.run("SSL_CERT_FILE=cert.pem grapevine peers " + target)
		s.run("grapevine peers --ca cert.pem " + target)
		if out, err := s.try("grapevine peers " + target); err == nil || !strings.Contains(string(out), "unknown authority") {
			t.Errorf("with %s and without the authority: %v, %s", target, err, out)
		}
	}
}
