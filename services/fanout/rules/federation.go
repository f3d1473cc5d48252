package rules

import (
	"context"
	"math"
	"slices"
	"time"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/fault"
)

// A change that concerns another server gets a job for services/federation, which sends the activity.
// Remote accounts are recognized by their ids, so a community that has none gets no jobs.

const (
	// federationAge is how long deliveries are retried. Older rows of a snapshot have been dealt with.
	federationAge = 48 * time.Hour
	// tallyInterval is the time between two updates of a poll's votes.
	tallyInterval = 10 * time.Second
)

type job = schema.FederationJob

// federate adds the jobs that tell other servers of a change.
func (d *derivation) federate(ctx context.Context, k store.Key, row crdt.Row) error {
	if schema.IsQuiet(row) {
		return nil
	}
	jobs, err := d.federationJobs(k, row)
	if err != nil || len(jobs) == 0 {
		return err
	}
	if row.Exists() {
		restored, err := d.restoredAt(k.Slot)
		if err != nil || row.Time() < restored || d.copied && d.now().Sub(row.Time().Time()) > federationAge {
			return err
		}
	}
	canBeGone := k.Family == schema.FamilyAuthorPost || k.Family == schema.FamilyCredential // in other rows, that field means something else
	if canBeGone && schema.IsGone(row) && jobs[0].Kind != schema.SendPost {
		return d.addJobsOnce(ctx, jobs)
	}
	return d.addJobs(ctx, jobs)
}

func (d *derivation) addJobs(ctx context.Context, jobs []job) error {
	for _, j := range jobs {
		m := j.Put()
		d.since[m.Key] = math.MaxUint64 // it is put even if it exists, since it may already have read the rows
		if err := d.add(ctx, m); err != nil {
			return err
		}
	}
	return nil
}

func (d *derivation) federationJobs(k store.Key, row crdt.Row) ([]job, error) {
	owner, other, _ := schema.Split(k)
	if social.IsRemote(owner) {
		isFollow := k.Family == schema.FamilyFollowing || k.Family == schema.FamilyApplied
		answer := job{Actor: owner, Kind: schema.AnswerFollow, Subject: other, Ended: !row.Exists()}
		return when(isFollow && (row.Exists() || !fault.SkipRejects.IsOn()), answer), nil
	}
	switch k.Family {
	case schema.FamilyFollowing, schema.FamilyApplied:
		return when(social.IsRemote(other), job{Actor: owner, Kind: schema.SendFollow, Subject: other, Ended: !row.Exists()}), nil
	case schema.FamilyBlock:
		return when(social.IsRemote(other), job{Actor: owner, Kind: schema.SendBlock, Subject: other, Ended: !row.Exists()}), nil
	case schema.FamilyLiked:
		return d.likeJobs(owner, other, row)
	case schema.FamilySent:
		return d.undoJobs(k, row)
	case schema.FamilyAuthorPost:
		return d.postJobs(owner, other, row)
	case schema.FamilyEdit:
		return d.editJobs(owner, row.Exists(), schema.IsSet(row, schema.FieldFederates))
	case schema.FamilyPollDeadline:
		return d.editJobs(other, !row.Exists(), false)
	case schema.FamilyVote:
		return d.voteJobs(owner, other, row)
	case schema.FamilyRevokedQuote:
		return d.revocationJobs(owner, other, row)
	case schema.FamilyPinned:
		return d.pinJobs(owner, other)
	case schema.FamilyUser:
		return d.profileJobs(owner, row)
	case schema.FamilyReach:
		if row.Exists() && (other == schema.ReachStanding || other == schema.ReachSearch) {
			key, err := d.get(schema.SigningKey(owner)) // no server knows an account that has none
			return when(key.Exists(), job{Actor: owner, Kind: schema.SendProfile}), err
		}
	case schema.FamilyCredential:
		if schema.IsGone(row) {
			return d.accountDeletionJobs(owner)
		}
	}
	return nil, nil
}

func when(wanted bool, j job) []job {
	if !wanted {
		return nil
	}
	return []job{j}
}

