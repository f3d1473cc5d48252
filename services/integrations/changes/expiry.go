package changes

import (
	"context"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/tasks"
	"grapevine/store"
)

// markLife is how long a schema.NeverPublic row is kept: much longer than the day for which
// change logs keep the deletion.
const markLife = 7 * 24 * time.Hour

// ExpireMarks returns the task that removes old schema.NeverPublic rows.
func (s *Service) ExpireMarks() tasks.Task {
	run := func(ctx context.Context, pass *tasks.Pass) error {
		return pass.Each(ctx, schema.FamilyNeverPublic, func(e store.Entry) error {
			if s.cfg.Now().Sub(since(e.Row)) <= markLife {
				return nil
			}
			_, err := s.cfg.Rows.Write(ctx, store.Write{Mutations: []store.Mutation{{Key: e.Key, Op: store.Remove}}})
			return err
		})
	}
	return tasks.Task{
		Name: "expire_deletion_markers", Scope: tasks.Partition, Period: 6 * time.Hour, Delay: time.Minute, Destroys: true,
		Run: run,
	}
}
