package badgerdb

import (
	"errors"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"grapevine/store/badgerdb/internal/workaround"
)

const (
	// maxLevel0 is the number of level 0 tables at which moves wait for the compactor, since a read
	// must check each of them.
	maxLevel0 = 15
	// With slowLevel0 tables in level 0, commits are throttled to slowBytes per second, and each
	// further table halves the rate. Reaching maxLevel0 then takes about a minute and a half.
	slowLevel0, slowBytes = 11, 16 << 20
	// compactRetry is the pause after a compaction whose tables could not be written.
	compactRetry = 5 * time.Second
)

// compactor runs the compactions of an engine, one at a time.
type compactor struct {
	db      *DB
	added   chan struct{} // signalled when a table is added to level 0
	limiter *rate.Limiter // throttles committed bytes

	mu      sync.Mutex
	drained sync.Cond // level 0 has become smaller, or the compactor has ended
	ended   bool
}

func newCompactor(db *DB) *compactor {
	c := &compactor{db: db, added: make(chan struct{}, 1), limiter: rate.NewLimiter(rate.Inf, maxGroup)}
	c.drained.L = &c.mu
	return c
}

// run runs compactions as they become due, until the engine closes or fails.
func (c *compactor) run() {
	defer c.notify(true)
	for c.db.Err() == nil {
		var again <-chan time.Time
		if level, due := fullestLevel(c.db.badger); due {
			err := c.db.compact(level, c.db.closing)
			if c.notify(false); err == nil {
				continue
			}
			if errors.Is(err, errStopped) || c.db.Err() != nil {
				return
			}
			c.db.log.Warn("tables cannot be compacted: nothing is lost, but writes will stall", "dir", c.db.dir, "error", err,
				"do", "check the free disk space and the open file limit")
			again = time.After(compactRetry)
		}
		select {
		case <-c.added:
		case <-again:
		case done := <-c.db.reclaimer.asked:
			done <- c.db.compactAll()
			c.notify(false)
		case <-c.db.closing:
			return
		}
	}
}

func (c *compactor) notify(ended bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.ended = ended
	c.drained.Broadcast()
	c.adjust()
}

// adjust sets the rate limit according to the size of level 0. The caller holds mu.
func (c *compactor) adjust() {
	limit := rate.Inf
	if over := min(len(workaround.Tables(c.db.badger, 0)), maxLevel0) - slowLevel0; over >= 0 && !c.ended {
		limit = rate.Limit(int(slowBytes) >> over)
		if c.limiter.Limit() == rate.Inf {
			c.db.log.Warn("writes are slowed until compaction has caught up", "dir", c.db.dir, "do", "if that recurs, add nodes or use faster disks")
		}
	}
	c.limiter.SetLimit(limit)
}

// throttle delays a group of commits, by less than a second, while compaction is behind.
func (c *compactor) throttle(bytes int) {
	for ; bytes > 0; bytes -= maxGroup {
		now := time.Now()
		time.Sleep(c.limiter.ReserveN(now, min(bytes, maxGroup)).DelayFrom(now))
	}
}

// awaitRoom waits until level 0 has room for another table.
func (c *compactor) awaitRoom() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for !c.ended && len(workaround.Tables(c.db.badger, 0)) >= maxLevel0 {
		c.drained.Wait()
	}
}

// wake notifies the compactor that a table was added to level 0.
func (c *compactor) wake() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.adjust()
	select {
	case c.added <- struct{}{}:
	default:
	}
}

// compact runs the compaction of a level that has tables. It gives up once stop is closed.
func (db *DB) compact(level int, stop <-chan struct{}) error {
	c := plan(db.badger, level)
	c.fits = db.space.fits
	tables, err := c.write(db.views.oldest(), stop)
	if errors.Is(err, errUnreadable) {
		return db.damage(err)
	}
	if err != nil {
		return err
	}
	if err := c.install(tables); err != nil {
		return db.fail(err)
	}
	return nil
}
