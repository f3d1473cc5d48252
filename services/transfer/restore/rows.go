package restore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"grapevine/crdt"
	"grapevine/services/integrations/objects"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/lookup"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/services/transfer/restore/plan"
	"grapevine/store"
)

// account is an account that is being restored.
type account struct {
	*Service
	state
	social.User
	history schema.History // read only for what moderators can remove
}

// verdict is what becomes of a row of a backup.
type verdict uint8

const (
	leftOut verdict = iota
	restored
	requested // the follow was requested again instead
	nameTaken // of a bucket
	linkTaken // by the account that a person has made since
)

func restoredIf(ok bool) verdict {
	if ok {
		return restored
	}
	return leftOut
}

// restoreRows restores those of some rows that may come back, and counts them in out.
func (s *Service) restoreRows(ctx context.Context, a account, rows []plan.Row, out *social.RestoredAccount) (err error) {
	removable := []store.Family{schema.FamilyPost, schema.FamilyObject, schema.FamilyChannel, schema.FamilyProfilePicture}
	if slices.ContainsFunc(rows, func(r plan.Row) bool { return slices.Contains(removable, r.Key.Family) }) {
		if a.history, err = lookup.History(consistency.Majority(ctx), s.Store, a.id); err != nil {
			return err
		}
	}
	outcomes := make([]outcome, len(rows))
	group, judging := errgroup.WithContext(ctx)
	group.SetLimit(atOnce)
	for i, row := range rows {
		group.Go(func() (err error) {
			outcomes[i], err = a.decide(judging, row)
			return err
		})
	}
	if err := group.Wait(); err != nil {
		return err
	}
	var entries []store.Entry
	for _, o := range outcomes {
		if o.verdict == requested {
			out.Requested++
		}
		if o.note != "" && !o.existed && !slices.Contains(out.Notes, o.note) {
			out.Notes = append(out.Notes, o.note)
		}
		for _, e := range o.rows {
			if entries = append(entries, a.marked(e)); !o.existed {
				a.count(e, out)
			}
		}
	}
	if _, _, err := s.Store.Restore(ctx, Hold(entries, s.Now())); err != nil {
		return fmt.Errorf("restore rows of %s: %w", a.id, err)
	}
	return nil
}

// outcome is a verdict with the rows to write for it.
type outcome struct {
	verdict verdict
	existed bool
	rows    []store.Entry
	note    string
}

func (a account) decide(ctx context.Context, row plan.Row) (o outcome, err error) {
	switch o.verdict, o.existed, err = a.judge(ctx, row); {
	case err != nil:
	case o.verdict == leftOut:
		o.note = a.whyLeftOut(row.Key)
	case o.verdict == nameTaken:
		o.note = fmt.Sprintf("the bucket %s and its objects were left out, because another account has that name now", schema.Other(row.Key))
	case o.verdict == linkTaken && schema.IsSet(row.Row, schema.FieldApplication):
		o.note = fmt.Sprintf("its link to the application %s was left out, because that user has another account now",
			schema.TextOf(row.Row, schema.FieldApplication))
	case o.verdict == linkTaken:
		var holder social.User
		holder, err = a.Users.LinkedAccount(ctx, schema.Other(row.Key))
		o.note = fmt.Sprintf("its link to single sign-on was left out, because that person has another account now; "+
			"to move it, run `grapevine community sso link @%s --from @%s --secret-file FILE`", a.Username, holder.Username)
	case o.verdict == restored && o.existed && row.Key.Family == schema.FamilyFollowing: // it must not get a request as well
		o.rows = []store.Entry{row.Entry}
	case o.verdict == restored:
		if o.rows, o.note, err = a.close(ctx, row.Entry); len(o.rows) == 0 && o.note == "" {
			o.note = a.whyLeftOut(row.Key)
		}
	}
	return o, err
}

