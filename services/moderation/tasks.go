package moderation

import (
	"context"
	"time"

	"grapevine/services/platform/tasks"
)

// Tasks returns the periodic work of moderation. See also Timers.
func (s *Service) Tasks() []tasks.Task {
	afterUpgrade := func(name string, run func(context.Context) error) tasks.Task {
		const pause = 5 * time.Second
		return tasks.Task{Name: name, Scope: tasks.Node, Period: pause, Delay: pause, Retry: pause, Run: tasks.Once(run)}
	}
	return []tasks.Task{
		s.retention(),
		{
			Name: "check_block_lists", Scope: tasks.Cluster, Period: time.Minute, Delay: time.Minute, Takes: time.Hour,
			Run: tasks.Plain(s.checkBlocklists),
		},
		{
			Name: "close_unattended_sign_up", Scope: tasks.Cluster, Period: 10 * time.Minute, Delay: time.Minute,
			Destroys: true, Run: tasks.Plain(s.closeIfUnattended),
		},
		afterUpgrade("recount_sanctioned", s.Recount),
		afterUpgrade("list_staff", s.ListStaff),
		afterUpgrade("block_suspended_mailboxes", s.blockSuspendedMailboxes),
	}
}
