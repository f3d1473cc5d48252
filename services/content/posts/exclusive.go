package posts

import (
	"context"
	"fmt"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// hideExclusive clears the posts by members of the viewer's exclusive lists, unless they have a
// followed hashtag. The viewer's account records whether there can be any, so most viewers need no
// extra read.
func (s *Service) hideExclusive(ctx context.Context, viewer social.Identity, seen []resolved) error {
	if self, err := s.self(ctx, viewer); err != nil || !self.exclusiveLists {
		return err
	}
	members, err := s.exclusiveMembers(ctx, viewer.User)
	if err != nil || len(members) == 0 {
		return err
	}
	tags, err := s.FollowedTags(ctx, viewer)
	clearWhere(seen, func(v resolved) bool {
		return members[v.post.Author] && v.post.Author != viewer.User && !listedUnder(v.post, tags)
	})
	return err
}

func (s *Service) exclusiveMembers(ctx context.Context, owner string) (map[string]bool, error) {
	lists, err := s.rows.Scan(ctx, schema.Of(schema.FamilyList, owner, "", false, social.MaxLists))
	if err != nil {
		return nil, fmt.Errorf("read lists of %s: %w", owner, err)
	}
	var ranges []store.Range
	for _, e := range lists {
		if schema.IsSet(e.Row, schema.FieldExclusive) {
			ranges = append(ranges, schema.ListMembers(owner, schema.Other(e.Key), "", social.MaxListMembers))
		}
	}
	if len(ranges) == 0 {
		return nil, nil
	}
	found, err := s.rows.ScanMany(ctx, ranges...)
	if err != nil {
		return nil, fmt.Errorf("read members of the lists of %s: %w", owner, err)
	}
	members := map[string]bool{}
	for _, entries := range found {
		for _, e := range entries {
			_, _, member := schema.SplitListMember(e.Key)
			members[member] = true
		}
	}
	return members, nil
}
