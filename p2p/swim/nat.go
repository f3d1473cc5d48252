package swim

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"grapevine/p2p"
)

// Behind a NAT, others cannot reach a node at its own address. They can at the router's, because the node's probes keep
// a mapping open. So a node asks some members from which address it calls, and whether they reach it at its own.

const (
	// natInterval is the time between two checks, once members have answered. A router's address can change.
	natInterval  = 30 * time.Second
	natWitnesses = 3
)

// addressQuestion follows kindAddress, as JSON.
type addressQuestion struct {
	Boot uint64 `json:"boot"`
	// Own is where to call back. It is empty in that call.
	Own netip.AddrPort `json:"own"`
}

type addressAnswer struct {
	Boot uint64     `json:"boot"`
	Seen netip.Addr `json:"seen"`
	// OwnWorks means that the caller's address is not translated, or that it answers at its own.
	OwnWorks bool `json:"own_works"`
}

func (s *Swim) answerAddress(from net.Addr, message []byte) []byte {
	var q addressQuestion
	seen, _ := netip.ParseAddrPort(from.String()) // the caller ignores an invalid one
	a := addressAnswer{Boot: s.boot, Seen: seen.Addr().Unmap()}
	if json.Unmarshal(message[1:], &q) == nil && q.Own.IsValid() {
		if a.OwnWorks = q.Own.Addr() == a.Seen; !a.OwnWorks {
			back, err := s.askAddress(s.ctx, q.Own.String(), addressQuestion{}, streamTimeout)
			a.OwnWorks = err == nil && back.Boot == q.Boot
		}
	}
	reply, _ := json.Marshal(a) // cannot fail
	return reply
}

func (s *Swim) askAddress(ctx context.Context, addr string, q addressQuestion, timeout time.Duration) (a addressAnswer, _ error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	conn, err := s.transport.network.dial(ctx, addr)
	if err != nil {
		return a, err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	question, _ := json.Marshal(q) // cannot fail
	head, err := s.transport.send(conn, append([]byte{kindAddress}, question...), requestAD())
	if err != nil {
		return a, err
	}
	reply, _, err := s.transport.receive(conn, replyAD(head))
	if err != nil {
		return a, err
	}
	return a, json.Unmarshal(reply, &a)
}

// followNAT checks the node's address, until it leaves or closes.
func (s *Swim) followNAT() {
	own := s.ownAddress()
	for pause := joinMin; ; {
		select {
		case <-time.After(pause):
		case <-s.joining.Done():
			return
		}
		if answers := s.askWitnesses(own); len(answers) > 0 {
			s.setProblem(s.adapt(own, answers))
			pause = natInterval
		} else {
			pause = min(2*pause, lookupInterval)
		}
	}
}

// askWitnesses returns the answers of a few members, preferably living ones.
func (s *Swim) askWitnesses(own netip.AddrPort) []addressAnswer {
	var alive, dead []string
	members := s.Members()
	for _, i := range rand.Perm(len(members)) {
		switch m := members[i]; {
		case m.ID == s.cfg.Self || m.Refused:
		case m.Alive:
			alive = append(alive, m.Addrs.Gossip)
		default:
			dead = append(dead, m.Addrs.Gossip)
		}
	}
	addrs := slices.Concat(alive, dead)
	answers := make([]addressAnswer, min(len(addrs), natWitnesses))
	var calls sync.WaitGroup
	for i := range answers {
		calls.Go(func() {
			answers[i], _ = s.askAddress(s.joining, addrs[i], addressQuestion{s.boot, own}, 2*streamTimeout)
		})
	}
	calls.Wait()
	return slices.DeleteFunc(answers, func(a addressAnswer) bool { return !a.Seen.IsValid() || a.Seen.IsLoopback() })
}

// adapt moves the node to the address that all answers call for, or returns why it does not.
func (s *Swim) adapt(own netip.AddrPort, answers []addressAnswer) *addressProblem {
	to, wanted := own, map[netip.AddrPort]bool{}
	for _, a := range answers {
		if a.OwnWorks {
			wanted[own] = true
		} else {
			to = netip.AddrPortFrom(a.Seen, own.Port())
			wanted[to] = true
		}
	}
	at := s.ownAddress()
	isTaken := slices.ContainsFunc(s.Members(), func(m p2p.Member) bool { return m.Alive && m.ID != s.cfg.Self && m.Addrs.Gossip == to.String() })
	what := fmt.Sprintf("it is behind a NAT: other nodes see it at %s, and cannot reach it at %s", to.Addr(), own)
	switch {
	case to == at:
		return nil
	case isTaken:
		return &addressProblem{what, fmt.Sprintf("another node uses %s; restart this one with other ports in --p2p and --gossip, and forward both nodes' ports on the router", to)}
	case !s.cfg.IsGuessed || len(wanted) > 1:
		return &addressProblem{what, fmt.Sprintf("restart it with --advertise %s; if nodes share the router, also forward their --p2p and --gossip ports there", to.Addr())}
	}
	s.log.Info("advertising the address at which other nodes see this one, which a NAT may have changed; --advertise overrides it", "from", at, "to", to)
	if err := s.move(to); err != nil {
		s.log.Error("could not advertise the new address", "error", err)
	}
	return nil
}

type addressProblem struct{ what, do string }

func (s *Swim) setProblem(p *addressProblem) {
	if s.problem.Swap(p) == nil && p != nil {
		s.log.Warn("this node's address does not work, because "+p.what, "do", p.do)
	}
}

// AddressProblem says why others cannot reach this node at the address that it advertises, and what to do. Both are "" if they can.
func (s *Swim) AddressProblem() (what, do string) {
	if p := s.problem.Load(); p != nil {
		return p.what, p.do
	}
	return "", ""
}
