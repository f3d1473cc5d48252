package objects

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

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
	ctx = strong(ctx)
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
		if exists, err := s.hasBucket(tx, owner, name); err != nil || exists {
			return cmp.Or(err, error(ErrYours))
		}
		m := store.Mutation{Key: schema.Bucket(owner, name), Op: store.Put, Fields: fields}
		if _, err = s.cfg.Rows.Write(tx, store.Write{Mutations: []store.Mutation{m}}); err != nil {
			return fmt.Errorf("write bucket %s: %w", name, err)
		}
		return nil
	})
}

// Bucket returns the bucket with a name or a substitute name, or ErrNoBucket.
func (s *Service) Bucket(ctx context.Context, name string) (social.Bucket, error) {
	ctx = strong(ctx)
	owner, name, err := s.resolve(ctx, name)
	if err != nil {
		return social.Bucket{}, err
	}
	rows, err := s.cfg.Rows.GetMany(ctx, []store.Key{schema.Bucket(owner, name), schema.User(owner)})
	if err != nil {
		return social.Bucket{}, fmt.Errorf("read bucket %s: %w", name, err)
	}
	if schema.StandingOf(rows[1]).Hidden() {
		return social.Bucket{}, ErrNoBucket
	}
	return s.decode(ctx, owner, name, rows[0])
}

// decode returns the bucket of a row, or ErrNoBucket. It settles a deletion that was interrupted.
func (s *Service) decode(ctx context.Context, owner, name string, row crdt.Row) (social.Bucket, error) {
	if !row.Exists() {
		return social.Bucket{}, ErrNoBucket
	}
	b, err := schema.DecodeBucket(owner, name, row)
	if err == nil && schema.IsSet(row, schema.FieldBucketClosed) {
		err = s.settleDeletion(ctx, b)
	}
	return b, err
}

// Buckets lists an account's buckets by name. A bucket whose name belongs to another account
// is listed under its substitute name.
func (s *Service) Buckets(ctx context.Context, owner string) ([]social.Bucket, error) {
	ctx = strong(ctx)
	entries, err := s.cfg.Rows.Scan(ctx, schema.Of(schema.FamilyBucket, owner, "", false, 2*social.MaxBuckets))
	if err != nil || len(entries) == 0 {
		return nil, err
	}
	var buckets []social.Bucket
	var names []store.Key
	for _, e := range entries {
		if b, err := s.decode(ctx, owner, schema.Other(e.Key), e.Row); err == nil {
			buckets, names = append(buckets, b), append(names, schema.BucketName(b.Name))
		} else if !errors.Is(err, ErrNoBucket) {
			return nil, err
		}
	}
	claims, err := s.cfg.Rows.GetMany(ctx, names)
	if err != nil {
		return nil, fmt.Errorf("read the names of buckets: %w", err)
	}
	for i, row := range claims {
		holder, err := s.holder(ctx, buckets[i].Name, row)
		if err != nil {
			return nil, err
		}
		if holder != "" && holder != owner {
			buckets[i].Name = buckets[i].Substitute()
		}
	}
	return buckets, nil
}

// SetBucket sets a field of a bucket's row; an empty value removes it.
func (s *Service) SetBucket(ctx context.Context, b social.Bucket, field uint8, value []byte) error {
	_, err := s.cfg.Rows.Write(strong(ctx), store.Write{Mutations: []store.Mutation{{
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

// DeleteBucket deletes a bucket and its incomplete uploads, or fails with ErrNotEmpty.
//
// A removal of its row that was not confirmed could surface after objects have been put, and take them with it. So
// the bucket is closed first, which deletes it only if it is empty. Its row goes once a majority knows that.
func (s *Service) DeleteBucket(ctx context.Context, b social.Bucket) error {
	ctx = strong(ctx)
	claims, err := s.row(ctx, schema.BucketName(b.Name)) // now, because a later claim is for a new bucket
	if err != nil {
		return err
	}
	err = txn.RunSerial(ctx, b.Owner, func(tx context.Context) error {
		if hasObjects, err := s.hasObjects(tx, b); err != nil || hasObjects {
			return cmp.Or(err, error(ErrNotEmpty))
		}
		return s.SetBucket(tx, b, schema.FieldBucketClosed, schema.Flag(schema.FieldBucketClosed, true).Value)
	})
	if err == nil {
		err = s.settleDeletion(ctx, b)
	}
	if !errors.Is(err, ErrNoBucket) {
		return err // nil if it has been created again
	}
	return s.release(ctx, b, claims)
}

// settleDeletion removes a closed bucket and returns ErrNoBucket, or opens it again if it has objects.
func (s *Service) settleDeletion(ctx context.Context, b social.Bucket) error {
	key := schema.Bucket(b.Owner, b.Name)
	return txn.RunSerial(ctx, b.Owner, func(tx context.Context) error {
		row, err := s.row(tx, key)
		if err != nil {
			return err
		}
		switch err := s.checkOpen(tx, b, row); {
		case !schema.IsSet(row, schema.FieldBucketClosed):
			return err
		case err == nil:
			return s.SetBucket(tx, b, schema.FieldBucketClosed, nil)
		case !errors.Is(err, ErrNoBucket):
			return err
		}
		_, err = s.cfg.Rows.Write(tx, store.Write{Mutations: []store.Mutation{{Key: key, Op: store.Remove}}})
		return cmp.Or(err, error(ErrNoBucket))
	})
}

// checkOpen returns ErrNoBucket if the row of a bucket is absent, or is closed and the bucket empty.
func (s *Service) checkOpen(ctx context.Context, b social.Bucket, row crdt.Row) (err error) {
	isOpen := row.Exists()
	if schema.IsSet(row, schema.FieldBucketClosed) {
		isOpen, err = s.hasObjects(ctx, b)
	}
	if err == nil && !isOpen {
		return ErrNoBucket
	}
	return err
}

// hasBucket reports whether an account has a bucket that it created with a name.
func (s *Service) hasBucket(ctx context.Context, owner, name string) (bool, error) {
	row, err := s.row(ctx, schema.Bucket(owner, name))
	if err == nil {
		err = s.checkOpen(ctx, social.Bucket{Owner: owner, Name: name}, row)
	}
	if errors.Is(err, ErrNoBucket) {
		return false, nil
	}
	return err == nil, err
}

func (s *Service) hasObjects(ctx context.Context, b social.Bucket) (bool, error) {
	some, err := s.cfg.Rows.Scan(ctx, schema.Objects(b.Owner, b.Name, "", "", 1))
	if err != nil {
		return false, fmt.Errorf("read bucket %s: %w", b.Name, err)
	}
	return len(some) > 0, nil
}
