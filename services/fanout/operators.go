package fanout

import (
	"context"
	"slices"
	"sync"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// operatorsTime is how old the operators' webhooks may be on a node that does not own their
// partition. Others learn of a change from their log.
const operatorsTime = time.Second

// operators remembers the operators' webhooks, since every post and notification is
// compared with them.
type operators struct {
	rows store.Rows

	mu      sync.Mutex
	hooks   []schema.Hook
	until   time.Time // when they are to be read again
	changes int       // that were noted
}

// known returns the enabled webhooks. While they cannot be read, the last known ones count.
func (o *operators) known(ctx context.Context) []schema.Hook {
	now := time.Now()
	o.mu.Lock()
	hooks, changes, fresh := o.hooks, o.changes, now.Before(o.until)
	o.mu.Unlock()
	if fresh {
		return hooks
	}
	found, err := hooksOf(ctx, o.rows, social.Operators)
	if err != nil {
		found = hooks
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.changes == changes {
		o.hooks, o.until = found, now.Add(operatorsTime)
	}
	return found
}

// note makes known read the webhooks again if a change concerns them.
func (o *operators) note(c store.Change) {
	if slices.ContainsFunc(c.Keys, func(k store.Key) bool {
		return k.Family == schema.FamilyWebhook && schema.Account(k) == social.Operators
	}) {
		o.mu.Lock()
		o.until = time.Time{}
		o.changes++
		o.mu.Unlock()
	}
}
