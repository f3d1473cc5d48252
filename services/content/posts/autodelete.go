package posts

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"grapevine/crdt"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// Automatic deletion is a daily pass over an account's old posts, in steps of a minute. Each step sets the timer of the next.
// Their times are rounded, so two passes of one account merge into one.
const (
	examinedAtOnce = 500
	countedAtOnce  = 4 * examinedAtOnce
	// Each deletion is sent to every server that has the post, so an account and a node delete only so many in a minute.
	deletionsOfAccount, deletionsOfNode = 5, 60
	passEvery                           = 24 * time.Hour
)

// AutoDelete returns which of who's posts are deleted automatically: none, once a password reset has disabled the rule.
func (s *Service) AutoDelete(ctx context.Context, who social.Identity) (social.AutoDelete, error) {
	d, isEnabled, err := s.readAutoDelete(ctx, who.User)
	if !isEnabled {
		d.Days = 0
	}
	return d, err
}

func (s *Service) readAutoDelete(ctx context.Context, user string) (d social.AutoDelete, isEnabled bool, _ error) {
	rows, err := s.rows.GetMany(ctx, []store.Key{schema.AutoDelete(user), schema.Credential(user)})
	if err != nil {
		return d, false, fmt.Errorf("read the automatic deletion of %s: %w", user, err)
	} else if !rows[0].Exists() {
		return d, false, nil
	}
	if d, err = schema.DecodeDocument[social.AutoDelete](rows[0]); err != nil {
		return d, false, err
	}
	rule := store.Entry{Key: schema.AutoDelete(user), Row: rows[0]}
	ended, err := s.issuers.Ended(ctx, social.AccessAutoDelete, rows[1], rule)
	return d, err == nil && ended == "", err
}

// SetAutoDelete replaces that, unless the account's owner cannot be told. Deleting begins within two minutes.
func (s *Service) SetAutoDelete(ctx context.Context, who social.Identity, d social.AutoDelete) error {
	if d == (social.AutoDelete{}) {
		return s.mark(ctx, store.Mutation{Key: schema.AutoDelete(who.User), Op: store.Remove})
	}
	isAnnounced := s.alertAutoDelete == nil
	return txn.Run(ctx, who.User, func(tx context.Context) error {
		was, err := s.AutoDelete(tx, who)
		issued, unauthorized := s.issuers.Fields(tx, who)
		if err = cmp.Or(err, unauthorized); err != nil {
			return err
		}
		if isNew := d != was && d.Days > 0; isNew && !isAnnounced { // first, because deleting cannot be undone
			if err := s.alertAutoDelete(ctx, who.User); err != nil {
				return err
			}
			isAnnounced = true
		}
		rule := store.Mutation{Key: schema.AutoDelete(who.User), Op: store.Put, Value: schema.Document(d)}
		rule.Fields = issued
		first := s.now().Truncate(time.Minute).Add(2 * time.Minute)
		return s.mark(tx, rule, schema.Timer{At: first, Kind: schema.OldPostsDue, Subject: who.User}.Put())
	})
}

// EnableAutoDelete saves again the rule that has ended with its issuer, or fails with store.ErrNotFound.
func (s *Service) EnableAutoDelete(ctx context.Context, who social.Identity) error {
	d, err := txn.Result(ctx, who.User, func(tx context.Context) (d social.AutoDelete, err error) {
		d, _, err = s.readAutoDelete(tx, who.User)
		return d, err
	})
	if err != nil || d.Days == 0 {
		return cmp.Or(err, store.ErrNotFound)
	}
	return s.SetAutoDelete(ctx, who, d)
}

// CountAutoDelete counts the posts that a rule would delete now, among some that follow a post.
func (s *Service) CountAutoDelete(
	ctx context.Context, who social.Identity, d social.AutoDelete, after string,
) (count social.AutoDeleteCount, _ error) {
	if _, isID := social.SlotOf(after); after != "" && !isID {
		return count, social.InvalidField("after", "must be next from the previous response")
	}
	step := deletions{last: after, hasMore: d.Days > 0}
	for examined := 0; step.hasMore && examined < countedAtOnce; examined += examinedAtOnce {
		ids, err := s.oldPosts(ctx, who.User, d, step.last)
		if err == nil {
			step, err = s.examine(ctx, who, d, ids, examinedAtOnce)
		}
		if count.Posts += len(step.posts); err != nil {
			return count, err
		}
	}
	if step.hasMore {
		count.Next = step.last
	}
	return count, nil
}

// PauseAutoDelete stops the automatic deletion for an import, whose pins and bookmarks follow its posts. The pause ends
// with ResumeAutoDelete, or else after a day, which leaves time to repeat an import that has failed.
func (s *Service) PauseAutoDelete(ctx context.Context, who social.Identity, run string) error {
	return s.mark(ctx, store.Mutation{Key: schema.AutoDeletePause(who.User, run), Op: store.Put})
}

