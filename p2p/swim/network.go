package swim

import (
	"context"
	"errors"
	"net"
	"net/netip"
)

// packetQueue is the requested size of the kernel's receive buffer, in bytes.
const packetQueue = 2 << 20

// network is what the transport needs of the operating system. Sockets do not work in virtual time.
type network interface {
	// listen binds one port for streams and packets.
	listen(at netip.AddrPort) (net.Listener, net.PacketConn, error)
	dial(ctx context.Context, addr string) (net.Conn, error)
	// lookup returns at least one address of a host, the preferred one first.
	lookup(ctx context.Context, host string) ([]netip.Addr, error)
}

// sockets is the network of TCP and UDP.
type sockets struct{}

func (sockets) listen(at netip.AddrPort) (net.Listener, net.PacketConn, error) {
	tcp, err := net.ListenTCP("tcp", net.TCPAddrFromAddrPort(at))
	if err != nil {
		return nil, nil, err
	}
	at = netip.AddrPortFrom(at.Addr(), tcp.Addr().(*net.TCPAddr).AddrPort().Port())
	udp, err := net.ListenUDP("udp", net.UDPAddrFromAddrPort(at))
	if err != nil {
		return nil, nil, errors.Join(err, tcp.Close())
	}
	_ = udp.SetReadBuffer(packetQueue) // the system's default works too
	return tcp, udp, nil
}

func (sockets) dial(ctx context.Context, addr string) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, "tcp", addr)
}

func (sockets) lookup(ctx context.Context, host string) ([]netip.Addr, error) {
	ips, err := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
	for i := range ips {
		ips[i] = ips[i].Unmap()
	}
	return ips, err
}
