package certs

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"io/fs"
	"os"
	"time"

	"grapevine/node/atomicfile"
)

// certificate is a chain with its private key. Its exported fields are stored.
type certificate struct {
	Chain     [][]byte  `cbor:"1,keyasint"` // DER, the leaf first
	Key       []byte    `cbor:"2,keyasint"` // PKCS #8
	Obtained  time.Time `cbor:"3,keyasint"`
	Directory string    `cbor:"4,keyasint"`

	pair tls.Certificate
}

// parse prepares the certificate for serving. It fails unless the key and the host match.
func (c *certificate) parse(host string) (err error) {
	var chain []byte
	for _, der := range c.Chain {
		chain = append(chain, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})...)
	}
	if c.pair, err = tls.X509KeyPair(chain, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: c.Key})); err != nil {
		return err
	}
	return c.leaf().VerifyHostname(host)
}

func (c *certificate) leaf() *x509.Certificate { return c.pair.Leaf }

// serial returns the serial number in hex.
func (c *certificate) serial() string { return hex.EncodeToString(c.leaf().SerialNumber.Bytes()) }

// newerThan orders certificates in the same way on all nodes; nil is the oldest. It does not
// compare expiry dates, because an authority may shorten the lifetime of its certificates.
func (c *certificate) newerThan(other *certificate) bool {
	if c == nil || other == nil {
		return c != nil
	}
	return cmp.Or(c.Obtained.Compare(other.Obtained), bytes.Compare(c.Chain[0], other.Chain[0])) > 0
}

// renewAt returns when a third of the current certificate's lifetime is left, or the zero time if
// there is none. The lifetime counts from the order: authorities backdate certificates, so a
// short-lived one could otherwise be due on arrival. After Renew, the time is in the past.
func (m *Manager) renewAt() time.Time {
	c := m.current.Load()
	if c == nil {
		return time.Time{}
	}
	if c == m.unwanted.Load() {
		return c.leaf().NotBefore
	}
	if c.Obtained.Before(m.replacedAt()) {
		return m.replacedAt()
	}
	end := c.leaf().NotAfter
	return end.Add(-end.Sub(c.Obtained) / 3)
}

// adopt serves c from now on, if it is newer than the current certificate.
func (m *Manager) adopt(c *certificate) {
	m.adopting.Lock()
	defer m.adopting.Unlock()
	if !c.newerThan(m.current.Load()) {
		return
	}
	if err := atomicfile.Write(m.cfg.File, m.seal(m.fileLabel(), c)); err != nil {
		m.cfg.Log.Warn("could not save the certificate; after a restart this node needs the cluster to serve HTTPS", "error", err)
	}
	m.current.Store(c)
	m.cfg.Log.Info("loaded a new certificate", "host", m.cfg.Host, "until", c.leaf().NotAfter)
}

func (m *Manager) fileLabel() string { return "file " + m.cfg.Host }

// loadFile loads this node's copy of the certificate. One for another host or secret is ignored.
func (m *Manager) loadFile() {
	sealed, err := os.ReadFile(m.cfg.File)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		m.cfg.Log.Warn("could not read the saved certificate; loading it from the cluster", "error", err)
	}
	c := m.openCertificate(m.fileLabel(), sealed)
	if c != nil && c.Directory != m.cfg.Directory {
		m.former = c
		return
	}
	m.current.Store(c)
}

// openCertificate decrypts and parses a certificate. It returns nil for one that cannot be served.
func (m *Manager) openCertificate(label string, sealed []byte) *certificate {
	var c certificate
	if !m.open(label, sealed, &c) || c.parse(m.cfg.Host) != nil {
		return nil
	}
	return &c
}
