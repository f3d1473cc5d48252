package objects

import (
	"context"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/tasks"
	"grapevine/services/social"
	"grapevine/store"
)

// UploadLife is the maximum duration of a multipart upload. An upload that is neither completed nor
// aborted by then is deleted with its parts.
const UploadLife = 7 * 24 * time.Hour

// ExpireUploads returns the task that aborts uploads that take too long.
func ExpireUploads(rows store.Rows, now func() time.Time) tasks.Task {
	run := func(ctx context.Context, pass *tasks.Pass) error {
		return pass.Each(ctx, schema.FamilyUpload, func(e store.Entry) error {
			if now().Sub(social.TimeOf(schema.UploadIn(e.Key))) < UploadLife {
				return nil
			}
			_, err := rows.Write(ctx, store.Write{Serial: true, Mutations: []store.Mutation{{Key: e.Key, Op: store.Remove}}})
			return err
		})
	}
	return tasks.Task{
		Name: "expire_uploads", Scope: tasks.Partition, Period: time.Hour, Delay: time.Minute, Destroys: true, Run: run,
	}
}
