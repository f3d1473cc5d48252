package schema

import (
	"fmt"
	"strings"
	"time"

	"github.com/zeebo/xxh3"

	"grapevine/crdt"
	"grapevine/services/social"
	"grapevine/store"
)

// The versions of the records of the object store.
const (
	objectVersion    = 1
	partVersion      = 1
	accessKeyVersion = 1
)

// objectRecord is the birth value of an object's row, and of an upload's.
type objectRecord struct {
	_        struct{} `cbor:",toarray"`
	Version  uint8
	Key      string // of an upload's object; empty where the row's key has it
	File     string
	Size     int64
	ETag     string
	Modified int64 // in milliseconds since 1970
	Headers  map[string]string
	Metadata map[string]string
	Tags     map[string]string
	Checksum social.Checksum
	Parts    []int64
}

type partRecord struct {
	_        struct{} `cbor:",toarray"`
	Version  uint8
	File     string
	Size     int64
	ETag     string
	Modified int64
	Checksum social.Checksum
}

type accessKeyRecord struct {
	_           struct{} `cbor:",toarray"`
	Version     uint8
	Description string
	Created     int64
}

// AccessKey is the key of a credential that lets programs act for a user.
func AccessKey(user, key string) store.Key { return pair(FamilyAccessKey, user, key) }

// BucketName is the key of the claim to the name of a bucket.
func BucketName(name string) store.Key {
	return store.Key{Slot: store.Slot(xxh3.HashString("bucket\x00" + name)), Family: FamilyBucketName, Sort: name}
}

// Bucket is the key of a bucket by the name with which owner created it.
func Bucket(owner, name string) store.Key { return pair(FamilyBucket, owner, name) }

// Object is the key of an object.
func Object(owner, bucket, key string) store.Key {
	return pair(FamilyObject, owner, bucket+separator+key)
}

// Objects selects up to limit objects whose keys begin with prefix, in the order of their keys.
// After, when not empty, is a key, or any other string that begins with prefix.
func Objects(owner, bucket, prefix, after string, limit int) store.Range {
	at := Object(owner, bucket, prefix)
	r := store.Range{Slot: at.Slot, Family: at.Family, Prefix: at.Sort, Limit: limit}
	if after != "" {
		r.After = Object(owner, bucket, after).Sort
	}
	return r
}

// ObjectKey returns the part of an object's row key that clients know.
func ObjectKey(owner, bucket string, k store.Key) string { return k.Sort[len(owner)+len(bucket)+2:] }

// Upload is the key of a multipart upload.
func Upload(owner, bucket, upload string) store.Key {
	return pair(FamilyUpload, owner, bucket+separator+upload)
}

// UploadIn returns the upload id in a key.
func UploadIn(k store.Key) string {
	return k.Sort[strings.LastIndex(k.Sort, separator)+len(separator):]
}

// UploadPart is the key of a part of an upload.
func UploadPart(owner, bucket, upload string, number int) store.Key {
	return pair(FamilyUploadPart, owner, bucket+separator+upload+separator+fmt.Sprintf("%05d", number))
}

// EncodeObject returns the birth value of an object's row. The object's key is part of the row's
// key.
func EncodeObject(o social.Object) []byte {
	o.Key = ""
	return encodeObject(o)
}

func encodeObject(o social.Object) []byte {
	return encode(objectRecord{
		Version: objectVersion, Key: o.Key, File: o.File, Size: o.Size, ETag: o.ETag, Modified: o.Modified.UnixMilli(),
		Headers: o.Headers, Metadata: o.Metadata, Tags: o.Tags, Checksum: o.Checksum, Parts: o.Parts,
	})
}

// ObjectFields returns the fields that are put together with the row of an object or an upload.
func ObjectFields(o social.Object) (fields []store.FieldValue) {
	if o.Public {
		fields = append(fields, Flag(FieldObjectPublic, true))
	}
	if len(o.PartSums) > 0 {
		fields = append(fields, Text(FieldObjectPartSums, strings.Join(o.PartSums, " ")))
	}
	return fields
}

// DecodeObject reads the row of an object.
func DecodeObject(key string, row crdt.Row) (social.Object, error) {
	value, err := birthValue(row)
	if err != nil {
		return social.Object{}, err
	}
	o, err := decodeObject(value)
	if err != nil {
		return o, fmt.Errorf("object %.100q: %w", key, err)
	}
	o.Key, o.Public = key, IsSet(row, FieldObjectPublic)
	if f, ok := row.Field(FieldObjectPartSums); ok {
		o.PartSums = strings.Fields(string(f.Value))
	}
	if f, ok := row.Field(FieldObjectTags); ok {
		o.Tags = nil // decoding would merge into the existing map
		if err := decoding.Unmarshal(f.Value, &o.Tags); err != nil {
			return o, fmt.Errorf("tags of object %.100q: %w: %w", key, ErrMalformed, err)
		}
	}
	return o, nil
}

