package objects

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"slices"

	"grapevine/crdt"
	"grapevine/services/platform/files"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/fault"
	"grapevine/store/transact"
)

// Condition decides whether an object may be replaced or deleted. The object is nil if
// there is none. It may be called several times.
type Condition func(present *social.Object) error

func (condition Condition) check(key string, row crdt.Row) error {
	if condition == nil {
		return nil
	}
	present, err := objectOf(key, row)
	if err != nil {
		return err
	}
	return condition(present)
}

// Put stores the content of r under o.Key, replacing any existing object. It fills in the fields
// that are derived from the content. checksum, if not nil, is called once r is exhausted. Errors
// from r are returned unchanged, and content beyond limit bytes fails with files.ErrTooLarge.
func (s *Service) Put(ctx context.Context, b social.Bucket, o social.Object, r io.Reader, limit int64, checksum func() social.Checksum, condition Condition) (social.Object, error) {
	ctx = strong(ctx)
	if err := checkKey(o.Key); err != nil {
		return o, err
	}
	if condition != nil { // check before the content is transferred
		present, err := s.current(ctx, b, o.Key)
		if err == nil {
			err = condition(present)
		}
		if err != nil {
			return o, err
		}
	}
	f, rest, err := s.cfg.Files.CreateFor(ctx, b.Owner, r, limit)
	if err != nil {
		return o, err
	}
	o.ETag = hex.EncodeToString(f.MD5)
	if checksum != nil {
		o.Checksum = checksum()
	}
	return s.commit(ctx, b, o, f, condition, rest)
}

// Copy stores the content of another object under o.Key, without copying any data. It uses the
// source's checksum, unless o has one. It returns ErrNoObject if the source has been replaced or
// deleted.
func (s *Service) Copy(ctx context.Context, from social.Object, b social.Bucket, o social.Object, condition Condition) (social.Object, error) {
	ctx = strong(ctx)
	if err := checkKey(o.Key); err != nil {
		return o, err
	}
	f, rest, err := s.cfg.Files.Join(ctx, b.Owner, []string{from.File})
	if errors.Is(err, store.ErrNotFound) {
		return o, ErrNoObject // it has been replaced or deleted meanwhile
	}
	if err != nil {
		return o, err
	}
	o.ETag, o.Parts = from.ETag, from.Parts
	if o.Checksum.Value == "" {
		o.Checksum, o.PartSums = from.Checksum, from.PartSums
	}
	return s.commit(ctx, b, o, f, condition, rest)
}

func checkKey(key string) error {
	if len(key) > social.MaxObjectKey {
		return ErrLongKey
	}
	return nil
}

// commit makes an object refer to a file. rest holds the file's remaining mutations and any other
// changes to write with it.
func (s *Service) commit(ctx context.Context, b social.Bucket, o social.Object, f files.File, condition Condition, rest []store.Mutation) (social.Object, error) {
	o.File, o.Size, o.Modified = f.ID, f.Size, s.cfg.Now().UTC()
	put := store.Mutation{Key: schema.Object(b.Owner, b.Name, o.Key), Op: store.Put, Value: schema.EncodeObject(o), Fields: schema.ObjectFields(o)}
	rest = append(rest, files.KeepWhileIn(f.ID, put.Key))
	return o, s.replace(ctx, b, put, f.ID, func(row crdt.Row) error { return condition.check(o.Key, row) }, rest)
}

// replace writes a row that refers to a file, together with the file's remaining mutations in rest,
// and removes the files that the row referred to before.
func (s *Service) replace(
	ctx context.Context, b social.Bucket, put store.Mutation, file string, condition func(crdt.Row) error,
	rest []store.Mutation,
) error {
	var refused error
	err := transact.RunSerial(ctx, put.Key.Slot, func(tx context.Context) error {
		rows, err := s.cfg.Rows.GetMany(tx, []store.Key{put.Key, schema.Bucket(b.Owner, b.Name)})
		if err != nil {
			return fmt.Errorf("read %s: %w", put.Key, err)
		}
		if refused = s.checkOpen(tx, b, rows[1]); refused != nil {
			return refused
		}
		if refused = condition(rows[0]); refused != nil {
			return refused
		}
		former, err := fileRemovals(put.Key, rows[0])
		if err == nil {
			_, err = s.cfg.Rows.Write(tx, store.Write{Mutations: append(slices.Concat(rest, former), put)})
		}
		return err
	})
	if refused != nil || errors.Is(err, store.ErrConflict) {
		s.discard(ctx, file)
	}
	return err
}

// fileRemovals returns the removals of the files of an object or a part. It has several if both sides of a
// network split wrote it.
func fileRemovals(k store.Key, row crdt.Row) (removals []store.Mutation, _ error) {
	for _, birth := range row.Births {
		id, err := schema.FileIn(k.Family, birth)
		if err != nil {
			return nil, err
		}
		if m := files.Remove(id); !changes(removals, m.Key) && !fault.LeaveFormerContent.IsOn() {
			removals = append(removals, m)
		}
	}
	return removals, nil
}

