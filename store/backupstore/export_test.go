package backupstore

import (
	"net/http"

	"grapevine/store/archive"
)

// OpenThrough returns a bucket that needs no network.
func OpenThrough(at archive.Location, transport http.RoundTripper) (archive.Storage, error) {
	return newBucket(at, keys{}, transport)
}

var PartSize = partSize
