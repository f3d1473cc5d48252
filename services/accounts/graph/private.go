package graph

import (
	"context"
	"slices"

	"grapevine/services/social"
)

// An account with social.User.PrivateFollows shows its followers, follows and friends to nobody else,
// and no result is computed from them for anybody else. It still appears in other accounts' lists.

// hidesFollows reports whether any of the users, given by id, hides its follows from a viewer. Another
// account that cannot be found does.
func (s *Service) hidesFollows(ctx context.Context, viewer social.Identity, ids ...string) (bool, error) {
	others := slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return id == viewer.User })
	users, err := s.users.GetMany(ctx, others)
	return len(users) < len(others) || slices.ContainsFunc(users, func(u social.User) bool { return u.PrivateFollows }), err
}

// DiscoverableSuggestions is like the viewer's own Suggestions, but also omits accounts that have
// opted out of search.
func (s *Service) DiscoverableSuggestions(ctx context.Context, viewer social.Identity, pageReq social.PageRequest) (social.Page[social.Suggestion], error) {
	page, err := s.Suggestions(ctx, viewer, viewer.User, pageReq)
	page.Items = slices.DeleteFunc(page.Items, func(s social.Suggestion) bool { return !s.User.Discoverable() })
	return page, err
}