// whyLeftOut returns the note for a missing row that does not come back, or "" if nobody would miss it.
func (a account) whyLeftOut(k store.Key) string {
	switch kind := schema.KindOf(k.Family); {
	case kind.Restore.IsReported() && a.progress.Deleted:
		return fmt.Sprintf("its %q were not restored, because %s", kind.Name, kind.Restore.WhyNot)
	case !kind.IsSource() || kind.Restore.Phase == 0:
		return ""
	case k.Family == schema.FamilyFollowing && a.progress.Deleted && social.IsRemote(schema.First(k)):
		return "its followers on other servers must follow it again, because those were told of the deletion"
	default:
		return fmt.Sprintf("some rows of %q were left out, because they may have been removed on purpose, or what they refer to is gone", kind.Name)
	}
}

// marked returns a row with the fields that say that it was restored.
func (a account) marked(e store.Entry) store.Entry {
	switch e.Key.Family {
	case schema.FamilyPost:
		e.Row = schema.WithFields(e.Row, schema.Text(schema.FieldRestoredBy, a.progress.Run))
	case schema.FamilyWebhook:
		e.Row = schema.WithFields(e.Row, schema.Time(schema.FieldWebhookRestored, a.Now()))
	}
	return e
}

func (a account) count(row store.Entry, out *social.RestoredAccount) {
	out.Rows++
	switch isOwn := schema.First(row.Key) == a.id; {
	case row.Key.Family == schema.FamilyAuthorPost && isOwn:
		out.Posts++
	case row.Key.Family == schema.FamilyFollowing && isOwn:
		out.Following++
	case row.Key.Family == schema.FamilyFollowing:
		out.Followers++
	}
}

// read returns rows as a majority has them, which includes all that were restored.
func (a account) read(ctx context.Context, keys ...store.Key) ([]crdt.Row, error) {
	rows, err := a.Store.GetMany(consistency.Majority(ctx), keys)
	if err != nil {
		return make([]crdt.Row, len(keys)), fmt.Errorf("read what the rows of %s refer to: %w", a.id, err)
	}
	return rows, nil
}

// isBack reports whether the row of a post is one that this restore has brought back.
func (a account) isBack(post crdt.Row) bool {
	return schema.TextOf(post, schema.FieldRestoredBy) == a.progress.Run
}

// judge decides on a row, and reports whether it exists already. Nothing comes back without what it refers to.
func (a account) judge(ctx context.Context, row plan.Row) (_ verdict, exists bool, _ error) {
	rule := schema.KindOf(row.Key.Family).Restore
	if rule.Phase == 0 {
		return leftOut, false, nil
	}
	named := schema.References(row.Key)
	found, err := a.read(ctx, slices.Concat([]store.Key{row.Key}, named, needs(row))...)
	if exists = found[0].Exists(); err != nil || slices.ContainsFunc(found[1:], func(r crdt.Row) bool { return !r.Exists() }) {
		return leftOut, exists, err
	}
	if rule.OnlyDeleted && !a.progress.Deleted {
		return leftOut, exists, nil
	}
	if exists && row.Key.Family != schema.FamilyJob { // a job's place may be missing
		return restored, true, nil // so may the second of two births
	}
	var post crdt.Row // the first that the key names
	if i := slices.IndexFunc(named, func(k store.Key) bool { return k.Family == schema.FamilyPost }); i >= 0 {
		post = found[1+i]
	}
	var v verdict
	switch actor := a.actorOf(row.Key, rule); {
	case row.Key.Family == schema.FamilyPost:
		v, err = a.judgePost(ctx, row)
	case row.Key.Family == schema.FamilyNotification:
		v, err = a.judgeNotification(ctx, row)
	case row.Key.Family == schema.FamilyIdentity:
		v, err = a.judgeLink(ctx, row)
	case actor == a.id:
		v, err = a.judgeOwn(ctx, row, post)
	default:
		v, err = a.judgeOthers(ctx, row, actor, post)
	}
	return v, exists, err
}

// judgeLink leaves a person's logins with the account that has them now.
func (a account) judgeLink(ctx context.Context, row plan.Row) (verdict, error) {
	if holder, err := a.Users.LinkedAccount(ctx, schema.Other(row.Key)); err != nil || holder.ID != "" {
		return linkTaken, err
	}
	return a.judgeOwn(ctx, row, crdt.Row{})
}

