package replica

// AbortFeeds ends the feeds to all peers, as if too many changes had gathered.
func (s *Store) AbortFeeds() {
	s.feeds.mu.Lock()
	defer s.feeds.mu.Unlock()
	for _, f := range s.feeds.to {
		f.abort()
	}
}
