package objects

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// UploadLife is the maximum duration of a multipart upload. An upload that is neither completed nor
// aborted by then is deleted with its parts.
const UploadLife = 7 * 24 * time.Hour

// expireEvery is the interval between scans for such uploads.
const expireEvery = time.Hour

// Expiry aborts uploads that take too long. All fields but Now are required.
type Expiry struct {
	Rows store.Rows
	// Held reads this node's rows of an indexed family.
	Held func(store.IndexRange) ([]store.Entry, error)
	// Leads reports whether this node is the first reachable owner of a slot's partition and has
	// caught up with it.
	Leads func(store.Slot) bool
	Log   *slog.Logger
	Now   func() time.Time // nil means time.Now
}

// Run scans once an hour, until ctx ends.
func (e *Expiry) Run(ctx context.Context) {
	if e.Now == nil {
		e.Now = time.Now
	}
	again := time.NewTicker(expireEvery)
	defer again.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-again.C:
		}
		if err := e.search(ctx); err != nil && ctx.Err() == nil {
			e.Log.Warn("could not remove expired uploads; will retry", "error", err)
		}
	}
}

func (e *Expiry) search(ctx context.Context) error {
	for after := ""; ; {
		entries, err := e.Held(store.IndexRange{Family: schema.FamilyUpload, After: after, Limit: partsAtOnce})
		if err != nil {
			return fmt.Errorf("read uploads: %w", err)
		}
		for _, entry := range entries {
			after = entry.Key.Sort
			if e.Now().Sub(social.TimeOf(schema.UploadIn(entry.Key))) < UploadLife || !e.Leads(entry.Key.Slot) {
				continue
			}
			_, err := e.Rows.Write(ctx, store.Write{Serial: true, Mutations: []store.Mutation{{Key: entry.Key, Op: store.Remove}}})
			if err != nil {
				return fmt.Errorf("abort an upload: %w", err)
			}
		}
		if len(entries) < partsAtOnce {
			return nil
		}
	}
}
