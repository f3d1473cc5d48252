package backupstore

import (
	"cmp"
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"github.com/minio/minio-go/v7"
)

// In a bucket with versions, a plain deletion is never refused and frees nothing: it hides the object behind a delete
// marker. So objects are removed by version. Under Object Lock, markers are also ignored, whoever has set them.

// lockState says whether a bucket has Object Lock.
type lockState int32

const (
	notAsked lockState = iota
	locked             // and its versions can be listed
	unlocked
	unknown // the store or the credentials do not say
)

// lockState asks the store the first time. It also fails without credentials.
func (b *bucket) lockState(ctx context.Context) (lockState, error) {
	if err := b.checkCredentials(); err != nil || lockState(b.lock.Load()) != notAsked {
		return lockState(b.lock.Load()), err
	}
	var enabled string
	err := b.retry(ctx, func() (err error) {
		enabled, _, _, _, err = b.api.GetObjectLockConfig(ctx, b.at.Bucket)
		if errors.As(err, new(xml.UnmarshalError)) { // a store that does not know the request lists the bucket
			return nil
		}
		return err
	})
	if enabled == "Enabled" {
		_, err = b.objects(ctx, "grapevine-", true)
	}
	state := unknown
	switch reply := minio.ToErrorResponse(err); {
	case err == nil && enabled == "Enabled":
		state = locked
	case err == nil, reply.Code == "ObjectLockConfigurationNotFoundError":
		state = unlocked
	case !isRefusal(err), reply.Code == minio.NoSuchBucket:
		return notAsked, b.wrapError(err)
	}
	b.lock.Store(int32(state))
	return state, nil
}

// isRefusal accepts any lasting error, since stores differ in how they report a lock.
func isRefusal(err error) bool {
	reply := minio.ToErrorResponse(err)
	return reply.StatusCode != 0 && !temporary(reply)
}

func isAbsent(err error) bool {
	code := minio.ToErrorResponse(err).Code
	return code == minio.NoSuchKey || code == minio.NoSuchVersion
}

// versions returns the versions and delete markers of a file, the newest first.
func (b *bucket) versions(ctx context.Context, name string) ([]minio.ObjectInfo, error) {
	all, err := b.objects(ctx, name, true)
	return slices.DeleteFunc(all, func(o minio.ObjectInfo) bool { return o.Key != b.key(name) }), err
}

// hiddenVersion returns the version of a file that Object Lock keeps behind a delete marker, or fs.ErrNotExist.
func (b *bucket) hiddenVersion(ctx context.Context, name string) (string, error) {
	if lock, err := b.lockState(ctx); lock != locked {
		return "", cmp.Or(err, fs.ErrNotExist)
	}
	all, err := b.versions(ctx, name)
	for _, o := range all {
		if !o.IsDeleteMarker {
			return o.VersionID, nil
		}
	}
	return "", cmp.Or(err, fs.ErrNotExist)
}

// Remove implements archive.Storage.
func (b *bucket) Remove(ctx context.Context, name string) error {
	lock, err := b.lockState(ctx)
	if err != nil {
		return err
	}
	if lock == locked {
		err = b.removeListed(ctx, name)
	} else if err = b.removeVisible(ctx, name); isRefusal(err) && lock == unlocked {
		err = b.removeVersion(ctx, name, "") // the operator leaves old versions to a lifecycle rule
	}
	if isRefusal(err) {
		err = fmt.Errorf("removing %s: %w: %w", name, fs.ErrPermission, err)
	}
	return b.wrapError(err)
}

func (b *bucket) removeListed(ctx context.Context, name string) error {
	all, err := b.versions(ctx, name)
	for i := len(all) - 1; i >= 0 && err == nil; i-- {
		err = b.removeVersion(ctx, name, all[i].VersionID)
	}
	return err
}

// maxVersions is the number of versions that one removal handles. A file has several only if its upload was repeated.
const maxVersions = 64

// removeVisible needs no permission to list versions.
func (b *bucket) removeVisible(ctx context.Context, name string) error {
	for range maxVersions {
		var info minio.ObjectInfo
		err := b.retry(ctx, func() (err error) {
			info, err = b.api.StatObject(ctx, b.at.Bucket, b.key(name), minio.StatObjectOptions{})
			return err
		})
		if isAbsent(err) {
			return nil
		}
		if err == nil {
			err = b.removeVersion(ctx, name, info.VersionID)
		}
		if err != nil || info.VersionID == "" {
			return err
		}
	}
	return fmt.Errorf("%s has more than %d versions", name, maxVersions)
}

func (b *bucket) removeVersion(ctx context.Context, name, version string) error {
	err := b.retry(ctx, func() error {
		return b.api.RemoveObject(ctx, b.at.Bucket, b.key(name), minio.RemoveObjectOptions{VersionID: version})
	})
	if isAbsent(err) {
		return nil
	}
	return err
}
