package posts

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// FollowTag adds the public posts with a hashtag to who's home timeline. Repeating it has no
// effect. It fails with Conflict beyond social.MaxFollowedTags.
func (s *Service) FollowTag(ctx context.Context, who social.Identity, tag string) error {
	tag, err := foldTag(tag)
	if err != nil {
		return err
	}
	return txn.Run(ctx, who.User, func(tx context.Context) error {
		followed, err := s.FollowedTags(tx, who)
		if err != nil {
			return err
		}
		if len(followed) >= social.MaxFollowedTags && !slices.Contains(followed, tag) {
			return social.Errorf(social.Conflict, "you follow %d hashtags; unfollow one first", len(followed)).
				WithCode(social.CodeLimitReached)
		}
		return s.mark(tx,
			schema.Set(schema.User(who.User), schema.Flag(schema.FieldFollowsTags, true)),
			store.Mutation{Key: schema.FollowedTag(who.User, tag), Op: store.Put})
	})
}

// UnfollowTag undoes FollowTag. It does nothing if who does not follow the hashtag.
func (s *Service) UnfollowTag(ctx context.Context, who social.Identity, tag string) error {
	tag, err := foldTag(tag)
	if err != nil {
		return err
	}
	return s.mark(ctx, store.Mutation{Key: schema.FollowedTag(who.User, tag), Op: store.Remove})
}

// FollowedTags returns the hashtags that who follows, folded and sorted. For an account that has
// never followed one, the account row is enough.
func (s *Service) FollowedTags(ctx context.Context, who social.Identity) ([]string, error) {
	entries, err := s.followedTags(ctx, who)
	return schema.Others(entries), err
}

// TagSpellings returns the same hashtags, each with the spelling in which to show it.
func (s *Service) TagSpellings(ctx context.Context, who social.Identity) (map[string]string, error) {
	entries, err := s.followedTags(ctx, who)
	all := make(map[string]string, len(entries))
	for _, e := range entries {
		all[schema.Other(e.Key)] = cmp.Or(schema.TextOf(e.Row, schema.FieldTagSpelling), schema.Other(e.Key))
	}
	return all, err
}

func (s *Service) followedTags(ctx context.Context, who social.Identity) ([]store.Entry, error) {
	if who.Anonymous() {
		return nil, nil
	}
	self, err := s.accounts(ctx, who.User)
	if err != nil || !self[0].followsTags {
		return nil, err
	}
	entries, err := s.rows.Scan(ctx, schema.FollowedTags(who.User))
	if err != nil {
		return nil, fmt.Errorf("list followed hashtags of %s: %w", who.User, err)
	}
	return entries, nil
}

// listedUnder reports whether a post is in the timeline of one of the hashtags.
func listedUnder(p social.Post, tags []string) bool {
	return p.Visibility == social.Public && slices.ContainsFunc(p.Tags, func(tag string) bool { return slices.Contains(tags, tag) })
}

// foldTag returns a hashtag in the form in which it is compared, or an Invalid error.
func foldTag(tag string) (string, error) {
	folded := social.FoldTag(tag)
	if folded == "" {
		return "", social.InvalidField("tag", "must be letters, digits and _ in any script, not only digits, and at most %d characters", social.MaxTag)
	}
	return folded, nil
}
