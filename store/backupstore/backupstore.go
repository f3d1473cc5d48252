// Package backupstore implements archive.Storage for directories and for buckets in S3-compatible object
// stores.
package backupstore

import (
	"grapevine/store/archive"
)

// Open returns the storage at a location, without accessing it yet.
func Open(at archive.Location) (archive.Storage, error) {
	if at.Bucket == "" {
		return directory(at.Dir), nil
	}
	return newBucket(at, nil)
}
