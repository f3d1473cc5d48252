package lab

import (
	"fmt"
	"net/netip"
	"sync"
)

// network is the prefix of the nodes' addresses, 10.77.0.0/16. It exists only in the
// namespaces of one process.
const network = 10<<24 | 77<<16

// last is the host number of this process, the driver.
const last = 1<<16 - 2

// MaxNodes is the maximum number of nodes over the life of a lab.
const MaxNodes = last - 1

// Lab is a set of networks, one for each node. It is safe for concurrent use.
type Lab struct {
	relay *relay

	mu    sync.Mutex
	hosts map[int]*host
	wait  sync.WaitGroup // a goroutine for each device
}

// Open creates a lab whose nodes this process can reach. The process must have been
// started by Command.
func Open() (*Lab, error) {
	l := &Lab{relay: newRelay(), hosts: map[int]*host{}}
	if err := upLoopback(); err != nil {
		return nil, fmt.Errorf("lab: %w", err)
	}
	d, err := openDevice(addrOf(last))
	if err != nil {
		return nil, fmt.Errorf("lab: %w", err)
	}
	l.plug(last, &host{device: d, leave: func() {}})
	return l, nil
}

func (l *Lab) plug(index int, h *host) {
	l.hosts[index] = h
	l.relay.attach(addrOf(index), h.device)
	l.wait.Go(func() { l.relay.forward(h.device) })
}

// Host returns the address of a node, counted from 1.
func (l *Lab) Host(index int) string { return addrOf(index).String() }

// Enter calls start on a thread inside the network namespace of a node, which it creates
// at the first call. Processes that start starts are in that namespace too.
func (l *Lab) Enter(index int, start func() error) error {
	h, err := l.host(index)
	if err != nil {
		return fmt.Errorf("lab: network of node %d: %w", index, err)
	}
	return h.call(start)
}

func (l *Lab) host(index int) (*host, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if h := l.hosts[index]; h != nil {
		return h, nil
	}
	if index < 1 || index > MaxNodes {
		return nil, fmt.Errorf("there are 1 to %d", MaxNodes)
	}
	h, err := openHost(addrOf(index))
	if err != nil {
		return nil, err
	}
	l.plug(index, h)
	return h, nil
}

// Set replaces the state of all links. Each key is the source and the destination node of a link.
// The links between this process and the nodes always work.
func (l *Lab) Set(links map[[2]int]Link) {
	byAddr := make(map[[2]netip.Addr]Link, len(links))
	for endpoints, link := range links {
		byAddr[[2]netip.Addr{addrOf(endpoints[0]), addrOf(endpoints[1])}] = link
	}
	l.relay.set(byAddr)
}

// Traffic returns the number of packets passed and lost so far.
func (l *Lab) Traffic() Traffic {
	return Traffic{Passed: l.relay.passed.Load(), Lost: l.relay.lost.Load()}
}

// Close removes the networks. Processes in them can then reach no other node.
func (l *Lab) Close() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, h := range l.hosts {
		h.leave()
		h.device.Close()
	}
	l.wait.Wait()
}

func addrOf(index int) netip.Addr { return address(network + uint32(index)) }
