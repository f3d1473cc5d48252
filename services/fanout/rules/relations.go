package rules

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"grapevine/crdt"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// No follow or friendship may exist while one account blocks the other. Services check this before
// they write, but a concurrent block and follow can miss each other. The blocker's slot holds the
// block and all relations between the two accounts, including the reverse index rows of the other
// account's actions. So whichever is processed later sees the other.

// relation derives the consequences of a row about two accounts.
func (d *derivation) relation(ctx context.Context, k store.Key, row crdt.Row) error {
	user, other, _ := schema.Split(k)
	isFollow := k.Family == schema.FamilyFollowing || k.Family == schema.FamilyApplied
	if isFollow && !row.Exists() || row.Exists() && slices.Contains(schema.FollowOptions(user, other), k) {
		if err := d.endOptions(ctx, user, other, isFollow); err != nil {
			return err
		}
	}
	if err := d.countForServer(ctx, k, row); err != nil {
		return err
	}
	switch k.Family {
	case schema.FamilySubscribed:
		return d.subscribed(ctx, user, other, row)
	case schema.FamilyFollowing:
		if social.IsRemote(user) && !row.Exists() {
			if err := d.noteFormerFollower(ctx, user, other); err != nil {
				return err
			}
		}
		return d.reverseUnlessBlocked(ctx, user, other, row, k, schema.Follower(other, user))
	case schema.FamilyFollower:
		return d.followerArrived(ctx, user, other, row)
	case schema.FamilyAgreed:
		return d.reverseUnlessBlocked(ctx, user, other, row, k, schema.Asked(other, user))
	case schema.FamilyApplied:
		return d.reverseUnlessBlocked(ctx, user, other, row, k, schema.Applicant(other, user))
	case schema.FamilyReach:
		if other == schema.ReachStanding {
			return d.standing(ctx, user, row)
		}
		if other != schema.ReachLock {
			return nil
		}
		if err := d.pages(schema.FamilyApplicant, schema.User(user), func(page []store.Entry) error { return d.approve(ctx, user, page...) }); err != nil {
			return err
		}
		return d.pages(schema.FamilyFollower, schema.User(user), func(page []store.Entry) error { return d.enforceLock(ctx, user, page...) })
	case schema.FamilyAsked, schema.FamilyApplicant:
		if !row.Exists() {
			return nil
		}
		source, _, _ := schema.Pair(k)
		if refused, err := d.removeIfBlocked(ctx, user, other, k, source); err != nil || refused || k.Family == schema.FamilyAsked {
			return err
		}
		return d.approve(ctx, user, store.Entry{Key: k, Row: row})
	case schema.FamilyEnded:
		return d.ended(ctx, k, row)
	case schema.FamilyBlock:
		return d.block(ctx, user, other, row.Exists())
	}
	return nil
}

// endOptions removes the options of a follow if neither it nor a request for it exists. It reads the
// options first and removes only what it read, so those of a new follow made meanwhile stay. Unless
// the follow is known to have ended, they may have overtaken it.
func (d *derivation) endOptions(ctx context.Context, user, followee string, hasEnded bool) error {
	keys := schema.FollowOptions(user, followee)
	options, err := d.rows.GetMany(d.reads, keys)
	if err != nil || !slices.ContainsFunc(options, crdt.Row.Exists) {
		return err
	}
	// The follow is read twice, because a request can become a follow between two reads, or the reverse.
	for _, k := range []store.Key{schema.Following(user, followee), schema.Applied(user, followee), schema.Following(user, followee)} {
		if gone, err := d.gone(k); err != nil || !gone {
			return err
		}
	}
	if !hasEnded && !d.isAllOnOwners(keys[0].Slot) {
		return errInDoubt
	}
	var ms []store.Mutation
	for i, row := range options {
		if row.Exists() {
			if err := d.awaitRestore(keys[i], row); err != nil {
				return err
			}
			ms = append(ms, store.Mutation{Key: keys[i], Op: store.Remove, Ends: dots(row.Births)})
		}
	}
	return d.add(ctx, ms...)
}

// reverseUnlessBlocked makes the reverse index row of a row match it. If the user blocks the other,
// it removes both.
func (d *derivation) reverseUnlessBlocked(ctx context.Context, user, other string, row crdt.Row, source, reverseKey store.Key) error {
	if row.Exists() {
		blocks, err := d.blocks(user, other)
		if err != nil {
			return err
		}
		if blocks {
			return d.add(ctx, present(source, false), present(reverseKey, false))
		}
	}
	return d.add(ctx, reverse(reverseKey, row))
}

// removeIfBlocked removes the other account's action, and its reverse index row in the user's slot,
// if the user blocks the other account.
func (d *derivation) removeIfBlocked(ctx context.Context, user, other string, reverse, source store.Key) (refused bool, err error) {
	if refused, err = d.blocks(user, other); err != nil || !refused {
		return false, err
	}
	if err := d.add(ctx, present(reverse, false), present(source, false)); err != nil {
		return true, err
	}
	return true, d.flush(ctx)
}

