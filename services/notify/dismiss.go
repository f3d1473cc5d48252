package notify

import (
	"context"
	"fmt"
	"slices"

	"grapevine/services/platform/schema"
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
func (s *Service) Clear(ctx context.Context, who social.Identity, group string) error {
	if err := loggedIn(who, "clear your notifications"); err != nil {
		return err
	}
	rows, err := s.rows.Scan(ctx, schema.Of(schema.FamilyNotification, who.User, "", true, 2*social.MaxNotifications))
	if err != nil {
		return fmt.Errorf("read notifications of %s: %w", who.User, err)
	}
	var ids []string
	for _, r := range rows {
		e, err := newEntry(schema.Other(r.Key), r.Row, schema.ReadMark{})
		if err != nil {
			return err
		}
		if !e.dismissed && (group == "" || groupKey(e) == group) {
			ids = append(ids, e.id)
		}
	}
	return s.dismiss(ctx, who, ids)
}

// dismissedAtOnce is the batch size, which keeps a write well below store.MaxWrite.
const dismissedAtOnce = 500

// dismiss marks notifications instead of removing them, since fan-out would derive them again.
func (s *Service) dismiss(ctx context.Context, who social.Identity, ids []string) error {
	if len(ids) == 0 { // written anyway, so that the reply states the number of copies
		ids = []string{"none"}
	}
	for some := range slices.Chunk(ids, dismissedAtOnce) {
		var w store.Write
		for _, id := range some {
			w.Mutations = append(w.Mutations, store.Mutation{
				Key: schema.Notification(who.User, id), Op: store.Update, Fields: []store.FieldValue{schema.Flag(schema.FieldDismissed, true)},
			})
		}
		w.Serial = true // the first owner derives notifications, and so has them all
		if _, err := s.rows.Write(ctx, w); err != nil {
			return fmt.Errorf("dismiss notifications of %s: %w", who.User, err)
		}
	}
	return nil
}
