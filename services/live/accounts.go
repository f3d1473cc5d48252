package live

import (
	"slices"
	"sync"

	"grapevine/services/platform/schema"
	"grapevine/store"
)

// accounts holds the waiters of each account's streams. It has its own lock, since it is used while
// rows are being applied.
type accounts struct {
	mu sync.Mutex
	of map[string][]*waiter
}

// add adds a waiter, unless the account has reached the limit. Visitors are not counted.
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

// Recheck makes an account's streams return from Next, so that their tokens are checked again. They
// also reload the account's followed hashtags, list members and concise timelines.
func (s *Service) Recheck(user string) {
	a := &s.hub.accounts
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, w := range a.of[user] {
		w.recheck.Store(true)
		signal(w.woken)
	}
}

// Invalidate is a store.Invalidator. It calls Recheck for accounts whose logins have changed, or what
// their timelines select.
func (s *Service) Invalidate(keys []store.Key) {
	for _, k := range keys {
		switch k.Family {
		case schema.FamilyRevoked, schema.FamilyCredential,
			schema.FamilyFollowing, schema.FamilyFollowedTag, schema.FamilyBlock, schema.FamilyBlockedBy, schema.FamilyMute, schema.FamilyList, schema.FamilyListMember,
			schema.FamilyHiddenReposts, schema.FamilyFollowedLanguages:
			s.Recheck(schema.Account(k))
		}
	}
}
