package replica

import (
	"time"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/p2p"
	"grapevine/store"
)

// OverflowFeeds ends the feeds that track a key, with a change that is too large for them.
func (s *Store) OverflowFeeds(k store.Key) {
	s.publisher.Append([]store.Key{k}, func(store.Key) crdt.Row {
		return crdt.Row{}.Put(causal.Dot{Replica: 1, Seq: 1}, 1, make([]byte, p2p.MaxMessage))
	})
}

// Paused makes the store believe that its process has just resumed after a pause. Virtual time cannot
// stop the goroutines of one node.
func (s *Store) Paused(pause time.Duration) { s.heartbeat.last.Add(-int64(pause)) }
