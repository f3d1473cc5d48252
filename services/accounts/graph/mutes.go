package graph

import (
	"context"
	"fmt"

	"grapevine/crdt/causal"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// Mute hides another account's posts from the timelines of the authenticated user, whom ref must
// name. The muted account is not notified.
func (s *Service) Mute(ctx context.Context, who social.Identity, ref, other string) error {
	return s.MuteWith(ctx, who, ref, other, social.MuteOptions{})
}

// MuteWith is Mute with options, which replace those of an existing mute.
func (s *Service) MuteWith(ctx context.Context, who social.Identity, ref, other string, o social.MuteOptions) error {
	if o.Expired(s.now()) {
		return social.InvalidField("expires_at", "must be in the future").WithCode(social.CodeNotInFuture)
	}
	id, err := s.pair(ctx, who, ref, other, "other")
	if err != nil {
		return err
	}
	mute := schema.PutMute(who.User, id, o)
	if len(mute.Fields) == 0 {
		return s.muteFully(ctx, mute)
	}
	return txn.Run(ctx, who.User, func(tx context.Context) error {
		expired, err := s.expiredMutes(tx, who.User, id)
		if err != nil {
			return err
		}
		return s.change(tx, append(expired, mute)...)
	})
}

// muteFully writes a mute without options. If there is one already, it keeps its time.
func (s *Service) muteFully(ctx context.Context, mute store.Mutation) error {
	if isNew, err := s.affirm(ctx, mute.Key); isNew || err != nil {
		return err
	}
	rows, err := txn.Get(ctx, s.rows, mute.Key)
	if err != nil {
		return fmt.Errorf("read mute %s: %w", mute.Key.Sort, err)
	}
	if schema.MuteOptions(rows[0]) == (social.MuteOptions{}) {
		return nil
	}
	return s.change(ctx, mute)
}

// expiredMutes returns the removals of a user's expired mutes, except that of one account. Reads
// ignore these rows, so it is enough to remove them whenever another is added.
func (s *Service) expiredMutes(ctx context.Context, user, except string) (ms []store.Mutation, _ error) {
	entries, err := s.rows.Scan(ctx, schema.Of(schema.FamilyMute, user, "", false, maxHidden))
	if err != nil {
		return nil, fmt.Errorf("read mutes of %s: %w", user, err)
	}
	for _, e := range entries {
		if last, _ := e.Row.Last(); len(e.Row.Births) == 1 && schema.Other(e.Key) != except && !schema.IsMuting(e.Row, s.now()) {
			ms = append(ms, store.Mutation{Key: e.Key, Op: store.Remove, Ends: []causal.Dot{last.Dot}}) // not a mute renewed meanwhile
		}
	}
	return ms, nil
}

// Unmute removes a mute. It does nothing if there is none.
func (s *Service) Unmute(ctx context.Context, who social.Identity, ref, other string) error {
	id, err := s.pair(ctx, who, ref, other, "other")
	if err != nil {
		return err
	}
	return s.change(ctx, store.Mutation{Key: schema.Mute(who.User, id), Op: store.Remove})
}
