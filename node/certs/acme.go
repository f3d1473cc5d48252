package certs

import (
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"time"

	"golang.org/x/crypto/acme"
)

// maxRetries is how often one request to the authority is repeated.
const maxRetries = 5

// obtain gets a certificate from the authority. It updates o, and stores it when it has a challenge.
func (n *member) obtain(ctx context.Context, o *order) (*certificate, error) {
	ctx, cancel := context.WithTimeout(ctx, orderTimeout)
	defer cancel()
	defer n.cfg.Client.CloseIdleConnections()
	client, err := o.client()
	if err != nil {
		return nil, err
	}
	client.HTTPClient, client.DirectoryURL, client.UserAgent, client.RetryBackoff = n.cfg.Client, n.cfg.Directory, "Grapevine", retryDelay
	if err := n.register(ctx, client); err != nil {
		if problemOf(err) == "unauthorized" { // the account was deactivated, so the next order creates another
			o.AccountKey = nil
		}
		return nil, fmt.Errorf("registering the account: %w", err)
	}
	ids, request := acme.DomainIDs(n.cfg.Host), &x509.CertificateRequest{DNSNames: []string{n.cfg.Host}}
	if ip := net.ParseIP(n.cfg.Host); ip != nil {
		ids, request = acme.IPIDs(n.cfg.Host), &x509.CertificateRequest{IPAddresses: []net.IP{ip}}
	}
	placed, err := client.AuthorizeOrder(ctx, ids)
	if err != nil {
		return nil, fmt.Errorf("placing the order: %w", err)
	}
	for _, url := range placed.AuthzURLs {
		if err := n.authorize(ctx, client, url, o); err != nil {
			return nil, fmt.Errorf("validating the host: %w", err)
		}
	}
	c, err := n.finalize(ctx, client, placed.URI, request)
	if err != nil {
		return nil, fmt.Errorf("fetching the certificate: %w", err)
	}
	return c, nil
}

// register creates the account, or updates its contact if it exists.
func (n *member) register(ctx context.Context, client *acme.Client) error {
	account := &acme.Account{}
	if n.cfg.Email != "" {
		account.Contact = []string{"mailto:" + n.cfg.Email}
	}
	_, err := client.Register(ctx, account, acme.AcceptTOS)
	if !errors.Is(err, acme.ErrAccountAlreadyExists) {
		return err
	}
	if n.cfg.Email == "" {
		return nil
	}
	_, err = client.UpdateReg(ctx, account)
	return err
}

// authorize proves control of the host, unless the authority remembers an earlier proof.
func (n *member) authorize(ctx context.Context, client *acme.Client, url string, o *order) error {
	authorization, err := client.GetAuthorization(ctx, url)
	if err != nil || authorization.Status == acme.StatusValid {
		return err
	}
	offered := func() int {
		return slices.IndexFunc(authorization.Challenges, func(c *acme.Challenge) bool { return c.Type == o.challengeType() })
	}
	if offered() < 0 {
		o.ALPN = !o.ALPN
	}
	if offered() < 0 {
		return errors.New("the authority offers neither http-01 nor tls-alpn-01")
	}
	challenge := authorization.Challenges[offered()]
	o.Token = challenge.Token
	if _, err := n.write(ctx, n.putOrder(*o)); err != nil {
		return storeError{err}
	}
	if challenge.Status == acme.StatusPending { // or else an interrupted order has accepted it
		if _, err := client.Accept(ctx, challenge); err != nil {
			return err
		}
	}
	_, err = client.WaitAuthorization(ctx, url)
	return err
}

// finalize has the certificate of an authorized order issued, for a new key.
func (n *member) finalize(ctx context.Context, client *acme.Client, url string, request *x509.CertificateRequest) (*certificate, error) {
	ready, err := client.WaitOrder(ctx, url)
	if err != nil {
		return nil, err
	}
	ready.URI = url
	key, encoded, err := newKey()
	if err != nil {
		return nil, err
	}
	csr, err := x509.CreateCertificateRequest(rand.Reader, request, key)
	if err != nil {
		return nil, err
	}
	chain, _, err := client.CreateCertFromOrder(ctx, ready, csr, true)
	if err != nil {
		return nil, err
	}
	c := &certificate{Chain: chain, Key: encoded, Obtained: n.cfg.Now().Round(0), Directory: n.cfg.Directory}
	if err := c.parse(n.cfg.Host); err != nil {
		return nil, err
	}
	if !c.leaf().NotAfter.After(c.Obtained) {
		return nil, errExpired
	}
	return c, nil
}

// retryDelay repeats a request that had a stale nonce or hit a server error. Rate limits and longer
// outages end the order, so that all nodes wait.
func retryDelay(retries int, _ *http.Request, reply *http.Response) time.Duration {
	switch {
	case retries > maxRetries || reply.StatusCode == http.StatusTooManyRequests || reply.Header.Get("Retry-After") != "":
		return 0
	case reply.StatusCode == http.StatusBadRequest:
		return time.Millisecond
	}
	return time.Duration(retries) * time.Second
}

func (o order) challengeType() string {
	if o.ALPN {
		return "tls-alpn-01"
	}
	return "http-01"
}

// client returns a client with the order's account key.
func (o order) client() (*acme.Client, error) {
	key, err := x509.ParsePKCS8PrivateKey(o.AccountKey)
	signer, ok := key.(crypto.Signer)
	if !ok {
		return nil, fmt.Errorf("reading the account key: %w", err)
	}
	return &acme.Client{Key: signer}, nil
}

// newKey returns a new private key, and its PKCS #8 encoding.
func newKey() (*ecdsa.PrivateKey, []byte, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, err
	}
	encoded, err := x509.MarshalPKCS8PrivateKey(key)
	return key, encoded, err
}
