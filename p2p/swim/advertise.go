package swim

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"
)

// memberlist knows a member by an IP address, which cannot change while it runs. So a node that
// advertises a host name looks it up again and again, and replaces its memberlist when the name has
// moved. To the others, that is a restart at a new address.

const (
	lookupInterval = 3 * time.Second
	// moveTimeout limits the announcement that this node leaves its old address.
	moveTimeout = time.Second
)

// firstAddress returns the address to advertise at the start.
func (s *Swim) firstAddress(ctx context.Context, bound netip.AddrPort) (netip.AddrPort, error) {
	if s.cfg.Advertise == "" {
		if bound.Addr().IsUnspecified() {
			return netip.AddrPort{}, errors.New("swim: Advertise is missing, and Listen names no address")
		}
		return bound, nil
	}
	host, port := s.advertisedHost(), bound.Port()
	if _, given, err := net.SplitHostPort(s.cfg.Advertise); err == nil && given != "0" {
		if port, err = parsePort(given); err != nil {
			return netip.AddrPort{}, err
		}
	}
	ips, err := s.transport.network.lookup(ctx, host)
	if err == nil {
		return netip.AddrPortFrom(ips[0], port), nil
	}
	if own, invalid := netip.ParseAddr(s.cfg.Fallback); invalid == nil && s.isOwnName(host) {
		s.log.Warn("the advertised name does not resolve; using this machine's address until it does", "address", own, "error", err)
		return netip.AddrPortFrom(own, port), nil
	}
	return netip.AddrPort{}, fmt.Errorf("the name in --advertise: %w", err)
}

func (s *Swim) advertisedHost() string {
	if host, _, err := net.SplitHostPort(s.cfg.Advertise); err == nil {
		return host
	}
	return s.cfg.Advertise
}

// isOwnName reports whether a host name begins with this node's name, as web-0.social does for
// web-0. Kubernetes publishes such a name only once the node is ready.
func (s *Swim) isOwnName(host string) bool {
	host, _, _ = strings.Cut(host, ".")
	name, _, _ := strings.Cut(s.cfg.Name, ".")
	return name != "" && strings.EqualFold(host, name)
}

// followAddress keeps the advertised address current, until the node leaves or closes.
func (s *Swim) followAddress() {
	host := s.advertisedHost()
	if _, err := netip.ParseAddr(host); host != "" && err != nil {
		s.followName(host)
	} else if !s.ownAddress().Addr().IsLoopback() {
		s.followNAT()
	}
}

// followName keeps the advertised address among those of the advertised name, until the node leaves
// or closes. A name that does not resolve changes nothing.
func (s *Swim) followName(host string) {
	for {
		select {
		case <-time.After(lookupInterval):
		case <-s.joining.Done():
			return
		}
		at := s.transport.advertise
		ips, err := s.transport.network.lookup(s.joining, host)
		if err != nil || slices.Contains(ips, at.Addr()) {
			continue
		}
		to := netip.AddrPortFrom(ips[0], at.Port())
		s.log.Info("the advertised name has a new address", "name", host, "from", at, "to", to)
		if err := s.move(to); err != nil {
			s.transport.advertise = at
			s.log.Error("could not advertise the new address; will retry", "error", err)
		}
	}
}

// move replaces the memberlist by one at another address.
func (s *Swim) move(to netip.AddrPort) error {
	old := s.memberlist()
	_ = old.Leave(moveTimeout) // or else the others take the new address once they find the old one dead
	s.events.muted.Store(true)
	if err := s.create(to); err != nil {
		return err
	}
	_ = old.Shutdown() // it does not own the transport, so this cannot fail
	var calls sync.WaitGroup
	contacted := 0
	for _, m := range s.Members() {
		if m.Alive && m.ID != s.cfg.Self && contacted < joinWidth {
			contacted++
			calls.Go(func() { _, _ = s.memberlist().Join([]string{m.Addrs.Gossip}) })
		}
	}
	calls.Wait()
	// The new list never reports the end of a member that it does not know.
	known := s.memberlist().Members()
	for _, m := range s.Members() {
		if !slices.ContainsFunc(known, func(n *memberlist.Node) bool { return n.Name == string(m.ID) }) {
			s.recordEnd(&memberlist.Node{Name: string(m.ID)})
		}
	}
	return nil
}

// create starts a memberlist that advertises an address.
func (s *Swim) create(at netip.AddrPort) error {
	s.own.Lock()
	s.address = at
	s.own.Unlock()
	if err := s.describe(); err != nil {
		return err
	}
	s.transport.advertise, s.events = at, &events{swim: s}
	c := s.memberlistConfig(sharedTransport{s.transport})
	c.Events = s.events
	list, err := memberlist.Create(c)
	if err != nil {
		return fmt.Errorf("start failure detector: %w", err)
	}
	s.own.Lock()
	defer s.own.Unlock()
	s.list = list
	return nil
}

// describe signs this node's description, with its current address and label.
func (s *Swim) describe() (err error) {
	s.own.Lock()
	defer s.own.Unlock()
	addrs := s.cfg.Addrs
	addrs.Gossip = s.address.String()
	if data, err := netip.ParseAddrPort(addrs.P2P); err == nil && s.cfg.IsGuessed && data.Addr().String() == s.advertisedHost() {
		addrs.P2P = netip.AddrPortFrom(s.address.Addr(), data.Port()).String()
	}
	s.meta, err = signMeta(s.cfg.Key, s.label(), s.cfg.Self, description{addrs, s.boot, s.cfg.Name, s.cfg.Edge, release})
	return err
}

// GossipAddr returns the HOST:PORT at which others join this node.
func (s *Swim) GossipAddr() string { return s.ownAddress().String() }

func (s *Swim) ownAddress() netip.AddrPort {
	s.own.RLock()
	defer s.own.RUnlock()
	return s.address
}

func (s *Swim) ownMeta() []byte {
	s.own.RLock()
	defer s.own.RUnlock()
	return s.meta
}

func (s *Swim) memberlist() *memberlist.Memberlist {
	s.own.RLock()
	defer s.own.RUnlock()
	return s.list
}

// sharedTransport is a transport that outlives its memberlist.
type sharedTransport struct{ *transport }

// Shutdown implements memberlist.Transport.
func (sharedTransport) Shutdown() error { return nil }

// events passes on the events of a memberlist until it is replaced. Its timers run on after that.
type events struct {
	swim  *Swim
	muted atomic.Bool
}

// NotifyJoin implements memberlist.EventDelegate.
func (e *events) NotifyJoin(n *memberlist.Node) { e.pass(e.swim.recordAlive, n) }

// NotifyUpdate implements memberlist.EventDelegate.
func (e *events) NotifyUpdate(n *memberlist.Node) { e.pass(e.swim.recordAlive, n) }

// NotifyLeave implements memberlist.EventDelegate.
func (e *events) NotifyLeave(n *memberlist.Node) { e.pass(e.swim.recordEnd, n) }

func (e *events) pass(notify func(*memberlist.Node), n *memberlist.Node) {
	if !e.muted.Load() {
		notify(n)
	}
}