func changes(ms []store.Mutation, k store.Key) bool {
	return slices.ContainsFunc(ms, func(m store.Mutation) bool { return m.Key == k })
}

// discard removes a file that nothing refers to. If that fails, the file is deleted after a day.
func (s *Service) discard(ctx context.Context, file string) {
	_, _ = s.cfg.Rows.Write(ctx, store.Write{Mutations: []store.Mutation{files.Remove(file)}})
}

// row returns a row, the zero Row if there is none.
func (s *Service) row(ctx context.Context, k store.Key) (crdt.Row, error) {
	row, err := s.cfg.Rows.Get(ctx, k)
	if err != nil && !errors.Is(err, store.ErrNotFound) {
		return row, fmt.Errorf("read %s: %w", k, err)
	}
	return row, nil
}

func objectOf(key string, row crdt.Row) (*social.Object, error) {
	if !row.Exists() {
		return nil, nil
	}
	o, err := schema.DecodeObject(key, row)
	return &o, err
}

// current returns an object, or nil if it does not exist.
func (s *Service) current(ctx context.Context, b social.Bucket, key string) (*social.Object, error) {
	if len(key) > social.MaxObjectKey {
		return nil, nil
	}
	row, err := s.row(ctx, schema.Object(b.Owner, b.Name, key))
	if err != nil {
		return nil, err
	}
	return objectOf(key, row)
}

// Get returns an object's metadata, or ErrNoObject.
func (s *Service) Get(ctx context.Context, b social.Bucket, key string) (social.Object, error) {
	ctx = strong(ctx)
	o, err := s.current(ctx, b, key)
	if err != nil {
		return social.Object{}, err
	}
	if o == nil {
		return social.Object{}, ErrNoObject
	}
	return *o, nil
}

// Open opens the content of an object. It returns ErrNoObject if the object has been replaced or
// deleted since its metadata was read.
func (s *Service) Open(ctx context.Context, o social.Object) (*files.Reader, error) {
	r, err := s.cfg.Files.Open(ctx, o.File)
	if errors.Is(err, store.ErrNotFound) {
		return nil, ErrNoObject
	}
	return r, err
}

// SetObject changes one of the fields of an object's row.
func (s *Service) SetObject(ctx context.Context, b social.Bucket, key string, field store.FieldValue) error {
	ctx = strong(ctx)
	_, err := s.cfg.Rows.Write(ctx, store.Write{Serial: true, Mutations: []store.Mutation{schema.Set(schema.Object(b.Owner, b.Name, key), field)}})
	if errors.Is(err, store.ErrNotFound) {
		return ErrNoObject
	}
	if err != nil {
		return fmt.Errorf("change object %.100q: %w", key, err)
	}
	return nil
}

// deletedAtOnce is the maximum number of objects deleted in one write.
const deletedAtOnce = 50

// Deletion names an object to delete.
type Deletion struct {
	Key string
	May Condition // nil for none
	// Refused is set by Delete to May's error, if that prevented the deletion.
	Refused error
}

// Delete deletes objects. A missing object is not an error, and is removed too: a put that has failed may still
// surface.
func (s *Service) Delete(ctx context.Context, b social.Bucket, all ...*Deletion) error {
	ctx = strong(ctx)
	all = slices.DeleteFunc(slices.Clone(all), func(d *Deletion) bool { return len(d.Key) > social.MaxObjectKey })
	for some := range slices.Chunk(all, deletedAtOnce) {
		err := txn.RunSerial(ctx, b.Owner, func(tx context.Context) error { return s.delete(tx, b, some) })
		if err != nil {
			return err
		}
	}
	return nil
}

func (s *Service) delete(ctx context.Context, b social.Bucket, all []*Deletion) error {
	keys := make([]store.Key, len(all))
	for i, d := range all {
		keys[i] = schema.Object(b.Owner, b.Name, d.Key)
	}
	rows, err := s.cfg.Rows.GetMany(ctx, keys)
	if err != nil {
		return fmt.Errorf("read %s: %w", keys[0], err)
	}
	var ms []store.Mutation
	for i, d := range all {
		if d.Refused = d.May.check(d.Key, rows[i]); d.Refused != nil || changes(ms, keys[i]) {
			continue
		}
		former, err := fileRemovals(keys[i], rows[i])
		if err != nil {
			return err
		}
		ms = append(append(ms, former...), store.Mutation{Key: keys[i], Op: store.Remove})
	}
	if len(ms) > 0 {
		_, err = s.cfg.Rows.Write(ctx, store.Write{Mutations: ms})
	}
	return err
}
