package rules

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"grapevine/crdt"
	"grapevine/crdt/hlc"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/memo"
)

// Limits on a derivation's memory.
const (
	pageRows    = 500  // rows per scan
	gatherLimit = 1000 // mutations gathered before they are sent
)

// derivation turns changed keys into mutations, based on the current rows.
type derivation struct {
	now             func() time.Time
	rows            store.Rows
	partitionOf     func(store.Slot) store.Partition
	send            func(ctx context.Context, ms []store.Mutation, full bool) error
	reads           context.Context // the context for reads
	again           bool            // the consequences may have been written before
	copied          bool            // some rows came with a snapshot, and may be of any age
	deletedAccounts map[string]bool // whether accounts are deleted, for those that were prefetched
	gathered        []store.Mutation
	since           map[store.Key]hlc.Timestamp // rows to write again if they are older than this
	inboxes         map[string]bool             // users whose inboxes may be too long
	operators       func(context.Context) ([]schema.Hook, error)
	wantedCard      func(social.Post) string
	hasFederated    func(context.Context) (bool, error)
	hasRelays       func(context.Context) bool
	ownersHaveAll   func(context.Context, store.Slot) bool
	allOnOwners     map[store.Partition]bool // its results
	readerships     *memo.Memo[readership]
	removedPost     store.Key          // a post whose deletion has been seen
	tombstones      map[store.Key]bool // author post rows of deleted posts, to be removed later
	postponed       map[store.Key]bool // rows that returned errPostponed, to be derived again
	overdue         bool               // the rows have been postponed for MaxPostponement
}

func (d *derivation) derive(ctx context.Context, keys []store.Key) error {
	for _, k := range keys {
		err := d.one(ctx, k)
		switch {
		case errors.Is(err, errPostponed):
			d.postponed[k], err = true, nil
		case errors.Is(err, errInDoubt):
			err = d.add(ctx, doubt(k))
		}
		if err != nil {
			return err
		}
	}
	if err := d.flush(ctx); err != nil {
		return err
	}
	return d.trimInboxes(ctx)
}

func (d *derivation) one(ctx context.Context, k store.Key) error {
	row, late, err := d.removeIfLate(ctx, k)
	if err != nil {
		return fmt.Errorf("check whether %s belongs to a deleted account: %w", k, err)
	}
	if late {
		return nil
	}
	if err := d.federate(ctx, k, row); err != nil { // first, because a deletion removes what names the audience
		return fmt.Errorf("pass %s on to other servers: %w", k, err)
	}
	if err := d.applyRule(ctx, k, row); err != nil {
		return fmt.Errorf("fan out %s: %w", k, err)
	}
	if err := d.nameAttempts(ctx, k, row); err != nil {
		return fmt.Errorf("name the attempts in %s: %w", k, err)
	}
	if err := d.withhold(ctx, store.Entry{Key: k, Row: row}); err != nil {
		return fmt.Errorf("check whether %s is counted: %w", k, err)
	}
	if err := d.syncNotification(ctx, k); err != nil {
		return fmt.Errorf("find recipients of %s: %w", k, err)
	}
	return nil
}

// applyRule derives the consequences of a row, using the rule for its family. If there is no rule,
// it writes the row's reverse index row.
func (d *derivation) applyRule(ctx context.Context, k store.Key, row crdt.Row) error {
	owner, other, _ := schema.Split(k)
	switch k.Family {
	case schema.FamilyFollowing, schema.FamilyFollower, schema.FamilyAgreed, schema.FamilyAsked,
		schema.FamilyEnded, schema.FamilyBlock, schema.FamilyApplied, schema.FamilyApplicant, schema.FamilyReach:
		return d.relation(ctx, k, row)
	case schema.FamilySubscribed, schema.FamilyHiddenReposts, schema.FamilyFollowedLanguages, schema.FamilyFeaturedAccount:
		return d.relation(ctx, k, row)
	case schema.FamilySubscriber:
		return d.subscriberArrived(ctx, store.Entry{Key: k, Row: row})
	case schema.FamilyPosted:
		return d.postedArrived(ctx, k, row)
	case schema.FamilyAuthorPost:
		return d.post(ctx, owner, other, row)
	case schema.FamilyReposted, schema.FamilyPrivatelyReposted:
		return d.reposted(ctx, k, row)
	case schema.FamilyWithheld:
		return d.withheld(ctx, k, row)
	case schema.FamilyEdit:
		return d.edit(ctx, owner, other, row)
	case schema.FamilyRepost:
		return d.repostArrived(ctx, store.Entry{Key: k, Row: row})
	case schema.FamilyRevokedQuote:
		return d.add(ctx, present(schema.Quote(other, owner), false), present(schema.CountedQuote(other, owner), false))
	case schema.FamilyRevoked, schema.FamilyPush:
		return d.revoked(ctx, owner, other)
	case schema.FamilyEdited:
		return d.removeWithAction(ctx, k, schema.Reposted(owner, other))
	case schema.FamilyVoted:
		if row.Exists() {
			return nil
		}
		return d.removeWithAction(ctx, schema.PollEnded(owner, other), k)
	case schema.FamilyPollDeadline:
		if row.Exists() {
			return nil
		}
		return d.pollClosed(ctx, k)
	case schema.FamilyHiddenPost:
		if row.Exists() {
			return nil
		}
		return d.removeLeftovers(ctx, k.Sort)
	case schema.FamilyList, schema.FamilyWebhook, schema.FamilyFile, schema.FamilyBucket, schema.FamilyUpload,
		schema.FamilyQueue, schema.FamilyAnnouncement, schema.FamilyEvidence:
		if row.Exists() {
			return nil
		}
		return d.removeOrphans(ctx, k)
	case schema.FamilyObject, schema.FamilyUploadPart:
		return d.removeOverwritten(ctx, k, row)
	case schema.FamilyWebhookEvent:
		return d.hookLate(ctx, k, row)
	case schema.FamilyChannel:
		return d.channel(ctx, k)
	case schema.FamilyPublished:
		return d.published(ctx, k, row)
	case schema.FamilyChannelMessage:
		return d.message(ctx, k, row)
	case schema.FamilyCredential:
		return d.account(ctx, k.Sort, row)
	case schema.FamilyUser:
		return d.removeIfDeparted(ctx, k.Sort, row)
	case schema.FamilySent:
		return d.removeDeletionMark(ctx, k, row)
	case schema.FamilyAlias:
		return d.alias(ctx, k, row)
	case schema.FamilyReceived:
		return d.listReader(ctx, owner, row)
	case schema.FamilyRemoteReader:
		return d.readerListed(ctx, store.Entry{Key: k, Row: row})
	case schema.FamilyDeparted:
		return d.departure(ctx, k.Sort)
	case schema.FamilyName:
		return d.claims(ctx, k, row)
	case schema.FamilyInDoubt:
		return d.resume(ctx, k, row)
	}
	if p, ok := pairOf(k); ok && p.source == k {
		return d.add(ctx, p.matchSource(row))
	}
	return nil
}

