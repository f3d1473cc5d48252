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

// UploadLife is how long an upload in parts may take. One that is neither complete nor aborted by
// then ends, and its parts go.
const UploadLife = 7 * 24 * time.Hour

// expireEvery is the time between two searches for such uploads.
const expireEvery = time.Hour

// Expiry ends uploads that take too long. All fields but Now are required.
type Expiry struct {
	Rows store.Rows
	// Held reads rows of an indexed family as they are on this node.
	Held func(store.IndexRange) ([]store.Entry, error)
	// Leads reports whether this node is the first reachable owner of a slot's partition and has
	// caught up with it.
	Leads func(store.Slot) bool
	Log   *slog.Logger
	Now   func() time.Time // nil means time.Now
}

// Run searches once an hour, until ctx ends.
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
