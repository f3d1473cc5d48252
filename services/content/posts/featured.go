package posts

import (
	"cmp"
	"context"
	"fmt"
	"maps"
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
		return social.InvalidField("tag", "is not allowed in this community; choose another")
	} else if err != nil {
		return err
	}
	return txn.Run(ctx, who.User, func(tx context.Context) error {
		featured, err := s.Featuring(tx, who)
		if err != nil {
			return err
		}
		if len(featured) >= social.MaxFeaturedTags && !slices.Contains(featured, tag) {
			return social.Errorf(social.Conflict, "you feature %d hashtags; remove one first", len(featured))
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
	entries, err := s.featuredRows(ctx, user)
	if err != nil || len(entries) == 0 {
		return nil, err
	}
	uses, err := s.tagUsesFor(ctx, viewer, user)
	if err != nil {
		return nil, err
	}
	all := make([]social.FeaturedTag, len(entries))
	for i, e := range entries {
		tag := schema.Other(e.Key)
		all[i] = social.FeaturedTag{Tag: tag, Name: schema.TextOf(e.Row, schema.FieldSpelling)}
		if use, ok := uses[tag]; ok {
			all[i].Posts, all[i].LastPostAt = use.posts, &use.latest
		}
	}
	slices.SortStableFunc(all, func(a, b social.FeaturedTag) int { return cmp.Compare(b.Posts, a.Posts) })
	return all, nil
}

// TagsToFeature returns up to social.MaxFeaturedTags hashtags that who has used and does not
// feature, most used first.
func (s *Service) TagsToFeature(ctx context.Context, who social.Identity) ([]string, error) {
	featured, err := s.Featuring(ctx, who)
	if err != nil {
		return nil, err
	}
	uses, err := s.tagUses.Get(ctx, who.User)
	if err != nil {
		return nil, err
	}
	tags := slices.SortedFunc(maps.Keys(uses), func(a, b string) int { return cmp.Or(cmp.Compare(uses[b].posts, uses[a].posts), cmp.Compare(a, b)) })
	tags = slices.DeleteFunc(tags, func(tag string) bool { return slices.Contains(featured, tag) })
	return tags[:min(len(tags), social.MaxFeaturedTags)], nil
}

// tagUses describes, by folded hashtag, an author's public and unlisted posts.
type tagUses map[string]tagUse

type tagUse struct {
	posts  int
	latest time.Time
}

func (u tagUses) size() int { return 128 * len(u) }

// tagUsesFor returns nothing if the author's posts are hidden from the viewer.
func (s *Service) tagUsesFor(ctx context.Context, viewer social.Identity, author string) (tagUses, error) {
	withheld, err := s.Withheld(ctx, viewer, []string{author})
	if err != nil || withheld[author] {
		return nil, err
	}
	if s.relations != nil {
		if blocked, err := s.relations.Blocked(ctx, viewer.User, []string{author}); err != nil || blocked[author] {
			return nil, err
		}
	}
	return s.tagUses.Get(ctx, author)
}

// countTags examines an author's latest maxExamined posts. It reads the posts themselves, because
// their index rows have neither edits nor the hashtags of unlisted posts.
func (s *Service) countTags(ctx context.Context, author string) (tagUses, error) {
	entries, err := s.rows.Scan(ctx, schema.Of(schema.FamilyAuthorPost, author, "", true, maxExamined))
	if err != nil {
		return nil, fmt.Errorf("list posts of %s: %w", author, err)
	}
	uses := tagUses{}
	for ids := range slices.Chunk(schema.Others(entries), social.MaxPage) {
		keys := make([]store.Key, len(ids))
		for i, id := range ids {
			keys[i] = schema.Post(id)
		}
		rows, err := s.rows.GetMany(ctx, keys)
		if err != nil {
			return nil, fmt.Errorf("read posts of %s: %w", author, err)
		}
		for i, row := range rows {
			if !row.Exists() {
				continue
			}
			p, err := schema.DecodePost(ids[i], row)
			if err != nil {
				return nil, err
			}
			if !p.Visibility.Open() {
				continue
			}
			for _, tag := range p.Tags {
				uses[tag] = tagUse{posts: uses[tag].posts + 1, latest: cmp.Or(uses[tag].latest, p.CreatedAt)}
			}
		}
	}
	return uses, nil
}
