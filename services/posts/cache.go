package posts

import (
	"grapevine/services/platform/cache"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// view is a post as it is stored, without the parts that depend on the viewer or on other rows.
type view struct {
	post   social.Post
	slot   store.Slot
	thread string // of a reply, if its row records it
}

// Estimated size of a view in bytes, excluding its texts.
const (
	viewOverhead   = 512
	entityOverhead = 160
)

func weigh(_ string, v *view) uint32 {
	size := viewOverhead + (len(v.post.Entities)+len(v.post.Media))*entityOverhead
	for _, t := range v.post.Texts() {
		size += len(t)
	}
	return uint32(size)
}

// Invalidate is a store.Invalidator: it must be called for every change that reaches this
// node, and after the caches of Users and Relations have been invalidated.
func (s *Service) Invalidate(keys []store.Key) {
	for _, k := range keys {
		switch k.Family {
		case schema.FamilyPost:
			s.cache.Drop(k.Sort)
		case schema.FamilyLike, schema.FamilyRepost, schema.FamilyReply, schema.FamilyUncounted:
			s.recount(schema.First(k))
		case schema.FamilyUser:
			s.accountCache.Drop(k.Sort)
			s.viewerFilters.Drop(k.Sort)
		case schema.FamilyContentFilter, schema.FamilyMutedThread:
			s.viewerFilters.Drop(schema.First(k))
		case schema.FamilyDiscounted:
			s.recount(schema.First(k))
			fallthrough // the marker may belong to a vote
		case schema.FamilyVote:
			if r, ok := s.results.Get(schema.First(k)); !ok || r.Voters <= countSmall {
				s.results.Drop(schema.First(k))
			}
		case schema.FamilyLiked, schema.FamilyReposted, schema.FamilyBookmarked:
			s.marksOf.Drop(schema.First(k))
		}
	}
	s.clock.note(keys)
}

// Caches returns the service's caches by their names in metrics.
func (s *Service) Caches() map[string]cache.Measured {
	return map[string]cache.Measured{"posts": s.cache, "post_counts": s.tallies, "post_marks": s.marksOf, "authors": s.accountCache, "polls": s.results, "filters": s.viewerFilters, "encoded_pages": s.pages}
}
