package libp2pnet

import (
	"errors"

	"github.com/libp2p/go-libp2p/core/connmgr"
	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/sec"
	basichost "github.com/libp2p/go-libp2p/p2p/host/basic"
	"github.com/libp2p/go-libp2p/p2p/host/eventbus"
	"github.com/libp2p/go-libp2p/p2p/host/peerstore/pstoremem"
	"github.com/libp2p/go-libp2p/p2p/muxer/yamux"
	"github.com/libp2p/go-libp2p/p2p/net/swarm"
	"github.com/libp2p/go-libp2p/p2p/net/upgrader"
	"github.com/libp2p/go-libp2p/p2p/transport/tcp"
)

// newStack returns a libp2p host that does not listen yet: TCP, TLS and yamux in a private network,
// without peer discovery, NAT traversal and connection trimming. It is assembled here because
// libp2p.New would bring QUIC, WebRTC and WebTransport into the program.
func newStack(key crypto.PrivKey, private *privateNetwork, resources network.ResourceManager, gate connmgr.ConnectionGater) (host.Host, *swarm.Swarm, error) {
	self, err := peer.IDFromPrivateKey(key)
	if err != nil {
		return nil, nil, err
	}
	transport, err := newTransport(key, private, resources, gate)
	if err != nil {
		return nil, nil, err
	}
	peers, err := pstoremem.NewPeerstore()
	if err != nil {
		return nil, nil, err
	}
	events := eventbus.NewBus()
	connections, err := swarm.NewSwarm(self, peers, events,
		swarm.WithResourceManager(resources), swarm.WithConnectionGater(gate),
		swarm.WithDialTimeout(dialTimeout), swarm.WithDialRanker(swarm.NoDelayDialRanker),
		swarm.WithUDPBlackHoleSuccessCounter(nil), swarm.WithIPv6BlackHoleSuccessCounter(nil))
	if err != nil {
		return nil, nil, errors.Join(err, peers.Close())
	}
	if err := errors.Join(peers.AddPrivKey(self, key), peers.AddPubKey(self, key.GetPublic()), connections.AddTransport(transport)); err != nil {
		return nil, nil, errors.Join(err, connections.Close(), peers.Close())
	}
	h, err := basichost.NewHost(connections, &basichost.HostOpts{EventBus: events, UserAgent: "grapevine"})
	if err != nil {
		return nil, nil, errors.Join(err, connections.Close(), peers.Close())
	}
	h.Start()
	return h, connections, nil
}

func newTransport(key crypto.PrivKey, private *privateNetwork, resources network.ResourceManager, gate connmgr.ConnectionGater) (*tcp.TcpTransport, error) {
	muxers := []upgrader.StreamMuxer{{ID: yamux.ID, Muxer: yamux.DefaultTransport}}
	tls, err := newTLSTransport(key)
	if err != nil {
		return nil, err
	}
	upgrades, err := upgrader.New([]sec.SecureTransport{joinRecords(tls)}, muxers, nil, resources, gate)
	if err != nil {
		return nil, err
	}
	// Dialling from the listening port would make simultaneous and repeated dials between two
	// nodes collide.
	return tcp.NewTCPTransport(privateUpgrader{upgrades, private}, resources, nil, tcp.DisableReuseport(), tcp.WithConnectionTimeout(connectTimeout))
}
