package libp2pnet

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"
	"syscall"

	ma "github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"
)

// bindAttempts is the maximum number of attempts to find a port that is free for IPv4 and IPv6.
const bindAttempts = 10

// listen starts the libp2p host, and gossip on top of it.
func (h *Host) listen(ctx context.Context) error {
	priv, id, err := identity(h.cfg.Key)
	if err != nil {
		return err
	}
	h.private = newPrivateNetwork(h.cfg.Secrets)
	listen, err := resolve(ctx, h.cfg.Listen)
	if err != nil {
		return fmt.Errorf("listen address %q: %w", h.cfg.Listen, err)
	}
	resources, err := newResourceLimiter(h)
	if err != nil {
		return err
	}
	h.self = nodeID(id)
	logQuietly(h.log)
	if h.host, h.swarm, err = newStack(priv, h.private, resources, gater{h}); err != nil {
		return fmt.Errorf("start libp2p: %w", errors.Join(err, resources.Close()))
	}
	if err := h.bind(listen); err != nil {
		return fmt.Errorf("listen on %s: %w", h.cfg.Listen, errors.Join(err, h.host.Close()))
	}
	if err := h.afterListen(); err != nil {
		return errors.Join(err, h.host.Close())
	}
	return nil
}

// bind listens at an address. One that is unspecified means IPv4 and IPv6, as it does for the node's
// other listeners, but libp2p needs a socket for each. IPv6 may be turned off.
func (h *Host) bind(at *net.TCPAddr) error {
	if !at.IP.IsUnspecified() {
		return h.listenAt(at)
	}
	for attempt := 1; ; attempt++ {
		if err := h.listenAt(&net.TCPAddr{IP: net.IPv4zero, Port: at.Port}); err != nil {
			return err
		}
		v4 := h.swarm.ListenAddresses()[0]
		bound, err := manet.ToNetAddr(v4)
		if err != nil {
			return err
		}
		err = h.listenAt(&net.TCPAddr{IP: net.IPv6unspecified, Port: bound.(*net.TCPAddr).Port})
		switch {
		case err == nil || !strings.Contains(err.Error(), syscall.EADDRINUSE.Error()): // libp2p does not wrap the cause
			return nil
		case at.Port != 0 || attempt == bindAttempts:
			return err
		}
		h.swarm.ListenClose(v4)
	}
}

func (h *Host) listenAt(at *net.TCPAddr) error {
	addr, err := manet.FromNetAddr(at)
	if err != nil {
		return err
	}
	return h.swarm.Listen(addr)
}

// afterListen determines the advertised address and starts gossip.
func (h *Host) afterListen() (err error) {
	if h.addr, err = h.advertised(); err != nil {
		return err
	}
	h.gossip, err = newGossip(h.ctx, h)
	return err
}

// resolve returns the address of a HOST:PORT to listen on.
func resolve(ctx context.Context, hostport string) (*net.TCPAddr, error) {
	host, port, err := net.SplitHostPort(hostport)
	if err != nil {
		return nil, err
	}
	number, err := strconv.ParseUint(port, 10, 16)
	if err != nil {
		return nil, fmt.Errorf("port %q", port)
	}
	if host == "" {
		host = "0.0.0.0"
	}
	ips, err := net.DefaultResolver.LookupIPAddr(ctx, host)
	if err != nil {
		return nil, err
	}
	return &net.TCPAddr{IP: ips[0].IP, Zone: ips[0].Zone, Port: int(number)}, nil
}

// multiaddrOf returns the multiaddress of a HOST:PORT to dial. A host name is resolved at
// each dial.
func multiaddrOf(hostport string) (ma.Multiaddr, error) {
	host, port, err := net.SplitHostPort(hostport)
	if err != nil {
		return nil, err
	}
	kind := "dns"
	if ip := net.ParseIP(host); ip != nil {
		kind = "ip6"
		if ip.To4() != nil {
			kind = "ip4"
		}
	}
	return ma.NewMultiaddr("/" + kind + "/" + host + "/tcp/" + port)
}

// advertised returns the address for peers to dial: the configured one, else the bound
// one.
func (h *Host) advertised() (string, error) {
	bound, err := manet.ToNetAddr(h.swarm.ListenAddresses()[0])
	if err != nil {
		return "", fmt.Errorf("bound address: %w", err)
	}
	tcpAddr, ok := bound.(*net.TCPAddr)
	if !ok {
		return "", fmt.Errorf("bound address %s is not TCP", bound)
	}
	port := strconv.Itoa(tcpAddr.Port)
	if want := h.cfg.Advertise; want != "" {
		host, wantPort, err := net.SplitHostPort(want)
		if err != nil {
			host, wantPort = want, "0"
		}
		if wantPort != "0" {
			port = wantPort
		}
		return net.JoinHostPort(host, port), nil
	}
	if tcpAddr.IP.IsUnspecified() {
		return "", errors.New("libp2pnet: Advertise is missing, and Listen names no address")
	}
	return net.JoinHostPort(tcpAddr.IP.String(), port), nil
}
