package timeline

// Releases up to rules version 4 stored home timelines. This file removes those rows.

import (
	"context"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/tasks"
	"grapevine/store"
)

// RemoveStoredHomes returns the task that removes the rows of stored home timelines, which nothing reads.
func RemoveStoredHomes(rows store.Rows) tasks.Task {
	task := tasks.Sweep("remove_stored_homes", schema.IsStoredHome, func(ctx context.Context, page []store.Entry) error {
		var w store.Write
		for _, e := range page {
			w.Mutations = append(w.Mutations, store.Mutation{Key: e.Key, Op: store.Remove})
		}
		_, err := rows.Write(ctx, w)
		return err
	})
	task.Delay = time.Minute
	return task
}
