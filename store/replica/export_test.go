package replica

import (
	"time"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/replica/internal/stream"
)

// OverflowStream adds a change of a key to the change stream that is too large for it.
func (s *Store) OverflowStream(k store.Key) {
	row := crdt.Row{}.Put(causal.Dot{Replica: 1, Seq: 1}, 1, make([]byte, p2p.MaxMessage))
	s.publisher.Append(&stream.Record{Event: store.Event{Partition: s.partitionOf(k.Slot), Rows: []store.Entry{{Key: k, Row: row}}}, Announced: []bool{false}})
}

// Paused makes the store believe that its process has just resumed after a pause. Virtual time cannot
// stop the goroutines of one node.
func (s *Store) Paused(pause time.Duration) { s.heartbeat.last.Add(-int64(pause)) }