func decodeObject(value []byte) (social.Object, error) {
	var r objectRecord
	if err := decode(value, &r, &r.Version, objectVersion); err != nil {
		return social.Object{}, err
	}
	return social.Object{
		Key: r.Key, File: r.File, Size: r.Size, ETag: r.ETag, Modified: time.UnixMilli(r.Modified).UTC(),
		Headers: r.Headers, Metadata: r.Metadata, Tags: r.Tags, Checksum: r.Checksum, Parts: r.Parts,
	}, nil
}

// EncodeTags returns the value of FieldObjectTags.
func EncodeTags(tags map[string]string) []byte { return encode(tags) }

// EncodeUpload returns the birth value of an upload's row. The id is in its key.
func EncodeUpload(u social.Upload) []byte { return encodeObject(u.Object) }

// DecodeUpload reads the row of an upload.
func DecodeUpload(id string, row crdt.Row) (social.Upload, error) {
	value, err := birthValue(row)
	if err != nil {
		return social.Upload{}, err
	}
	o, err := decodeObject(value)
	if err != nil {
		return social.Upload{}, fmt.Errorf("upload %s: %w", id, err)
	}
	o.Public = IsSet(row, FieldObjectPublic)
	return social.Upload{ID: id, Object: o}, nil
}

// EncodePart returns the birth value of the row of a part. The number is in its key.
func EncodePart(p social.Part) []byte {
	return encode(partRecord{Version: partVersion, File: p.File, Size: p.Size, ETag: p.ETag, Modified: p.Modified.UnixMilli(), Checksum: p.Checksum})
}

// DecodePart reads the row of a part of an upload.
func DecodePart(number int, row crdt.Row) (social.Part, error) {
	value, err := birthValue(row)
	if err != nil {
		return social.Part{}, err
	}
	return decodePart(number, value)
}

func decodePart(number int, value []byte) (social.Part, error) {
	var r partRecord
	if err := decode(value, &r, &r.Version, partVersion); err != nil {
		return social.Part{}, fmt.Errorf("part %d: %w", number, err)
	}
	return social.Part{Number: number, File: r.File, Size: r.Size, ETag: r.ETag, Modified: time.UnixMilli(r.Modified).UTC(), Checksum: r.Checksum}, nil
}

// FileIn returns the id of the file to which one birth of an object or of a part refers.
func FileIn(f store.Family, birth crdt.Birth) (string, error) {
	if f == FamilyUploadPart {
		p, err := decodePart(0, birth.Value)
		return p.File, err
	}
	o, err := decodeObject(birth.Value)
	return o.File, err
}

// EncodeAccessKey returns the birth value of an access key's row. The secret is never stored.
func EncodeAccessKey(k social.AccessKey) []byte {
	return encode(accessKeyRecord{Version: accessKeyVersion, Description: k.Description, Created: k.CreatedAt.UnixMilli()})
}

// DecodeAccessKey reads the row of an access key, without its secret.
func DecodeAccessKey(id string, row crdt.Row) (social.AccessKey, error) {
	value, err := birthValue(row)
	if err != nil {
		return social.AccessKey{}, err
	}
	var r accessKeyRecord
	if err := decode(value, &r, &r.Version, accessKeyVersion); err != nil {
		return social.AccessKey{}, fmt.Errorf("access key %s: %w", id, err)
	}
	return social.AccessKey{AccessKey: id, Description: r.Description, CreatedAt: time.UnixMilli(r.Created).UTC()}, nil
}

// DecodeBucket reads the row of a bucket.
func DecodeBucket(owner, name string, row crdt.Row) (social.Bucket, error) {
	b := social.Bucket{Owner: owner, Name: name, Public: IsSet(row, FieldBucketPublic), NoACLs: IsSet(row, FieldBucketNoACLs)}
	if first, ok := row.First(); ok {
		b.CreatedAt = first.Time.Time().UTC()
	}
	for id, to := range map[uint8]*[]byte{FieldBucketPolicy: &b.Policy, FieldBucketCORS: &b.CORS} {
		if f, ok := row.Field(id); ok && len(f.Value) > 0 {
			*to = f.Value
		}
	}
	if f, ok := row.Field(FieldBucketTags); ok && len(f.Value) > 0 {
		if err := decoding.Unmarshal(f.Value, &b.Tags); err != nil {
			return b, fmt.Errorf("tags of bucket %s: %w: %w", name, ErrMalformed, err)
		}
	}
	return b, nil
}
