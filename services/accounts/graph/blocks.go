package graph

import (
	"context"
	"time"

	"grapevine/services/platform/consistency"
	"grapevine/services/platform/lookup"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// Block makes the authenticated user, whom ref must name, block another. It ends follows, requests
// and friendship between the two; the user's own rows are removed immediately. It is idempotent.
func (s *Service) Block(ctx context.Context, who social.Identity, ref, other string) error {
	id, err := s.pair(ctx, who, ref, other, "other")
	if err != nil {
		return err
	}
	err = txn.Run(ctx, who.User, func(tx context.Context) error { return s.writeBlock(tx, who.User, id) })
	if err == nil {
		// Write a new version of the row, so that a concurrent Unblock does not remove it. This must follow
		// the block: an Unblock that sees this version and not the block would leave the block without it.
		s.writeReverse(ctx, store.Mutation{Key: schema.BlockedBy(id, who.User), Op: store.Put})
	}
	return err
}

// writeBlock writes a block with all that it ends.
func (s *Service) writeBlock(tx context.Context, user, id string) error {
	ms, err := s.endings(tx, user, id, schema.EndsAll,
		[]store.Key{schema.Following(user, id), schema.Agreed(user, id), schema.Follower(user, id), schema.Asked(user, id), schema.Applied(user, id), schema.Applicant(user, id)},
		[]store.Key{schema.Following(id, user), schema.Agreed(id, user), schema.Applied(id, user)})
	if err != nil {
		return err
	}
	forgotten, err := lookup.ForgetSender(tx, s.rows, user, id)
	if err != nil {
		return err
	}
	ms = append(ms, forgotten...)
	if len(ms) == 0 {
		_, err = s.affirm(tx, schema.Block(user, id))
		return err
	}
	return s.change(tx, append(ms, store.Mutation{Key: schema.Block(user, id), Op: store.Put})...)
}

// reverseTimeout is how long a block waits for its reverse index row to be written.
const reverseTimeout = time.Second

// writeReverse changes a reverse index row on all reachable owners before the reply, so that after
// a block neither account sees the other. If it fails, fan-out does it later.
func (s *Service) writeReverse(ctx context.Context, reverse store.Mutation) {
	// A separate request, because the reply reports the copies of the block, not of the
	// reverse index row.
	own := &store.Request{ID: store.RequestOf(ctx).Name()}
	ctx, cancel := context.WithTimeout(store.WithRequest(ctx, own), reverseTimeout)
	defer cancel()
	_ = consistency.WriteEverywhere(ctx, s.rows, store.Write{Mutations: []store.Mutation{reverse}})
}

// Unblock removes a block by the authenticated user, whom ref must name. It restores nothing that
// the block ended, and does nothing if there is no block.
func (s *Service) Unblock(ctx context.Context, who social.Identity, ref, other string) error {
	id, err := s.pair(ctx, who, ref, other, "other")
	if err != nil {
		return err
	}
	reverse := store.Mutation{Key: schema.BlockedBy(id, who.User), Op: store.Remove}
	if row, err := s.rows.Get(ctx, reverse.Key); err == nil { // otherwise fan-out removes it
		for _, b := range row.Births {
			reverse.Ends = append(reverse.Ends, b.Dot)
		}
	}
	err = s.change(ctx, store.Mutation{Key: schema.Block(who.User, id), Op: store.Remove})
	if err == nil && len(reverse.Ends) > 0 {
		s.writeReverse(ctx, reverse)
	}
	return err
}
