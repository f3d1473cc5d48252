package search

import (
	"context"
	"slices"

	"grapevine/services/platform/paging"
	"grapevine/services/social"
)

// UsersByName is Users for a name that is being typed. The account with exactly that username comes first,
// even before the index has it, and despite a block or a silence: apps search for an account to unblock it.
// A name that is not a valid query finds nobody else. If onlyFollowed is set, a viewer who is logged in
// finds only the accounts that they follow.
func (s *Service) UsersByName(ctx context.Context, viewer social.Identity, name string, onlyFollowed bool, pageReq social.PageRequest) (social.Page[social.User], error) {
	page, _, err := s.Users(ctx, viewer, social.Search{Query: name}, pageReq)
	if err = unlessNoMatch(err); err != nil {
		return page, err
	}
	if pageReq.Cursor == "" {
		if page.Items, err = s.exactFirst(ctx, name, page.Items); err != nil {
			return page, err
		}
	}
	if !onlyFollowed || viewer.Anonymous() {
		return page, nil
	}
	ids := make([]string, len(page.Items))
	for i, u := range page.Items {
		ids[i] = u.ID
	}
	follows, err := s.cfg.Relations.Follows(ctx, viewer.User, ids)
	page.Items = slices.DeleteFunc(page.Items, func(u social.User) bool { return !follows[u.ID] })
	return page, err
}

// exactFirst puts the account with a username before the others, unless it has opted out of search.
func (s *Service) exactFirst(ctx context.Context, name string, others []social.User) ([]social.User, error) {
	exact, err := s.cfg.Users.Find(ctx, "@"+name)
	if err != nil {
		return others, paging.UnlessPartial(ctx, unlessNoMatch(err))
	}
	others = slices.DeleteFunc(others, func(u social.User) bool { return u.ID == exact.ID })
	if exact.Unsearchable {
		return others, nil
	}
	return slices.Insert(others, 0, exact), nil
}

// unlessNoMatch drops the error of a name that can match nothing.
func unlessNoMatch(err error) error {
	if kind := social.KindOf(err); kind == social.Invalid || kind == social.NotFound {
		return nil
	}
	return err
}
