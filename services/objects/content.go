package objects

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"slices"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/services/platform/files"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// Condition decides whether an object may be put in place of the present one, which is nil if
// there is none. It may be called several times.
type Condition func(present *social.Object) error

// Put stores what r has under o.Key, in place of what is there. It fills in what follows from
// the content. Checksum, when not nil, is asked for the checksum once r is at its end. The error
// of r is returned as it is, and files.ErrTooLarge beyond limit bytes.
func (s *Service) Put(ctx context.Context, b social.Bucket, o social.Object, r io.Reader, limit int64, checksum func() social.Checksum, may Condition) (social.Object, error) {
	if err := s.checkKey(o.Key); err != nil {
		return o, err
	}
	if may != nil { // before the content travels
		present, err := s.present(ctx, b, o.Key)
		if err == nil {
			err = may(present)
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
	return s.place(ctx, b, o, f, may, rest)
}

// Copy stores the content of another object under o.Key. No content is copied.
func (s *Service) Copy(ctx context.Context, from social.Object, b social.Bucket, o social.Object, may Condition) (social.Object, error) {
	if err := s.checkKey(o.Key); err != nil {
		return o, err
	}
	f, rest, err := s.cfg.Files.Join(ctx, b.Owner, []string{from.File})
	if errors.Is(err, store.ErrNotFound) {
		return o, ErrNoObject // it has been replaced or deleted meanwhile
	}
	if err != nil {
		return o, err
	}
	o.ETag, o.Checksum, o.Parts = from.ETag, from.Checksum, from.Parts
	return s.place(ctx, b, o, f, may, rest)
}

func (s *Service) checkKey(key string) error {
	if len(key) > social.MaxObjectKey {
		return ErrLongKey
	}
	if len(key) > social.MaxEarlierObjectKey && s.cfg.Mixed() {
		return ErrUpgrading
	}
	return nil
}

// place makes an object refer to a file, of which the rest is still to be written, with what else
// changes.
func (s *Service) place(ctx context.Context, b social.Bucket, o social.Object, f files.File, may Condition, rest []store.Mutation) (social.Object, error) {
	o.File, o.Size, o.Modified = f.ID, f.Size, s.cfg.Now().UTC()
	put := store.Mutation{Key: schema.Object(b.Owner, b.Name, o.Key), Op: store.Put, Value: schema.EncodeObject(o)}
	err := s.replace(ctx, put, f.ID, func(row crdt.Row) error {
		if may == nil {
			return nil
		}
		present, err := objectOf(o.Key, row)
		if err != nil {
			return err
		}
		return may(present)
	}, rest)
	return o, err
}

// attempts bounds how often replace begins again because others changed the row.
const attempts = 100

// replace puts a row that refers to a file, of which the rest is still to be written, and removes
// the files to which the row referred. That
// fails if one of them is gone: then somebody else has changed the row since it was read. A file
// that is missing although the row is still the same was lost, and does not matter.
func (s *Service) replace(ctx context.Context, put store.Mutation, file string, may func(crdt.Row) error, rest []store.Mutation) error {
	var before []causal.Dot
	for range attempts {
		row, err := s.row(ctx, put.Key)
		if err == nil {
			err = may(row)
		}
		if err != nil {
			s.discard(ctx, file)
			return err
		}
		missing := store.IfExists
		if dots := births(row); len(dots) > 0 && slices.Equal(dots, before) {
			missing = store.Always
		} else {
			before = dots
		}
		w := store.Write{Serial: true, Mutations: append(slices.Clone(rest), put)}
		if !row.Exists() {
			w.Mutations[len(rest)].If = store.IfAbsent
		}
		former, err := referred(put.Key.Family, row)
		if err != nil {
			return err
		}
		if faulty(leaveFormerContent) {
			former = nil
		}
		for _, id := range former {
			m := files.Remove(id)
			m.If = missing
			w.Mutations = append(w.Mutations, m)
		}
		_, err = s.cfg.Rows.Write(ctx, w)
		if errors.Is(err, store.ErrExists) || errors.Is(err, store.ErrNotFound) && missing == store.IfExists {
			continue
		}
		if err != nil {
			return fmt.Errorf("write %s: %w", put.Key, err)
		}
		return nil
	}
	s.discard(ctx, file)
	return fmt.Errorf("%w: %s changes all the time", store.ErrOverloaded, put.Key)
}

// discard removes a file that nothing refers to. If that fails, it goes after a day.
func (s *Service) discard(ctx context.Context, file string) {
	_, _ = s.cfg.Rows.Write(ctx, store.Write{Mutations: []store.Mutation{files.Remove(file)}})
}

// row returns a row, the zero Row if there is none.
func (s *Service) row(ctx context.Context, k store.Key) (crdt.Row, error) {
	row, err := s.rows.Get(ctx, k)
	if err != nil && !errors.Is(err, store.ErrNotFound) {
		return row, fmt.Errorf("read %s: %w", k, err)
	}
	return row, nil
}

func births(row crdt.Row) []causal.Dot {
	dots := make([]causal.Dot, len(row.Births))
	for i, b := range row.Births {
		dots[i] = b.Dot
	}
	return dots
}

// referred returns the files to which the births of a row refer: several if both sides of a
// network split put it.
func referred(f store.Family, row crdt.Row) ([]string, error) {
	ids := make([]string, len(row.Births))
	for i, b := range row.Births {
		var err error
		if ids[i], err = schema.FileIn(f, b); err != nil {
			return nil, err
		}
	}
	return ids, nil
}

func objectOf(key string, row crdt.Row) (*social.Object, error) {
	if !row.Exists() {
		return nil, nil
	}
	o, err := schema.DecodeObject(key, row)
	return &o, err
}

// present returns an object, or nil.
func (s *Service) present(ctx context.Context, b social.Bucket, key string) (*social.Object, error) {
	if len(key) > social.MaxObjectKey {
		return nil, nil
	}
	row, err := s.row(ctx, schema.Object(b.Owner, b.Name, key))
	if err != nil {
		return nil, err
	}
	return objectOf(key, row)
}

// Get describes an object, or returns ErrNoObject.
func (s *Service) Get(ctx context.Context, b social.Bucket, key string) (social.Object, error) {
	o, err := s.present(ctx, b, key)
	if err != nil {
		return social.Object{}, err
	}
	if o == nil {
		return social.Object{}, ErrNoObject
	}
	return *o, nil
}

// Open opens the content of an object. It returns ErrNoObject if the object has been replaced or
// deleted since it was described.
func (s *Service) Open(ctx context.Context, o social.Object) (*files.Reader, error) {
	r, err := s.cfg.Files.Open(ctx, o.File)
	if errors.Is(err, store.ErrNotFound) {
		return nil, ErrNoObject
	}
	return r, err
}

// SetTags replaces the tags of an object.
func (s *Service) SetTags(ctx context.Context, b social.Bucket, key string, tags map[string]string) error {
	_, err := s.cfg.Rows.Write(ctx, store.Write{Serial: true, Mutations: []store.Mutation{{
		Key: schema.Object(b.Owner, b.Name, key), Op: store.Update, If: store.IfExists,
		Fields: []store.FieldValue{{ID: schema.FieldObjectTags, Value: schema.EncodeTags(tags)}},
	}}})
	if errors.Is(err, store.ErrNotFound) {
		return ErrNoObject
	}
	if err != nil {
		return fmt.Errorf("tag object %.100q: %w", key, err)
	}
	return nil
}

// deletedAtOnce bounds the objects that one write deletes.
const deletedAtOnce = 50

// Delete deletes objects. Those that are not there are no error. Of one that is put at the same
// time, the new content may stay.
func (s *Service) Delete(ctx context.Context, b social.Bucket, keys ...string) error {
	slices.Sort(keys)
	keys = slices.DeleteFunc(slices.Compact(keys), func(k string) bool { return len(k) > social.MaxObjectKey })
	for some := range slices.Chunk(keys, deletedAtOnce) {
		if err := s.delete(ctx, b, some); err != nil {
			return err
		}
	}
	return nil
}

func (s *Service) delete(ctx context.Context, b social.Bucket, keys []string) error {
	at := make([]store.Key, len(keys))
	for i, key := range keys {
		at[i] = schema.Object(b.Owner, b.Name, key)
	}
	rows, err := s.rows.GetMany(ctx, at)
	if err != nil {
		return fmt.Errorf("read %d objects: %w", len(at), err)
	}
	var w store.Write
	for i, row := range rows {
		if !row.Exists() {
			continue
		}
		ids, err := referred(schema.FamilyObject, row)
		if err != nil {
			return err
		}
		w.Mutations = append(w.Mutations, store.Mutation{Key: at[i], Op: store.Remove, Ends: births(row)})
		for _, id := range ids {
			w.Mutations = append(w.Mutations, files.Remove(id))
		}
	}
	if len(w.Mutations) == 0 {
		return nil
	}
	if _, err := s.cfg.Rows.Write(ctx, w); err != nil {
		return fmt.Errorf("delete %d objects: %w", len(at), err)
	}
	return nil
}
