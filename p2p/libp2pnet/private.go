package libp2pnet

import (
	"bytes"
	"context"
	"crypto/hkdf"
	"crypto/sha256"
	"errors"
	"io"
	"net"
	"slices"
	"sync"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/transport"
	"github.com/libp2p/go-libp2p/p2p/net/pnet"
	manet "github.com/multiformats/go-multiaddr/net"

	"grapevine/p2p"
)

// Every connection is encrypted with a pre-shared key, as libp2p's private networks are. libp2p takes one key
// for the life of a host, so the connections are wrapped here, where the key can change. A dialler first sends a
// nonce and then a greeting that is always the same, which tells the listener which key it uses.
const (
	pskNonceSize = 24
	greeting     = "\x13/multistream/1.0.0\n"
)

var errOtherSecret = errors.New("libp2pnet: the peer has another secret")

// privateNetwork has the pre-shared keys, and the connections that use one. It is safe for concurrent use.
type privateNetwork struct {
	uplink uplink

	mu    sync.Mutex
	keys  [][32]byte // the first is for dialling
	conns map[*privateConn]origin
}

// origin is how a connection was made.
type origin struct {
	key  [32]byte
	peer p2p.NodeID // "" until the handshake has shown it
}

func newPrivateNetwork(secrets [][32]byte) *privateNetwork {
	return &privateNetwork{keys: preSharedKeys(secrets), conns: map[*privateConn]origin{}}
}

func preSharedKeys(secrets [][32]byte) (keys [][32]byte) {
	for _, secret := range secrets {
		key, _ := hkdf.Key(sha256.New, secret[:], nil, "grapevine libp2p private network", 32) // the size is within HKDF's limit
		keys = append(keys, [32]byte(key))
	}
	return keys
}

// SetSecrets makes the host dial with the first secret, and accept connections with any of them. It closes
// those that were made with another secret, unless the peer is trusted.
func (h *Host) SetSecrets(secrets [][32]byte, trusted []p2p.NodeID) {
	n := h.private
	n.mu.Lock()
	defer n.mu.Unlock()
	n.keys = preSharedKeys(secrets)
	for c, o := range n.conns {
		if !slices.Contains(n.keys, o.key) && !slices.Contains(trusted, o.peer) {
			_ = c.Conn.Close() // libp2p notices, and closes c
		}
	}
}

// identified records the peer of a connection.
func (n *privateNetwork) identified(conn network.ConnMultiaddrs, id p2p.NodeID) {
	n.mu.Lock()
	defer n.mu.Unlock()
	c, _ := conn.(*privateConn)
	if o, open := n.conns[c]; open {
		n.conns[c] = origin{o.key, id}
	}
}

// protect encrypts a connection with the first key that fits.
func (n *privateNetwork) protect(c *privateConn, raw net.Conn, fits func(key [32]byte) bool) (net.Conn, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	i := slices.IndexFunc(n.keys, fits)
	switch {
	case c.closed:
		return nil, net.ErrClosed
	case i < 0:
		return nil, errOtherSecret
	}
	key := n.keys[i]
	n.conns[c] = origin{key: key}
	return pnet.NewProtectedConn(key[:], raw)
}

func (n *privateNetwork) dialled(conn manet.Conn) *privateConn {
	c := &privateConn{Conn: conn, network: n}
	c.protected = sync.OnceValues(func() (net.Conn, error) { return n.protect(c, conn, func([32]byte) bool { return true }) })
	return c
}

// accepted returns a connection that neither reads nor writes until the dialler has shown its key.
func (n *privateNetwork) accepted(conn manet.Conn) *privateConn {
	c := &privateConn{Conn: conn, network: n}
	c.protected = sync.OnceValues(func() (net.Conn, error) {
		head := make([]byte, pskNonceSize+len(greeting))
		if _, err := io.ReadFull(conn, head); err != nil {
			return nil, err
		}
		return n.protect(c, replaying{conn, io.MultiReader(bytes.NewReader(head), conn)}, func(key [32]byte) bool {
			trial, _ := pnet.NewProtectedConn(key[:], replaying{conn, bytes.NewReader(head)}) // the key has the right size
			plain, _ := io.ReadAll(trial)
			return string(plain) == greeting
		})
	})
	return c
}

// replaying is a connection that reads from elsewhere.
type replaying struct {
	net.Conn
	from io.Reader
}

func (r replaying) Read(b []byte) (int, error) { return r.from.Read(b) }

// privateConn is a connection in the private network.
type privateConn struct {
	manet.Conn
	network   *privateNetwork
	protected func() (net.Conn, error)
	closed    bool // guarded by network.mu
}

func (c *privateConn) Read(b []byte) (int, error) {
	conn, err := c.protected()
	if err != nil {
		return 0, err
	}
	return conn.Read(b)
}

func (c *privateConn) Write(b []byte) (int, error) {
	conn, err := c.protected()
	if err != nil {
		return 0, err
	}
	c.network.uplink.wait(len(b))
	return conn.Write(b)
}

func (c *privateConn) Close() error {
	c.network.mu.Lock()
	c.closed = true
	delete(c.network.conns, c)
	c.network.mu.Unlock()
	return c.Conn.Close()
}

// privateUpgrader puts the connections of a transport into the private network before libp2p upgrades them.
type privateUpgrader struct {
	transport.Upgrader
	network *privateNetwork
}

func (u privateUpgrader) Upgrade(
	ctx context.Context, t transport.Transport, conn manet.Conn, dir network.Direction, p peer.ID, scope network.ConnManagementScope,
) (transport.CapableConn, error) {
	return u.Upgrader.Upgrade(ctx, t, u.network.dialled(conn), dir, p, scope)
}

func (u privateUpgrader) UpgradeGatedMaListener(t transport.Transport, l transport.GatedMaListener) transport.Listener {
	return u.Upgrader.UpgradeGatedMaListener(t, privateListener{l, u.network})
}

type privateListener struct {
	transport.GatedMaListener
	network *privateNetwork
}

func (l privateListener) Accept() (manet.Conn, network.ConnManagementScope, error) {
	conn, scope, err := l.GatedMaListener.Accept()
	if err != nil {
		return nil, nil, err
	}
	return l.network.accepted(conn), scope, nil
}