// followerArrived removes a new follower whom the author blocks, or who missed the lock.
func (d *derivation) followerArrived(ctx context.Context, author, follower string, follow crdt.Row) error {
	if !follow.Exists() {
		return nil
	}
	refused, err := d.removeIfBlocked(ctx, author, follower, schema.Follower(author, follower), schema.Following(follower, author))
	if err != nil || refused {
		return err
	}
	return d.enforceLock(ctx, author, store.Entry{Key: schema.Follower(author, follower), Row: follow})
}

// enforceLock turns follows into requests if they were made after the author locked the account,
// through a node that had not received the lock. The lock and the follower row are both in the
// author's slot. The follow of a remote account ends, because its server may have been told that it was accepted.
func (d *derivation) enforceLock(ctx context.Context, author string, followers ...store.Entry) error {
	account, err := d.get(schema.User(author))
	if err != nil || !schema.IsSet(account, schema.FieldLocked) {
		return err
	}
	lock, _ := account.Field(schema.FieldLocked)
	for _, e := range followers {
		cause, err := schema.DecodeCause(e.Row)
		if err != nil || cause.At < lock.Time {
			continue
		}
		follower := schema.Other(e.Key)
		follow, err := d.getSource(schema.Following(follower, author), cause)
		if errors.Is(err, errInDoubt) {
			err = d.add(ctx, doubt(e.Key))
		}
		if err != nil {
			return err
		}
		if !follow.Exists() || slices.ContainsFunc(follow.Births, func(b crdt.Birth) bool { return b.Time < lock.Time || bytes.Equal(b.Value, schema.Approved) }) {
			continue
		}
		end := store.Mutation{Key: schema.Following(follower, author), Op: store.Remove, Ends: dots(follow.Births)}
		if err := d.add(ctx, end, present(schema.Applied(follower, author), !social.IsRemote(follower))); err != nil {
			return err
		}
	}
	return nil
}

// getSource is getFromAnyNode for the source of a reverse index row with a cause. That row can overtake the removal
// of an earlier action, so the error is also errInDoubt while no reachable owner has that removal.
func (d *derivation) getSource(k store.Key, cause schema.Cause) (crdt.Row, error) {
	isEarlier := func(row crdt.Row) bool { return row.Exists() && schema.CauseOf(row).At < cause.At }
	row, err := d.getFromAnyNode(k)
	if err != nil || !isEarlier(row) {
		return row, err
	}
	rows, err := d.rows.GetMany(consistency.Everyone(d.reads), []store.Key{k})
	if err != nil || isEarlier(rows[0]) {
		return crdt.Row{}, cmp.Or(err, errInDoubt)
	}
	return rows[0], nil
}

// approve turns requests into follows if the author has unlocked the account. A request may also
// arrive after the unlock, from a node that had not received it.
func (d *derivation) approve(ctx context.Context, author string, applicants ...store.Entry) error {
	unlocked := func(account crdt.Row) bool { // explicitly unlocked, not just missing the lock
		_, everLocked := account.Field(schema.FieldLocked)
		return everLocked && !schema.IsSet(account, schema.FieldLocked)
	}
	account, err := d.get(schema.User(author))
	if err != nil || len(applicants) == 0 || !unlocked(account) || social.IsRemote(author) { // its server decides
		return err
	}
	if account, err = d.getFromMajority(schema.User(author)); err != nil || !unlocked(account) { // it may be locked again
		return err
	}
	for _, e := range applicants {
		applicant := schema.Other(e.Key)
		request, err := d.getFromAnyOwner(schema.Applied(applicant, author))
		if err != nil {
			return err
		}
		if !request.Exists() {
			continue
		}
		follow := store.Mutation{Key: schema.Following(applicant, author), Op: store.Put, Value: schema.Approved}
		if err := d.add(ctx, follow, store.Mutation{Key: schema.Applied(applicant, author), Op: store.Remove, Ends: dots(request.Births)}); err != nil {
			return err
		}
	}
	return nil
}

// blocks reports whether a user blocks another.
func (d *derivation) blocks(user, other string) (bool, error) {
	_, err := d.rows.Get(d.reads, schema.Block(user, other))
	if errors.Is(err, store.ErrNotFound) {
		return false, nil
	}
	return err == nil, err
}

// block writes the reverse index row of a block, and removes all relations between the two accounts
// that are recorded in the blocker's slot.
func (d *derivation) block(ctx context.Context, user, other string, exists bool) error {
	if err := d.add(ctx, present(schema.BlockedBy(other, user), exists)); err != nil || !exists {
		return err
	}
	sources := map[store.Key]store.Key{ // row in the blocker's slot → its source
		schema.Following(user, other): schema.Following(user, other),
		schema.Follower(user, other):  schema.Following(other, user),
		schema.Agreed(user, other):    schema.Agreed(user, other),
		schema.Asked(user, other):     schema.Agreed(other, user),
		schema.Applied(user, other):   schema.Applied(user, other),
		schema.Applicant(user, other): schema.Applied(other, user),
	}
	known := slices.Collect(maps.Keys(sources))
	rows, err := d.rows.GetMany(d.reads, known)
	if err != nil {
		return err
	}
	// Rows read before the block is confirmed cannot be from after an unblock.
	if exists, err = d.blocks(user, other); err != nil || !exists {
		return err
	}
	for i, row := range rows {
		if row.Exists() {
			if err := d.add(ctx, present(known[i], false), present(sources[known[i]], false)); err != nil {
				return err
			}
		}
	}
	return d.flush(ctx)
}
