package access

import (
	"cmp"
	"context"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// endings has the event that has ended the access in each of some rows, or "".
type endings map[store.Key]social.AccessEvent

// ended returns the endings of those rows of a kind that belong to a user.
func (s Service) ended(
	ctx context.Context, user string, k kind, credential crdt.Row, entries []store.Entry,
) (endings, error) {
	switch k.name {
	case social.AccessInvitation:
		return s.endedInvitations(ctx, user, entries)
	case social.AccessApplicationKey:
		return s.endedKeys(ctx, entries)
	}
	events, err := s.Issuers.EndedEach(ctx, k.name, credential, entries)
	ended := endings{}
	for i, event := range events {
		ended[entries[i].Key] = event
	}
	return ended, err
}

// endedInvitations leaves out those that have expired, and those of others with the same slot.
func (s Service) endedInvitations(ctx context.Context, user string, entries []store.Entry) (endings, error) {
	invites, err := s.Issuers.Invitations(ctx, entries)
	ended := endings{}
	for i, invite := range invites {
		if cmp.Or(invite.Issuer, social.Operators) == user && s.Now().Before(invite.ExpiresAt) {
			ended[entries[i].Key] = invite.EndedBy
		}
	}
	return ended, err
}

// endedKeys leaves out those that have expired.
func (s Service) endedKeys(ctx context.Context, entries []store.Entry) (endings, error) {
	ended := endings{}
	for _, e := range entries {
		key, err := schema.DecodeDocument[social.ApplicationKey](e.Row)
		if err == nil && s.Now().Before(key.ExpiresAt) {
			ended[e.Key], err = s.Issuers.KeyEnded(ctx, &key)
		}
		if err != nil {
			return nil, err
		}
	}
	return ended, nil
}
