package insights

import (
	"context"
	"sync"
	"time"

	"grapevine/services/social"
)

const (
	// A count is cached for minAge, plus agePerRow for each account and post that it found, up to
	// maxAge. This keeps the time spent on counting small however large the community is.
	minAge    = time.Second
	agePerRow = 20 * time.Millisecond
	maxAge    = 6 * time.Hour

	censusWait     = time.Second // how long a request waits for a new count
	censusAttempts = 5           // while some partitions are still being counted
)

// Totals holds a community's public statistics.
type Totals struct {
	Users  int    // without suspended accounts and those that await approval
	Posts  int    // public and unlisted, without reposts
	Active int    // accounts that posted, reposted, liked or followed in this week or the three before
	Weeks  []Week // the last twelve, the latest first
}

// Week is the activity of one week.
type Week struct {
	Start                  time.Time
	Posts, Active, SignUps int
}

// Census caches Totals, and recounts only on demand. It is safe for concurrent use.
type Census struct {
	service *Service
	wanted  chan struct{} // capacity 1

	mu      sync.Mutex
	totals  Totals
	expires time.Time
	counted chan struct{} // closed when the next count ends
}

// NewCensus returns a Census. It counts only while Run is running.
func NewCensus(s *Service) *Census {
	return &Census{service: s, wanted: make(chan struct{}, 1), counted: make(chan struct{})}
}

// Totals returns the latest count, which callers must not modify. If that has expired, it waits
// briefly for a new one. Before the first count, all figures are 0.
func (c *Census) Totals(ctx context.Context) Totals {
	totals, fresh, counted := c.latest()
	if fresh {
		return totals
	}
	select {
	case c.wanted <- struct{}{}:
	default:
	}
	select {
	case <-counted:
	case <-time.After(censusWait):
	case <-ctx.Done():
	}
	totals, _, _ = c.latest()
	return totals
}

func (c *Census) latest() (totals Totals, fresh bool, counted <-chan struct{}) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.totals, c.service.now().Before(c.expires), c.counted
}

// Run counts on demand until ctx ends.
func (c *Census) Run(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-c.wanted:
		}
		totals, fresh, _ := c.latest()
		if fresh {
			continue
		}
		// Use an incomplete count unless the previous one was larger.
		if next, complete := c.count(ctx); complete || next.Users > totals.Users {
			totals = next
		}
		age := min(minAge+agePerRow*time.Duration(totals.Users+totals.Posts), maxAge)
		c.mu.Lock()
		close(c.counted)
		c.totals, c.expires, c.counted = totals, c.service.now().Add(age), make(chan struct{})
		c.mu.Unlock()
	}
}

func (c *Census) count(ctx context.Context) (totals Totals, complete bool) {
	for attempt := 0; attempt < censusAttempts && !complete; attempt++ {
		now := c.service.now()
		over := spanOf(social.ByWeek, now)
		sum, coverage, err := c.service.gather(ctx, over, now)
		if err != nil {
			break
		}
		totals, complete = Totals{Users: sum.Open.Users, Posts: sum.Open.Posts, Active: sum.Open.Active}, coverage.Answered == coverage.Asked
		for i := len(sum.Periods) - 1; i >= 0; i-- {
			totals.Weeks = append(totals.Weeks, Week{over.periods[i], int(sum.Open.ByPeriod[i]), sum.Periods[i].Active, sum.Periods[i].SignUps})
		}
	}
	return totals, complete
}
