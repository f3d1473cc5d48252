package cluster

import (
	"errors"
	"net/netip"
	"runtime"
	"sync"
	"syscall"
)

// reservations keeps the TCP ports of nodes that are down. They are ephemeral ports, so the system
// would otherwise give one to another program, and its node could not start again.
type reservations struct {
	mu      sync.Mutex
	sockets map[netip.AddrPort]int
}

// add binds a socket to each address of a node. The sockets do not listen: connections are refused,
// and the node can listen on the same ports again. Only Linux has both properties.
func (r *reservations) add(node Node) {
	if runtime.GOOS != "linux" {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.sockets == nil {
		r.sockets = map[netip.AddrPort]int{}
	}
	for _, address := range []string{node.HTTP, node.P2P, node.Gossip, node.S3} {
		at, err := netip.ParseAddrPort(address)
		if _, isKept := r.sockets[at]; isKept || err != nil || !at.Addr().Is4() {
			continue
		}
		// This fails if the node has a network of its own, or listens again already.
		if socket, err := bind(at); err == nil {
			r.sockets[at] = socket
		}
	}
}

// release frees all ports.
func (r *reservations) release() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, socket := range r.sockets {
		_ = syscall.Close(socket) // nothing was written
	}
	clear(r.sockets)
}

// bind returns a socket that shares its address with a later listener, and that child processes do not inherit.
func bind(at netip.AddrPort) (socket int, err error) {
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	if socket, err = syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM, 0); err != nil {
		return 0, err
	}
	syscall.CloseOnExec(socket)
	if err = syscall.SetsockoptInt(socket, syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1); err == nil {
		err = syscall.Bind(socket, &syscall.SockaddrInet4{Addr: at.Addr().As4(), Port: int(at.Port())})
	}
	if err != nil {
		return 0, errors.Join(err, syscall.Close(socket))
	}
	return socket, nil
}
