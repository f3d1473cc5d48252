package posts

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/tasks"
	"grapevine/services/social"
	"grapevine/store"
)

// A client or another server may know a post by the ID of an attempt that was merged into it. Such an ID is looked up
// only after it has named no post, and never for a list, which has the post under its own ID.

// maxMerges is the maximum number of merges that lead from an ID to its post.
const maxMerges = 8

// MergedInto returns the post into which an attempt was merged, or "".
func (s *Service) MergedInto(ctx context.Context, id string) (string, error) {
	if _, isID := social.SlotOf(id); !isID {
		return "", nil
	}
	found, err := s.rows.Scan(ctx, schema.MergedInto(id))
	if err != nil {
		return "", fmt.Errorf("read what became of post %s: %w", id, err)
	}
	if len(found) == 0 {
		return "", nil
	}
	return schema.Other(found[0].Key), nil
}

// orMerged calls read with an ID and, while that returns NotFound, with the post into which it was merged.
func orMerged[T any](ctx context.Context, s *Service, id string, read func(id string) (T, error)) (none T, _ error) {
	current := id
	for range maxMerges {
		found, err := read(current)
		if social.KindOf(err) != social.NotFound {
			return found, err
		}
		if current, err = s.MergedInto(ctx, current); err != nil {
			return none, err
		} else if current == "" {
			break
		}
	}
	return none, noPost(id)
}

// stored returns the post that an ID leads to, whoever may see it.
func (s *Service) stored(ctx context.Context, id string) (*view, error) {
	return orMerged(ctx, s, id, func(id string) (*view, error) {
		views, err := s.load(ctx, []string{id})
		if err != nil || views[0] == nil {
			return nil, cmp.Or(err, noPost(id))
		}
		return views[0], nil
	})
}

// withRemovals returns a context for reads that need the time of a removal, which caches do not keep.
func withRemovals(ctx context.Context) context.Context { return store.ConfirmReads(ctx) }

// EndUndone returns the task that removes a mute or hiding that was undone later under another ID of its post. Reads
// know that only for as long as the removal is remembered.
func (s *Service) EndUndone() tasks.Task {
	isSwitch := func(f store.Family) bool { return f == schema.FamilyMutedThread || f == schema.FamilyHiddenReply }
	return tasks.Sweep("end_undone_mutes", isSwitch, func(ctx context.Context, page []store.Entry) (failed error) {
		for _, e := range page {
			failed = cmp.Or(failed, s.endIfUndone(ctx, e))
		}
		return failed
	})
}

func (s *Service) endIfUndone(ctx context.Context, e store.Entry) error {
	user, id, _ := schema.Split(e.Key)
	if s.now().Sub(social.TimeOf(id)) > schema.AttemptLife+store.RemovalsLast {
		return nil
	}
	post, err := s.stored(ctx, id)
	if social.KindOf(err) == social.NotFound {
		return nil
	} else if err != nil || len(post.ids()) == 1 {
		return err
	}
	key := schema.MutedThread
	if e.Key.Family == schema.FamilyHiddenReply {
		key = schema.HiddenReply
	}
	if isOn, err := s.isOnForAny(ctx, user, post.ids(), key); err != nil || isOn {
		return err
	}
	return s.mark(ctx, schema.RemoveAsRead(e.Key, e.Row))
}

// isOnForAny reports whether a user's last action on any ID of a merged post was to turn a switch on.
func (s *Service) isOnForAny(
	ctx context.Context, user string, ids []string, key func(user, post string) store.Key,
) (bool, error) {
	keys := make([]store.Key, len(ids))
	for i, id := range ids {
		keys[i] = key(user, id)
	}
	rows, err := s.rows.GetMany(withRemovals(ctx), keys)
	return err == nil && schema.IsOnForAny(rows), err
}

// mergedActions returns the likes, bookmarks or reposts of the post into which that of some keys was merged. The node
// that has them may not have heard of the merge, so they are looked for among those of all later attempts.
func (s *Service) mergedActions(ctx context.Context, keys ...store.Key) (actions []store.Entry, _ error) {
	const chunk = 200
	for _, k := range keys {
		user, attempt, _ := schema.Split(k)
		for after := attempt; ; {
			found, err := s.rows.Scan(ctx, schema.Of(k.Family, user, after, false, chunk))
			if err != nil {
				return nil, fmt.Errorf("read what became of an action on post %s: %w", attempt, err)
			}
			for _, e := range found {
				if after = schema.Other(e.Key); slices.Contains(schema.NamedAttempts(e.Row), attempt) {
					actions = append(actions, e)
				}
			}
			if len(found) < chunk || !schema.MayBeAttempts(attempt, after) {
				break
			}
		}
	}
	return actions, nil
}

// addMerged fills the places in seen whose IDs were merged into a post that it lacks.
func (s *Service) addMerged(ctx context.Context, viewer social.Identity, ids []string, seen []resolved) error {
	var ranges []store.Range
	var places []int
	for i, v := range seen {
		if v.view == nil {
			ranges, places = append(ranges, schema.MergedInto(ids[i])), append(places, i)
		}
	}
	if len(ranges) == 0 {
		return nil
	}
	found, err := s.rows.ScanMany(ctx, ranges...)
	if err != nil {
		return fmt.Errorf("read what became of %d posts: %w", len(ranges), err)
	}
	for i, merged := range found {
		if len(merged) == 0 {
			continue
		}
		post, err := s.resolveOne(ctx, viewer, schema.Other(merged[0].Key))
		isSame := func(v resolved) bool { return v.view != nil && v.post.ID == post.post.ID }
		if err == nil && !slices.ContainsFunc(seen, isSame) {
			seen[places[i]] = post
		} else if err != nil && social.KindOf(err) != social.NotFound {
			return err
		}
	}
	return nil
}
