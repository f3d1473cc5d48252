package settings

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"sync"
	"time"

	"grapevine/node/config"
	"grapevine/p2p"
)

const (
	// protocol exchanges two nodes' config.Stored, as JSON.
	protocol = "settings/exchange"
	// exchangeTimeout allows for a far node without a connection.
	exchangeTimeout = 3 * time.Second
	retryEvery      = 5 * time.Second
)

func (s *Store) answer(_ context.Context, _ p2p.NodeID, request []byte) ([]byte, error) {
	if err := s.merge(request); err != nil {
		return nil, err
	}
	return json.Marshal(s.Stored())
}

func (s *Store) merge(message []byte) error {
	var theirs config.Stored
	if err := json.Unmarshal(message, &theirs); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if theirs.Cluster != s.stored.Cluster {
		return errors.New("settings: the node has not joined this cluster")
	}
	merged := map[string]config.StoredValue{}
	maps.Copy(merged, s.stored.Values)
	for name, v := range theirs.Values {
		if mine := merged[name]; cmp.Or(cmp.Compare(v.Time, mine.Time), cmp.Compare(v.Value, mine.Value)) > 0 {
			merged[name] = v
		}
	}
	if maps.Equal(merged, s.stored.Values) {
		return nil
	}
	return s.replace(config.Stored{Cluster: theirs.Cluster, Values: merged})
}

// exchange merges the settings with those of some members, and returns the ones with which that failed.
func (s *Store) exchange(ctx context.Context, members []p2p.Member) (failed []p2p.Member) {
	ctx, cancel := context.WithTimeout(ctx, exchangeTimeout)
	defer cancel()
	request, _ := json.Marshal(s.Stored()) // cannot fail
	done := make([]bool, len(members))
	var calls sync.WaitGroup
	for i, m := range members {
		if done[i] = m.ID == s.cfg.Transport.Self(); !done[i] && m.Alive {
			calls.Go(func() {
				reply, err := s.cfg.Transport.Call(ctx, m.ID, protocol, request)
				done[i] = err == nil && s.merge(reply) == nil
			})
		}
	}
	calls.Wait()
	for i, m := range members {
		if !done[i] {
			failed = append(failed, m)
		}
	}
	return failed
}

// Sync merges the settings with those of all nodes, and returns the names of the ones that it did not reach.
func (s *Store) Sync(ctx context.Context) (notReached []string) {
	for _, m := range s.exchange(ctx, s.cfg.Members.Members()) {
		notReached = append(notReached, cmp.Or(m.Name, m.ID.Short()))
	}
	return notReached
}

// Run exchanges the settings with each member once, and again when they have changed or the member was away, until ctx ends.
func (s *Store) Run(ctx context.Context) {
	updates, stop := s.cfg.Members.Updates()
	defer stop()
	for has := map[p2p.NodeID]bool{}; ; {
		var behind []p2p.Member
		for _, m := range s.cfg.Members.Members() {
			if m.Alive && !has[m.ID] {
				behind = append(behind, m)
			}
			has[m.ID] = m.Alive
		}
		var retry <-chan time.Time
		for _, m := range s.exchange(ctx, behind) {
			if has[m.ID] = false; len(s.Stored().Values) > 0 {
				retry = time.After(retryEvery)
			}
		}
		select {
		case <-s.changed:
			clear(has)
		case <-updates:
		case <-retry:
		case <-ctx.Done():
			return
		}
	}
}
