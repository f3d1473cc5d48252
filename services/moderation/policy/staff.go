package policy

import (
	"context"
	"slices"
	"time"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// Staff returns the ids of the moderators and admins to notify: the last known ones if they cannot be
// read. Some may have lost their role. Callers must not modify the result.
func (s *Service) Staff(ctx context.Context) []string {
	ctx, cancel := context.WithTimeout(ctx, maxAge)
	defer cancel()
	if s.staff.Load() != nil {
		ctx = store.WithFallback(ctx)
	}
	if entries, err := s.Rows.Scan(ctx, schema.Staff()); err == nil {
		s.staff.Store(new(schema.Others(entries)))
	}
	if last := s.staff.Load(); last != nil {
		return *last
	}
	return nil
}

const (
	// attendedSetting names a row that is written when staff were seen, at most once in attendedEvery.
	attendedSetting = "staff seen"
	attendedEvery   = time.Hour
	unattendedAfter = 7 * day
)

// StaffSeen notes that a moderator or an admin has made a request.
func (s *Service) StaffSeen() { s.attended.Store(true) }

func (s *Service) recordAttendance(ctx context.Context) {
	if last := s.last.Load(); !s.attended.Swap(false) || last == nil || !last.ApprovalWhenUnattended {
		return
	}
	rows, err := s.Rows.GetMany(ctx, []store.Key{schema.Setting(attendedSetting)})
	if err == nil && s.Now().Sub(rows[0].Time().Time()) > attendedEvery {
		_, err = s.Rows.Write(ctx, store.Write{Mutations: []store.Mutation{{Key: schema.Setting(attendedSetting), Op: store.Put, Value: []byte("{}")}}})
	}
	if err != nil {
		s.StaffSeen()
	}
}

// IsUnattended reports whether open sign-up should change to approval. Changing either setting counts as being seen.
func (s *Service) IsUnattended(ctx context.Context) (bool, error) {
	if r := s.cached(ctx); !r.ApprovalWhenUnattended || r.SignUp != social.SignUpOpen {
		return false, nil
	}
	rows, err := s.Rows.GetMany(ctx, []store.Key{schema.Setting(attendedSetting), schema.Setting("sign_up"), schema.Setting("approval_when_unattended")})
	return err == nil && !slices.ContainsFunc(rows, func(row crdt.Row) bool { return s.Now().Sub(row.Time().Time()) < unattendedAfter }), err
}
