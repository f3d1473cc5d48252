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
	"grapevine/services/social"
	"grapevine/store"
)

// Automatic deletion is a daily pass over an account's old posts, in steps of a minute. Each step sets the timer of the next.
// Their times are rounded, so two passes of one account merge into one.
const (
	examinedAtOnce = 500
	// Each deletion is sent to every server that has the post, so an account and a node delete only so many in a minute.
	deletionsOfAccount, deletionsOfNode = 5, 60
	passEvery                           = 24 * time.Hour
)

// AutoDelete returns which of who's posts are deleted automatically.
func (s *Service) AutoDelete(ctx context.Context, who social.Identity) (none social.AutoDelete, _ error) {
	row, err := s.rows.Get(ctx, schema.AutoDelete(who.User))
	if errors.Is(err, store.ErrNotFound) {
		return none, nil
	} else if err != nil {
		return none, fmt.Errorf("read the automatic deletion of %s: %w", who.User, err)
	}
	return schema.DecodeDocument[social.AutoDelete](row)
}

// SetAutoDelete replaces that. Deleting begins within two minutes.
func (s *Service) SetAutoDelete(ctx context.Context, who social.Identity, d social.AutoDelete) error {
	if d == (social.AutoDelete{}) {
		return s.mark(ctx, store.Mutation{Key: schema.AutoDelete(who.User), Op: store.Remove})
	}
	first := schema.Timer{At: s.now().Truncate(time.Minute).Add(2 * time.Minute), Kind: schema.OldPostsDue, Subject: who.User}
	return s.mark(ctx, store.Mutation{Key: schema.AutoDelete(who.User), Op: store.Put, Value: schema.Document(d)}, first.Put())
}

// DeleteOld handles schema.OldPostsDue, whose state is the last post that was examined. It waits for all owners, since any may
// have a new setting, pin or bookmark.
func (s *Service) DeleteOld(ctx context.Context, t schema.Timer) error {
	who := social.Identity{User: t.Subject}
	var d social.AutoDelete
	step, err := consistency.FromAll(ctx, func(ctx context.Context) (_ deletions, err error) {
		if d, err = s.AutoDelete(ctx, who); err != nil || d.Days == 0 {
			return deletions{}, err
		}
		return s.findOld(ctx, who, d, t.State)
	})
	if err != nil || d.Days == 0 {
		return err
	}
	for _, p := range step.posts {
		if !s.autoDeletions.AllowN(s.now(), 1) {
			step.last, step.hasMore = t.State, true
			break
		}
		if err := s.Delete(ctx, who, p); err != nil && social.KindOf(err) != social.NotFound {
			return err
		}
	}
	if t.At, t.State = s.now().Truncate(time.Minute).Add(time.Minute), step.last; !step.hasMore {
		offset := time.Duration(schema.User(who.User).Slot) * time.Minute % passEvery // spreads the accounts over the day
		t.At, t.State = s.now().Add(-offset).Truncate(passEvery).Add(passEvery+offset), ""
	}
	return s.mark(ctx, t.Put())
}

// deletions is one step of a pass.
type deletions struct {
	posts   []string
	last    string // that was examined
	hasMore bool
}

func (s *Service) findOld(ctx context.Context, who social.Identity, d social.AutoDelete, after string) (step deletions, _ error) {
	rows, err := s.rows.GetMany(ctx, []store.Key{schema.User(who.User), schema.Restored(schema.User(who.User).Slot)})
	// Its owner could not stop it, or likes and bookmarks may still be in the backup.
	if err != nil || schema.IsLockedOut(rows[0]) || s.now().Sub(rows[1].Time().Time()) < passEvery {
		return step, err
	}
	entries, err := s.rows.Scan(ctx, schema.Of(schema.FamilyAuthorPost, who.User, after, false, examinedAtOnce))
	limit := schema.Earliest(s.now().AddDate(0, 0, -d.Days))
	ids := slices.DeleteFunc(schema.Others(entries), func(id string) bool { return id >= limit })
	step.hasMore = len(ids) == examinedAtOnce
	for some := range slices.Chunk(ids, social.DefaultPage) {
		views, err := s.readViews(ctx, some)
		counts, uncounted := s.readCounts(ctx, some)
		marks, unmarked := s.marks(ctx, who, some)
		if err := cmp.Or(err, uncounted, unmarked); err != nil {
			return step, err
		}
		for i, v := range views {
			if step.last = some[i]; v != nil && !isKept(d, v.post, counts[i].PostCounts.PostCounts, marks[i]) {
				step.posts = append(step.posts, some[i])
			}
			if len(step.posts) == deletionsOfAccount {
				step.hasMore = true
				return step, nil
			}
		}
	}
	return step, err
}

func isKept(d social.AutoDelete, p social.Post, counts social.PostCounts, own social.PostViewer) bool {
	return p.Pinned && !d.DeletePinned || p.Visibility == social.Direct && !d.DeleteDirect ||
		own.Liked && !d.DeleteLiked || own.Bookmarked && !d.DeleteBookmarked ||
		p.Poll != nil && d.KeepPolls || len(p.Media) > 0 && d.KeepMedia ||
		d.KeepLikes > 0 && counts.Likes >= d.KeepLikes || d.KeepReposts > 0 && counts.Reposts >= d.KeepReposts
}
