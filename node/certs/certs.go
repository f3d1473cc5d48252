// Package certs gets a TLS certificate for a cluster by ACME, and renews it. The account, the
// certificate and the challenges are encrypted rows, so one order serves all nodes and any node
// answers a challenge. DESIGN.md explains how the nodes take turns.
package certs

import (
	"context"
	"crypto/cipher"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"log/slog"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"grapevine/p2p"
	"grapevine/services/platform/secrets"
	"grapevine/store"
)

const (
	// The rows are read every minPoll while a certificate is due, and otherwise every maxPoll.
	minPoll, maxPoll = time.Second, 30 * time.Second
	// readSpacing is the minimum time between two reads, however many requests ask for one.
	readSpacing = 250 * time.Millisecond
	// storeTimeout limits each read or write, and a request's wait for a read.
	storeTimeout = 5 * time.Second
)

// Config configures a Manager. All fields but Email and Metrics are required.
type Config struct {
	Host      string // a host name in ASCII, or an IP address
	Directory string // the URL of the authority's ACME directory
	Email     string // the contact of the account
	// Secrets encrypts the rows and File.
	Secrets *secrets.Keyring
	// File holds this node's copy of the certificate.
	File string
	// Client sends the requests to the authority.
	Client *http.Client

	Now     func() time.Time
	Log     *slog.Logger
	Metrics prometheus.Registerer
}

// Cluster is what a Manager shares with those of the other nodes.
type Cluster struct {
	Rows  store.Rows
	Self  p2p.NodeID
	Alive func(p2p.NodeID) bool
}

// Manager is one node's part in keeping the cluster's certificate. It is safe for concurrent use.
type Manager struct {
	cfg     Config
	cipher  secrets.Cipher
	started time.Time
	wake    chan struct{} // asks Run for a read

	orders, failures prometheus.Counter

	adopting sync.Mutex // held while current and its file change
	current  atomic.Pointer[certificate]
	unwanted atomic.Pointer[certificate] // the last one that was to be renewed early
	former   *certificate                // from another authority; it is served until there is a current one

	mu        sync.Mutex
	nextRead  chan struct{} // closed at the end of the next read that begins
	seen      state         // as last read
	nextOrder time.Time
	trouble   error // why the rows cannot be read or written
}

// New returns a Manager that serves the certificate in cfg.File, if there is one, until Run finds
// or orders a newer one.
func New(cfg Config) (*Manager, error) {
	m := &Manager{cfg: cfg, started: cfg.Now(), wake: make(chan struct{}, 1), nextRead: make(chan struct{})}
	m.cipher = secrets.Cipher{Keyring: cfg.Secrets, Keys: secrets.Derive(keyPurpose, func(key []byte) cipher.AEAD { return secrets.GCM(derive(key, "encryption")) })}
	m.loadFile()
	m.registerMetrics()
	return m, nil
}

// keyPurpose is that of the key from which the package derives its own.
const keyPurpose = "certificates"

// scope names the rows of the host and the authority. It stays the same when the secret is rotated.
func (m *Manager) scope() string {
	first := m.cfg.Secrets.Load().History[0].Secret
	return hex.EncodeToString(derive(first.Key(keyPurpose), "scope "+m.cfg.Host+" "+m.cfg.Directory)[:16])
}

// replacedAt returns when the operator last had the keys replaced in a rotation, or the zero time.
func (m *Manager) replacedAt() time.Time {
	return m.cfg.Secrets.Load().Oldest(secrets.Certificate).Since
}

func derive(key []byte, purpose string) []byte {
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte(purpose))
	return mac.Sum(nil)
}

// member is a Manager while it runs in a cluster.
type member struct {
	*Manager
	Cluster
	ordering atomic.Bool
	missing  absence // of the node that is ordering
	skew     skew
}

// Run follows the cluster's certificate, and orders one when it is due, until ctx ends. Call it once.
func (m *Manager) Run(ctx context.Context, c Cluster) {
	n := &member{Manager: m, Cluster: c}
	var orders sync.WaitGroup
	defer orders.Wait()
	for {
		wait := n.step(ctx, &orders)
		if !sleep(ctx, readSpacing, nil) || !sleep(ctx, min(max(wait, minPoll), maxPoll)-readSpacing, m.wake) {
			return
		}
	}
}

// step reads the rows, and starts an order if one is due. It returns the time until the next step.
func (n *member) step(ctx context.Context, orders *sync.WaitGroup) time.Duration {
	ordering := n.ordering.Load() // before the read, which then includes the outcome of a finished order
	s, err := n.refresh(ctx)
	if err != nil {
		n.setTrouble(err)
		return 0
	}
	n.share(ctx, s)
	now := n.cfg.Now()
	next := n.schedule(s.last(), now)
	n.mu.Lock()
	n.nextOrder = next
	n.mu.Unlock()
	switch {
	case ordering:
		return 0
	case now.Before(next):
		n.setTrouble(nil)
		return n.renewAt().Sub(now) // once it is due, another node may get a certificate at any time
	}
	n.ordering.Store(true)
	orders.Go(func() {
		defer n.ordering.Store(false)
		n.setTrouble(n.attempt(ctx, s.last()))
	})
	return 0
}

// refresh reads the rows for the requests that wait in fresh.
func (n *member) refresh(ctx context.Context) (state, error) {
	n.mu.Lock()
	done := n.nextRead
	n.nextRead = make(chan struct{})
	n.mu.Unlock()
	defer close(done)
	s, err := n.readLatest(ctx)
	if err != nil {
		return state{}, err
	}
	n.adopt(s.certificate)
	n.followRenewal(s.last())
	n.mu.Lock()
	defer n.mu.Unlock()
	n.seen = s
	return s, nil
}

// fresh returns the rows from a read that begins after the call or, if that fails, from the last one.
func (m *Manager) fresh(ctx context.Context) state {
	m.mu.Lock()
	done := m.nextRead
	m.mu.Unlock()
	m.wakeRun()
	sleep(ctx, storeTimeout, done)
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.seen
}

func (m *Manager) wakeRun() {
	select {
	case m.wake <- struct{}{}:
	default:
	}
}

func (m *Manager) setTrouble(err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.trouble = err
}

// sleep waits for d or for a signal, and returns false if ctx ends first.
func sleep(ctx context.Context, d time.Duration, signal <-chan struct{}) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-signal:
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}
