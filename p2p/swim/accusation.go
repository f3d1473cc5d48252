package swim

import "time"

// maxExchanges is the maximum number of state exchanges with an accused member. The first tells it
// of the accusation, and the next one that follows its merge returns the refutation.
const maxExchanges = 3

// accuse handles a living member that memberlist has declared dead. The caller holds mu.
func (s *Swim) accuse(m *member) {
	patience := s.refutationTime(m)
	m.refuteBy, m.toAsk = time.Now().Add(patience), patience > 0
	if s.markDeadUnlessSpared(m) {
		signal(s.accusations)
	}
}

// refutationTime returns how long to wait for a member to refute its death. On a LAN, memberlist
// has waited long enough. If there are far members, even a near one needs time, because a far
// member's verdict can arrive here before the accused has heard of it. The caller holds mu.
func (s *Swim) refutationTime(accused *member) time.Duration {
	for _, m := range s.members {
		if m.Alive && m.ID != s.cfg.Self && m.allowance() > 0 {
			return probeInterval + accused.allowance()
		}
	}
	return 0
}

// markDeadUnlessSpared marks a member that memberlist has declared dead as not alive, unless its
// refutation may be on the way or it still answers requests. It reports whether the member was
// spared. A node that is short of CPU time misses probes. If the others then took over its work,
// all would have more to do, and miss probes too. The caller holds mu.
func (s *Swim) markDeadUnlessSpared(m *member) (spared bool) {
	answers := s.cfg.Answered != nil && time.Since(s.cfg.Answered(m.ID)) < answerGrace
	if m.accused = answers || time.Now().Before(m.refuteBy); !m.accused {
		m.Alive = false
		s.log.Info("member is not alive", "peer", m.ID)
		s.changed()
	}
	return m.accused
}

// runAccusations rechecks spared members until they have refuted the accusation or are no longer
// spared.
func (s *Swim) runAccusations() {
	var again <-chan time.Time
	for {
		select {
		case <-s.accusations:
		case <-again:
		case <-s.ctx.Done():
			return
		}
		again = nil
		s.mu.Lock()
		for _, m := range s.members {
			if !m.accused || !s.markDeadUnlessSpared(m) {
				continue
			}
			again = time.After(probeTimeout)
			if m.toAsk {
				m.toAsk = false
				s.wg.Go(func() { s.fetchRefutation(m) })
			}
		}
		s.mu.Unlock()
	}
}

// fetchRefutation exchanges state with an accused member. Gossip takes several hops each way, and
// may miss a node.
func (s *Swim) fetchRefutation(m *member) {
	for range maxExchanges {
		s.mu.RLock()
		addr, accused := m.Addrs.Gossip, m.accused
		s.mu.RUnlock()
		if !accused {
			return
		}
		if _, err := s.memberlist().Join([]string{addr}); err != nil {
			return
		}
	}
}
