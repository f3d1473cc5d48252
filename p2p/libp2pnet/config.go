package libp2pnet

import (
	"crypto/ed25519"
	"errors"
	"log/slog"

	"github.com/prometheus/client_golang/prometheus"

	"grapevine/p2p"
)

// Config describes the node's identity and addresses.
type Config struct {
	// Key is the node's identity; its public half is the NodeID.
	Key ed25519.PrivateKey
	// Secrets are the cluster's secrets at the start; see SetSecrets.
	Secrets [][32]byte
	// Listen is the HOST:PORT to accept TCP connections on; port 0 picks a free one.
	Listen string
	// Advertise is the HOST or HOST:PORT that peers should dial. It is required if Listen
	// is on all interfaces. Without a port, or with port 0, the bound port is used.
	Advertise string
	// Addr returns the HOST:PORT at which a peer currently accepts connections. It is
	// called before each dial and must not block.
	Addr func(p2p.NodeID) (hostport string, ok bool)
	// Refuses, if not nil, reports whether a peer must not be connected. SetPeers closes the
	// connections that such peers already have. It must not block.
	Refuses func(p2p.NodeID) bool
	// Log may be nil, which disables logging.
	Log *slog.Logger
	// Metrics may be nil. A registerer can serve only one Host.
	Metrics prometheus.Registerer
}

// verify reports all mistakes at once.
func (c Config) verify() error {
	var errs []error
	if len(c.Key) != ed25519.PrivateKeySize {
		errs = append(errs, errors.New("libp2pnet: Key is not an Ed25519 private key"))
	}
	if len(c.Secrets) == 0 {
		errs = append(errs, errors.New("libp2pnet: Secrets is empty"))
	}
	if c.Listen == "" {
		errs = append(errs, errors.New("libp2pnet: Listen is missing"))
	}
	if c.Addr == nil {
		errs = append(errs, errors.New("libp2pnet: Addr is missing"))
	}
	return errors.Join(errs...)
}
