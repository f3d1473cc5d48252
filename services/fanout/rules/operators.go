package rules

import (
	"context"
	"slices"
	"sync"
	"time"

	"grapevine/services/platform/lookup"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// operatorsTTL is how stale the operators' webhooks may be on a node that does not own their
// partition. Owners see changes in their log.
const operatorsTTL = time.Second

// operators caches the operators' webhooks, since every post and notification is matched against
// them.
type operators struct {
	rows store.Rows

	mu      sync.Mutex
	hooks   []schema.Hook
	err     error     // store.ErrUnavailable until they have been read once
	until   time.Time // when the cache expires
	changes int       // number of invalidations
}

// known returns the enabled webhooks. If they cannot be read, it returns the last known ones, or
// store.ErrUnavailable if this node has never read them.
func (o *operators) known(ctx context.Context) ([]schema.Hook, error) {
	now := time.Now()
	o.mu.Lock()
	hooks, err, changes, fresh := o.hooks, o.err, o.changes, now.Before(o.until)
	o.mu.Unlock()
	if fresh {
		return hooks, err
	}
	if found, failed := lookup.Webhooks(ctx, o.rows, social.Operators); failed == nil {
		hooks, err = found, nil
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.changes == changes {
		o.hooks, o.err, o.until = hooks, err, now.Add(operatorsTTL)
	}
	return hooks, err
}

// note invalidates the cache if a change affects the operators' webhooks.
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
