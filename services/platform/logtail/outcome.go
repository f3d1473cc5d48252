package logtail

import (
	"context"
	"sync/atomic"
	"time"

	"grapevine/services/platform/tasks"
)

// Outcome is the result of a Reader's last round. It is safe for concurrent use.
type Outcome struct {
	failure atomic.Pointer[error]
	changed chan struct{}
}

// NewOutcome returns an Outcome, and a task that fails for as long as its Reader does.
func NewOutcome(task string) (*Outcome, tasks.Task) {
	o := &Outcome{changed: make(chan struct{}, 1)}
	return o, tasks.Task{
		Name: task, Scope: tasks.Node, Period: time.Minute, Wake: tasks.On(o.changed), Run: tasks.Plain(o.check),
	}
}

func (o *Outcome) check(context.Context) error {
	if err := o.failure.Load(); err != nil {
		return *err
	}
	return nil
}

// record sets the result. A nil Outcome ignores it.
func (o *Outcome) record(err error) {
	if o == nil {
		return
	}
	var failure *error
	if err != nil {
		failure = new(err)
	}
	if hadFailed := o.failure.Swap(failure) != nil; hadFailed != (err != nil) {
		select {
		case o.changed <- struct{}{}:
		default:
		}
	}
}
