package objects

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// abandonedAfter is how long a claim to a name stays valid without a bucket, for example because a
// node crashed while creating the bucket.
const abandonedAfter = time.Minute

// Errors for which the object store's clients have their own error codes. All are *social.Error.
var (
	ErrNoBucket = social.Errorf(social.NotFound, "there is no such bucket")
	ErrTaken    = social.Errorf(social.Conflict, "another account has a bucket with this name; choose another")
	ErrYours    = social.Errorf(social.Conflict, "you already own this bucket")
	ErrNotEmpty = social.Errorf(social.Conflict, "the bucket is not empty")
	ErrBuckets  = social.Errorf(social.Conflict, "the account has reached the limit of %d buckets; delete one first", social.MaxBuckets)
	ErrNoObject = social.Errorf(social.NotFound, "there is no such object")
	ErrNoUpload = social.Errorf(social.NotFound, "there is no such upload")
	ErrLongKey  = social.InvalidField("key", "must have at most %d bytes", social.MaxObjectKey)
)

// CreateBucket creates a bucket for owner, or fails with ErrTaken, ErrYours or ErrBuckets. fields
// are set on its row, as in SetBucket.
func (s *Service) CreateBucket(ctx context.Context, owner, name string, fields []store.FieldValue) error {
	return txn.RunSerial(ctx, owner, func(tx context.Context) error {
		n, err := s.cfg.Rows.Count(tx, schema.Of(schema.FamilyBucket, owner, "", false, social.MaxBuckets))
		if err != nil {
			return fmt.Errorf("count buckets: %w", err)
		}
		if n >= social.MaxBuckets {
			return ErrBuckets
		}
		if err := s.Claim(ctx, owner, name); err != nil {
			return err
		}
		m := store.Mutation{Key: schema.Bucket(owner, name), Op: store.Put, If: store.IfAbsent, Fields: fields}
		_, err = s.cfg.Rows.Write(tx, store.Write{Mutations: []store.Mutation{m}})
		if errors.Is(err, store.ErrExists) {
			return ErrYours
		}
		if err != nil {
			return fmt.Errorf("write bucket %s: %w", name, err)
		}
		return nil
	})
}

// Claim claims a bucket's name for owner, who must create the bucket soon. It fails with ErrTaken if another account has it.
func (s *Service) Claim(ctx context.Context, owner, name string) error {
	key := schema.BucketName(name)
	for {
		_, err := s.cfg.Rows.Write(ctx, store.Write{Serial: true, Mutations: []store.Mutation{
			{Key: key, Op: store.Put, If: store.IfAbsent, Value: []byte(owner)},
		}})
		if !errors.Is(err, store.ErrExists) {
			return err
		}
		row, err := s.rows.Get(ctx, key)
		if errors.Is(err, store.ErrNotFound) {
			continue // it has just been released
		}
		if err != nil {
			return fmt.Errorf("read the claim to %s: %w", name, err)
		}
		first, _ := row.First()
		if string(first.Value) == owner {
			return nil // claimed by an interrupted attempt, or by an existing bucket
		}
		if s.cfg.Now().Sub(first.Time.Time()) < abandonedAfter {
			return ErrTaken
		}
		if used, err := s.exists(ctx, schema.Bucket(string(first.Value), name)); err != nil || used {
			return errors.Join(err, ErrTaken)
		}
		if err := s.release(ctx, name, first); err != nil {
			return err
		}
	}
}

// release releases a claim to a name.
func (s *Service) release(ctx context.Context, name string, claim crdt.Birth) error {
	_, err := s.cfg.Rows.Write(ctx, store.Write{Serial: true, Mutations: []store.Mutation{
		{Key: schema.BucketName(name), Op: store.Remove, Ends: []causal.Dot{claim.Dot}},
	}})
	if err != nil {
		return fmt.Errorf("release the name %s: %w", name, err)
	}
	return nil
}

// Bucket returns the bucket with a name or a substitute name, or ErrNoBucket.
func (s *Service) Bucket(ctx context.Context, name string) (social.Bucket, error) {
	return consistency.Confirm(ctx, func(ctx context.Context) (social.Bucket, error) {
		row, err := s.claims(ctx, name)
		if err != nil {
			return social.Bucket{}, err
		}
		if first, ok := row.First(); ok {
			return s.bucket(ctx, string(first.Value), name)
		}
		original, is := social.OriginalBucketName(name)
		if original == "" {
			return social.Bucket{}, ErrNoBucket
		}
		if row, err = s.claims(ctx, original); err != nil {
			return social.Bucket{}, err
		}
		i := slices.IndexFunc(row.Births, func(b crdt.Birth) bool { return is(string(b.Value)) })
		if i < 0 {
			return social.Bucket{}, ErrNoBucket
		}
		return s.bucket(ctx, string(row.Births[i].Value), original)
	})
}

