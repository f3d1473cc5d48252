package objects

import (
	"context"
	"crypto/md5" // for S3's ETag, not for security
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// Limits on multipart uploads, as in S3.
const (
	MaxParts    = 10_000
	MinPart     = 5 << 20 // minimum bytes of each part but the last
	maxUploads  = 10_000  // listed per bucket
	maxPartSums = 8 << 10 // bytes of part checksums stored with an object; listings read them too
	partsAtOnce = 500     // rows per scan
)

// Errors of Complete.
var (
	ErrPart      = social.InvalidField("parts", "include a part that was not uploaded or whose content differs")
	ErrOrder     = social.InvalidField("parts", "must be in ascending order, and not empty")
	ErrSmallPart = social.InvalidField("parts", "must each have at least %d bytes, except for the last", MinPart)
)

// Begin starts a multipart upload of o, and returns its id.
func (s *Service) Begin(ctx context.Context, b social.Bucket, o social.Object) (string, error) {
	ctx = strong(ctx)
	if err := checkKey(o.Key); err != nil {
		return "", err
	}
	slot, _ := social.SlotOf(b.Owner)
	o.Modified = s.cfg.Now()
	u := social.Upload{ID: social.NewID(slot, o.Modified), Object: o}
	_, err := s.cfg.Rows.Write(ctx, store.Write{Mutations: []store.Mutation{
		{Key: schema.Upload(b.Owner, b.Name, u.ID), Op: store.Put, Value: schema.EncodeUpload(u), Fields: schema.ObjectFields(o)},
	}})
	if err != nil {
		return "", fmt.Errorf("write upload: %w", err)
	}
	return u.ID, nil
}

// Upload returns an upload of an object, or ErrNoUpload.
func (s *Service) Upload(ctx context.Context, b social.Bucket, key, id string) (social.Upload, error) {
	ctx = strong(ctx)
	if _, ok := social.SlotOf(id); !ok {
		return social.Upload{}, ErrNoUpload
	}
	row, err := s.row(ctx, schema.Upload(b.Owner, b.Name, id))
	if err != nil {
		return social.Upload{}, err
	}
	if !row.Exists() {
		return social.Upload{}, ErrNoUpload
	}
	u, err := schema.DecodeUpload(id, row)
	if err == nil && u.Object.Key != key {
		err = ErrNoUpload
	}
	return u, err
}

// Uploads lists the uploads of a bucket that are neither complete nor aborted, at most 10,000,
// by key and then in the order in which they began.
func (s *Service) Uploads(ctx context.Context, b social.Bucket) ([]social.Upload, error) {
	ctx = strong(ctx)
	var all []social.Upload
	in := schema.Below(schema.Bucket(b.Owner, b.Name), schema.FamilyUpload, "", partsAtOnce)
	for len(all) < maxUploads {
		entries, err := s.cfg.Rows.Scan(ctx, in)
		if err != nil {
			return nil, fmt.Errorf("read uploads of %s: %w", b.Name, err)
		}
		for _, e := range entries {
			u, err := schema.DecodeUpload(e.Key.Sort[len(in.Prefix):], e.Row)
			if err != nil {
				return nil, err
			}
			all = append(all, u)
		}
		if len(entries) < in.Limit {
			break
		}
		in.After = entries[len(entries)-1].Key.Sort
	}
	slices.SortStableFunc(all, func(a, b social.Upload) int { return strings.Compare(a.Object.Key, b.Object.Key) })
	return all, nil
}

// PutPart stores a part of an upload, replacing any part with the same number. See Put.
func (s *Service) PutPart(ctx context.Context, b social.Bucket, u social.Upload, number int, r io.Reader, limit int64, checksum func() social.Checksum) (social.Part, error) {
	ctx = strong(ctx)
	f, rest, err := s.cfg.Files.CreateFor(ctx, b.Owner, r, limit)
	if err != nil {
		return social.Part{}, err
	}
	p := social.Part{Number: number, File: f.ID, Size: f.Size, ETag: hex.EncodeToString(f.MD5), Modified: s.cfg.Now().UTC(), Checksum: checksum()}
	put := store.Mutation{Key: schema.UploadPart(b.Owner, b.Name, u.ID, number), Op: store.Put, Value: schema.EncodePart(p)}
	return p, s.replace(ctx, b, put, f.ID, func(crdt.Row) error { return nil }, rest)
}

// Parts lists the parts of an upload with numbers above after.
func (s *Service) Parts(ctx context.Context, b social.Bucket, u social.Upload, after, limit int) ([]social.Part, error) {
	ctx = strong(ctx)
	var all []social.Part
	in := schema.Below(schema.Upload(b.Owner, b.Name, u.ID), schema.FamilyUploadPart, "", 0)
	if after > 0 {
		in.After = schema.UploadPart(b.Owner, b.Name, u.ID, after).Sort
	}
	for len(all) < limit {
		in.Limit = min(partsAtOnce, limit-len(all))
		entries, err := s.cfg.Rows.Scan(ctx, in)
		if err != nil {
			return nil, fmt.Errorf("read parts of upload %s: %w", u.ID, err)
		}
		for _, e := range entries {
			number, err := strconv.Atoi(e.Key.Sort[len(in.Prefix):])
			if err != nil {
				return nil, fmt.Errorf("parts of upload %s: %w: %w", u.ID, schema.ErrMalformed, err)
			}
			p, err := schema.DecodePart(number, e.Row)
			if err != nil {
				return nil, err
			}
			all = append(all, p)
		}
		if len(entries) < in.Limit {
			break
		}
		in.After = entries[len(entries)-1].Key.Sort
	}
	return all, nil
}

// Complete creates an object from the named parts, which need only numbers, ETags and optionally
// checksums. The other parts are deleted. sum computes the object's checksum from those of its
// parts, with the algorithm requested when the upload began. Repeating the call returns the object,
// as long as it exists.
func (s *Service) Complete(ctx context.Context, b social.Bucket, key, id string, named []social.Part, sum func(kind string, parts []social.Part) (social.Checksum, error), condition Condition) (social.Object, error) {
	ctx = strong(ctx)
	etag, err := multipartETag(named)
	if err != nil {
		return social.Object{}, err
	}
	u, err := s.Upload(ctx, b, key, id)
	if errors.Is(err, ErrNoUpload) {
		if o, again := s.Get(ctx, b, key); again == nil && o.ETag == etag {
			return o, nil
		} else if again != nil && !errors.Is(again, ErrNoObject) {
			return o, again
		}
	}
	if err != nil {
		return social.Object{}, err
	}
	parts, err := s.chosen(ctx, b, u, named)
	if err != nil {
		return social.Object{}, err
	}
	o := u.Object
	o.ETag, o.Parts = etag, make([]int64, len(parts))
	ids := make([]string, len(parts))
	for i, p := range parts {
		o.Parts[i], ids[i] = p.Size, p.File
	}
	if o.Checksum, err = sum(o.Checksum.Type, parts); err != nil {
		return o, err
	}
	if o.Checksum.Type == "COMPOSITE" && len(parts)*len(parts[0].Checksum.Value) <= maxPartSums {
		for _, p := range parts {
			o.PartSums = append(o.PartSums, p.Checksum.Value)
		}
	}
	f, rest, err := s.cfg.Files.Join(ctx, b.Owner, ids)
	if err != nil {
		return o, err
	}
	return s.commit(ctx, b, o, f, condition, append(rest, store.Mutation{Key: schema.Upload(b.Owner, b.Name, id), Op: store.Remove}))
}

// chosen returns the uploaded parts that are named.
func (s *Service) chosen(ctx context.Context, b social.Bucket, u social.Upload, named []social.Part) ([]social.Part, error) {
	there, err := s.Parts(ctx, b, u, 0, MaxParts)
	if err != nil {
		return nil, err
	}
	parts := make([]social.Part, len(named))
	for i, n := range named {
		at, found := slices.BinarySearchFunc(there, n.Number, func(p social.Part, number int) int { return p.Number - number })
		if !found || there[at].ETag != n.ETag {
			return nil, ErrPart
		}
		if sum := there[at].Checksum; n.Checksum.Value != "" && (n.Checksum.Algorithm != sum.Algorithm || n.Checksum.Value != sum.Value) {
			return nil, ErrPart
		}
		if parts[i] = there[at]; i < len(named)-1 && parts[i].Size < MinPart {
			return nil, ErrSmallPart
		}
	}
	return parts, nil
}

// multipartETag returns the ETag of an object made of parts.
func multipartETag(named []social.Part) (string, error) {
	sum := md5.New()
	for i, p := range named {
		if i > 0 && p.Number <= named[i-1].Number {
			return "", ErrOrder
		}
		one, err := hex.DecodeString(p.ETag)
		if err != nil {
			return "", ErrPart
		}
		sum.Write(one)
	}
	if len(named) == 0 {
		return "", ErrOrder
	}
	return fmt.Sprintf("%x-%d", sum.Sum(nil), len(named)), nil
}

// Abort aborts an upload and deletes its parts.
func (s *Service) Abort(ctx context.Context, b social.Bucket, u social.Upload) error {
	ctx = strong(ctx)
	_, err := s.cfg.Rows.Write(ctx, store.Write{Serial: true, Mutations: []store.Mutation{
		{Key: schema.Upload(b.Owner, b.Name, u.ID), Op: store.Remove},
	}})
	if err != nil {
		return fmt.Errorf("abort upload %s: %w", u.ID, err)
	}
	return nil
}
