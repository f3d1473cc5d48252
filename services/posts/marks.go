package posts

import (
	"context"
	"fmt"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// newestMarks is how many likes, reposts and bookmarks each are cached per viewer: those of
// the newest posts.
const newestMarks = 256

// markKinds are the families of marks.
var markKinds = [...]store.Family{schema.FamilyLiked, schema.FamilyReposted, schema.FamilyBookmarked}

// marked holds the newest likes and reposts of a viewer. It is complete for posts whose ids are at
// least since.
type marked struct {
	posts map[string]social.PostViewer
	since string
}

// markBytes estimates the size of one mark in the cache, and markedBytes that of the rest
// of an entry.
const (
	markBytes   = 64
	markedBytes = 256
)

func weighMarked(_ string, m marked) uint32 { return uint32(markedBytes + markBytes*len(m.posts)) }

// marks reports for each post whether the viewer liked and reposted it. It returns nil
// for an anonymous viewer.
func (s *Service) marks(ctx context.Context, viewer social.Identity, posts []*view) ([]social.PostViewer, error) {
	if viewer.Anonymous() || len(posts) == 0 {
		return nil, nil
	}
	slot, _ := social.SlotOf(viewer.User)
	newest := marked{since: "~"} // sorts after all ids
	if s.current(ctx, store.Slot(slot)) || s.marksOf.Subscribed(ctx, store.Slot(slot)) {
		var err error
		if newest, err = s.newestMarks(ctx, viewer.User); err != nil {
			return nil, err
		}
	}
	all := make([]social.PostViewer, len(posts))
	var keys []store.Key
	var places []int
	for i, v := range posts {
		id := v.post.ID
		if id >= newest.since {
			all[i] = newest.posts[id]
			continue
		}
		keys = append(keys, schema.Liked(viewer.User, id), schema.Reposted(viewer.User, id), schema.Bookmarked(viewer.User, id))
		places = append(places, i)
	}
	if len(keys) == 0 {
		return all, nil
	}
	rows, err := s.rows.GetMany(ctx, keys)
	if err != nil {
		return nil, fmt.Errorf("read likes of %s: %w", viewer.User, err)
	}
	for n, i := range places {
		all[i] = social.PostViewer{Liked: rows[3*n].Exists(), Reposted: rows[3*n+1].Exists(), Bookmarked: rows[3*n+2].Exists()}
	}
	return all, nil
}

func (s *Service) newestMarks(ctx context.Context, viewer string) (marked, error) {
	if m, ok := s.marksOf.Get(viewer); ok {
		return m, nil
	}
	drops := s.marksOf.Drops(viewer)
	m := marked{posts: map[string]social.PostViewer{}}
	var ranges []store.Range
	for _, family := range markKinds {
		ranges = append(ranges, schema.Of(family, viewer, "", true, newestMarks))
	}
	found, err := schema.ScanEach(ctx, s.rows, ranges...)
	if err != nil {
		return m, fmt.Errorf("read likes of %s: %w", viewer, err)
	}
	for i, entries := range found {
		for _, id := range schema.Others(entries) {
			mark := m.posts[id]
			switch markKinds[i] {
			case schema.FamilyLiked:
				mark.Liked = true
			case schema.FamilyReposted:
				mark.Reposted = true
			default:
				mark.Bookmarked = true
			}
			m.posts[id] = mark
		}
		if len(entries) == newestMarks {
			m.since = max(m.since, schema.Other(entries[newestMarks-1].Key))
		}
	}
	s.marksOf.Put(viewer, m, drops)
	return m, nil
}
