// Package objects is an object store: buckets of accounts, with objects in them that refer to
// files. All of an account's lies in its slot, so that an object changes in one write with the
// files that it had and has, and a list is one ordered scan. node/front/s3 serves it.
package objects

import (
	"context"
	"time"

	"grapevine/crdt"
	"grapevine/services/platform/files"
	"grapevine/services/platform/schema"
	"grapevine/store"
)

// Directory finds users.
type Directory interface {
	// Resolve returns the id of the user of a ref, an id or @name, or NotFound.
	Resolve(ctx context.Context, ref string) (string, error)
}

// Config is what the service needs. All but Now is required.
type Config struct {
	Rows  store.Rows
	Users Directory
	Files *files.Service
	// Key is the key from which the secrets of access keys are derived.
	Key []byte
	// Now is the wall clock. Nil means time.Now.
	Now func() time.Time
}

// Service keeps objects. It is safe for concurrent use.
type Service struct {
	cfg  Config
	rows newest
}

// New returns the service.
func New(cfg Config) *Service {
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	return &Service{cfg, newest{cfg.Rows}}
}

// newest reads what a majority of the owners knows, since clients of an object store expect to
// see at once, on any node, what another client wrote. Without a majority, the answer is that
// of the owners in reach.
type newest struct{ store.Rows }

// Get implements store.Rows.
func (n newest) Get(ctx context.Context, k store.Key) (crdt.Row, error) {
	return schema.Latest(ctx, func(ctx context.Context) (crdt.Row, error) { return n.Rows.Get(ctx, k) })
}

// GetMany implements store.Rows.
func (n newest) GetMany(ctx context.Context, ks []store.Key) ([]crdt.Row, error) {
	return schema.Latest(ctx, func(ctx context.Context) ([]crdt.Row, error) { return n.Rows.GetMany(ctx, ks) })
}

// Scan implements store.Rows.
func (n newest) Scan(ctx context.Context, r store.Range) ([]store.Entry, error) {
	return schema.Latest(ctx, func(ctx context.Context) ([]store.Entry, error) { return n.Rows.Scan(ctx, r) })
}
