package objects

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/transact"
)

// abandonedAfter is how long a claim to a name stays valid without a bucket, for example because a
// node crashed while creating the bucket.
const abandonedAfter = time.Minute

// Claim claims a bucket's name for owner, who must create the bucket soon. It fails with ErrTaken if another account
// has it.
func (s *Service) Claim(ctx context.Context, owner, name string) error {
	ctx, key := strong(ctx), schema.BucketName(name)
	return transact.RunSerial(ctx, key.Slot, func(tx context.Context) error {
		claims, err := s.row(tx, key)
		if err != nil {
			return err
		}
		for _, claim := range byAge(claims) {
			isOwn := string(claim.Value) == owner
			isUsed, err := s.hasBucket(ctx, string(claim.Value), name)
			if err != nil || isOwn && isUsed {
				return err
			}
			if !isOwn && (isUsed || s.cfg.Now().Sub(claim.Time.Time()) < abandonedAfter) {
				return ErrTaken
			}
		}
		// An own claim is replaced too, because its release may still surface.
		claim := store.Mutation{Key: key, Op: store.Put, Value: []byte(owner)}
		_, err = s.cfg.Rows.Write(tx, store.Write{Mutations: []store.Mutation{claim}})
		return err
	})
}

// release ends those of the claims that were made for a bucket.
func (s *Service) release(ctx context.Context, b social.Bucket, claims crdt.Row) error {
	var own []causal.Dot
	for _, claim := range claims.Births {
		if string(claim.Value) == b.Owner {
			own = append(own, claim.Dot)
		}
	}
	if own == nil {
		return nil
	}
	removal := store.Mutation{Key: schema.BucketName(b.Name), Op: store.Remove, Ends: own}
	if _, err := s.cfg.Rows.Write(ctx, store.Write{Mutations: []store.Mutation{removal}}); err != nil {
		return fmt.Errorf("release the name %s: %w", b.Name, err)
	}
	return nil
}

// resolve returns the account that a name or a substitute name leads to, and the name that it has claimed.
func (s *Service) resolve(ctx context.Context, name string) (owner, claimed string, err error) {
	claims, err := s.row(ctx, schema.BucketName(name))
	if err == nil {
		owner, err = s.holder(ctx, name, claims)
	}
	if err != nil || owner != "" {
		return owner, name, err
	}
	original, is := social.OriginalBucketName(name)
	if original == "" {
		return "", "", ErrNoBucket
	}
	if claims, err = s.row(ctx, schema.BucketName(original)); err != nil {
		return "", "", err
	}
	i := slices.IndexFunc(claims.Births, func(b crdt.Birth) bool { return is(string(b.Value)) })
	if i < 0 {
		return "", "", ErrNoBucket
	}
	return string(claims.Births[i].Value), original, nil
}

// holder returns the account that a name belongs to, or "". Of several claims, the earliest with a bucket wins: one
// that was never confirmed has none.
func (s *Service) holder(ctx context.Context, name string, claims crdt.Row) (string, error) {
	for i, claim := range byAge(claims) {
		if i == len(claims.Births)-1 {
			return string(claim.Value), nil
		}
		if isUsed, err := s.hasBucket(ctx, string(claim.Value), name); err != nil || isUsed {
			return string(claim.Value), err
		}
	}
	return "", nil
}

func byAge(claims crdt.Row) []crdt.Birth {
	older := func(a, b crdt.Birth) int { return cmp.Compare(a.Time, b.Time) }
	return slices.SortedStableFunc(slices.Values(claims.Births), older)
}
