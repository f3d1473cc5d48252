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
	mu       sync.Mutex
	of       map[string][]*waiter
	visitors map[*waiter]struct{}
}

// add adds a waiter, unless the account has reached the limit. Visitors have no limit.
func (a *accounts) add(user string, w *waiter, most int) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.of == nil {
		a.of, a.visitors = map[string][]*waiter{}, map[*waiter]struct{}{}
	}
	if user == "" {
		a.visitors[w] = struct{}{}
		return true
	}
	if len(a.of[user]) >= most {
		return false
	}
	a.of[user] = append(a.of[user], w)
	return true
}

func (a *accounts) remove(user string, w *waiter) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if user == "" {
		delete(a.visitors, w)
		return
	}
	a.of[user] = slices.DeleteFunc(a.of[user], func(other *waiter) bool { return other == w })
	if len(a.of[user]) == 0 {
		delete(a.of, user)
	}
}

// Recheck makes an account's streams return from Next, so that their tokens are checked again. They
// also reload the account's follows, followed hashtags, list members and concise timelines.
func (s *Service) Recheck(user string) {
	a := &s.hub.accounts
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, w := range a.of[user] {
		w.recheck.Store(true)
		signal(w.woken)
	}
}

// RecheckVisitors makes all streams without an account return from Next, so that they can be ended.
func (s *Service) RecheckVisitors() {
	a := &s.hub.accounts
	a.mu.Lock()
	defer a.mu.Unlock()
	for w := range a.visitors {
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