// pinJobs returns the job for a pin, or for its end. Both write to the post's row.
func (d *derivation) pinJobs(user, post string) ([]job, error) {
	r, err := d.readership(user)
	if err != nil || !r.remote {
		return nil, err
	}
	row, err := d.get(schema.Post(post))
	return when(!schema.IsQuiet(row), job{Actor: user, Kind: schema.SendPin, Subject: post}), err
}

// likeJobs returns the job for a like of a remote post, or for its end.
func (d *derivation) likeJobs(user, post string, liked crdt.Row) ([]job, error) {
	like := job{Actor: user, Kind: schema.SendLike, Subject: post, Ended: !liked.Exists()}
	if liked.Exists() {
		return when(schema.IsSet(liked, schema.FieldFederates), like), nil
	}
	sent, err := d.get(schema.Sent(user, like.Kind, post))
	return when(sent.Exists(), like), err
}

// undoJobs returns the job for an activity that was recorded after its action had ended, or for a follow or
// request that has outlived its record. Both rows are in the member's slot, so the later change sees the earlier.
func (d *derivation) undoJobs(k store.Key, sent crdt.Row) ([]job, error) {
	j := schema.SplitSent(k)
	action := j.Action()
	if action == nil || !sent.Exists() && j.Kind != schema.SendFollow {
		return nil, nil
	}
	rows, err := d.rows.GetMany(d.reads, action)
	return when(slices.ContainsFunc(rows, crdt.Row.Exists) != sent.Exists(), j), err
}

// profileJobs returns the job for a changed profile. No other server knows an account that has just signed up.
func (d *derivation) profileJobs(user string, row crdt.Row) ([]job, error) {
	if signUp, _ := row.First(); row.Time() == signUp.Time {
		return nil, nil
	}
	remote, err := d.hasRemote(user, schema.FamilyFollower, schema.FamilyFollowing)
	return when(remote || row.Exists() && d.hasRelays(d.reads), job{Actor: user, Kind: schema.SendProfile}), err
}

// postJobs returns the jobs for a member's new or deleted post, given its author post row.
func (d *derivation) postJobs(author, id string, listed crdt.Row) ([]job, error) {
	if !listed.Exists() { // another node has dealt with the deletion, and this one may have sent a repost meanwhile
		return d.repostUndoJobs(author, id)
	}
	mayBeLocal := schema.IsSet(listed, schema.FieldMayBeLocal) && !schema.IsGone(listed)
	if schema.IsSet(listed, schema.FieldLocalOnly) || mayBeLocal || schema.Undecided(listed) != "" {
		return nil, nil
	}
	r, err := d.readership(author)
	if err != nil {
		return nil, err
	}
	send := job{Actor: author, Kind: schema.SendPost, Subject: id, Ended: schema.IsGone(listed)}
	switch {
	case !send.Ended:
		return when(r.remote || schema.IsSet(listed, schema.FieldFederates), send), nil
	case schema.IsSet(listed, schema.FieldIsRepost):
		return d.repostUndoJobs(author, id)
	}
	followed, err := d.hasHadRemoteFollower(author)
	if err != nil {
		return nil, err
	}
	jobs, err := d.deletionJobs(job{Actor: author, Kind: schema.SendDeletion, Subject: id, Followers: followed}, listed)
	if err != nil || !d.hasRelays(d.reads) {
		return jobs, err
	}
	audience, err := schema.DecodeAudience(listed)
	return append(jobs, when(audience.Visibility == social.Public, job{Actor: author, Kind: schema.SendDeletion, Subject: id, Relays: true})...), err
}

// repostUndoJobs returns the job for a deleted post, if it was a repost that has been sent.
func (d *derivation) repostUndoJobs(author, id string) ([]job, error) {
	sent, err := d.get(schema.Sent(author, schema.SendPost, id))
	return when(sent.Exists(), job{Actor: author, Kind: schema.SendPost, Subject: id, Ended: true}), err
}