// ResumeAutoDelete ends a pause, and deletes those that have expired.
func (s *Service) ResumeAutoDelete(ctx context.Context, who social.Identity, run string) error {
	pauses, err := s.rows.Scan(ctx, schema.AutoDeletePauses(who.User, social.MaxPage))
	ms := []store.Mutation{{Key: schema.AutoDeletePause(who.User, run), Op: store.Remove}}
	for _, e := range pauses {
		if e.Key != ms[0].Key && !s.isRecent(e.Row) {
			ms = append(ms, schema.RemoveAsRead(e.Key, e.Row))
		}
	}
	return cmp.Or(s.mark(ctx, ms...), err)
}

func (s *Service) isRecent(row crdt.Row) bool { return s.now().Sub(row.Time().Time()) < passEvery }

// DeleteOld handles schema.OldPostsDue, whose state is the last post that was examined. It waits for all owners, since any may
// have a new setting, pin or bookmark.
func (s *Service) DeleteOld(ctx context.Context, t schema.Timer) error {
	who := social.Identity{User: t.Subject}
	var d social.AutoDelete
	step, err := consistency.FromAll(ctx, func(ctx context.Context) (_ deletions, err error) {
		var isEnabled bool
		if d, isEnabled, err = s.readAutoDelete(ctx, who.User); err != nil || d.Days == 0 || !isEnabled {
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
	if err != nil || schema.IsLockedOut(rows[0]) || s.isRecent(rows[1]) {
		return step, err
	}
	ids, err := s.oldPosts(ctx, who.User, d, after)
	if err != nil || len(ids) == 0 {
		return step, err
	}
	// In this order, the import of any of these posts is either still under way, or has written its marks.
	pauses, err := s.rows.Scan(ctx, schema.AutoDeletePauses(who.User, social.MaxPage))
	isImporting := slices.ContainsFunc(pauses, func(e store.Entry) bool { return s.isRecent(e.Row) })
	mayLackFans := (d.KeepLikes > 0 || d.KeepReposts > 0) && !s.steady() // any node may have a like
	if err != nil || isImporting || mayLackFans {
		return deletions{last: after, hasMore: true}, err
	}
	return s.examine(ctx, who, d, ids, deletionsOfAccount)
}

// oldPosts returns the next of an account's posts that are old enough for a rule.
func (s *Service) oldPosts(ctx context.Context, user string, d social.AutoDelete, after string) ([]string, error) {
	entries, err := s.rows.Scan(ctx, schema.Of(schema.FamilyAuthorPost, user, after, false, examinedAtOnce))
	limit := schema.Earliest(s.now().AddDate(0, 0, -d.Days))
	return slices.DeleteFunc(schema.Others(entries), func(id string) bool { return id >= limit }), err
}

// examine finds up to limit posts that a rule deletes, among the result of oldPosts.
func (s *Service) examine(
	ctx context.Context, who social.Identity, d social.AutoDelete, ids []string, limit int,
) (step deletions, _ error) {
	step.hasMore = len(ids) == examinedAtOnce
	for some := range slices.Chunk(ids, social.DefaultPage) {
		views, err := s.readViews(ctx, some)
		counts, uncounted := s.readCounts(ctx, some)
		marks, unmarked := s.marks(ctx, who, some)
		if err := cmp.Or(err, uncounted, unmarked); err != nil {
			return step, err
		}
		for i, v := range views {
			if step.last = some[i]; v == nil || isKept(d, v.post, counts[i].PostCounts.PostCounts, marks[i]) {
				continue
			}
			if isPopular, err := s.hasEnoughFans(ctx, d, some[i]); err != nil {
				return step, err
			} else if !isPopular {
				step.posts = append(step.posts, some[i])
			}
			if len(step.posts) == limit {
				step.hasMore = true
				return step, nil
			}
		}
	}
	return step, nil
}

// hasEnoughFans also counts the accounts that a post's counts leave out for now, such as suspended ones.
func (s *Service) hasEnoughFans(ctx context.Context, d social.AutoDelete, post string) (bool, error) {
	for _, fans := range []store.Range{
		schema.Of(schema.FamilyLike, post, "", false, d.KeepLikes),
		schema.Of(schema.FamilyRepost, post, "", false, d.KeepReposts),
	} {
		if fans.Limit == 0 {
			continue
		}
		if n, err := s.rows.Count(ctx, fans); err != nil || n == fans.Limit {
			return true, err
		}
	}
	return false, nil
}

func isKept(d social.AutoDelete, p social.Post, counts social.PostCounts, own social.PostViewer) bool {
	return p.Pinned && !d.DeletePinned || p.Visibility == social.Direct && !d.DeleteDirect ||
		own.Liked && !d.DeleteLiked || own.Bookmarked && !d.DeleteBookmarked ||
		p.Poll != nil && d.KeepPolls || len(p.Media) > 0 && d.KeepMedia ||
		d.KeepLikes > 0 && counts.Likes >= d.KeepLikes || d.KeepReposts > 0 && counts.Reposts >= d.KeepReposts
}
