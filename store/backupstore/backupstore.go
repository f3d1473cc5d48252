// Package backupstore implements archive.Storage for directories and for buckets in S3-compatible object
// stores.
package backupstore

import (
	"grapevine/store/archive"
)

// Open returns the storage at a location, without accessing it yet. spool is the directory in which
// one partition at a time is buffered before upload, if necessary; "" means the default temporary
// directory.
func Open(at archive.Location, spool string) (archive.Storage, error) {
	if at.Bucket == "" {
		return directory(at.Dir), nil
	}
	return newBucket(at, spool)
}