// hasHadRemoteFollower reports whether an account on another server follows a member, or once did.
func (d *derivation) hasHadRemoteFollower(member string) (bool, error) {
	if r, err := d.readership(member); err != nil || r.remote {
		return r.remote, err
	}
	former, err := d.rows.Scan(d.reads, schema.FormerFollowers(member, 1))
	return len(former) > 0, err
}

// noteFormerFollower records the server of a remote account whose follow of a member has ended.
func (d *derivation) noteFormerFollower(ctx context.Context, follower, member string) error {
	rows, err := d.rows.GetMany(d.reads, schema.ContactRows(follower))
	if err != nil {
		return err
	}
	contact := schema.ContactOf(follower, rows)
	if account, err := d.get(schema.User(member)); contact.Inbox == "" || err == nil && !account.Exists() {
		return nil
	}
	var newest string
	if posts, _ := d.rows.Scan(d.reads, schema.Of(schema.FamilyAuthorPost, member, "", true, 1)); len(posts) > 0 { // otherwise the time has to do
		newest = schema.Other(posts[0].Key)
	}
	return d.add(ctx, schema.FormerFollower(member, follower, contact.Inbox, newest))
}

// memberPost returns a post of this partition if a member wrote it and other servers may have it.
func (d *derivation) memberPost(id string) (p social.Post, ok bool, err error) {
	row, err := d.get(schema.Post(id))
	if err != nil || !row.Exists() || schema.IsSet(row, schema.FieldOrigin) || schema.IsSet(row, schema.FieldLocalOnly) {
		return p, false, err
	}
	p, err = schema.DecodePost(id, row)
	return p, err == nil, err
}

// editJobs returns the job that sends a member's post again, if it has changed.
func (d *derivation) editJobs(id string, changed, federates bool) ([]job, error) {
	if !changed {
		return nil, nil
	}
	p, ok, err := d.memberPost(id)
	if !ok || p.ImportedAt != nil && p.EditedAt != nil && p.EditedAt.Before(*p.ImportedAt) {
		return nil, err
	}
	concerns, err := d.hasHadRemoteFollower(p.Author)
	if concerns = concerns || federates; err == nil && !concerns {
		concerns, err = d.hasRemote(id, schema.FamilyRemoteReader)
	}
	return when(concerns, job{Actor: p.Author, Kind: schema.SendEdit, Subject: id}), err
}

// voteJobs returns the job that sends a member's vote on a remote poll, or the tally of a member's poll.
func (d *derivation) voteJobs(id, voter string, vote crdt.Row) ([]job, error) {
	author, err := d.authorOf(id)
	switch {
	case err != nil || author == "" || !vote.Exists():
		return nil, err
	case social.IsRemote(author):
		return when(!social.IsRemote(voter), job{Actor: voter, Kind: schema.SendVote, Subject: id}), nil
	}
	read, err := d.hasRemote(id, schema.FamilyRemoteReader)
	due := vote.Time().Time().Truncate(tallyInterval).Add(tallyInterval).UTC()
	return when(read || social.IsRemote(voter), job{Actor: author, Kind: schema.SendTally, Subject: id, Due: due}), err
}

// revocationJobs returns the jobs for a revoked quote: the quoting post changes, and the quoted author
// withdraws the approval.
func (d *derivation) revocationJobs(quote, quoted string, row crdt.Row) ([]job, error) {
	jobs, err := d.editJobs(quote, row.Exists(), false)
	if err != nil || !row.Exists() {
		return nil, err
	}
	quoter, err := d.authorOf(quote)
	if err != nil || len(jobs) == 0 && !social.IsRemote(quoter) {
		return nil, err
	}
	p, ok, err := d.memberPost(quoted)
	return append(jobs, when(ok, job{Actor: p.Author, Kind: schema.SendRevocation, Subject: quoted + " " + quote})...), err
}

// hasRemote reports whether one of some families lists a remote account under an account or a post.
func (d *derivation) hasRemote(owner string, families ...store.Family) (bool, error) {
	for _, f := range families {
		if page, err := d.rows.Scan(d.reads, schema.RemoteAccounts(f, owner, "", 1)); err != nil || len(page) > 0 {
			return err == nil, err
		}
	}
	return false, nil
}
