package changes

import (
	"context"
	"fmt"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// Copy calls take with every object in a consistent snapshot of a partition, so an account's
// objects agree with each other. If since is set, it skips objects that have not changed after that
// time. The snapshot is held until the last call of take returns, so a slow take costs disk space.
// A node that does not own the partition, or has not caught up, returns store.ErrUnavailable.
func (s *Service) Copy(ctx context.Context, p store.Partition, f Filter, since time.Time, take func(social.Change) error) error {
	if _, _, serves := s.cfg.Store.Copy(p); !serves {
		return fmt.Errorf("%w: this node does not own partition %d, or has not caught up with it", store.ErrUnavailable, p)
	}
	v := newView(f, s.cfg.Now)
	return s.cfg.Store.View(ctx, func(l store.View) error {
		v.at(l)
		var failed error
		err := l.Rows(p, store.Key{}, v.inSnapshot, func(e store.Entry) bool {
			if !since.IsZero() && e.Row.Time().Time().Before(since) && !openAfter(e, since) {
				return true
			}
			c, _, ok, err := v.change(e.Key, e.Row)
			if failed = err; ok && err == nil && c.Op == social.OpPut {
				failed = take(c)
			}
			return failed == nil
		})
		if failed != nil {
			return failed
		}
		return err
	})
}

// openAfter reports whether a row is a post whose poll could still get votes after the given time.
func openAfter(e store.Entry, since time.Time) bool {
	if e.Key.Family != schema.FamilyPost || !schema.IsSet(e.Row, schema.FieldPoll) {
		return false
	}
	p, err := schema.DecodePost(e.Key.Sort, e.Row)
	return err == nil && p.Poll.EndsAt.After(since)
}
