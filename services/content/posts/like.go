package posts

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"grapevine/services/platform/consistency"
	"grapevine/services/platform/paging"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// Like records that who likes a post or, for a repost, the original. Repeating it has no effect.
// The source row is in who's slot; fan-out writes the reverse index row under the post.
func (s *Service) Like(ctx context.Context, who social.Identity, id string) error {
	return s.LikeWith(ctx, who, id)
}

// LikeWith is Like with further mutations in who's slot. They are made in the same write, and also if the like exists.
func (s *Service) LikeWith(ctx context.Context, who social.Identity, id string, further ...store.Mutation) error {
	p, err := s.Subject(ctx, who, id)
	if err != nil {
		return err
	}
	like := store.Mutation{Key: schema.Liked(who.User, p.ID)}
	if p.Origin != nil {
		like.Fields = []store.FieldValue{schema.Flag(schema.FieldFederates, true)}
	}
	isNew, err := txn.Affirm(ctx, s.rows, like, further...)
	if err != nil {
		return fmt.Errorf("like a post: %w", err)
	}
	if isNew {
		return nil
	}
	return s.mark(ctx, further...)
}

// markOnce creates a row. Repeating a request keeps the time of the first.
func (s *Service) markOnce(ctx context.Context, k store.Key) error {
	if _, err := txn.Affirm(ctx, s.rows, store.Mutation{Key: k}); err != nil {
		return fmt.Errorf("mark a post: %w", err)
	}
	return nil
}

// Unlike removes a like. If who may no longer see the post, the like is removed as well,
// and the error is NotFound.
func (s *Service) Unlike(ctx context.Context, who social.Identity, id string) error {
	return s.unmark(ctx, who, id, schema.Liked)
}

func (s *Service) unmark(ctx context.Context, who social.Identity, id string, key func(user, post string) store.Key) error {
	id, unseen, err := s.marked(ctx, who, id)
	if err != nil {
		return err
	}
	removal := store.Mutation{Key: key(who.User, id), Op: store.Remove, If: store.IfExists}
	if err = s.mark(ctx, removal); !errors.Is(err, store.ErrNotFound) {
		return cmp.Or(err, unseen)
	}
	merged, err := s.mergedActions(ctx, removal.Key)
	if err != nil {
		return err
	}
	return cmp.Or(s.unmarkAll(ctx, who, append(schema.Others(merged), id), key), unseen)
}

func (s *Service) unmarkAll(
	ctx context.Context, who social.Identity, ids []string, key func(user, post string) store.Key,
) error {
	ms := make([]store.Mutation, len(ids))
	for i, id := range ids {
		ms[i] = store.Mutation{Key: key(who.User, id), Op: store.Remove}
	}
	return s.mark(ctx, ms...)
}

func (s *Service) mark(ctx context.Context, ms ...store.Mutation) error {
	if len(ms) == 0 {
		return nil
	}
	if _, err := s.rows.Write(ctx, store.Write{Mutations: ms}); err != nil {
		return fmt.Errorf("mark a post: %w", err)
	}
	return nil
}

// Subject returns a post that who may see; for a repost, the original. Absence is
// confirmed by a majority, since a client may like a post on another node right after it
// was made.
func (s *Service) Subject(ctx context.Context, who social.Identity, id string) (social.Post, error) {
	if who.Anonymous() {
		return social.Post{}, social.Errorf(social.Unauthenticated, "log in to interact with posts")
	}
	v, err := s.confirmed(ctx, who, id)
	if err != nil {
		return social.Post{}, err
	}
	return v.subject().post, nil
}

// marked is like Subject, but for removing a mark: if the post is not visible, it returns
// the id all the same, with the error to report as unseen.
func (s *Service) marked(ctx context.Context, who social.Identity, id string) (subject string, unseen, err error) {
	p, err := s.Subject(ctx, who, id)
	if social.KindOf(err) != social.NotFound {
		return p.ID, nil, err
	}
	if _, ok := social.SlotOf(id); !ok {
		return "", nil, err
	}
	return id, err, nil
}

// confirmed returns a post as the viewer sees it. Absence is confirmed by a majority.
func (s *Service) confirmed(ctx context.Context, viewer social.Identity, id string) (resolved, error) {
	return consistency.Confirm(ctx, func(ctx context.Context) (resolved, error) { return s.resolveOne(ctx, viewer, id) })
}

// Likes lists the users who like a post that the viewer may see, oldest account first.
func (s *Service) Likes(ctx context.Context, viewer social.Identity, id string, pageReq social.PageRequest) (social.Page[social.User], error) {
	return s.listMarkingUsers(ctx, viewer, schema.FamilyLike, id, pageReq, s.unblocked(viewer))
}

// Reposts lists the users who reposted a post that the viewer may see, oldest account
// first.
func (s *Service) Reposts(ctx context.Context, viewer social.Identity, id string, pageReq social.PageRequest) (social.Page[social.User], error) {
	return s.listMarkingUsers(ctx, viewer, schema.FamilyRepost, id, pageReq, s.unblocked(viewer))
}

func (s *Service) listMarkingUsers(ctx context.Context, viewer social.Identity, family store.Family, id string, pageReq social.PageRequest, load userLoader) (social.Page[social.User], error) {
	if _, err := paging.Verify(pageReq); err != nil {
		return social.Page[social.User]{}, err
	}
	v, err := s.confirmed(ctx, viewer, id)
	if err != nil {
		return social.Page[social.User]{}, err
	}
	id = v.subject().post.ID
	return paging.Timeline[social.User]{
		Scan: func(ctx context.Context, after string, older bool, limit int) ([]string, error) {
			entries, err := s.rows.Scan(ctx, schema.Of(family, id, after, older, limit))
			if err != nil {
				return nil, fmt.Errorf("list interactions with post %s: %w", id, err)
			}
			return schema.Others(entries), nil
		},
		Load:   load,
		Hidden: func(u social.User) bool { return u.ID == "" },
	}.Accounts(ctx, pageReq)
}

// loadUsers returns the users with these ids, with a zero User for one that does not
// exist.
func (s *Service) loadUsers(ctx context.Context, ids []string) ([]social.User, error) {
	found, err := s.users.GetMany(ctx, ids)
	if err != nil {
		return nil, err
	}
	users := make([]social.User, len(ids))
	for i, id := range ids {
		if len(found) > 0 && found[0].ID == id {
			users[i], found = found[0], found[1:]
		}
	}
	return users, nil
}
