package posts

import (
	"cmp"
	"context"
	"slices"
	"sync/atomic"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// page is the home timeline page that a viewer requested last. Apps request the same page
// repeatedly; from the second request on, the complete posts are cached.
type page struct {
	ids   []string
	shown []*social.Post // nil if not cached
	slots []dependency   // of all rows on which shown depends
	made  uint64         // the value of clock before any of them was read
}

// dependency is a slot with its version from before its rows were read.
type dependency struct {
	slot    store.Slot
	version uint64
}

func (s *Service) dependency(slot store.Slot) dependency {
	if s.subscriptions == nil {
		return dependency{slot: slot}
	}
	return dependency{slot, s.subscriptions.Version(slot)}
}

// idBytes estimates the size of an id in a page.
const idBytes = 48

func weighPage(_ string, p page) uint32 {
	size := viewOverhead + idBytes*len(p.ids)
	for _, post := range p.shown {
		for ; post != nil; post = cmp.Or(post.Reposted, post.Quoted) {
			size += viewOverhead + len(post.Text)
		}
	}
	return uint32(size)
}

// clock counts changes, and records the latest change to each slot.
type clock struct {
	now     atomic.Uint64
	changed [store.Slots]atomic.Uint64
}

// note must be called after invalidating all caches that pages are built from.
func (c *clock) note(keys []store.Key) {
	now := c.now.Add(1)
	for _, k := range keys {
		if k.Family != schema.FamilyHome && k.Family != schema.FamilyNotification { // frequent, and never affect a post
			c.changed[k.Slot].Store(now)
		}
	}
}

// isValid reports whether nothing that a page depends on has changed.
func (s *Service) isValid(ctx context.Context, p page) bool {
	for _, d := range p.slots {
		if d.version != 0 {
			s.cache.Expect(ctx, d.slot)
		}
	}
	return !slices.ContainsFunc(p.slots, func(d dependency) bool {
		tracked := s.current(ctx, d.slot) || s.cache.Subscribed(ctx, d.slot)
		return !tracked || s.dependency(d.slot) != d || s.clock.changed[d.slot].Load() > p.made
	})
}

// home is Select for a home timeline without further filters.
func (s *Service) home(ctx context.Context, viewer social.Identity, ids []string, f social.PostFilter) ([]*social.Post, error) {
	drops := s.pages.Drops(viewer.User)
	last, _ := s.pages.Get(viewer.User)
	again := slices.Equal(last.ids, ids)
	if again && last.shown != nil && s.isValid(ctx, last) {
		return last.shown, nil
	}
	p := page{ids: ids, made: s.clock.now.Load(), slots: []dependency{s.dependency(schema.User(viewer.User).Slot)}}
	keep := again && !s.expiring(ctx, viewer) && s.addDependencies(ctx, &p, ids, referenceDepth)
	shown, _, err := s.Fresh(ctx, viewer, ids, f)
	if keep && err == nil && s.isValid(ctx, p) {
		slices.SortFunc(p.slots, func(a, b dependency) int { return cmp.Compare(a.slot, b.slot) })
		p.shown, p.slots = shown, slices.Compact(p.slots)
	}
	s.pages.Put(viewer.User, p, drops)
	return shown, err
}

// referenceDepth is enough to follow a repost to its original, and from there to its parent or
// quoted post.
const referenceDepth = 2

// addDependencies adds the slots of posts, hidden or not, and of the users and posts that they
// refer to. It reports whether this node is notified of every change to them; polls and large
// counts change with time alone.
func (s *Service) addDependencies(ctx context.Context, p *page, ids []string, depth int) bool {
	for _, id := range ids {
		p.slots = append(p.slots, s.dependency(schema.Post(id).Slot))
	}
	if !s.isValid(ctx, *p) {
		return false
	}
	views, err := s.load(ctx, ids)
	views = slices.DeleteFunc(views, func(v *view) bool { return v == nil })
	if err != nil || len(views) == 0 {
		return err == nil
	}
	counts, err := s.counts(ctx, views)
	var others []string
	for i, v := range views {
		if err != nil || v.post.Poll != nil || !counts[i].small() {
			return false
		}
		for _, user := range mentioned(nil, v.post) {
			p.slots = append(p.slots, s.dependency(schema.User(user).Slot))
		}
		for _, id := range [...]string{v.post.RepostOf, v.post.ReplyTo, v.post.Quote} {
			if id != "" && depth > 0 {
				others = append(others, id)
			}
		}
	}
	return s.addDependencies(ctx, p, others, depth-1)
}
