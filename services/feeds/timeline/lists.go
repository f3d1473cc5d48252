package timeline

import (
	"context"
	"errors"
	"fmt"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/watermark"
)

// List lists the posts by members of one of who's lists, as far as who may see them.
// Others get NotFound.
func (s *Service) List(ctx context.Context, who social.Identity, list string, f social.PostFilter, pageReq social.PageRequest) (social.Page[*social.Post], error) {
	none := social.Page[*social.Post]{}
	if who.Anonymous() {
		return none, social.Errorf(social.Unauthenticated, "log in to see your lists")
	}
	f.Context, f.List = social.InHome, list
	fill, err := s.entriesOf(ctx, who, f)
	if err != nil {
		return none, err
	}
	return s.page(ctx, who, f, pageReq, watermark.Posts, fill)
}

// members returns the ids of a list's members, or NotFound.
func (s *Service) members(ctx context.Context, owner, list string) ([]string, error) {
	_, err := s.rows.Get(ctx, schema.UserList(owner, list))
	if errors.Is(err, store.ErrNotFound) {
		return nil, social.Errorf(social.NotFound, "you have no list %.40q", list)
	}
	if err != nil {
		return nil, fmt.Errorf("read list %s: %w", list, err)
	}
	entries, err := s.rows.Scan(ctx, schema.ListMembers(owner, list, "", social.MaxListMembers))
	if err != nil {
		return nil, fmt.Errorf("read members of list %s: %w", list, err)
	}
	members := make([]string, len(entries))
	for i, e := range entries {
		_, _, members[i] = schema.SplitListMember(e.Key)
	}
	return members, nil
}
