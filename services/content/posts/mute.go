package posts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// MuteThread stops further notifications to who about any post in the thread of a post.
func (s *Service) MuteThread(ctx context.Context, who social.Identity, id string) error {
	key, err := s.threadKey(ctx, who, id)
	if err != nil {
		return err
	}
	return txn.Run(ctx, who.User, func(tx context.Context) error {
		muted, err := s.rows.Scan(tx, schema.Of(schema.FamilyMutedThread, who.User, "", true, 2*social.MaxMutedThreads))
		if err != nil {
			return fmt.Errorf("read muted threads of %s: %w", who.User, err)
		}
		further := []store.Mutation{schema.Set(schema.User(who.User), schema.Flag(schema.FieldFilters, true))}
		for _, e := range muted[min(len(muted), social.MaxMutedThreads-1):] {
			if e.Key != key {
				further = append(further, store.Mutation{Key: e.Key, Op: store.Remove})
			}
		}
		if _, err := txn.Affirm(tx, s.rows, store.Mutation{Key: key}, further...); err != nil {
			return fmt.Errorf("mute a thread: %w", err)
		}
		return nil
	})
}

// UnmuteThread undoes MuteThread. The notifications that were suppressed become visible.
func (s *Service) UnmuteThread(ctx context.Context, who social.Identity, id string) error {
	key, err := s.threadKey(ctx, who, id)
	if err != nil {
		return err
	}
	sc, err := s.filtersOf(ctx, who)
	if err != nil {
		return err
	}
	ids, err := s.threadIDs(ctx, sc, schema.Other(key))
	if err != nil {
		return err
	}
	return s.unmarkAll(ctx, who, ids, schema.MutedThread)
}

// threadKey returns the key under which who mutes the thread of a post that who may see.
func (s *Service) threadKey(ctx context.Context, who social.Identity, id string) (store.Key, error) {
	if who.Anonymous() {
		return store.Key{}, social.Errorf(social.Unauthenticated, "log in to mute threads")
	}
	v, err := s.confirmed(ctx, who, id)
	if err != nil {
		return store.Key{}, err
	}
	threads, err := s.threads(ctx, []*view{v.subject()})
	if err != nil {
		return store.Key{}, err
	}
	return schema.MutedThread(who.User, threads[0]), nil
}

// MutedSince returns for each post when the viewer muted its thread, or the zero time. The result is nil
// if the viewer mutes no thread.
func (s *Service) MutedSince(ctx context.Context, viewer social.Identity, ids []string) ([]time.Time, error) {
	sc, err := s.filtersOf(ctx, viewer)
	if err != nil || len(sc.threads) == 0 {
		return nil, err
	}
	views, err := optional(s.load(ctx, ids))
	if len(views) == 0 {
		return nil, err
	}
	return s.mutedSince(ctx, sc, views)
}

func (s *Service) mutedSince(ctx context.Context, sc viewerFilters, posts []*view) ([]time.Time, error) {
	since := make([]time.Time, len(posts))
	if len(sc.threads) == 0 {
		return since, nil
	}
	threads, err := optional(s.threads(ctx, posts))
	for i, thread := range threads {
		ids, err := s.threadIDs(ctx, sc, thread)
		if err == nil && len(ids) > 1 {
			ids, err = s.unlessUnmuted(ctx, sc.user, ids)
		}
		if err != nil {
			return since, err
		}
		for _, id := range ids {
			if at, isMuted := sc.threads[id]; isMuted && (since[i].IsZero() || at.Before(since[i])) {
				since[i] = at
			}
		}
	}
	return since, err
}

// unlessUnmuted returns the IDs of a merged post, or none if the user's last action on any of them was to unmute it.
func (s *Service) unlessUnmuted(ctx context.Context, user string, ids []string) ([]string, error) {
	if isMuted, err := s.isOnForAny(ctx, user, ids, schema.MutedThread); !isMuted {
		return nil, err
	}
	return ids, nil
}

// threadIDs returns the IDs under which the viewer may have muted a thread. A reply and a mute can name different
// attempts of its first post. That post is read only if a mute is close enough in time to be of one of them.
func (s *Service) threadIDs(ctx context.Context, sc viewerFilters, thread string) ([]string, error) {
	slot, _ := social.SlotOf(thread)
	isNear := func(muted string) bool { return muted == thread || schema.MayBeAttempts(muted, thread) }
	if !slices.ContainsFunc(sc.bySlot[slot], isNear) {
		return []string{thread}, nil
	}
	_, isMuted := sc.threads[thread]
	if isMuted { // which stands while the post is unreachable
		ctx = store.WithFallback(ctx)
	}
	first, err := s.stored(ctx, thread)
	if social.KindOf(err) == social.NotFound || isMuted && errors.Is(err, store.ErrUnavailable) {
		return []string{thread}, nil
	} else if err != nil {
		return nil, err
	}
	return first.ids(), nil
}

// threads returns the id of the root of each post's thread, or "" for nil. A reply records its
// root, unless an import or an earlier release wrote it; in that case its ancestors are read.
func (s *Service) threads(ctx context.Context, posts []*view) ([]string, error) {
	threads, posts := make([]string, len(posts)), slices.Clone(posts)
	for range maxAncestors {
		parents, more := make([]string, len(posts)), false
		for i, v := range posts {
			if v == nil {
				continue
			}
			if threads[i] = cmp.Or(v.thread, v.post.ReplyTo, v.post.ID); v.thread == "" && v.post.ReplyTo != "" {
				parents[i], more = v.post.ReplyTo, true
			}
		}
		if !more {
			break
		}
		var err error
		if posts, err = s.load(ctx, parents); err != nil {
			return nil, err
		}
	}
	return threads, nil
}

// threadField returns the field that records the thread of a new post. There is none if the post is
// not a reply, or if its ancestors cannot be read.
func (s *Service) threadField(ctx context.Context, p social.Post) ([]store.FieldValue, error) {
	if p.ReplyTo == "" {
		return nil, nil
	}
	// The parent may be so new that only a majority is sure to have it.
	threads, err := consistency.Confirm(ctx, func(ctx context.Context) ([]string, error) {
		parent, err := s.load(ctx, []string{p.ReplyTo})
		if err != nil || parent[0] == nil {
			return nil, cmp.Or(err, noPost(p.ReplyTo))
		}
		return s.threads(ctx, parent)
	})
	switch {
	case errors.Is(err, store.ErrUnavailable), social.KindOf(err) == social.NotFound:
		return nil, nil
	case err != nil:
		return nil, err
	}
	return []store.FieldValue{schema.Text(schema.FieldThread, threads[0])}, nil
}
