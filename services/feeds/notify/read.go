package notify

import (
	"context"
	"fmt"

	"grapevine/services/platform/paging"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// maxMarkers is the maximum number of read markers loaded for a user. There are several only if
// they were written concurrently.
const maxMarkers = 100

func markersOf(user string) store.Range {
	return schema.Of(schema.FamilyNotificationRead, user, "", true, maxMarkers)
}

// marked returns which notifications a user has read, and the marker rows that record it.
func (s *Service) marked(ctx context.Context, user string) (mark schema.ReadMark, rows []store.Entry, err error) {
	rows, err = s.rows.Scan(ctx, markersOf(user))
	if err != nil {
		return mark, nil, fmt.Errorf("read markers of %s: %w", user, err)
	}
	for _, e := range rows {
		if err := mark.Add(e.Row); err != nil {
			return mark, nil, err
		}
	}
	return mark, rows, nil
}

// Read marks as read all existing notifications of who up to the id upTo. One that
// arrives later is unread, whatever its time. An upTo beyond the newest notification
// counts as the newest. Notifications read on other devices stay read.
func (s *Service) Read(ctx context.Context, who social.Identity, upTo string) error {
	if err := loggedIn(who, "mark notifications as read"); err != nil {
		return err
	}
	if _, ok := social.SlotOf(upTo); !ok {
		return social.InvalidField("up_to", "must be the id of a notification")
	}
	_, err := s.read(ctx, who, upTo, false)
	return err
}

// read implements Read, and returns the new marker. With rewind, notifications after upTo become unread.
func (s *Service) read(ctx context.Context, who social.Identity, upTo string, rewind bool) (social.Marker, error) {
	// A notification that arrives later stays unread, so it need not make the write conflict.
	there, err := txn.Result(ctx, who.User, func(tx context.Context) ([]store.Entry, error) {
		return s.rows.Scan(tx, schema.Of(schema.FamilyNotification, who.User, "", true, social.MaxNotifications))
	})
	if err != nil {
		return social.Marker{}, fmt.Errorf("read notifications of %s: %w", who.User, err)
	}
	if len(there) > 0 {
		upTo = min(upTo, schema.Other(there[0].Key))
	}
	return txn.Result(ctx, who.User, func(tx context.Context) (social.Marker, error) {
		mark, markers, err := s.marked(tx, who.User)
		if err != nil {
			return social.Marker{}, err
		}
		var read []string
		for _, id := range schema.Others(there) {
			if id <= upTo || !rewind && mark.Has(id) {
				read = append(read, id)
			}
		}
		m := social.Marker{LastReadID: upTo, Version: 1, UpdatedAt: s.now().UTC()}
		for _, e := range markers {
			if m.Version = max(m.Version, schema.MarkerVersion(e.Row)+1); !rewind {
				m.LastReadID = max(m.LastReadID, schema.Other(e.Key))
			}
		}
		if _, err = s.rows.Write(tx, store.Write{Mutations: marking(who.User, m, read, markers)}); err != nil {
			return m, fmt.Errorf("mark notifications of %s: %w", who.User, err)
		}
		return m, nil
	})
}

// marking returns the mutations that replace all markers by one.
func marking(user string, m social.Marker, read []string, markers []store.Entry) []store.Mutation {
	ms := []store.Mutation{schema.PutMarker(schema.NotificationRead(user, m.LastReadID), schema.EncodeReadMark(read), m.Version)}
	for _, e := range markers {
		if schema.Other(e.Key) != m.LastReadID {
			ms = append(ms, store.Mutation{Key: e.Key, Op: store.Remove})
		}
	}
	return ms
}

// Unread counts the notifications that who has not read, up to social.MaxUnread. Filtered ones never count.
func (s *Service) Unread(ctx context.Context, who social.Identity) (int, error) {
	return s.CountUnread(ctx, who, social.NotificationQuery{}, social.MaxUnread)
}

// CountUnread is Unread for the notifications that q selects, up to limit. A group counts once.
func (s *Service) CountUnread(ctx context.Context, who social.Identity, q social.NotificationQuery, limit int) (int, error) {
	if err := loggedIn(who, "see your notifications"); err != nil {
		return 0, err
	}
	all, err := s.inbox(ctx, who, true)
	if err != nil {
		return 0, err
	}
	var newest []entry
	for _, it := range selected(requested(all, q), q) {
		newest = append(newest, it.entries[0])
	}
	return s.unread(ctx, who, newest, limit)
}

// unread returns the number of unread notifications whose posts are visible, up to limit.
func (s *Service) unread(ctx context.Context, who social.Identity, all []entry, limit int) (int, error) {
	n, viewer := 0, admitting(who, all)
	for len(all) > 0 && n < limit {
		var posts []string
		at := 0
		for ; at < len(all) && n < limit && len(posts) < social.MaxUnread; at++ {
			switch e := all[at]; {
			case e.read || e.filtered:
			case e.showsOthersPost():
				posts = append(posts, e.stored.Post)
			default:
				n++
			}
		}
		seen, err := s.seen(ctx, viewer, posts)
		if err != nil {
			return 0, err
		}
		for _, ok := range seen {
			if ok {
				n++
			}
		}
		all = all[at:]
	}
	return min(n, limit), nil
}

// seen reports for each post whether a notification may show it.
func (s *Service) seen(ctx context.Context, viewer social.Identity, posts []string) ([]bool, error) {
	return paging.Reachable(ctx, posts, func(ctx context.Context, ids []string) ([]bool, error) {
		return s.posts.Seen(ctx, viewer, ids, notified)
	})
}
