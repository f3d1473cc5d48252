package notify

import (
	"context"
	"fmt"
	"slices"

	"grapevine/crdt"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// ofModeration reports whether a notification is of a sign-up, a report or a warning.
func (e entry) ofModeration() bool { return social.NotificationInfo(e.stored.Kind).Moderation }

// requested removes the notifications of moderation, unless a query names kinds or a group.
func requested(all []entry, q social.NotificationQuery) []entry {
	if q.Kinds != nil || q.Group != "" {
		return all
	}
	return slices.DeleteFunc(all, entry.ofModeration)
}

// permitted removes the notifications for staff unless who may use a role.
func (s *Service) permitted(ctx context.Context, who social.Identity, all []entry) ([]entry, error) {
	forStaff := func(e entry) bool { return social.NotificationInfo(e.stored.Kind).ForStaff }
	if !slices.ContainsFunc(all, forStaff) {
		return all, nil
	}
	_, err := s.users.CheckRole(ctx, who.User, social.RoleModerator)
	if kind := social.KindOf(err); kind != social.Forbidden && kind != social.NotFound {
		return all, err
	}
	return slices.DeleteFunc(all, forStaff), nil
}

// showModeration sets found[i] for each item of moderation, unless its report or actor is deleted. It
// shows hidden accounts too, such as those that await approval.
func (s *Service) showModeration(ctx context.Context, all items, found []shown) error {
	var keys []store.Key
	for _, it := range all {
		if it.entries[0].ofModeration() {
			keys = append(keys, it.moderationKeys()...)
		}
	}
	if len(keys) == 0 {
		return nil
	}
	// The notification may have overtaken the rows that it is about.
	read, err := consistency.GetConfirmed(ctx, s.rows, keys...)
	if err != nil {
		return fmt.Errorf("read what %d notifications are about: %w", len(all), err)
	}
	rows, users := relatedRows{}, map[string]social.User{}
	for i, k := range keys {
		if rows[k] = read[i]; k.Family == schema.FamilyUser && read[i].Exists() {
			if users[k.Sort], err = schema.DecodeUser(k.Sort, read[i]); err != nil {
				return err
			}
		}
	}
	for i, it := range all {
		if it.entries[0].ofModeration() {
			if found[i], err = it.shownModeration(rows, users); err != nil {
				return err
			}
		}
	}
	return nil
}

// moderationKeys returns the keys of the rows that an item of moderation shows.
func (it item) moderationKeys() (keys []store.Key) {
	for _, e := range it.entries[:min(len(it.entries), social.MaxActors)] {
		keys = append(keys, schema.User(e.stored.Actor))
	}
	switch t := it.entries[0].stored; t.Kind {
	case social.NotifyReport:
		return append(keys, schema.User(t.Reported()), schema.Report(social.ReportResolved, t.RecordID()), schema.Report(social.ReportOpen, t.RecordID()))
	case social.NotifyWarning:
		return append(keys, schema.Action(t.RecordID()))
	default:
		return keys
	}
}

func (it item) shownModeration(rows relatedRows, users map[string]social.User) (shown, error) {
	n, t := it.shown(users, nil), it.entries[0].stored
	if n.ID == "" || t.Record == "" {
		return n, nil
	}
	if row := rows[schema.Action(t.RecordID())]; row.Exists() {
		a, err := schema.DecodeDocument[social.Action](row)
		n.Notice = &social.Notice{ID: a.ID, Kind: social.NoticeModerated, At: a.CreatedAt, Action: a.Action, Reason: a.Reason, Post: a.Post, EndsAt: a.EndsAt}
		return n, err
	}
	reported, exists := users[t.Reported()]
	for _, row := range []crdt.Row{rows[schema.Report(social.ReportResolved, t.RecordID())], rows[schema.Report(social.ReportOpen, t.RecordID())]} {
		if exists && row.Exists() {
			r, err := schema.DecodeReport(row)
			r.Text, r.HTML, r.Data, r.Media = "", "", "", nil // the copy of the post needs the scope of reports
			n.Report, n.Reported = &r, &reported
			return n, err
		}
	}
	return shown{}, nil
}
