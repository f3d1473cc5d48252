package notify

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"grapevine/services/platform/consistency"
	"grapevine/services/platform/paging"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/watermark"
)

// shown is a notification in its API form. The ID is empty if none of it is visible.
type shown = social.Notification[*social.Post]

// notified selects the posts that notifications show.
var notified = social.PostFilter{Unmuted: true, Context: social.InNotifications}

// Find returns a page of the notifications of who that q selects, newest first. A group is one item,
// with the id of its newest. The page counts all that are unread.
func (s *Service) Find(ctx context.Context, who social.Identity, q social.NotificationQuery, pageReq social.PageRequest) (social.NotificationPage[*social.Post], error) {
	none := social.NotificationPage[*social.Post]{}
	if err := loggedIn(who, "see your notifications"); err != nil {
		return none, err
	}
	polled := paging.Polled{Watermarks: s.watermarks, Depth: watermark.Notifications}
	if s.watermarks.IsNear() { // the session may have accepted the sender of a new one
		polled.PartitionOf = s.partitionOf
	}
	holes := paging.WatchHoles(ctx, s.watermarks)
	polled.AwaitCursor(ctx, pageReq.Cursor)
	all, err := s.inboxBelow(ctx, who, false, polled)
	if err != nil {
		return none, err
	}
	all = requested(all, q)
	items := selected(all, q)
	page, err := paging.Timeline[shown]{
		Scan: func(_ context.Context, after string, older bool, limit int) ([]string, error) {
			return items.scan(item.id, after, older, limit), nil
		},
		Load: func(ctx context.Context, ids []string) ([]shown, error) {
			return s.show(ctx, who, items.of(item.id, ids))
		},
		Hidden: func(n shown) bool { return n.ID == "" },
		Holes:  holes,
	}.Page(ctx, pageReq)
	if err != nil {
		return none, err
	}
	unread, err := s.unread(ctx, who, all, social.MaxUnread)
	return social.NotificationPage[*social.Post]{Page: page, Unread: unread}, err
}

// Get returns one of who's notifications, even if it is filtered, or NotFound. Absence is confirmed by
// a majority, since a stream or a push message may announce it before all owners have it.
func (s *Service) Get(ctx context.Context, who social.Identity, id string) (*social.Notification[*social.Post], error) {
	return s.GetBetween(ctx, who, id, id)
}

// maxBetween is the number of notifications that GetBetween considers.
const maxBetween = 8

// GetBetween is Get for a caller that knows only the start of the id. It returns the oldest
// notification whose id is at least first and at most last.
func (s *Service) GetBetween(ctx context.Context, who social.Identity, first, last string) (*social.Notification[*social.Post], error) {
	none := social.Errorf(social.NotFound, "you have no notification %.40q", first)
	if _, ok := social.SlotOf(first); !ok {
		return nil, none
	}
	return consistency.Confirm(ctx, func(ctx context.Context) (*shown, error) {
		ids := []string{first}
		if first != last {
			rows, err := s.rows.Scan(ctx, schema.Of(schema.FamilyNotification, who.User, first, false, maxBetween))
			if err != nil {
				return nil, fmt.Errorf("read notifications of %s: %w", who.User, err)
			}
			ids = append(ids, slices.DeleteFunc(schema.Others(rows), func(id string) bool { return id > last })...)
		}
		found, err := s.byID(ctx, who, ids, social.WithFiltered)
		if n := cmp.Or(found...); n != nil || err != nil {
			return n, err
		}
		return nil, none
	})
}

// Notifications returns notifications of who, ungrouped,
// in the order of ids, with nil for one that is gone, hidden or filtered.
func (s *Service) Notifications(ctx context.Context, who social.Identity, ids []string) ([]*social.Notification[*social.Post], error) {
	return s.byID(ctx, who, ids, social.WithoutFiltered)
}

func (s *Service) byID(ctx context.Context, who social.Identity, ids []string, filtered social.FilteredSelection) ([]*shown, error) {
	if err := loggedIn(who, "see your notifications"); err != nil {
		return nil, err
	}
	mark, _, err := s.marked(ctx, who.User)
	if err != nil {
		return nil, err
	}
	all, err := s.entries(ctx, who.User, ids, mark)
	if err != nil {
		return nil, err
	}
	if all, err = s.filter(ctx, who, all); err != nil {
		return nil, err
	}
	found, err := s.show(ctx, who, selected(all, social.NotificationQuery{Filtered: filtered}))
	if err != nil {
		return nil, err
	}
	return inOrder(ids, found, func(n shown) string { return n.ID }), nil
}

