package node

import (
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"log/slog"
	"net"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"grapevine/node/apitypes"
	"grapevine/services/platform/tasks"
	"grapevine/services/platform/text"
)

// certificateCheckInterval is the interval at which the certificate files are checked.
const certificateCheckInterval = 2 * time.Second

// certificate is the TLS certificate and key of the API, reloaded when their files
// change. An invalid pair never replaces a valid one.
type certificate struct {
	certFile, keyFile string
	log               *slog.Logger
	current           atomic.Pointer[tls.Certificate]
	refused           atomic.Pointer[string] // why the files are not loaded; nil if they are
	seen              [2][]byte              // hashes of the files as last read; only load uses them
	failures          prometheus.Counter
}

// openCertificate loads the certificate for the first time, and fails if it is invalid.
func openCertificate(certFile, keyFile string, log *slog.Logger, metrics prometheus.Registerer) (*certificate, error) {
	factory := promauto.With(metrics)
	c := &certificate{
		certFile: certFile, keyFile: keyFile, log: log,
		failures: factory.NewCounter(prometheus.CounterOpts{
			Name: "grapevine_tls_reload_failures_total",
			Help: "New certificate files that were not loaded because the certificate and key do not match.",
		}),
	}
	if _, err := c.load(); err != nil {
		return nil, fmt.Errorf("--tls-cert and --tls-key: %w", err)
	}
	return c, nil
}

// exportExpiry registers the metric for the expiry of a certificate, whatever its source.
func exportExpiry(status func() apitypes.Certificate, metrics prometheus.Registerer) {
	promauto.With(metrics).NewGaugeFunc(prometheus.GaugeOpts{
		Name: "grapevine_tls_certificate_expiry_timestamp_seconds",
		Help: "When the current certificate expires, in Unix seconds; 0 if there is none.",
	}, func() float64 { return float64(max(status().NotAfter.Unix(), 0)) })
}

// status describes the certificate that is served, and why newer files are not.
func (c *certificate) status() apitypes.Certificate {
	leaf := c.current.Load().Leaf
	out := apitypes.Certificate{Source: apitypes.CertificateFile, NotBefore: leaf.NotBefore, NotAfter: leaf.NotAfter}
	if why := c.refused.Load(); why != nil {
		out.Failing, out.Error = true, *why
		out.Do = "put a matching certificate and key into the files of --tls-cert and --tls-key, readable by the node; it does not start with these"
	}
	return out
}

// nameFor returns a name that the certificate is valid for, or "" if that includes the host of addr.
func (c *certificate) nameFor(addr string) string {
	leaf := c.current.Load().Leaf
	if host, _, _ := net.SplitHostPort(addr); leaf.VerifyHostname(host) == nil || len(leaf.DNSNames) == 0 {
		return ""
	}
	return strings.Replace(leaf.DNSNames[0], "*", "node", 1)
}

// config returns a TLS configuration that serves the newest valid certificate.
func (c *certificate) config() *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS12,
		NextProtos: []string{"h2", "http/1.1"},
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
			return c.current.Load(), nil
		},
	}
}

// task returns the task that reloads the files when their contents change. It does not compare modification
// times, since files that are replaced through a symbolic link may keep theirs.
func (c *certificate) task() tasks.Task {
	return tasks.Task{
		Name: "reload_certificate", Scope: tasks.Node, Period: certificateCheckInterval, BeforeJoining: true,
		Run: func(context.Context, *tasks.Pass) error {
			c.reload() // status reports files that are refused
			return nil
		},
	}
}

func (c *certificate) reload() {
	switch changed, err := c.load(); {
	case err != nil:
		c.refused.Store(new(err.Error()))
		c.failures.Inc()
		c.log.Error("could not load the new certificate; still serving the old one",
			"error", err, "until", c.current.Load().Leaf.NotAfter)
	case changed:
		c.refused.Store(nil)
		leaf := c.current.Load().Leaf
		c.log.Info("loaded a new certificate", "subject", leaf.Subject.String(), "until", leaf.NotAfter)
	}
}

// load reloads the certificate if the files have changed since the last call. Each
// invalid content is reported once.
func (c *certificate) load() (changed bool, err error) {
	cert, certErr := os.ReadFile(c.certFile)
	key, keyErr := os.ReadFile(c.keyFile)
	now := [2][]byte{contentSum(cert, certErr), contentSum(key, keyErr)}
	if bytes.Equal(now[0], c.seen[0]) && bytes.Equal(now[1], c.seen[1]) {
		return false, nil
	}
	c.seen = now
	for _, err := range []error{certErr, keyErr} {
		if err != nil {
			return false, err
		}
	}
	pair, err := tls.X509KeyPair(chain(text.BytesToUTF8(cert), text.BytesToUTF8(key)), text.BytesToUTF8(key))
	if err != nil {
		return false, fmt.Errorf("%s and %s: %w", c.certFile, c.keyFile, err)
	}
	c.current.Store(&pair)
	return true, nil
}

// chain sorts the certificates of a PEM file into serving order: the one that matches the key, then
// each one's issuer. If none matches the key, it returns the file unchanged.
func chain(file, key []byte) []byte {
	var certs []*x509.Certificate
	for block, rest := pem.Decode(file); block != nil; block, rest = pem.Decode(rest) {
		if cert, err := x509.ParseCertificate(block.Bytes); err == nil {
			certs = append(certs, cert)
		}
	}
	var out []byte
	isNext := func(c *x509.Certificate) bool {
		_, err := tls.X509KeyPair(encoded(c), key)
		return err == nil
	}
	for {
		i := slices.IndexFunc(certs, isNext)
		if i < 0 {
			break
		}
		last := certs[i]
		certs = slices.Delete(certs, i, i+1)
		out = append(out, encoded(last)...)
		isNext = func(c *x509.Certificate) bool { return last.CheckSignatureFrom(c) == nil }
	}
	if out == nil {
		return file
	}
	return out
}

func encoded(c *x509.Certificate) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw})
}

// contentSum returns a hash of the content or, if reading failed, of the error.
func contentSum(content []byte, err error) []byte {
	if err != nil {
		content = []byte(err.Error())
	}
	s := sha256.Sum256(content)
	return s[:]
}
