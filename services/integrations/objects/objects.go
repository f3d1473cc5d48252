// Package objects is an object store. Accounts own buckets of objects, which refer to files. All of
// an account's buckets and objects are stored in its slot, so an object changes atomically with its
// old and new files, and a listing is one ordered scan. node/front/s3 serves it.
package objects

import (
	"context"
	"time"

	"grapevine/services/platform/files"
	"grapevine/services/platform/secrets"
	"grapevine/store"
	"grapevine/store/fault"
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
//
// Buckets and objects are strongly consistent, as S3's clients assume. Without a majority of their owners, a method
// fails with store.ErrUnavailable and has changed nothing.
type Service struct {
	cfg Config
}

// New returns the service.
func New(cfg Config) *Service {
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	return &Service{cfg}
}

// strong returns the context of a method's reads and writes. Its lease keeps a write that is delayed on its way to
// the coordinator from being made after the method has failed.
func strong(ctx context.Context) context.Context {
	asked := store.RequestOf(ctx)
	if asked.IsStrong() || fault.SkipMajority.IsOn() {
		return ctx
	}
	request := &store.Request{Consistency: store.Strong, ID: asked.Name()}
	if asked != nil {
		request.Durability = asked.Durability
	}
	if store.LeaseOf(ctx) == nil {
		ctx = store.WithLease(ctx, func(context.Context, time.Duration) (time.Time, error) { return time.Time{}, nil })
	}
	return store.WithRequest(ctx, request)
}