// Public returns notifications of a user in the order of ids, with nil for one that is gone or
// refers to content that a visitor may not see, such as a hidden follow. The user's mutes, blocks, policy
// and read markers are ignored.
func (s *Service) Public(ctx context.Context, user string, ids []string) ([]*social.Notification[*social.Post], error) {
	all, err := s.entries(ctx, user, ids, schema.ReadMark{})
	if err != nil {
		return nil, err
	}
	all = slices.DeleteFunc(all, func(e entry) bool { return !social.NotificationInfo(e.stored.Kind).Public })
	known, err := s.relatedRows(ctx, user, all, social.NotificationPreferences{})
	if err != nil {
		return nil, err
	}
	var public []entry
	for _, e := range all {
		stands, err := known.isCurrent(user, e)
		if err != nil {
			return nil, err
		}
		if e.filtered, e.admitted = false, false; stands {
			public = append(public, e)
		}
	}
	found, err := s.show(ctx, social.Identity{}, selected(public, social.NotificationQuery{}))
	if err != nil {
		return nil, err
	}
	found = slices.DeleteFunc(found, func(n shown) bool {
		return n.ID != "" && social.NotificationInfo(n.Kind).Subject == social.SubjectAccount && n.Actors[0].PrivateFollows
	})
	return inOrder(ids, found, func(n shown) string { return n.ID }), nil
}

// entries returns those of a user's notifications that exist.
func (s *Service) entries(ctx context.Context, user string, ids []string, mark schema.ReadMark) ([]entry, error) {
	keys := make([]store.Key, len(ids))
	for i, id := range ids {
		keys[i] = schema.Notification(user, id)
	}
	rows, err := s.rows.GetMany(ctx, keys)
	if err != nil {
		return nil, fmt.Errorf("read %d notifications of %s: %w", len(ids), user, err)
	}
	var all []entry
	for i, row := range rows {
		if !row.Exists() {
			continue
		}
		e, err := newEntry(ids[i], row, mark)
		if err != nil {
			return nil, err
		}
		all = append(all, e)
	}
	return all, nil
}

// inOrder returns the items found in the order of ids, with nil for missing ones.
func inOrder[T any](ids []string, found []T, id func(T) string) []*T {
	byID := make(map[string]*T, len(found))
	for i, one := range found {
		if id(one) != "" {
			byID[id(one)] = &found[i]
		}
	}
	all := make([]*T, len(ids))
	for i, id := range ids {
		all[i] = byID[id]
	}
	return all
}

// show returns the items as they are served, in the same order. An item has no ID if its
// post or all its actors are hidden.
func (s *Service) show(ctx context.Context, who social.Identity, all items) ([]shown, error) {
	var ids []string
	for _, it := range all {
		if id := it.post(); id != "" {
			ids = append(ids, id)
		}
		if e := it.entries[0]; e.admitted {
			who.Admitted += e.stored.Actor + " "
		}
	}
	posts, err := s.posts.Select(ctx, who, ids, notified)
	if err != nil {
		return nil, err
	}
	users, err := s.actors(ctx, all)
	if err != nil {
		return nil, err
	}
	found := make([]shown, len(all))
	for i, it := range all {
		var post *social.Post
		if it.post() != "" {
			if post, posts = posts[0], posts[1:]; post == nil {
				continue
			}
		}
		found[i] = it.shown(users, post)
	}
	return found, s.showModeration(ctx, all, found)
}

// actors returns the users that the items show, by id.
func (s *Service) actors(ctx context.Context, all items) (map[string]social.User, error) {
	var newest []entry
	for _, it := range all {
		newest = append(newest, it.entries[:min(len(it.entries), social.MaxActors)]...)
	}
	found, err := s.users.GetMany(ctx, actors(newest))
	if err != nil {
		return nil, err
	}
	users := make(map[string]social.User, len(found))
	for _, u := range found {
		users[u.ID] = u
	}
	return users, nil
}

// shown returns the item as it is served, without an ID if none of its actors is known.
func (it item) shown(users map[string]social.User, post *social.Post) shown {
	n := shown{
		ID: it.id(), Kind: it.entries[0].stored.Kind, GroupKey: it.key, Count: len(it.entries),
		Post: post, CreatedAt: social.TimeOf(it.id()), Read: true, Filtered: it.entries[0].filtered,
	}
	for _, e := range it.entries {
		n.Read = n.Read && e.read
		if u, known := users[e.stored.Actor]; known && len(n.Actors) < social.MaxActors {
			n.Actors = append(n.Actors, u)
		}
	}
	if len(n.Actors) == 0 {
		return shown{}
	}
	return n
}
