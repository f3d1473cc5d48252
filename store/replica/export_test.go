package replica

import "time"

// AbortFeeds ends the feeds to all peers, as if too many changes had gathered.
func (s *Store) AbortFeeds() {
	s.feeds.mu.Lock()
	defer s.feeds.mu.Unlock()
	for _, f := range s.feeds.to {
		f.abort()
	}
}

// Paused makes the store believe that its process has just resumed after a pause. Virtual time cannot
// stop the goroutines of one node.
func (s *Store) Paused(pause time.Duration) { s.heartbeat.last.Add(-int64(pause)) }