// needs returns the rows that a row depends on, apart from the accounts and posts in its key.
func needs(row plan.Row) (keys []store.Key) {
	if parent, ok := schema.Parent(row.Key); ok {
		keys = append(keys, parent)
	}
	last, _ := row.Row.Last()
	switch first := schema.First(row.Key); row.Key.Family {
	case schema.FamilyFile:
		keys = append(keys, row.Needs)
	case schema.FamilyUnreferencedFile:
		keys = append(keys, schema.File(first))
	case schema.FamilyReposted, schema.FamilyPrivatelyReposted:
		keys = append(keys, schema.Post(plan.RepostIn(row.Entry)))
	case schema.FamilyJobKey:
		keys = append(keys, schema.Job(first, string(last.Value)))
	case schema.FamilyJob:
		j, _ := schema.DecodeJob(schema.Other(row.Key), row.Row) // a malformed one has no queue
		keys = append(keys, schema.Queue(first, j.Queue))
	}
	return keys
}

// actorOf returns the account whose action or data a row is.
func (a account) actorOf(k store.Key, rule schema.Restore) string {
	switch {
	case k.Family == schema.FamilyVote || k.Family == schema.FamilyReaction:
		return schema.Last(k)
	case rule.Received || schema.Account(k) == "": // it is under one of the account's posts or files
		return a.id
	}
	return schema.Account(k)
}

// judgePost decides on one of the account's posts or reposts, or on another member's repost of one.
func (a account) judgePost(ctx context.Context, row plan.Row) (verdict, error) {
	p, err := schema.DecodePost(row.Key.Sort, row.Row)
	if err != nil {
		return leftOut, nil
	}
	keys := []store.Key{schema.AuthorPost(p.Author, p.ID)}
	if p.RepostOf != "" {
		keys = append(keys, schema.Reposted(p.Author, p.RepostOf), schema.PrivatelyReposted(p.Author, p.RepostOf), schema.Post(p.RepostOf), schema.User(p.Author))
	}
	found, err := a.read(ctx, keys...)
	switch {
	case err != nil:
		return leftOut, err
	case schema.IsGone(found[0]): // the end of its clean-up would remove its index row again
		return leftOut, errCleaning
	case p.RepostOf == "":
		return restoredIf(p.Author == a.id), nil
	case found[1].Exists() || found[2].Exists() || !found[3].Exists() || !found[4].Exists():
		return leftOut, nil
	}
	isUndone := a.ties.Posts.Lacks(keys[1]) && a.ties.Posts.Lacks(keys[2])
	return restoredIf(p.Author == a.id || a.isBack(found[3]) && !isUndone && !social.IsRemote(p.Author)), nil
}

// judgeNotification lets a notification come back if its cause may. Without that it is not shown.
func (a account) judgeNotification(ctx context.Context, row plan.Row) (verdict, error) {
	n, err := schema.DecodeNotification(row.Row)
	if err != nil {
		return leftOut, nil
	}
	keys := []store.Key{schema.User(n.Actor)}
	for _, post := range []string{n.Post, n.Answers} {
		if post != "" {
			keys = append(keys, schema.Post(post))
		}
	}
	found, err := a.read(ctx, keys...)
	if err != nil || !found[0].Exists() || n.Post != "" && !found[1].Exists() {
		return leftOut, err
	}
	isOwnAction := n.Actor == a.id && len(keys) == 1 || n.Actor == a.id && n.About() == n.Post
	return restoredIf(a.progress.Deleted || isOwnAction || slices.ContainsFunc(found[1:], a.isBack)), nil
}

