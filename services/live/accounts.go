package live

import (
	"slices"
	"sync"

	"grapevine/services/platform/schema"
	"grapevine/store"
)

// accounts holds the waiters of the streams of each account. It has a lock of its own, since
// it is used while rows are being applied.
type accounts struct {
	mu sync.Mutex
	of map[string][]*waiter
}

// add adds a waiter, unless the account has as many as it may. Visitors are not counted.
func (a *accounts) add(user string, w *waiter, most int) bool {
	if user == "" {
		return true
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if len(a.of[user]) >= most {
		return false
	}
	if a.of == nil {
		a.of = map[string][]*waiter{}
	}
	a.of[user] = append(a.of[user], w)
	return true
}

func (a *accounts) remove(user string, w *waiter) {
	if user == "" {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.of[user] = slices.DeleteFunc(a.of[user], func(other *waiter) bool { return other == w })
	if len(a.of[user]) == 0 {
		delete(a.of, user)
	}
}

// Doubt makes the streams of an account return from Next, so that their tokens are checked. They
// also read its followed hashtags and list members again.
func (s *Service) Doubt(user string) {
	a := &s.hub.accounts
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, w := range a.of[user] {
		w.doubted.Store(true)
		tell(w.woken)
	}
}

// Invalidate is a store.Invalidator. It doubts the accounts whose log-ins have changed.
func (s *Service) Invalidate(keys []store.Key) {
	for _, k := range keys {
		if k.Family == schema.FamilyRevoked || k.Family == schema.FamilyCredential {
			s.Doubt(schema.Account(k))
		}
	}
}
