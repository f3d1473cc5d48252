package posts

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// FeatureTag shows a hashtag on who's profile, spelled as given. Repeating it changes only the
// spelling. It fails with Conflict beyond social.MaxFeaturedTags.
func (s *Service) FeatureTag(ctx context.Context, who social.Identity, name string) error {
	name = strings.TrimLeft(name, "#＃﹟")
	tag, err := foldTag(name)
	if err != nil {
		return err
	}
	if len(name) > 8*social.MaxTag { // folding can drop any number of characters
		name = tag
	}
	err = s.vet(ctx, social.Post{Author: who.User, Text: "#" + name}, false)
	if social.KindOf(err) == social.Invalid {
		return social.InvalidField("tag", "is not allowed in this community; choose another").
			WithCode(social.CodeContentNotAllowed)
	} else if err != nil {
		return err
	}
	return txn.Run(ctx, who.User, func(tx context.Context) error {
		featured, err := s.Featuring(tx, who)
		if err != nil {
			return err
		}
		if len(featured) >= social.MaxFeaturedTags && !slices.Contains(featured, tag) {
			return social.Errorf(social.Conflict, "you feature %d hashtags; remove one first", len(featured)).
				WithCode(social.CodeLimitReached)
		}
		return s.mark(tx, store.Mutation{Key: schema.FeaturedTag(who.User, tag), Op: store.Put, Fields: []store.FieldValue{schema.Text(schema.FieldSpelling, name)}})
	})
}

// UnfeatureTag undoes FeatureTag. It does nothing if who does not feature the hashtag.
func (s *Service) UnfeatureTag(ctx context.Context, who social.Identity, name string) error {
	tag, err := foldTag(name)
	if err != nil {
		return err
	}
	return s.mark(ctx, store.Mutation{Key: schema.FeaturedTag(who.User, tag), Op: store.Remove})
}

// Featuring returns the hashtags that who features, folded and sorted.
func (s *Service) Featuring(ctx context.Context, who social.Identity) ([]string, error) {
	if who.Anonymous() {
		return nil, nil
	}
	entries, err := s.featuredRows(ctx, who.User)
	return schema.Others(entries), err
}

func (s *Service) featuredRows(ctx context.Context, user string) ([]store.Entry, error) {
	entries, err := s.rows.Scan(ctx, schema.FeaturedTags(user))
	if err != nil {
		return nil, fmt.Errorf("list featured hashtags of %s: %w", user, err)
	}
	return entries, nil
}

// FeaturedTags returns the hashtags featured by the user that ref names, most used first.
func (s *Service) FeaturedTags(ctx context.Context, viewer social.Identity, ref string) ([]social.FeaturedTag, error) {
	user, err := s.users.Resolve(ctx, ref)
	if err != nil {
		return nil, err
	}
	all, err := s.featured.Get(ctx, user)
	if err != nil || len(all) == 0 {
		return nil, err
	}
	isHidden, err := s.hidesAuthor(ctx, viewer, user)
	if all = slices.Clone(all); err != nil {
		return nil, err
	}
	for i := 0; isHidden && i < len(all); i++ {
		all[i].Posts, all[i].LastPostAt = 0, nil
	}
	slices.SortStableFunc(all, func(a, b social.FeaturedTag) int { return cmp.Compare(b.Posts, a.Posts) })
	return all, nil
}

func featuredSize(all []social.FeaturedTag) int { return 160 * len(all) }

func (s *Service) readFeatured(ctx context.Context, user string) ([]social.FeaturedTag, error) {
	entries, err := s.featuredRows(ctx, user)
	if err != nil || len(entries) == 0 {
		return nil, err
	}
	all, keys := make([]social.FeaturedTag, len(entries)), make([]store.Key, len(entries))
	for i, e := range entries {
		all[i] = social.FeaturedTag{Tag: schema.Other(e.Key), Name: schema.TextOf(e.Row, schema.FieldSpelling)}
		keys[i] = schema.TagCount(user, all[i].Tag)
	}
	counts, err := s.rows.GetMany(ctx, keys)
	for i := 0; i < len(all) && err == nil; i++ {
		if all[i].Posts = schema.DecodeTagCount(counts[i]); all[i].Posts > 0 {
			all[i].LastPostAt = new(time.Time)
			*all[i].LastPostAt, err = s.latestIn(ctx, user, schema.WithTag(all[i].Tag))
		}
	}
	if err != nil {
		return nil, fmt.Errorf("read the uses of the hashtags of %s: %w", user, err)
	}
	return all, nil
}

// maxUsedTags is the number of an account's hashtags from which TagsToFeature chooses.
const maxUsedTags = 10_000

// TagsToFeature returns up to social.MaxFeaturedTags hashtags that who has used and does not
// feature, most used first.
func (s *Service) TagsToFeature(ctx context.Context, who social.Identity) ([]string, error) {
	featured, err := s.Featuring(ctx, who)
	if err != nil {
		return nil, err
	}
	uses, err := s.rows.Scan(ctx, schema.Of(schema.FamilyTagCounts, who.User, "", false, maxUsedTags))
	if err != nil {
		return nil, fmt.Errorf("list the hashtags of %s: %w", who.User, err)
	}
	slices.SortStableFunc(uses, func(a, b store.Entry) int { return schema.DecodeTagCount(b.Row) - schema.DecodeTagCount(a.Row) })
	tags := slices.DeleteFunc(schema.Others(uses), func(tag string) bool { return slices.Contains(featured, tag) })
	return tags[:min(len(tags), social.MaxFeaturedTags)], nil
}