// judgeOwn decides on a row of the account. post is the first post that its key names.
func (a account) judgeOwn(ctx context.Context, row plan.Row, post crdt.Row) (verdict, error) {
	first, other, _ := schema.Split(row.Key)
	switch row.Key.Family {
	case schema.FamilyFollowing, schema.FamilyApplied, schema.FamilyAgreed:
		return a.judgeRelation(ctx, row.Key)
	case schema.FamilySubscribed, schema.FamilyHiddenReposts, schema.FamilyFollowedLanguages, schema.FamilyFeaturedAccount:
		return a.judgeOption(ctx, row.Key)
	case schema.FamilyProfilePicture:
		return restoredIf(other == social.MediaOf(a.Avatar) || other == social.MediaOf(a.Header)), nil
	case schema.FamilyPostMedia, schema.FamilyEdit, schema.FamilyPinned, schema.FamilyRevokedQuote, schema.FamilyReply, schema.FamilyUncounted, schema.FamilyRemoteReader:
		return restoredIf(a.isBack(post)), nil // a post that has stayed has all that it should
	case schema.FamilyPollDeadline: // the voters may have been notified of one that has passed
		return restoredIf(a.isBack(post) && schema.Deadline(row.Key).After(a.Now())), nil
	case schema.FamilyQuote, schema.FamilyCountedQuote:
		revoked, err := a.read(ctx, schema.RevokedQuote(other, first))
		return restoredIf(a.isBack(post) && !revoked[0].Exists()), err
	case schema.FamilyQueue: // the other built-in jobs refer to reports, tokens and files that are gone
		return restoredIf(other == social.PostsQueue || !strings.HasPrefix(other, social.BuiltinQueuePrefix)), nil
	case schema.FamilyBucket:
		err := a.Buckets.Claim(ctx, a.id, other)
		if errors.Is(err, objects.ErrTaken) {
			return nameTaken, nil
		}
		return restored, err
	}
	return restored, nil
}

// judgeOthers decides on what another account has done to this one, or to its post. That is restored only if it was
// lost with the account or the post. Otherwise its absence means that it was ended.
func (a account) judgeOthers(ctx context.Context, row plan.Row, actor string, post crdt.Row) (verdict, error) {
	k := row.Key
	switch k.Family {
	case schema.FamilyAuthorPost, schema.FamilyReposted, schema.FamilyPrivatelyReposted, schema.FamilyVote: // judgePost has decided on the repost
		return restoredIf(a.isBack(post)), nil
	case schema.FamilyLiked, schema.FamilyBookmarked:
		return restoredIf(a.isBack(post) && !a.ties.Posts.Lacks(k)), nil
	}
	if !a.progress.Deleted || social.IsRemote(actor) && k.Family != schema.FamilyBlock { // its server was told of the deletion
		return leftOut, nil
	}
	switch k.Family {
	case schema.FamilyFollowing, schema.FamilyApplied, schema.FamilyAgreed:
		return a.judgeRelation(ctx, k)
	case schema.FamilySubscribed, schema.FamilyHiddenReposts, schema.FamilyFollowedLanguages, schema.FamilyFeaturedAccount:
		return a.judgeOption(ctx, k)
	}
	return restoredIf(!a.ties.Accounts.Lacks(k)), nil
}

// judgeRelation decides on a follow, a request or one side of a friendship, in either direction.
func (a account) judgeRelation(ctx context.Context, k store.Key) (verdict, error) {
	from, to, _ := schema.Split(k)
	found, err := a.read(ctx, schema.Block(from, to), schema.Block(to, from), schema.Following(from, to), schema.Applied(from, to), schema.User(to))
	if err != nil || found[0].Exists() || found[1].Exists() || a.ties.Accounts.Lacks(k) {
		return leftOut, err
	}
	switch wasInForce := a.progress.Deleted && a.ties.Accounts.Has(k); {
	case k.Family == schema.FamilyAgreed:
		return restored, nil
	case found[2].Exists() || found[3].Exists():
		return leftOut, nil
	case from != a.id, !social.IsRemote(to) && (wasInForce || !schema.IsSet(found[4], schema.FieldLocked)):
		return restored, nil
	}
	switch err := a.Graph.Follow(ctx, social.Identity{User: from}, from, to); social.KindOf(err) {
	case social.NotFound, social.Forbidden, social.Conflict:
		return leftOut, nil
	default:
		return requested, err
	}
}

// judgeOption lets an option of a follow come back with the follow or its request.
func (a account) judgeOption(ctx context.Context, k store.Key) (verdict, error) {
	from, to, _ := schema.Split(k)
	found, err := a.read(ctx, schema.Following(from, to), schema.Applied(from, to))
	return restoredIf(slices.ContainsFunc(found, crdt.Row.Exists)), err
}
