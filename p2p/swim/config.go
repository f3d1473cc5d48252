package swim

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"log"
	"log/slog"
	"net"
	"net/netip"
	"strconv"
	"time"

	"github.com/hashicorp/memberlist"
	"github.com/prometheus/client_golang/prometheus"

	"grapevine/p2p"
)

// Config describes the node's identity and addresses, and how it finds other nodes.
type Config struct {
	// Self is the node's id, and Key the private key that belongs to it.
	Self p2p.NodeID
	Key  ed25519.PrivateKey
	// Name is what the operator calls the node; see p2p.VerifyName.
	Name string
	// Edge is announced to the others; see p2p.Member.
	Edge bool
	// Secrets and Retired are the cluster's secrets at the start; see SetSecrets.
	Secrets, Retired [][32]byte
	// Revoked, if not nil, reports whether a node is barred from the cluster. It must not block. Call
	// DropRevoked when its answers change.
	Revoked func(p2p.NodeID) bool
	// Connected reports whether there is a connection to a member. If it is nil, the node never asks whether it is revoked.
	Connected func(p2p.NodeID) bool
	// Listen is the HOST:PORT for both UDP and TCP; port 0 picks a free one.
	Listen string
	// Port is the port to prefer if Listen has port 0; 0 means any.
	Port uint16
	// Advertise is the HOST or HOST:PORT at which others reach Listen. It is required if
	// Listen is on all interfaces. Without a port, or with port 0, the bound port is used.
	// The node follows a host name to its new address.
	Advertise string
	// IsGuessed means that the operator has not chosen Advertise, so the node may replace it by the address that others see.
	IsGuessed bool
	// Fallback is an IP address of this machine. It stands in for an Advertise that begins with
	// Name, until that resolves.
	Fallback string
	// Addrs are the addresses to announce, each of at most 128 bytes. Gossip is
	// ignored.
	Addrs p2p.Addrs
	// Answered, if not nil, returns when a member last answered a request from this node, other
	// than a probe.
	Answered func(p2p.NodeID) time.Time
	// Join lists gossip addresses of other nodes, configured by the operator.
	Join []string
	// Remembered lists the addresses that an earlier run last passed to Save.
	Remembered []string
	// Save, if not nil, is called with the known gossip addresses, at most 256, whenever
	// they have changed. Calls do not overlap.
	Save func(addrs []string)
	// Log may be nil, which disables logging.
	Log *slog.Logger
	// Metrics may be nil. A registerer can serve only one Swim.
	Metrics prometheus.Registerer
}

// verify reports all mistakes at once.
func (c Config) verify() error {
	var errs []error
	public, err := publicKey(c.Self)
	switch {
	case err != nil:
		errs = append(errs, fmt.Errorf("swim: Self: %w", err))
	case len(c.Key) != ed25519.PrivateKeySize || !public.Equal(c.Key.Public()):
		errs = append(errs, errors.New("swim: Key is not the key of Self"))
	}
	if len(c.Secrets) == 0 {
		errs = append(errs, errors.New("swim: Secrets is empty"))
	}
	if c.Listen == "" {
		errs = append(errs, errors.New("swim: Listen is missing"))
	}
	return errors.Join(errs...)
}

// Failure detection on a LAN. A crash is detected after about a second: up to two probe intervals
// until the probe, one until it fails, and two of suspicion. With Lifeguard's local
// health awareness, a node that is itself slow takes longer to accuse others. Far members
// get more time; see distance.go.
const (
	probeInterval = 200 * time.Millisecond
	probeTimeout  = 100 * time.Millisecond
	suspicionMult = 2
	// answerGrace is how long a member counts as alive after it has answered a request, even if it
	// fails probes. It is shorter than detection by probes takes, so it does not delay noticing a
	// crash.
	answerGrace = 500 * time.Millisecond
	// streamTimeout is the timeout of a full state exchange, and of a dial to an unreachable
	// address.
	streamTimeout = 2 * time.Second
)

func (s *Swim) memberlistConfig(t memberlist.Transport) *memberlist.Config {
	c := memberlist.DefaultLANConfig()
	c.Name = string(s.cfg.Self)
	c.RequireNodeNames = false // operators configure addresses without names
	c.Transport = t
	// The transport encrypts packets and streams, and refuses compressed messages.
	c.EnableCompression = false
	c.UDPBufferSize -= sealSize
	c.ProbeInterval, c.ProbeTimeout, c.SuspicionMult = probeInterval, probeTimeout, suspicionMult
	c.GossipInterval = probeInterval // probes and their acks carry gossip too
	c.GossipToTheDeadTime = 30 * time.Second
	c.PushPullInterval = 10 * time.Second
	c.TCPTimeout = streamTimeout
	// A signature proves the claim to a name, so a node may return at another address as
	// soon as it has been declared dead.
	c.DeadNodeReclaimTime = time.Millisecond
	c.Delegate, c.Alive, c.Conflict, c.Ping = s, s, s, s
	c.Logger = log.New(newLogWriter(s.log), "", 0)
	return c
}

// resolve returns the addresses of a HOST:PORT in its preferred family, at least one. Those of the
// other family are taken to belong to the same machines.
func resolve(ctx context.Context, n network, hostport string) (addrs []netip.AddrPort, err error) {
	host, port, err := net.SplitHostPort(hostport)
	if err != nil {
		return nil, err
	}
	number, err := parsePort(port)
	if err != nil {
		return nil, err
	}
	ips, err := n.lookup(ctx, cmp.Or(host, "0.0.0.0")) // Go listens on IPv6 too
	for _, ip := range ips {
		if ip.Is4() == ips[0].Is4() {
			addrs = append(addrs, netip.AddrPortFrom(ip, number))
		}
	}
	return addrs, err
}

func parsePort(port string) (uint16, error) {
	number, err := strconv.ParseUint(port, 10, 16)
	if err != nil {
		return 0, fmt.Errorf("port %q", port)
	}
	return uint16(number), nil
}
