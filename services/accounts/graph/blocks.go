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
// and friendship between the two, also those that this side of a split has not seen. It is idempotent.
func (s *Service) Block(ctx context.Context, who social.Identity, ref, other string) error {
	id, err := s.pair(ctx, who, ref, other, "other")
	if err != nil {
		return err
	}
	err = txn.Run(ctx, who.User, func(tx context.Context) error {
		forgotten, err := lookup.ForgetSender(tx, s.rows, who.User, id)
		if err == nil {
			_, err = s.affirm(tx, schema.Block(who.User, id), append(endRelations(who.User, id), forgotten...)...)
		}
		return err
	})
	if err != nil {
		return err
	}
	// A new version of the reverse index row, so that a concurrent Unblock does not remove it. This must follow
	// the block: an Unblock that sees this version and not the block would leave the block without it.
	reverse := store.Mutation{Key: schema.BlockedBy(id, who.User), Op: store.Put}
	return s.changeOther(ctx, append(endRelations(id, who.User), reverse)...)
}

// endRelations returns the removals of what a user's slot has of follows, requests and friendship with another.
func endRelations(user, other string) []store.Mutation {
	return removals(
		schema.Following(user, other), schema.Applied(user, other), schema.Agreed(user, other),
		schema.Follower(user, other), schema.Applicant(user, other), schema.Asked(user, other))
}

// reverseTimeout is how long a removal waits for its reverse index row to be written.
const reverseTimeout = time.Second

// writeReverse changes a reverse index row on all reachable owners before the reply, so that both
// accounts see the same. If it fails, fan-out does it later.
func (s *Service) writeReverse(ctx context.Context, reverse store.Mutation) {
	// A separate request, because the reply reports the copies of the source, not of the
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
	err = s.change(ctx, schema.SwitchOff(schema.Block(who.User, id)))
	if err == nil && len(reverse.Ends) > 0 {
		s.writeReverse(ctx, reverse)
	}
	return err
}
