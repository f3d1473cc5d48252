package posts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/watermark"
)

// Repost is RepostAs for a public repost.
func (s *Service) Repost(ctx context.Context, who social.Identity, id string) error {
	return s.RepostAs(ctx, who, id, social.Public)
}

// RepostAs shares a post, or the original of a repost, with who's followers. A repost is a post by
// who, recorded in a Reposted row or, if it is followers-only, a PrivatelyReposted row. Repeating
// it has no effect, whatever the visibility.
func (s *Service) RepostAs(ctx context.Context, who social.Identity, id string, v social.Visibility) error {
	return s.RepostWith(ctx, who, id, v)
}

// RepostWith is RepostAs with further mutations in who's slot. They are made in the same write, and also if the repost
// exists.
func (s *Service) RepostWith(
	ctx context.Context, who social.Identity, id string, v social.Visibility, further ...store.Mutation,
) error {
	if !v.Open() && v != social.Followers {
		return social.InvalidField("visibility", "a repost cannot be %.20s; choose a wider visibility", v)
	}
	original, err := s.Subject(ctx, who, id)
	switch {
	case err != nil:
		return err
	case !repostable(&original, who.User, v):
		return social.Errorf(social.Forbidden,
			"only public and unlisted posts can be reposted, and your own followers-only posts to your followers").
			WithCode(social.CodeRepostNotAllowed)
	}
	self, err := s.self(ctx, who)
	if err != nil {
		return err
	}
	defer s.watermarks.Begin(watermark.Writing).End()
	slot, _ := social.SlotOf(who.User)
	key, other := schema.Reposted(who.User, original.ID), schema.PrivatelyReposted(who.User, original.ID)
	if v == social.Followers {
		key, other = other, key
	}
	federates := s.federation != nil && s.federation.On(ctx)
	return txn.Run(ctx, who.User, func(tx context.Context) error {
		rows, err := s.rows.GetMany(tx, []store.Key{other})
		if err != nil {
			return err
		}
		if !rows[0].Exists() {
			repost := social.OrderedID(slot, s.now())
			put := schema.PutRepost(key, repost, v == social.Unlisted)
			put.If = store.IfAbsent
			ms := append(schema.NewRepost(key, repost, v == social.Unlisted, original, federates), put)
			if v == social.Followers && !self.reposts {
				ms = append(ms, schema.Set(schema.User(who.User), schema.Flag(schema.FieldRepostsPrivately, true)))
			}
			if err := s.mark(tx, append(ms, further...)...); !errors.Is(err, store.ErrExists) {
				return err
			}
		}
		repeat, err := s.repeatRepost(tx, who, original.ID, v)
		if err != nil {
			return err
		}
		return s.mark(tx, append(repeat, further...)...)
	})
}

// repeatRepost returns the mutations that make a repost outlast an earlier removal on the other side of a split.
// As in txn.Affirm, the repeat of a remote account is only a duplicate.
func (s *Service) repeatRepost(
	tx context.Context, who social.Identity, original string, v social.Visibility,
) (ms []store.Mutation, _ error) {
	if social.IsRemote(who.User) || !s.version.Enables(schema.TimedRemovals) {
		return nil, nil
	}
	rows, err := s.repostRows(tx, who, original)
	for i, k := range repostKeys(who, original) {
		if rows[i].Exists() {
			ms = append(ms, schema.RepeatRepost(k, rows[i], v != social.Public))
		}
	}
	return ms, err
}

// repostable reports whether a user may repost a post with a visibility.
func repostable(p *social.Post, user string, v social.Visibility) bool {
	return p.Visibility.Open() || p.Visibility == social.Followers && v == social.Followers && p.Author == user
}

func repostKeys(who social.Identity, original string) []store.Key {
	return []store.Key{schema.Reposted(who.User, original), schema.PrivatelyReposted(who.User, original)}
}

// repostRows returns who's Reposted and PrivatelyReposted rows for a post.
func (s *Service) repostRows(ctx context.Context, who social.Identity, original string) (both [2]crdt.Row, _ error) {
	rows, err := s.rows.GetMany(ctx, repostKeys(who, original))
	if err != nil {
		return both, fmt.Errorf("read repost of %s: %w", original, err)
	}
	return [2]crdt.Row(rows), nil
}

// RepostOf returns who's repost of a post, or NotFound.
func (s *Service) RepostOf(ctx context.Context, who social.Identity, original string) (*social.Post, error) {
	rows, err := s.repostRows(ctx, who, original)
	if err != nil {
		return nil, err
	}
	birth, found := rows[0].First()
	if !found {
		birth, _ = rows[1].First()
	}
	return s.View(ctx, who, string(birth.Value))
}

// markPrivateReposts records which posts the viewer has reposted to followers only.
func (s *Service) markPrivateReposts(ctx context.Context, viewer social.Identity, seen []resolved) error {
	var keys []store.Key
	var marks []*bool
	for i, v := range seen {
		if v.view != nil {
			keys, marks = append(keys, schema.PrivatelyReposted(viewer.User, v.subject().post.ID)), append(marks, &seen[i].reposted)
		}
	}
	if len(keys) == 0 {
		return nil
	}
	rows, err := s.rows.GetMany(ctx, keys)
	for i, row := range rows {
		*marks[i] = row.Exists()
	}
	return err
}

// Unrepost removes who's repost of a post. Like Unlike, it also works if who may no
// longer see the post.
func (s *Service) Unrepost(ctx context.Context, who social.Identity, id string) error {
	id, unseen, err := s.marked(ctx, who, id)
	if err != nil {
		return err
	}
	return cmp.Or(s.removeReposts(ctx, who, id), unseen)
}

// removeReposts removes all of who's reposts of a post; there are two if both sides of a network
// split created one. It also removes the reposts in further.
func (s *Service) removeReposts(ctx context.Context, who social.Identity, original string, further ...string) error {
	return txn.Run(ctx, who.User, func(tx context.Context) error {
		rows, err := s.repostRows(tx, who, original)
		if err != nil {
			return err
		}
		ms := slices.Concat(
			schema.Unrepost(schema.Reposted(who.User, original), rows[0]),
			schema.Unrepost(schema.PrivatelyReposted(who.User, original), rows[1]))
		named := slices.Concat(schema.RepostsIn(rows[0]), schema.RepostsIn(rows[1]))
		if len(named) == 0 {
			merged, err := s.mergedActions(tx, repostKeys(who, original)...)
			if err != nil {
				return err
			}
			for _, e := range merged {
				ms, named = append(ms, schema.Unrepost(e.Key, e.Row)...), append(named, schema.RepostsIn(e.Row)...)
			}
		}
		for _, id := range further {
			if !slices.Contains(named, id) {
				ms = append(ms, schema.PostRemoval(who.User, id)...)
			}
		}
		if _, err := s.rows.Write(tx, store.Write{Mutations: ms}); err != nil {
			return fmt.Errorf("remove repost of %s: %w", original, err)
		}
		return nil
	})
}
