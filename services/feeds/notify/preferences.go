package notify

import (
	"context"
	"fmt"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// maxPreferences is the maximum number of preferences read. A later release may have stored some
// for kinds that this one does not know, and each kind has a one-byte code.
const maxPreferences = 255

func preferencesOf(user string) store.Range {
	return schema.Of(schema.FamilyNotifyPreference, user, "", false, maxPreferences)
}

// Preferences returns, for each kind of notification, the accounts from which the user wants it.
// The default is everybody.
func (s *Service) Preferences(ctx context.Context, who social.Identity) (social.NotificationPreferences, error) {
	if err := loggedIn(who, "see your preferences"); err != nil {
		return social.NotificationPreferences{}, err
	}
	p, err := s.preferences(ctx, who.User)
	return p, err
}

func (s *Service) preferences(ctx context.Context, user string) (p social.NotificationPreferences, err error) {
	rows, err := s.rows.Scan(ctx, preferencesOf(user))
	if err != nil {
		return p, fmt.Errorf("read preferences of %s: %w", user, err)
	}
	for _, kind := range social.NotificationKinds() {
		*p.Of(kind) = social.NotifyAll
	}
	for _, e := range rows {
		from := p.Of(schema.PreferenceKind(e.Key))
		if from == nil {
			continue
		}
		if last, _ := e.Row.Last(); valid(social.NotifyFrom(last.Value)) {
			*from = social.NotifyFrom(last.Value)
		}
	}
	return p, nil
}

func valid(from social.NotifyFrom) bool {
	return from == social.NotifyAll || from == social.NotifyFollowing || from == social.NotifyOff
}

// Prefer changes the preferences for the kinds set in change, and returns all
// preferences. It also affects existing notifications. If two nodes change one kind at
// once, the later change wins.
func (s *Service) Prefer(ctx context.Context, who social.Identity, change social.NotificationPreferences) (social.NotificationPreferences, error) {
	p, err := s.Preferences(ctx, who)
	if err != nil {
		return p, err
	}
	var ms []store.Mutation
	for _, kind := range social.NotificationKinds() {
		from := *change.Of(kind)
		if from == "" {
			continue
		}
		if !valid(from) {
			return p, social.InvalidField(string(kind), "must be all, following or off")
		}
		*p.Of(kind) = from
		ms = append(ms, store.Mutation{Key: schema.NotifyPreference(who.User, kind), Op: store.Put, Value: []byte(from)})
	}
	if len(ms) == 0 { // sent anyway, so that the reply states the number of copies
		ms = []store.Mutation{{Key: schema.NotifyPreference(who.User, "none"), Op: store.Remove}}
	}
	if _, err := s.rows.Write(ctx, store.Write{Mutations: ms}); err != nil {
		return p, fmt.Errorf("write preferences of %s: %w", who.User, err)
	}
	return p, nil
}
