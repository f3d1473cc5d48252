package timeline

// Releases up to rules version 4 stored home timelines. This file removes those rows.

import (
	"context"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/sweep"
	"grapevine/store"
)

// RemoveStoredHomes returns the task that removes the rows of stored home timelines.
func RemoveStoredHomes(rows store.Rows) sweep.Task {
	return sweep.Task{Name: "stored home timelines", Delay: time.Minute, Families: schema.IsStoredHome, Fix: func(ctx context.Context, page []store.Entry) (int, error) {
		var w store.Write
		for _, e := range page {
			w.Mutations = append(w.Mutations, store.Mutation{Key: e.Key, Op: store.Remove})
		}
		_, err := rows.Write(ctx, w)
		return len(page), err
	}}
}