// post lists a post and tells those who must know of it, or withdraws a deleted one.
func (d *derivation) post(ctx context.Context, author, id string, row crdt.Row) error {
	if !row.Exists() {
		return cmp.Or(d.removeLeftovers(ctx, id), d.repeatDeletion(ctx, author, id))
	}
	if schema.IsGone(row) {
		d.tombstones[schema.AuthorPost(author, id)] = true
		return d.withdraw(ctx, author, id, row)
	}
	if schema.IsSet(row, schema.FieldMayBeLocal) {
		return d.decideLocalOnly(ctx, author, id)
	}
	if widest := schema.Undecided(row); widest != "" {
		return d.decide(ctx, author, id, row, widest)
	}
	audience, err := schema.DecodeAudience(row)
	if err != nil {
		return err
	}
	if err := d.deliver(ctx, author, id, row, audience, true); err != nil {
		return err
	}
	if err := d.link(ctx, author, id, row, true); err != nil {
		return err
	}
	if err := d.firstCard(ctx, id, row); err != nil {
		return err
	}
	return d.hookNew(ctx, author, id, audience)
}

// present returns the mutation that creates a row without a value, or removes it.
func present(k store.Key, exists bool) store.Mutation {
	if exists {
		return store.Mutation{Key: k, Op: store.Put}
	}
	return store.Mutation{Key: k, Op: store.Remove, OnlySeen: true}
}

// each visits the rows of a family under an account, post, list, webhook or file.
func (d *derivation) each(f store.Family, parent store.Key, visit func(store.Entry) error) error {
	return d.pages(f, parent, func(page []store.Entry) error {
		for _, e := range page {
			if err := visit(e); err != nil {
				return err
			}
		}
		return nil
	})
}

// pages is like each, but visits a page of rows at a time.
func (d *derivation) pages(f store.Family, parent store.Key, visit func([]store.Entry) error) error {
	for after := ""; ; {
		entries, err := d.rows.Scan(d.reads, schema.Below(parent, f, after, pageRows))
		if err != nil {
			return err
		}
		if err := visit(entries); err != nil {
			return err
		}
		if len(entries) < pageRows {
			return nil
		}
		after = entries[len(entries)-1].Key.Sort
	}
}

// add buffers mutations, and flushes them once there are gatherLimit.
func (d *derivation) add(ctx context.Context, ms ...store.Mutation) error {
	d.gathered = append(d.gathered, ms...)
	if len(d.gathered) < gatherLimit {
		return nil
	}
	return d.flush(ctx)
}

// flush writes the buffered mutations and waits until they are durable.
func (d *derivation) flush(ctx context.Context) error {
	ms := d.gathered
	full := len(ms) >= gatherLimit
	d.gathered = ms[:0]
	defer clear(d.since)
	if d.copied || d.again { // streams would send rows that are written again as new
		var err error
		if ms, err = d.needed(ms); err != nil {
			return err
		}
	}
	return d.send(ctx, ms, full)
}

// needed returns the mutations that would change a row's existence or value, and those whose row is
// older than d.since. A reverse index row with a different value belongs to an earlier action, and
// undoing that action may still remove it; putting the row again replaces it.
func (d *derivation) needed(ms []store.Mutation) ([]store.Mutation, error) {
	keys := make([]store.Key, len(ms))
	for i, m := range ms {
		keys[i] = m.Key
	}
	rows, err := d.rows.GetMany(d.reads, keys)
	if err != nil {
		return nil, err
	}
	var lacking []store.Mutation
	changed := map[store.Key]bool{} // a put after a removal is needed even if the row exists now
	for i, m := range ms {
		if changed[m.Key] || changes(m, rows[i]) || rows[i].Time() < d.since[m.Key] {
			lacking, changed[m.Key] = append(lacking, m), true
		}
	}
	return lacking, nil
}

// changes reports whether a mutation would change whether a row exists, or its value.
func changes(m store.Mutation, row crdt.Row) bool {
	last, exists := row.Last()
	other := m.Op == store.Put && m.Value != nil && !bytes.Equal(last.Value, m.Value)
	return m.Op == store.Update || exists != (m.Op == store.Put) || other
}
