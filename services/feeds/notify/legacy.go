package notify

import (
	"context"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// This file handles the stored form of an earlier release's only rule of a notification policy. It
// dropped the notifications of accounts that the user does not follow by setting preferences.

// legacyDropped returns the kinds whose preferences stand for that rule, or none if it is not set.
func legacyDropped(p social.NotificationPreferences) (kinds []social.NotificationKind) {
	for _, kind := range [...]social.NotificationKind{
		social.NotifyMention, social.NotifyReply, social.NotifyLike, social.NotifyRepost, social.NotifyFollow, social.NotifyFollowRequest, social.NotifyQuote,
	} {
		switch *p.Of(kind) {
		case social.NotifyAll:
			return nil
		case social.NotifyFollowing:
			kinds = append(kinds, kind)
		}
	}
	return kinds
}

// undoLegacyDrop returns the mutations that end that rule.
func (s *Service) undoLegacyDrop(ctx context.Context, user string) (ms []store.Mutation, _ error) {
	p, err := s.preferences(ctx, user)
	if err != nil {
		return nil, err
	}
	for _, kind := range legacyDropped(p) {
		ms = append(ms, store.Mutation{Key: schema.NotifyPreference(user, kind), Op: store.Put, Value: []byte(social.NotifyAll)})
	}
	return ms, nil
}
