package restore_test

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/servicetest"
	"grapevine/services/social"
	"grapevine/services/transfer/restore"
	"grapevine/store"
)

// oneNode is a store that one node holds in full.
type oneNode struct{ *servicetest.Store }

func (oneNode) Steady() bool                        { return true }
func (oneNode) InUse() bool                         { return false }
func (oneNode) Pace(context.Context, time.Duration) {}

func (s oneNode) Restore(_ context.Context, rows []store.Entry) (int, int, error) {
	s.Store.Restore(rows...)
	return len(rows), 1, nil
}

func (s oneNode) ScanIndexHeld(r store.IndexRange) ([]store.Entry, error) {
	entries, _, err := s.ScanIndex(context.Background(), r)
	return entries, err
}

func TestTheTiesOfADeletedAccountAreKeptFor30Days(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		rows := oneNode{servicetest.New(nil)}
		s := &restore.Service{Store: rows, Now: time.Now, Log: slog.New(slog.DiscardHandler)}
		servicetest.Host{Store: rows.Store}.Run(t, s.ExpireTies())
		rows.Concurrently(schema.TiesOf(social.NewID(7, time.Now())), schema.EncodeTies(schema.Ties{}))
		for _, step := range []struct{ days, want int }{{29, 1}, {2, 0}} {
			time.Sleep(time.Duration(step.days) * 24 * time.Hour)
			if got := len(rows.Keys(schema.FamilyTies)); got != step.want {
				t.Errorf("%d rows after %d more days, want %d", got, step.days, step.want)
			}
		}
	})
}
