package fanout

import (
	"context"
	"slices"
	"time"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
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
	jobs, err := d.federationJobs(k, row)
	if err != nil || len(jobs) == 0 {
		return err
	}
	if row.Exists() {
		restored, err := d.restoredAt(k.Slot)
		if err != nil || row.Time() < restored || d.copied && time.Since(row.Time().Time()) > federationAge {
			return err
		}
	}
	for _, j := range jobs {
		if err := d.add(ctx, j.Put()); err != nil {
			return err
		}
	}
	if schema.IsGone(row) {
		return d.flush(ctx)
	}
	return nil
}

func (d *derivation) federationJobs(k store.Key, row crdt.Row) ([]job, error) {
	owner, other, _ := schema.Split(k)
	if social.IsRemote(owner) {
		isFollow := k.Family == schema.FamilyFollowing || k.Family == schema.FamilyApplied
		return when(isFollow, job{Actor: owner, Kind: schema.AnswerFollow, Subject: other}), nil
	}
	switch k.Family {
	case schema.FamilyFollowing, schema.FamilyApplied:
		return when(social.IsRemote(other), job{Actor: owner, Kind: schema.SendFollow, Subject: other}), nil
	case schema.FamilyBlock:
		return when(social.IsRemote(other), job{Actor: owner, Kind: schema.SendBlock, Subject: other}), nil
	case schema.FamilyLike:
		post, err := d.get(schema.Post(owner))
		return when(!social.IsRemote(other) && schema.IsSet(post, schema.FieldOrigin), job{Actor: other, Kind: schema.SendLike, Subject: owner}), err
	case schema.FamilyLiked: // the post may be gone
		if row.Exists() {
			return nil, nil
		}
		sent, err := d.get(schema.Sent(owner, schema.SendLike, other))
		return when(sent.Exists(), job{Actor: owner, Kind: schema.SendLike, Subject: other}), err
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
		r, err := d.readerships.Get(d.reads, owner)
		return when(r.remote, job{Actor: owner, Kind: schema.SendPin, Subject: other}), err
	case schema.FamilyUser:
		remote, err := d.hasRemote(owner, schema.FamilyFollower, schema.FamilyFollowing)
		return when(remote && row.Exists(), job{Actor: owner, Kind: schema.SendProfile}), err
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

// postJobs returns the jobs for a member's new or deleted post, given its author post row.
func (d *derivation) postJobs(author, id string, listed crdt.Row) ([]job, error) {
	if !listed.Exists() || schema.IsSet(listed, schema.FieldLocalOnly) || schema.Undecided(listed) != "" {
		return nil, nil
	}
	r, err := d.readerships.Get(d.reads, author)
	if err != nil {
		return nil, err
	}
	if schema.IsGone(listed) {
		audience, err := schema.DecodeAudience(listed)
		if err != nil {
			return nil, err
		}
		deletion := job{Actor: author, Kind: schema.SendDeletion, Subject: id, Followers: r.remote && audience.Visibility != social.Direct}
		return d.addressed(deletion, id, schema.FamilyRemoteReader)
	}
	links, err := schema.DecodeLinks(listed)
	concerns := r.remote || schema.IsSet(listed, schema.FieldFederates) || social.IsRemote(links.ReplyAuthor) || slices.ContainsFunc(links.Mentions, social.IsRemote)
	return when(concerns, job{Actor: author, Kind: schema.SendPost, Subject: id}), err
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
	r, err := d.readerships.Get(d.reads, p.Author)
	if err != nil {
		return nil, err
	}
	read, err := d.hasRemote(id, schema.FamilyRemoteReader)
	return when(federates || r.remote || read || slices.ContainsFunc(p.Mentions, social.IsRemote), job{Actor: p.Author, Kind: schema.SendEdit, Subject: id}), err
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

// accountDeletionJobs returns the jobs that tell the servers that know a member of the account's deletion.
func (d *derivation) accountDeletionJobs(user string) ([]job, error) {
	deletion := job{Actor: user, Kind: schema.SendAccountEnded}
	jobs, err := d.addressed(deletion, user, schema.FamilyFollower, schema.FamilyFollowing, schema.FamilyApplied, schema.FamilyApplicant, schema.FamilyBlock)
	if err != nil {
		return nil, err
	}
	readers := map[string]bool{}
	err = d.each(schema.FamilyAuthorPost, schema.User(user), func(e store.Entry) error {
		return d.each(schema.FamilyRemoteReader, schema.Post(schema.Other(e.Key)), func(e store.Entry) error {
			if reader := schema.Other(e.Key); !readers[reader] {
				readers[reader], deletion.To = true, append(deletion.To, reader)
			}
			return nil
		})
	})
	for to := range slices.Chunk(deletion.To, pageRows) {
		deletion.To = to
		jobs = append(jobs, deletion)
	}
	return jobs, err
}

// addressed returns copies of a job for the remote accounts that some families list under an account or
// a post, a page each. Only the first is for the followers.
func (d *derivation) addressed(j job, owner string, families ...store.Family) (jobs []job, _ error) {
	var to []string
	for _, f := range families {
		for after, more := "", true; more; {
			page, err := d.rows.Scan(d.reads, schema.RemoteAccounts(f, owner, after, pageRows))
			if err != nil {
				return nil, err
			}
			if to, more = append(to, schema.Others(page)...), len(page) == pageRows; more {
				after = to[len(to)-1]
			}
		}
	}
	if len(to) == 0 {
		return when(j.Followers, j), nil
	}
	slices.Sort(to)
	for j.To = range slices.Chunk(slices.Compact(to), pageRows) {
		jobs, j.Followers = append(jobs, j), false
	}
	return jobs, nil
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
