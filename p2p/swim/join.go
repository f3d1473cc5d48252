package swim

import (
	"context"
	"maps"
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"grapevine/p2p"
)

const (
	// The interval between rounds of contacting absent members doubles from joinMin, with jitter.
	// While a known member is absent, the maximum is short, because it determines how soon the end
	// of a network split is noticed. Addresses that belong to no known member are less urgent.
	joinMin        = 250 * time.Millisecond
	joinMaxMember  = 2 * time.Second
	joinMaxAddress = 10 * time.Second
	// joinWidth is the maximum number of addresses contacted in one round. They are chosen at
	// random.
	joinWidth = 8
	// maxRemembered is the maximum number of addresses passed to Config.Save.
	maxRemembered = 256
)

// rejoin contacts absent members until the node leaves or closes.
func (s *Swim) rejoin() {
	var saved []string
	wait := joinMin
	timer := time.NewTimer(wait)
	defer timer.Stop()
	call := func() {
		var again bool
		if wait, again = s.joinRound(wait); again {
			timer.Reset(wait - rand.N(wait/4))
		}
	}
	call()
	close(s.called)
	for {
		select {
		case <-timer.C:
			call()
		case <-s.wake:
			wait = joinMin
			timer.Reset(wait)
		case <-s.joining.Done():
			return
		}
		saved = s.save(saved)
	}
}

// joinRound contacts absent members once. It returns the time until the next round, and whether one
// is needed.
func (s *Swim) joinRound(wait time.Duration) (next time.Duration, again bool) {
	addrs, memberAbsent := s.absent()
	if len(addrs) == 0 && !slices.ContainsFunc(s.cfg.Join, hasName) { // a name may get more addresses
		return joinMin, false
	}
	limit := joinMaxAddress
	if memberAbsent {
		limit = joinMaxMember
	}
	rand.Shuffle(len(addrs), func(i, j int) { addrs[i], addrs[j] = addrs[j], addrs[i] })
	var reached atomic.Bool
	var calls sync.WaitGroup
	for _, addr := range addrs[:min(len(addrs), joinWidth)] {
		calls.Go(func() {
			if n, err := s.memberlist().Join([]string{addr}); err == nil && n > 0 {
				reached.Store(true)
				s.metOnce.Do(func() { close(s.met) })
			}
		})
	}
	calls.Wait()
	if reached.Load() && wait > joinMaxMember/2 {
		// Nodes that considered each other dead need a second exchange, in which each
		// refutes that.
		return joinMin, true
	}
	return min(2*wait, limit), true
}

func hasName(hostport string) bool {
	_, err := netip.ParseAddrPort(hostport)
	return err != nil
}

// absent returns the addresses (configured, remembered, or of members) at which no living
// member is known, and whether any belongs to a dead member.
func (s *Swim) absent() (addrs []string, memberAbsent bool) {
	alive := map[string]bool{}
	candidates := map[string]bool{}
	s.mu.RLock()
	for _, m := range s.members {
		if s.isRevoked(m.ID) {
			continue
		}
		if m.Alive || m.Refused {
			alive[m.Addrs.Gossip] = true
		} else {
			candidates[m.Addrs.Gossip] = true
			memberAbsent = true
			if m.elsewhere != "" {
				candidates[m.elsewhere] = true
			}
		}
	}
	for a := range s.remembered {
		candidates[a] = true
	}
	s.mu.RUnlock()
	for _, a := range s.cfg.Join {
		found, _ := resolve(s.joining, s.transport.network, a) // the next round tries again
		for _, at := range found {
			candidates[at.String()] = true
		}
	}
	maps.DeleteFunc(candidates, func(a string, _ bool) bool { return alive[a] })
	return slices.Collect(maps.Keys(candidates)), memberAbsent
}

// SeedAddrs returns the addresses in Config.Join plus this node's own, resolved and sorted. Nodes
// that start with the same list get the same result, whether or not the list includes them.
func (s *Swim) SeedAddrs(ctx context.Context) []string {
	own := s.ownAddress()
	listen, err := resolve(ctx, s.transport.network, s.cfg.Listen)
	everywhere := err == nil && listen[0].Addr().IsUnspecified()
	local, _ := net.InterfaceAddrs() // without them, a name for this machine counts as another node
	out := []string{own.String()}
	for _, a := range s.cfg.Join {
		found, err := resolve(ctx, s.transport.network, a)
		if host, port, _ := net.SplitHostPort(a); err != nil && (port != strconv.Itoa(int(own.Port())) || !s.isOwnName(host)) {
			out = append(out, a)
		}
		for _, at := range found {
			// This node may be listed under another of its addresses.
			isOwn := everywhere && at.Port() == own.Port() && slices.ContainsFunc(local, func(l net.Addr) bool {
				prefix, err := netip.ParsePrefix(l.String())
				return err == nil && prefix.Addr().Unmap() == at.Addr()
			})
			if !isOwn {
				out = append(out, at.String())
			}
		}
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// Seeds returns the gossip addresses of the nodes that answer at the addresses in Config.Join, as those nodes
// announce them.
func (s *Swim) Seeds() []string {
	found := make([]string, len(s.cfg.Join))
	var calls sync.WaitGroup
	for i, addr := range s.cfg.Join {
		calls.Go(func() {
			answer, err := s.ask(addr, make([]byte, challengeSize)) // that it is sealed with the secret is proof enough
			if err == nil && len(answer) > answerHeader {
				d, _ := parseBody(answer[answerHeader+1:])
				found[i] = d.addrs.Gossip
			}
		})
	}
	calls.Wait()
	slices.Sort(found)
	return slices.DeleteFunc(slices.Compact(found), func(addr string) bool { return addr == "" })
}

// save passes the known addresses to Config.Save if they differ from saved, and returns
// those now saved. If there are too many, addresses of members take precedence over
// remembered ones.
func (s *Swim) save(saved []string) []string {
	if s.cfg.Save == nil {
		return nil
	}
	var addrs []string
	s.mu.RLock()
	for id, m := range s.members {
		if id != s.cfg.Self && !s.isRevoked(id) {
			addrs = append(addrs, m.Addrs.Gossip)
		}
	}
	room := max(0, maxRemembered-len(addrs))
	for a := range s.remembered {
		if _, met := s.names[a]; !met && room > 0 {
			addrs = append(addrs, a)
			room--
		}
	}
	s.mu.RUnlock()
	addrs = addrs[:min(len(addrs), maxRemembered)]
	slices.Sort(addrs)
	if slices.Equal(addrs, saved) {
		return saved
	}
	s.cfg.Save(slices.Clone(addrs))
	return addrs
}

// rememberedSet returns the remembered addresses to start with.
func rememberedSet(addrs []string, self p2p.Addrs) map[string]bool {
	set := map[string]bool{}
	for _, a := range addrs[:min(len(addrs), maxRemembered)] {
		if a != "" && a != self.Gossip {
			set[a] = true
		}
	}
	return set
}
