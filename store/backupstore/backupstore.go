// Package backupstore implements archive.Storage for directories and for buckets in S3-compatible object
// stores.
package backupstore

import (
	"grapevine/store/archive"
)

// Open returns the storage at a location, without accessing it yet.
func Open(at archive.Location) (archive.Storage, error) { return open(at, keys{}) }

// OpenWithKeys parses a location and opens it. Without keys, a bucket uses those of the environment.
func OpenWithKeys(location, keyID, key string) (archive.Storage, error) {
	at, err := archive.ParseLocation(location)
	if err != nil {
		return nil, err
	}
	return open(at, keys{keyID, key})
}

type keys struct{ id, secret string }

func open(at archive.Location, k keys) (archive.Storage, error) {
	if at.Bucket == "" {
		return directory(at.Dir), nil
	}
	return newBucket(at, k, nil)
}
