// Package objects is an object store. Accounts own buckets of objects, which refer to files. All of
// an account's buckets and objects are stored in its slot, so an object changes atomically with its
// old and new files, and a listing is one ordered scan. node/front/s3 serves it.
package objects

import (
	"context"
	"time"

	"grapevine/services/platform/consistency"
	"grapevine/services/platform/files"
	"grapevine/services/platform/secrets"
	"grapevine/store"
)

// Directory finds users.
type Directory interface {
	// Resolve returns the id of the user of a ref, an id or @name, or NotFound.
	Resolve(ctx context.Context, ref string) (string, error)
}

// Config holds the dependencies of a Service. All but Now are required.
type Config struct {
	Rows  store.Rows
	Users Directory
	Files *files.Service
	// Secrets is what the secrets of access keys are derived from.
	Secrets *secrets.Keyring
	// Now is the wall clock. Nil means time.Now.
	Now func() time.Time
}

// Service stores objects. It is safe for concurrent use.
type Service struct {
	cfg  Config
	rows consistency.Reader // S3 clients expect to see each other's writes at once, on any node
}

// New returns the service.
func New(cfg Config) *Service {
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	return &Service{cfg, consistency.LatestOf(cfg.Rows)}
}
