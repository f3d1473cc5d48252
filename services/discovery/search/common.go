package search

import (
	"sync"
	"time"

	"grapevine/services/discovery/search/text"
)

const (
	// commonPosts is the number of posts at which a word counts as common: a few more hardly change
	// its weight in the ranking.
	commonPosts = 100
	// commonTime is how long the statistics of common words are reused.
	commonTime = time.Minute
	maxCommon  = 4096
)

// commonWords caches the ranking statistics of common words, so that a search for them need not
// ask other nodes twice. All counts refer to the same total. It is safe for concurrent use.
type commonWords struct {
	mu    sync.Mutex
	until time.Time
	total text.Statistics   // without Found
	found map[string]uint64 // by text.Query.Keys
}

// get returns the statistics of a query if all its words are known.
func (c *commonWords) get(keys []string) (text.Statistics, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	stats, known := c.total, len(keys) > 0 && time.Now().Before(c.until)
	stats.Found = make([]uint64, len(keys))
	for i := 0; i < len(keys) && known; i++ {
		stats.Found[i], known = c.found[keys[i]]
	}
	return stats, known
}

// put caches the counts of a query's common words. It clears the cache if the number of posts has
// changed by more than 5%.
func (c *commonWords) put(keys []string, stats text.Statistics) {
	c.mu.Lock()
	defer c.mu.Unlock()
	now, scale := time.Now(), float64(c.total.Documents)/float64(max(stats.Documents, 1))
	if !now.Before(c.until) || scale < 0.95 || scale > 1.05 {
		c.until, c.found, scale = now.Add(commonTime), map[string]uint64{}, 1
		c.total = text.Statistics{Documents: stats.Documents, Words: stats.Words}
	}
	for i, key := range keys {
		if key != "" && stats.Found[i] >= commonPosts && len(c.found) < maxCommon {
			c.found[key] = uint64(scale * float64(stats.Found[i]))
		}
	}
}
