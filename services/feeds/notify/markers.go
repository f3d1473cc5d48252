package notify

import (
	"context"
	"fmt"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// Markers returns how far who has read the home timeline and the notifications.
func (s *Service) Markers(ctx context.Context, who social.Identity) (m social.Markers, _ error) {
	if err := loggedIn(who, "see your read markers"); err != nil {
		return m, err
	}
	home, err := s.rows.GetMany(ctx, []store.Key{schema.HomeMarker(who.User)})
	if err != nil {
		return m, fmt.Errorf("read the home marker of %s: %w", who.User, err)
	}
	if last, ok := home[0].Last(); ok {
		m.Home = marker(string(last.Value), home[0])
	}
	_, read, err := s.marked(ctx, who.User)
	if len(read) > 0 {
		m.Notifications = marker(schema.Other(read[0].Key), read[0].Row)
	}
	return m, err
}

func marker(id string, row crdt.Row) *social.Marker {
	return &social.Marker{LastReadID: id, Version: schema.MarkerVersion(row), UpdatedAt: row.Time().Time()}
}

// Mark moves one of who's markers, and returns it. The marker of the home timeline moves in both
// directions, and the latest move wins. That of notifications is set as by Read, and never moves back.
func (s *Service) Mark(ctx context.Context, who social.Identity, timeline, id string) (social.Marker, error) {
	return s.mark(ctx, who, timeline, id, false)
}

// MoveMarker is like Mark, except that the marker of notifications also moves back, which makes the
// newer ones unread.
func (s *Service) MoveMarker(ctx context.Context, who social.Identity, timeline, id string) (social.Marker, error) {
	return s.mark(ctx, who, timeline, id, true)
}

func (s *Service) mark(ctx context.Context, who social.Identity, timeline, id string, rewind bool) (social.Marker, error) {
	if err := loggedIn(who, "set your read markers"); err != nil {
		return social.Marker{}, err
	}
	if _, ok := social.SlotOf(id); !ok {
		return social.Marker{}, social.InvalidField("last_read_id", "must be the id of a post or a notification")
	}
	switch timeline {
	case social.NotificationsMarker:
		return s.read(ctx, who, id, rewind)
	case social.HomeMarker:
		return txn.Result(ctx, who.User, func(tx context.Context) (social.Marker, error) {
			before, err := s.rows.GetMany(tx, []store.Key{schema.HomeMarker(who.User)})
			if err != nil {
				return social.Marker{}, fmt.Errorf("read the home marker of %s: %w", who.User, err)
			}
			m := social.Marker{LastReadID: id, Version: schema.MarkerVersion(before[0]) + 1, UpdatedAt: s.now().UTC()}
			if _, err := s.rows.Write(tx, store.Write{Mutations: []store.Mutation{schema.PutMarker(schema.HomeMarker(who.User), []byte(id), m.Version)}}); err != nil {
				return m, fmt.Errorf("write the home marker of %s: %w", who.User, err)
			}
			return m, nil
		})
	}
	return social.Marker{}, social.InvalidField("timeline", "must be home or notifications")
}
