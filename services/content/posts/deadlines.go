package posts

import (
	"context"
	"errors"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/tasks"
	"grapevine/store"
	"grapevine/store/watermark"
)

const (
	deadlineInterval = time.Second
	deadlineGrace    = 10 * time.Second // time allowed for the leader, after which any owner closes a poll
)

// ClosePolls returns the task that removes the deadline rows of polls that have ended. Fan-out then notifies their
// authors and voters.
func (s *Service) ClosePolls() tasks.Task {
	var ending *watermark.Span // the notifications of a poll are dated by its end
	run := func(ctx context.Context, pass *tasks.Pass) error {
		oneEndsSoon := false
		hasEnded := func(deadline store.Entry) bool {
			left := schema.Deadline(deadline.Key).Sub(s.now())
			oneEndsSoon = left > 0 && left <= deadlineInterval
			return left <= 0
		}
		err := pass.EachDue(ctx, schema.FamilyPollDeadline, hasEnded, func(e store.Entry) error {
			if s.now().Sub(schema.Deadline(e.Key)) < deadlineGrace && !pass.Leads(e.Key.Slot) {
				return nil
			}
			return s.removeDeadline(ctx, e.Key)
		})
		ending.End()
		if ending = nil; oneEndsSoon {
			ending = s.watermarks.Begin(watermark.Closing)
		}
		return err
	}
	return tasks.Task{
		Name: "close_polls", Scope: tasks.Node, Period: deadlineInterval, Retry: deadlineInterval, Destroys: true, Run: run,
	}
}

func (s *Service) removeDeadline(ctx context.Context, deadline store.Key) error {
	removal := store.Mutation{Key: deadline, Op: store.Remove, If: store.IfExists}
	_, err := s.rows.Write(ctx, store.Write{Mutations: []store.Mutation{removal}})
	if errors.Is(err, store.ErrNotFound) { // another owner was faster
		return nil
	}
	return err
}