// claims returns the claims to a name, the zero Row if there are none.
func (s *Service) claims(ctx context.Context, name string) (crdt.Row, error) {
	row, err := s.cfg.Rows.Get(ctx, schema.BucketName(name))
	if err != nil && !errors.Is(err, store.ErrNotFound) {
		return row, fmt.Errorf("read the claim to %s: %w", name, err)
	}
	return row, nil
}

// bucket returns the bucket that owner created with a name.
func (s *Service) bucket(ctx context.Context, owner, name string) (social.Bucket, error) {
	rows, err := s.cfg.Rows.GetMany(ctx, []store.Key{schema.Bucket(owner, name), schema.User(owner)})
	if err != nil {
		return social.Bucket{}, fmt.Errorf("read bucket %s: %w", name, err)
	}
	if !rows[0].Exists() || schema.StandingOf(rows[1]).Hidden() {
		return social.Bucket{}, ErrNoBucket
	}
	return schema.DecodeBucket(owner, name, rows[0])
}

// Buckets lists an account's buckets by name. A bucket whose name another account claimed earlier
// is listed under its substitute name.
func (s *Service) Buckets(ctx context.Context, owner string) ([]social.Bucket, error) {
	entries, err := s.rows.Scan(ctx, schema.Of(schema.FamilyBucket, owner, "", false, 2*social.MaxBuckets))
	if err != nil || len(entries) == 0 {
		return nil, err
	}
	buckets, names := make([]social.Bucket, len(entries)), make([]store.Key, len(entries))
	for i, e := range entries {
		if buckets[i], err = schema.DecodeBucket(owner, schema.Other(e.Key), e.Row); err != nil {
			return nil, err
		}
		names[i] = schema.BucketName(buckets[i].Name)
	}
	claims, err := s.cfg.Rows.GetMany(ctx, names)
	if err != nil {
		return nil, fmt.Errorf("read the names of buckets: %w", err)
	}
	for i, row := range claims {
		if first, ok := row.First(); ok && string(first.Value) != owner {
			buckets[i].Name = buckets[i].Substitute()
		}
	}
	return buckets, nil
}

// SetBucket sets a field of a bucket's row; an empty value removes it. It waits for all reachable
// owners, since requests read a bucket and its policy from any of them.
func (s *Service) SetBucket(ctx context.Context, b social.Bucket, field uint8, value []byte) error {
	_, err := s.cfg.Rows.Write(ctx, store.Write{Serial: true, Mutations: []store.Mutation{{
		Key: schema.Bucket(b.Owner, b.Name), Op: store.Update, If: store.IfExists,
		Fields: []store.FieldValue{{ID: field, Value: value}},
	}}})
	if errors.Is(err, store.ErrNotFound) {
		return ErrNoBucket
	}
	if err != nil {
		return fmt.Errorf("change bucket %s: %w", b.Name, err)
	}
	return nil
}

// DeleteBucket deletes a bucket and its incomplete uploads, or fails with ErrNotEmpty. If it is
// interrupted, fan-out releases the name.
func (s *Service) DeleteBucket(ctx context.Context, b social.Bucket) error {
	err := txn.RunSerial(ctx, b.Owner, func(tx context.Context) error {
		switch some, err := s.cfg.Rows.Scan(tx, schema.Objects(b.Owner, b.Name, "", "", 1)); {
		case err != nil:
			return fmt.Errorf("read bucket %s: %w", b.Name, err)
		case len(some) > 0:
			return ErrNotEmpty
		}
		_, err := s.cfg.Rows.Write(tx, store.Write{Mutations: []store.Mutation{{Key: schema.Bucket(b.Owner, b.Name), Op: store.Remove}}})
		return err
	})
	if err != nil {
		return err
	}
	row, err := s.claims(ctx, b.Name)
	if err != nil {
		return err
	}
	for _, claim := range row.Births {
		if string(claim.Value) == b.Owner {
			return s.release(ctx, b.Name, claim)
		}
	}
	return nil
}
