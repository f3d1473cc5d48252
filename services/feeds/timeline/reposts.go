package timeline

import (
	"context"
	"slices"

	"grapevine/services/platform/paging"
	"grapevine/services/social"
)

// repeatWindow is the number of entries after a post, or a repost of it, in which a concise timeline
// leaves out further reposts. It is the same as Mastodon's.
const repeatWindow = 80

// IsRepeat reports whether the concise home or list timeline that f selects leaves out a repost because
// it shows the same post a little earlier.
func (s *Service) IsRepeat(ctx context.Context, viewer social.Identity, f social.PostFilter, repost *social.Post) (bool, error) {
	fill, err := s.entriesOf(ctx, viewer, f)
	if err != nil {
		return false, err
	}
	repeats, err := s.repeats(ctx, viewer, f, fill, []string{repost.ID}, []*social.Post{repost})
	return len(repeats) > 0, err
}

// repeats returns the ids of the reposts that follow their original, or another repost of it, within
// repeatWindow. ids are consecutive entries, in either order, and posts is what f selects of them. Only
// posts that f selects count, and the result does not depend on where a page begins or ends.
func (s *Service) repeats(ctx context.Context, viewer social.Identity, f social.PostFilter, fill entries, ids []string, posts []*social.Post) ([]string, error) {
	var reposted []string
	for _, p := range posts {
		if p != nil && p.RepostOf != "" {
			reposted = append(reposted, p.RepostOf)
		}
	}
	if len(reposted) == 0 {
		return nil, nil
	}
	earlier, err := s.showingBefore(ctx, viewer, f, fill, slices.Min(ids), reposted)
	if err != nil {
		return nil, err
	}
	if posts = slices.Clone(posts); ids[0] > ids[len(ids)-1] {
		slices.Reverse(posts)
	}
	var repeats []string
	last := map[string]int{} // where each post was last shown or reposted
	for i, p := range append(earlier, posts...) {
		switch {
		case p == nil:
		case p.RepostOf == "":
			last[p.ID] = i
		default:
			if at, shown := last[p.RepostOf]; shown && i-at <= repeatWindow && i >= len(earlier) {
				repeats = append(repeats, p.ID)
			}
			last[p.RepostOf] = i
		}
	}
	return repeats, nil
}

// showingBefore returns the repeatWindow entries before an id, oldest first, with nil for each that
// does not show one of the originals. It reads nothing that is older than all of them.
func (s *Service) showingBefore(ctx context.Context, viewer social.Identity, f social.PostFilter, fill entries, id string, originals []string) ([]*social.Post, error) {
	oldest := slices.Min(originals)
	if oldest >= id {
		return nil, nil
	}
	u := union{after: id, older: true, limit: repeatWindow}
	if err := fill(ctx, &u); err != nil {
		return nil, err
	}
	ids := slices.DeleteFunc(u.ids, func(id string) bool { return id < oldest })
	slices.Reverse(ids)
	shows, err := paging.Reachable(ctx, ids, s.posts.Originals)
	if err != nil {
		return nil, err
	}
	for i, original := range shows {
		if !slices.Contains(originals, original) {
			ids[i] = ""
		}
	}
	return s.posts.Select(ctx, viewer, ids, f)
}
