package timeline

import (
	"context"
	"slices"

	"grapevine/services/platform/cache"
	"grapevine/services/platform/schema"
	"grapevine/store"
)

// head is the newest ids of a list, newest first, as returned by a scan with limit.
type head struct {
	ids   []string
	limit int
}

// whole reports whether the head is the entire list.
func (h head) whole() bool { return len(h.ids) < h.limit }

// page returns what a scan of the list would return, and whether the head covers that range.
func (h head) page(after string, older bool, limit int) ([]string, bool) {
	if older && after == "" {
		return h.ids[:min(limit, len(h.ids))], len(h.ids) >= limit || h.whole()
	}
	// newer is the number of ids that are newer than after.
	newer, found := slices.BinarySearchFunc(h.ids, after, func(id, after string) int {
		if id == after {
			return 0
		}
		if id > after {
			return -1
		}
		return 1
	})
	if older {
		from := newer
		if found {
			from++
		}
		ids := h.ids[from:]
		return ids[:min(limit, len(ids))], len(ids) >= limit || h.whole()
	}
	if newer == len(h.ids) && !found && !h.whole() {
		return nil, false
	}
	ids := slices.Clone(h.ids[max(0, newer-limit):newer])
	slices.Reverse(ids)
	return ids, true
}

// Estimated bytes of an id in a cache, and of an entry without its ids.
const (
	idBytes       = 72
	entryOverhead = 160
)

func weigh(key string, h head) uint32 { return uint32(entryOverhead + len(key) + idBytes*len(h.ids)) }

func weighAuthors(key string, authors []string) uint32 {
	return uint32(entryOverhead + len(key) + idBytes*len(authors))
}

// caches holds the newest entries of home timelines, and the data that is merged into them.
type caches struct {
	homes   *cache.Cache[head]       // by reader
	merged  *cache.Cache[[]string]   // authors merged into a home, by reader
	authors *cache.Cache[authorHead] // newest posts, by author
}

func newCaches(bytes uint64) (c caches, err error) {
	if c.homes, err = cache.New(bytes, weigh); err != nil {
		return c, err
	}
	if c.merged, err = cache.New(bytes/4, weighAuthors); err != nil {
		return c, err
	}
	c.authors, err = cache.New(bytes, func(key string, h authorHead) uint32 { return weigh(key, h.head) })
	return c, err
}

// Invalidate implements store.Invalidator. It must be called for every change applied on
// this node.
func (s *Service) Invalidate(keys []store.Key) {
	var last store.Key // the entries of one home timeline are adjacent
	for _, k := range keys {
		owner, _, ok := schema.Split(k)
		if k.Sort = owner; !ok || k == last {
			continue
		}
		last = k
		switch k.Family {
		case schema.FamilyHome:
			s.caches.homes.Drop(owner)
		case schema.FamilyMerged, schema.FamilyFollowing:
			s.caches.merged.Drop(owner)
		case schema.FamilyAuthorPost:
			s.caches.authors.Drop(owner)
		case schema.FamilyTagged:
			s.caches.authors.Drop(tagMark + owner)
		}
	}
}

// cachesHome reports whether the data of a reader's home timeline may be cached.
func (s *Service) cachesHome(ctx context.Context, reader string) bool {
	slot := schema.User(reader).Slot
	return s.current(ctx, slot) || s.caches.homes.Subscribed(ctx, slot)
}

// pushed returns the entries of a home timeline that fan-out wrote. The newest page is read most
// often, and is cached if this node is notified of all changes to it.
func (s *Service) pushed(ctx context.Context, reader, after string, older bool, limit int) ([]string, error) {
	cached := after == "" && older && s.cachesHome(ctx, reader)
	if !cached {
		return s.scanHome(ctx, reader, after, older, limit)
	}
	if h, ok := s.caches.homes.Get(reader); ok {
		if ids, ok := h.page(after, older, limit); ok {
			return ids, nil
		}
	}
	drops := s.caches.homes.Drops(reader)
	ids, err := s.scanHome(ctx, reader, after, older, limit)
	if err == nil {
		s.caches.homes.Put(reader, head{ids, limit}, drops)
	}
	return ids, err
}
