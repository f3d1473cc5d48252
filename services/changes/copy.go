package changes

import (
	"context"
	"fmt"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// Copy calls take with every object of a partition as all of them were at one moment, so that
// everything of an account is in accord. With since, it leaves out what has not changed after that
// time. The node keeps the moment until take has all: a slow one costs disk space. A node that does
// not own the partition, or has not caught up, returns store.ErrUnavailable.
func (s *Service) Copy(ctx context.Context, p store.Partition, f Filter, since time.Time, take func(social.Change) error) error {
	if _, _, serves := s.cfg.Store.Copy(p); !serves {
		return fmt.Errorf("%w: this node does not own partition %d, or has not caught up with it", store.ErrUnavailable, p)
	}
	v := newView(f, s.cfg.Now)
	return s.cfg.Store.Look(ctx, func(l store.Look) error {
		v.at(l)
		var failed error
		err := l.Rows(p, store.Key{}, v.copies, func(e store.Entry) bool {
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

// openAfter reports whether a row is that of a post whose poll could get votes after a time.
func openAfter(e store.Entry, since time.Time) bool {
	if e.Key.Family != schema.FamilyPost || !schema.IsSet(e.Row, schema.FieldPoll) {
		return false
	}
	p, err := schema.DecodePost(e.Key.Sort, e.Row)
	return err == nil && p.Poll.EndsAt.After(since)
}
