package fanout

import (
	"context"
	"errors"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// account checks the name of an account, and cleans up after a deleted one. It begins
// with the name, so that it is soon free, and ends with the credential. That records the
// deletion, and while it exists, the claim to the name does not count as abandoned. After
// an interruption, the clean-up continues with the rows that are left.
func (d *derivation) account(ctx context.Context, user string, row crdt.Row) error {
	if !row.Exists() {
		return nil
	}
	credential, err := schema.DecodeCredential(row)
	if err != nil {
		return err
	}
	if !schema.IsGone(row) {
		return d.checkName(ctx, user, credential.Username)
	}
	// This needs no majority: a claim that is not known here will count as abandoned.
	name, err := d.rows.Get(d.reads, schema.Name(credential.Username))
	if err != nil && !errors.Is(err, store.ErrNotFound) {
		return err
	}
	if err := d.endClaims(ctx, credential.Username, claimsOf(name, user)); err != nil {
		return err
	}
	if err := d.depart(ctx, user); err != nil {
		return err
	}
	return d.add(ctx, present(schema.Departed(user), true), present(schema.Credential(user), false))
}

// depart removes all data of a deleted account that this node knows of. Notifications go
// first, since every post is looked up among them; then posts, since the followers tell in
// whose homes they are.
func (d *derivation) depart(ctx context.Context, user string) error {
	account := schema.User(user)
	if err := d.each(schema.FamilyNotification, account, func(e store.Entry) error { return d.end(ctx, e) }); err != nil {
		return err
	}
	if err := d.departPosts(ctx, user); err != nil {
		return err
	}
	if err := d.endAllUnder(ctx, account); err != nil {
		return err
	}
	if err := d.add(ctx, present(schema.HighFollower(user), false)); err != nil {
		return err
	}
	return d.flush(ctx)
}

// departPosts removes the posts, then the rows derived from them, and once these removals
// are acknowledged, the rows that list them. The same posts go through all steps: one that
// arrives in between must not lose the row that leads to it before its turn.
func (d *derivation) departPosts(ctx context.Context, user string) error {
	steps := []func(e store.Entry) error{
		func(e store.Entry) error {
			if a, err := schema.DecodeAudience(e.Row); err != nil || a.Visibility == social.Public {
				return err
			}
			return d.add(ctx, present(schema.NeverPublic(schema.Other(e.Key)), true))
		},
		func(e store.Entry) error { return d.add(ctx, present(schema.Post(schema.Other(e.Key)), false)) },
		func(e store.Entry) error { return d.withdraw(ctx, user, schema.Other(e.Key), e.Row) },
		func(e store.Entry) error { return d.bury(ctx, user, schema.Other(e.Key)) },
	}
	return d.pages(schema.FamilyAuthorPost, schema.User(user), func(page []store.Entry) error {
		for _, step := range steps {
			for _, e := range page {
				if err := step(e); err != nil {
					return err
				}
			}
			if err := d.flush(ctx); err != nil {
				return err
			}
		}
		return nil
	})
}

// emptied removes what is left under a list, webhook or file that is gone.
func (d *derivation) emptied(ctx context.Context, thing store.Key) error {
	if gone, err := d.gone(thing); err != nil || !gone {
		return err
	}
	return d.endAllUnder(ctx, thing)
}

// endAllUnder removes all rows that lie under an account, list, webhook or file.
func (d *derivation) endAllUnder(ctx context.Context, thing store.Key) error {
	for _, family := range schema.Under(thing.Family) {
		if err := d.each(family, thing, func(e store.Entry) error { return d.end(ctx, e) }); err != nil {
			return err
		}
	}
	return nil
}

// end removes a row with which it is over because its account, post, list, webhook or file is
// gone. With it go the other row of its pair, and what else stands for it elsewhere.
func (d *derivation) end(ctx context.Context, e store.Entry) error {
	owner, other, _ := schema.Split(e.Key)
	switch e.Key.Family {
	case schema.FamilyAuthorPost:
		return nil // departPosts has removed those known; a later one leads to another clean-up
	case schema.FamilyFormerName:
		return d.former(ctx, owner, other)
	case schema.FamilyBucket:
		return d.endBucket(ctx, e.Key)
	case schema.FamilyObject, schema.FamilyUploadPart:
		return d.endContent(ctx, e.Key, e.Row.Births)
	case schema.FamilyPostMedia, schema.FamilyProfilePicture:
		return d.add(ctx, schema.EndMedia(e.Key)...)
	case schema.FamilyReported:
		id := schema.Last(e.Key)
		return d.add(ctx, present(schema.Report(social.ReportOpen, id), false), present(schema.Report(social.ReportResolved, id), false), present(e.Key, false))
	case schema.FamilyJobPlace:
		_, _, p, _ := schema.SplitPlace(e.Key)
		return d.add(ctx, present(schema.Job(owner, p.Job), false), present(e.Key, false))
	case schema.FamilyPublished:
		m, err := schema.DecodePublished(owner, other, e.Row)
		if err != nil {
			return err
		}
		return d.retract(ctx, m)
	case schema.FamilyRepost: // its post is gone, so the repost goes, too
		reposted, err := d.held(schema.Reposted(other, owner))
		if err != nil {
			return err
		}
		return d.add(ctx, append(schema.RepostRemoval(other, owner, reposted), present(e.Key, false))...)
	}
	if source, reverse, paired := schema.Pair(e.Key); paired {
		return d.add(ctx, present(source, false), present(reverse, false))
	}
	return d.add(ctx, present(e.Key, false))
}
