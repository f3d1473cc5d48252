package rules

import (
	"context"
	"errors"
	"maps"
	"slices"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// The job of a deletion names its recipients, because the clean-up removes the rows that list them.

// A job has at most maxAddressed accounts, and maxInboxBytes of inboxes. Each job of a deletion may send it to the same inbox.
const maxAddressed, maxInboxBytes = 5000, 100 << 10

// addJobsOnce adds the jobs of a deletion before the clean-up begins. A deletion is often derived twice, for
// instance with the creation, so a sent row then says that it has its jobs.
func (d *derivation) addJobsOnce(ctx context.Context, jobs []job) error {
	mark := schema.Sent(jobs[0].Actor, jobs[0].Kind, jobs[0].Subject)
	if row, err := d.get(mark); err != nil || row.Exists() {
		return err
	}
	if err := d.addJobs(ctx, jobs); err != nil {
		return err
	}
	if err := d.flush(ctx); err != nil {
		return err
	}
	return d.add(ctx, store.Mutation{Key: mark, Op: store.Put, Value: schema.Document(schema.SentActivity{})})
}

// removeDeletionMark removes the sent row of addJobsOnce when the post's own marker is gone.
func (d *derivation) removeDeletionMark(ctx context.Context, k store.Key, row crdt.Row) error {
	j := schema.SplitSent(k)
	if j.Kind != schema.SendDeletion || !row.Exists() {
		return nil
	}
	switch listed, err := d.get(schema.AuthorPost(j.Actor, j.Subject)); {
	case err != nil:
		return err
	case listed.Exists() && !d.overdue:
		return errPostponed
	}
	return d.add(ctx, present(k, false))
}

// deletionJobs addresses the deletion of a post to its readers. Those that it names count even without
// their row, which may be on the other side of a split.
func (d *derivation) deletionJobs(deletion job, listed crdt.Row) ([]job, error) {
	readers, err := d.remoteAccounts(deletion.Subject, schema.FamilyRemoteReader)
	if err != nil || !deletion.Followers && !schema.IsSet(listed, schema.FieldFederates) {
		return addressed(deletion, readers), err
	}
	audience, err := schema.DecodeAudience(listed)
	if err != nil {
		return nil, err
	}
	named := audience.Mentions
	if audience.Visibility.Open() {
		links, err := schema.DecodeLinks(listed)
		if err != nil {
			return nil, err
		}
		named = append(links.Mentions, links.ReplyAuthor)
	}
	deletion.Followers = deletion.Followers && audience.Visibility != social.Direct
	return addressed(deletion, append(readers, slices.DeleteFunc(named, func(id string) bool { return !social.IsRemote(id) })...)), nil
}

// accountDeletionJobs returns the jobs that tell the servers that know a member of the account's deletion.
func (d *derivation) accountDeletionJobs(user string) ([]job, error) {
	related, err := d.remoteAccounts(user, schema.FamilyFollower, schema.FamilyFollowing, schema.FamilyApplicant)
	if err != nil {
		return nil, err
	}
	known, inboxes := map[string]bool{}, map[string]bool{}
	note := func(accounts []string, err error) error {
		for _, id := range accounts {
			known[id] = true
		}
		return err
	}
	err = errors.Join(
		d.each(schema.FamilySent, schema.User(user), func(e store.Entry) error {
			sent, err := schema.DecodeDocument[schema.SentActivity](e.Row)
			if sent.Inbox != "" {
				inboxes[sent.Inbox] = true
			}
			return note(sent.To, err)
		}),
		d.each(schema.FamilyAuthorPost, schema.User(user), func(e store.Entry) error {
			return note(d.remoteAccounts(schema.Other(e.Key), schema.FamilyRemoteReader))
		}))
	deletion := job{Actor: user, Kind: schema.SendAccountEnded}
	jobs, next, size := addressed(deletion, slices.AppendSeq(related, maps.Keys(known))), 0, 0
	for _, inbox := range slices.Sorted(maps.Keys(inboxes)) {
		if size += len(inbox); size > maxInboxBytes {
			next, size = next+1, len(inbox)
		}
		if next == len(jobs) {
			jobs = append(jobs, deletion)
		}
		jobs[next].Inboxes = append(jobs[next].Inboxes, inbox)
	}
	if err != nil || !d.hasRelays(d.reads) {
		return jobs, err
	}
	applicant, err := d.get(schema.NeverPublic(user))
	return append(jobs, when(!applicant.Exists(), job{Actor: user, Kind: schema.SendAccountEnded, Relays: true})...), err
}

// rejectFollow adds the job that rejects a deleted account's activity, if that is a follow and moderators have
// deleted the account.
func (d *derivation) rejectFollow(ctx context.Context, received store.Entry) error {
	user := schema.First(received.Key)
	r, _ := schema.DecodeDocument[schema.ReceivedActivity](received.Row) // a malformed one is no follow
	if r.Type != "Follow" || received.Key != r.LatestKey(user) {
		return nil
	}
	rows, err := d.rows.GetMany(d.reads, schema.ContactRows(user))
	if err != nil || schema.ContactOf(user, rows).URI == "" {
		return err
	}
	return d.addJobs(ctx, []job{{Actor: user, Kind: schema.AnswerFollow, Subject: r.Target, Activity: schema.Document(r)}})
}

// addressed returns copies of a job that have some accounts among them. Only the first is for the followers.
func addressed(j job, to []string) (jobs []job) {
	if len(to) == 0 {
		return when(j.Followers, j)
	}
	slices.Sort(to)
	for j.To = range slices.Chunk(slices.Compact(to), maxAddressed) {
		jobs, j.Followers = append(jobs, j), false
	}
	return jobs
}

// remoteAccounts returns the remote accounts that some families list under an account or a post.
func (d *derivation) remoteAccounts(owner string, families ...store.Family) (all []string, _ error) {
	for _, f := range families {
		for after, more := "", true; more; {
			page, err := d.rows.Scan(d.reads, schema.RemoteAccounts(f, owner, after, pageRows))
			if err != nil {
				return nil, err
			}
			if all, more = append(all, schema.Others(page)...), len(page) == pageRows; more {
				after = all[len(all)-1]
			}
		}
	}
	return all, nil
}
