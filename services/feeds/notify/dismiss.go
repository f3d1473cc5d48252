package notify

import (
	"context"
	"fmt"
	"slices"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// Dismiss hides one of who's notifications permanently. It fails with NotFound if who sees none
// with that id.
func (s *Service) Dismiss(ctx context.Context, who social.Identity, id string) error {
	if _, err := s.Get(ctx, who, id); err != nil {
		return err
	}
	return s.dismiss(ctx, who, []string{id})
}

// Clear dismisses all notifications of who or, if group is not empty, those with that group key.
// Filtered ones stay, since who has not seen them.
func (s *Service) Clear(ctx context.Context, who social.Identity, group string) error {
	if err := loggedIn(who, "clear your notifications"); err != nil {
		return err
	}
	return s.dismissWhere(ctx, who, func(e entry) bool { return !e.filtered && (group == "" || groupKey(e) == group) })
}

// dismissWhere dismisses the notifications that match, including those that are hidden.
func (s *Service) dismissWhere(ctx context.Context, who social.Identity, match func(entry) bool) error {
	rows, err := txn.Result(ctx, who.User, func(tx context.Context) ([]store.Entry, error) {
		return s.rows.Scan(tx, schema.Of(schema.FamilyNotification, who.User, "", true, 2*social.MaxNotifications))
	})
	if err != nil {
		return fmt.Errorf("read notifications of %s: %w", who.User, err)
	}
	all := make([]entry, len(rows))
	for i, r := range rows {
		if all[i], err = newEntry(schema.Other(r.Key), r.Row, schema.ReadMark{}); err != nil {
			return err
		}
	}
	if err := s.unfilterAccepted(ctx, who.User, all); err != nil {
		return err
	}
	var ids []string
	for _, e := range all {
		if !e.dismissed && match(e) {
			ids = append(ids, e.id)
		}
	}
	return s.dismiss(ctx, who, ids)
}

// dismissedAtOnce is the batch size, which keeps a write well below store.MaxWrite.
const dismissedAtOnce = 500

func (s *Service) dismiss(ctx context.Context, who social.Identity, ids []string) error {
	if len(ids) == 0 { // written anyway, so that the reply states the number of copies
		ids = []string{"none"}
	}
	for some := range slices.Chunk(ids, dismissedAtOnce) {
		var w store.Write
		for _, id := range some {
			w.Mutations = append(w.Mutations, schema.Dismissal(schema.Notification(who.User, id)))
		}
		if _, err := s.rows.Write(ctx, w); err != nil {
			return fmt.Errorf("dismiss notifications of %s: %w", who.User, err)
		}
	}
	return nil
}
