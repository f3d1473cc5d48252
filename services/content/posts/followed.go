package posts

import (
	"context"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// applyFollowOptions clears the reposts, and the posts in other languages, that the viewer does not
// want from their authors. The viewer's account records whether it has ever set such an option, so
// most viewers need no extra read. While the options cannot be read, nothing is cleared.
func (s *Service) applyFollowOptions(ctx context.Context, viewer social.Identity, seen []resolved) error {
	if self, err := s.self(ctx, viewer); err != nil || !self.filtersFollows {
		return err
	}
	var keys []store.Key
	var places []int // indexes into seen
	for i, v := range seen {
		switch {
		case v.view == nil:
		case v.original != nil:
			keys, places = append(keys, schema.HiddenReposts(viewer.User, v.post.Author)), append(places, i)
		case v.post.Language != "":
			keys, places = append(keys, schema.FollowedLanguages(viewer.User, v.post.Author)), append(places, i)
		}
	}
	if len(keys) == 0 {
		return nil
	}
	options, err := s.rows.GetMany(ctx, keys)
	for i, option := range options {
		if v := seen[places[i]]; option.Exists() && (v.original != nil || !schema.DecodeLanguages(option).Admit(v.post.Language)) {
			seen[places[i]] = resolved{}
		}
	}
	return err
}
