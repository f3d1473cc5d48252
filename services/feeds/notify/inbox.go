package notify

import (
	"context"
	"fmt"
	"slices"
	"time"

	"grapevine/crdt"
	"grapevine/services/platform/paging"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// entry is a notification of an inbox.
type entry struct {
	id        string
	stored    schema.StoredNotification
	read      bool
	dismissed bool
	filtered  bool // by the user's policy
	admitted  bool // by the user's policy, although the actor was silenced
}

// showsOthersPost reports whether the notification shows a post that is not the user's own.
func (e entry) showsOthersPost() bool {
	return e.stored.Post != "" && e.stored.Post != e.stored.About()
}

// inbox returns the notifications of who, newest first: all, whose number is bounded, or
// only the unread ones.
func (s *Service) inbox(ctx context.Context, who social.Identity, unreadOnly bool) ([]entry, error) {
	return s.inboxBelow(ctx, who, unreadOnly, paging.Polled{})
}

// inboxBelow is inbox up to a watermark.
func (s *Service) inboxBelow(ctx context.Context, who social.Identity, unreadOnly bool, polled paging.Polled) ([]entry, error) {
	// Accepting a sender changes only the filtered notifications, so no other is worth a wait.
	filtered := map[string]bool{}
	polled.MayBeTouched = func(id string) bool { return filtered[id] }
	rows, err := paging.BelowWatermark(ctx, polled, func(e store.Entry) string { return schema.Other(e.Key) }, "", true, social.MaxNotifications,
		func(after string, limit int) ([]store.Entry, error) {
			list := schema.Of(schema.FamilyNotification, who.User, after, true, limit)
			s.prefetchInbox(ctx, who.User, list)
			rows, err := s.rows.Scan(ctx, list)
			for _, e := range rows {
				if schema.IsSet(e.Row, schema.FieldFiltered) {
					filtered[schema.Other(e.Key)] = true
				}
			}
			return rows, err
		})
	if err != nil {
		return nil, fmt.Errorf("read notifications of %s: %w", who.User, err)
	}
	mark, _, err := s.marked(ctx, who.User)
	if err != nil {
		return nil, err
	}
	all := make([]entry, 0, len(rows))
	for _, r := range rows {
		id := schema.Other(r.Key)
		if unreadOnly && mark.Has(id) {
			continue
		}
		e, err := newEntry(id, r.Row, mark)
		if err != nil {
			return nil, err
		}
		all = append(all, e)
	}
	return s.filter(ctx, who, all)
}

func newEntry(id string, row crdt.Row, mark schema.ReadMark) (entry, error) {
	stored, err := schema.DecodeNotification(row)
	return entry{
		id: id, stored: stored, read: mark.Has(id), dismissed: schema.IsSet(row, schema.FieldDismissed),
		filtered: schema.IsSet(row, schema.FieldFiltered), admitted: schema.IsSet(row, schema.FieldAdmitted),
	}, err
}

// filter removes notifications that were dismissed or are of an unknown kind, whose cause is gone,
// whose actor is blocked or muted, that came after their thread was muted, or that who's
// preferences exclude. The rest may still refer to a post that who cannot see.
func (s *Service) filter(ctx context.Context, who social.Identity, all []entry) ([]entry, error) {
	all, err := s.unmuted(ctx, who, slices.DeleteFunc(all, func(e entry) bool { return e.dismissed || e.stored.Kind == "" }))
	if err == nil {
		all, err = s.permitted(ctx, who, all)
	}
	if err != nil || len(all) == 0 {
		return nil, err
	}
	wanted, err := s.preferences(ctx, who.User)
	if err != nil {
		return nil, err
	}
	relatedRows, err := s.relatedRows(ctx, who.User, all, wanted)
	if err != nil {
		return nil, err
	}
	s.prefetchPosts(ctx, all)
	hidden, err := s.hidden(ctx, who, actors(all), s.relations.MutedNotifications)
	if err != nil {
		return nil, err
	}
	stillHidden := hidden
	if viewer := admitting(who, all); viewer.Admitted != "" {
		if stillHidden, err = s.hidden(ctx, viewer, actors(all), s.relations.MutedNotifications); err != nil {
			return nil, err
		}
	}
	var shown []entry
	for _, e := range all {
		isCurrent, err := relatedRows.isCurrent(who.User, e)
		if err != nil {
			return nil, err
		}
		from := *wanted.Of(e.stored.Kind)
		if !isCurrent || hidden(e.stored.Actor) && (!e.admitted || stillHidden(e.stored.Actor)) && !e.ofModeration() || from == social.NotifyOff ||
			from == social.NotifyFollowing && e.stored.Actor != who.User && !relatedRows[schema.Following(who.User, e.stored.Actor)].Exists() {
			continue
		}
		shown = append(shown, e)
	}
	return shown, s.unfilterAccepted(ctx, who.User, shown)
}

// unmuted drops the notifications that came after who muted their thread.
func (s *Service) unmuted(ctx context.Context, who social.Identity, all []entry) ([]entry, error) {
	if len(all) == 0 {
		return nil, nil
	}
	since, err := paging.Reachable(ctx, postsOf(all), func(ctx context.Context, ids []string) ([]time.Time, error) {
		since, err := s.posts.MutedSince(ctx, who, ids) // nil if no thread is muted
		return append(since, make([]time.Time, len(ids)-len(since))...), err
	})
	if err != nil {
		return all, err
	}
	var kept []entry
	for i, e := range all {
		if since[i].IsZero() || social.TimeOf(e.id).Before(since[i]) {
			kept = append(kept, e)
		}
	}
	return kept, nil
}

// postsOf returns the post that each notification shows, "" for none.
func postsOf(all []entry) []string {
	posts := make([]string, len(all))
	for i, e := range all {
		posts[i] = e.stored.Post
	}
	return posts
}

// actors returns the distinct accounts that caused the notifications.
func actors(all []entry) []string { return actorsWhere(all, func(entry) bool { return true }) }

// actorsWhere is actors for the notifications that match.
func actorsWhere(all []entry, match func(entry) bool) []string {
	var ids []string
	seen := map[string]bool{}
	for _, e := range all {
		if id := e.stored.Actor; match(e) && id != "" && !seen[id] {
			ids, seen[id] = append(ids, id), true
		}
	}
	return ids
}

// relatedRows holds rows of a user's slot by key.
type relatedRows map[store.Key]crdt.Row

// relatedRows reads the causes of notifications, the posts they are about and, if the preferences
// require it, whether the user follows the actors.
func (s *Service) relatedRows(ctx context.Context, user string, all []entry, wanted social.NotificationPreferences) (relatedRows, error) {
	rows := relatedRows{}
	var keys []store.Key
	want := func(k store.Key) {
		if _, wanted := rows[k]; !wanted {
			rows[k], keys = crdt.Row{}, append(keys, k)
		}
	}
	for _, e := range all {
		want(e.stored.Cause(user))
		if *wanted.Of(e.stored.Kind) == social.NotifyFollowing {
			want(schema.Following(user, e.stored.Actor))
		}
		if about := e.stored.About(); about != "" {
			want(schema.Post(about))
		}
	}
	found, err := s.rows.GetMany(ctx, keys)
	if err != nil {
		return nil, fmt.Errorf("read notification settings of %s: %w", user, err)
	}
	for i, k := range keys {
		rows[k] = found[i]
	}
	return rows, nil
}

// isCurrent reports whether a notification still matches its cause. It does not if the action was
// undone, even if it has been repeated since.
func (k relatedRows) isCurrent(user string, e entry) (bool, error) {
	row := k[e.stored.Cause(user)]
	if about := e.stored.About(); !row.Exists() || about != "" && !k[schema.Post(about)].Exists() {
		return false, nil
	}
	cause, err := schema.DecodeCause(row)
	if err != nil {
		return false, err
	}
	if cause.At == 0 { // it notified nobody here, but may have on the server that it came from
		return social.IsForeign(e.id), nil
	}
	return e.stored.ID(user, cause.At) == e.id, nil
}
