package graph

import (
	"context"
	"fmt"
	"slices"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// optionChanges validates a patch of a follow's options, and returns its mutations.
func (s *Service) optionChanges(user, followee string, patch social.FollowPatch) (ms []store.Mutation, _ error) {
	if patch.Notify != nil {
		ms = append(ms, present(schema.Subscribed(user, followee), *patch.Notify, nil))
	}
	if patch.HideReposts != nil {
		ms = append(ms, present(schema.HiddenReposts(user, followee), *patch.HideReposts, nil))
	}
	if patch.Languages != nil {
		languages, err := parseLanguages(*patch.Languages)
		if err != nil {
			return nil, err
		}
		ms = append(ms, present(schema.FollowedLanguages(user, followee), len(languages) > 0, languages.Encode()))
	}
	return ms, nil
}

// parseLanguages returns distinct language tags in their standard spelling.
func parseLanguages(tags []string) (all schema.Languages, _ error) {
	if len(tags) > social.MaxFollowLanguages {
		return nil, social.InvalidField("languages", "must be at most %d language codes", social.MaxFollowLanguages)
	}
	for _, tag := range tags {
		parsed, err := social.ParseLanguage(tag)
		if err != nil || parsed == "" {
			return nil, social.InvalidField("languages", "must be language codes such as en or pt-BR, not %.40q", tag)
		}
		if !slices.Contains(all, parsed) {
			all = append(all, parsed)
		}
	}
	return all, nil
}

// changeOptions writes the result of optionChanges.
func (s *Service) changeOptions(ctx context.Context, user string, ms []store.Mutation) error {
	if slices.ContainsFunc(ms, func(m store.Mutation) bool { return isPut(m) && m.Key.Family != schema.FamilySubscribed }) {
		ms = append(ms, schema.Set(schema.User(user), schema.Flag(schema.FieldFiltersFollows, true)))
	}
	return s.change(ctx, ms...)
}

// present returns the mutation that puts a row with a value, or removes it.
func present(k store.Key, exists bool, value []byte) store.Mutation {
	if exists {
		return store.Mutation{Key: k, Op: store.Put, Value: value}
	}
	return store.Mutation{Key: k, Op: store.Remove}
}

func isPut(m store.Mutation) bool { return m.Op == store.Put }

// Feature shows another account on the profile of the authenticated user, whom ref must name, for as
// long as the user follows it. It fails with Invalid if the user does not.
func (s *Service) Feature(ctx context.Context, who social.Identity, ref, other string) error {
	id, err := s.pair(ctx, who, ref, other, "other")
	if err != nil {
		return err
	}
	return txn.Run(ctx, who.User, func(tx context.Context) error {
		follow, err := s.rows.GetMany(tx, []store.Key{schema.Following(who.User, id)})
		if err != nil {
			return fmt.Errorf("read the follow of %s: %w", id, err)
		}
		if !follow[0].Exists() {
			return social.InvalidField("other", "must be an account that you follow; follow it before you feature it")
		}
		return s.change(tx, present(schema.FeaturedAccount(who.User, id), true, nil))
	})
}

// Unfeature undoes Feature. It does nothing if the account is not featured.
func (s *Service) Unfeature(ctx context.Context, who social.Identity, ref, other string) error {
	id, err := s.pair(ctx, who, ref, other, "other")
	if err != nil {
		return err
	}
	return s.change(ctx, present(schema.FeaturedAccount(who.User, id), false, nil))
}

// featured selects the accounts that a user features and still follows.
var featured = having(schema.Following, schema.FamilyFeaturedAccount)

// Featured lists the accounts on the profile of the user that ref names.
func (s *Service) Featured(ctx context.Context, viewer social.Identity, ref string, pageReq social.PageRequest) (social.Page[social.User], error) {
	return s.of(ctx, viewer, ref, pageReq, featured)
}

// isFeatured reports whether r lists featured accounts, which are public even if follows are not.
func (r relation) isFeatured() bool { return r.families[0] == schema.FamilyFeaturedAccount }

// FeaturedFor is Featured as a viewer sees it, by the rules of FollowingFor.
func (s *Service) FeaturedFor(ctx context.Context, viewer social.Identity, ref string, pageReq social.PageRequest) (social.Page[social.User], error) {
	return s.listFor(ctx, viewer, ref, pageReq, featured)
}
