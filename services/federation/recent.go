package federation

import (
	"sync"
	"time"
)

// recent remembers keys for a while. When it is full, it forgets all.
type recent struct {
	mu    sync.Mutex
	until map[string]time.Time
}

const maxRecent = 10_000

// add remembers a key, unless it is remembered already. It reports whether the key is new.
func (r *recent) add(key string, now time.Time, d time.Duration) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.until[key].After(now) {
		return false
	}
	if r.until == nil || len(r.until) == maxRecent {
		r.until = map[string]time.Time{}
	}
	r.until[key] = now.Add(d)
	return true
}

// expiry returns until when a key is remembered.
func (r *recent) expiry(key string) time.Time {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.until[key]
}
