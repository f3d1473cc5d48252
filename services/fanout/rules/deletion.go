package rules

import (
	"cmp"
	"context"
	"slices"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// account checks an account's name for conflicts, and cleans up after a deleted account. The clean-up removes the
// credential last, since that records the deletion until then. An interrupted clean-up resumes with the remaining rows.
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
	if err := d.releaseUnusedName(ctx, user, credential.Username); err != nil {
		return err
	}
	if err := d.recordTies(ctx, user, row); err != nil {
		return err
	}
	if err := d.purgeAccount(ctx, user); err != nil {
		return err
	}
	contact, _ := row.Field(schema.FieldContact)
	return d.add(ctx, store.Mutation{Key: schema.Departed(user), Op: store.Put, Value: contact.Value}, present(schema.Credential(user), false))
}

// releaseUnusedName releases the name of a deleted account that was never approved or confirmed. Nobody knew it.
func (d *derivation) releaseUnusedName(ctx context.Context, user, name string) error {
	if applicant, err := d.get(schema.NeverPublic(user)); err != nil || !applicant.Exists() {
		return err
	}
	claims, err := d.get(schema.Name(name))
	if err != nil {
		return err
	}
	return d.endClaims(ctx, name, claimsOf(claims, user))
}

// purgeAccount removes all data of a deleted account that this node knows of. Notifications are
// removed first, because removing a post scans them. Posts are next, while the subscriber rows still
// show who was told of them.
func (d *derivation) purgeAccount(ctx context.Context, user string) error {
	account := schema.User(user)
	if err := d.each(schema.FamilyNotification, account, func(e store.Entry) error { return d.removeCascading(ctx, e) }); err != nil {
		return err
	}
	if err := d.purgePosts(ctx, user); err != nil {
		return err
	}
	if err := d.removeChildren(ctx, account); err != nil {
		return err
	}
	if err := d.removeUnattachedFiles(ctx, user); err != nil {
		return err
	}
	return d.flush(ctx)
}

// removeReport removes a report about a deleted account, given its index row. A user's open report stays, with its evidence.
func (d *derivation) removeReport(ctx context.Context, index store.Key) error {
	id := schema.Last(index)
	stays, err := d.isOpenComplaint(schema.Report(social.ReportOpen, id))
	if err == nil && !stays {
		err = d.add(ctx, present(schema.Report(social.ReportOpen, id), false), present(schema.Report(social.ReportResolved, id), false))
	}
	if err != nil {
		return err
	}
	return d.add(ctx, present(index, false))
}

func (d *derivation) isOpenComplaint(k store.Key) (bool, error) {
	row, err := d.get(k)
	r, _ := schema.DecodeReport(row) // a missing one has no kind
	return r.Kind == social.ReportComplaint, err
}

// removeUnattachedFiles removes the uploads, exports and copies of a deleted account, except the evidence of open reports.
// They would expire, but enter backups until then.
func (d *derivation) removeUnattachedFiles(ctx context.Context, user string) error {
	for r := (store.Range{Slot: schema.User(user).Slot, Family: schema.FamilyUnreferencedFile, Limit: pageRows}); ; {
		page, err := d.rows.Scan(d.reads, r)
		for _, e := range page {
			if r.After = e.Key.Sort; err == nil {
				err = d.removeIfOwnedBy(ctx, e.Key.Sort, user)
			}
		}
		if err != nil || len(page) < pageRows {
			return err
		}
	}
}

func (d *derivation) removeIfOwnedBy(ctx context.Context, file, user string) error {
	row, err := d.get(schema.File(file))
	m, _, _ := schema.DecodeMedium(file, row) // without an owner, it expires
	if err != nil || cmp.Or(m.Owner, schema.TextOf(row, schema.FieldOwner)) != user {
		return err
	}
	if holder, _ := schema.Holder(row); holder.Family == schema.FamilyReport {
		if stays, err := d.isOpenComplaint(holder); err != nil || stays {
			return err
		}
	}
	return d.add(ctx, present(schema.File(file), false))
}

// purgePosts removes an account's posts, then the rows derived from them and, once those removals
// are acknowledged, the author post rows. Every step uses the same posts, so that a post that
// arrives in between does not lose its author post row before it is processed.
func (d *derivation) purgePosts(ctx context.Context, user string) error {
	steps := []func(e store.Entry) error{
		func(e store.Entry) error {
			if a, err := schema.DecodeAudience(e.Row); err != nil || a.IsPublic() {
				return err
			}
			return d.add(ctx, present(schema.NeverPublic(schema.Other(e.Key)), true))
		},
		func(e store.Entry) error { return d.add(ctx, present(schema.Post(schema.Other(e.Key)), false)) },
		func(e store.Entry) error { return d.withdraw(ctx, user, schema.Other(e.Key), e.Row) },
		func(e store.Entry) error { return d.removeTombstone(ctx, e) },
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

// removeOrphans removes the remaining child rows of a deleted list, webhook or file.
func (d *derivation) removeOrphans(ctx context.Context, parent store.Key) error {
	if gone, err := d.gone(parent); err != nil || !gone {
		return err
	}
	return d.removeChildren(ctx, parent)
}

// removeChildren removes all rows under an account, list, webhook or file.
func (d *derivation) removeChildren(ctx context.Context, parent store.Key) error {
	for _, family := range schema.Under(parent.Family) {
		if err := d.each(family, parent, func(e store.Entry) error { return d.removeCascading(ctx, e) }); err != nil {
			return err
		}
	}
	return nil
}

// removeCascading removes a row whose account, post, list, webhook or file was deleted. It also
// removes the other row of its pair, and any related rows elsewhere.
func (d *derivation) removeCascading(ctx context.Context, e store.Entry) error {
	owner, other, _ := schema.Split(e.Key)
	switch e.Key.Family {
	case schema.FamilyAuthorPost:
		return nil // purgePosts removed the known ones; a late one triggers another clean-up
	case schema.FamilyFormerName:
		return nil // the account still has its names if it is restored
	case schema.FamilyReceived:
		if err := d.rejectFollow(ctx, e); err != nil {
			return err
		}
	case schema.FamilyRemoteReader:
		if err := d.readerRemoved(ctx, e); err != nil {
			return err
		}
	case schema.FamilyBucket:
		return d.removeBucket(ctx, e.Key)
	case schema.FamilyObject, schema.FamilyUploadPart:
		return d.removeContent(ctx, e.Key, e.Row.Births)
	case schema.FamilyPostMedia, schema.FamilyProfilePicture, schema.FamilyThumbnail:
		return d.add(ctx, schema.EndMedia(e.Key)...)
	case schema.FamilyReported:
		return d.removeReport(ctx, e.Key)
	case schema.FamilyCaseEntry:
		return d.removeCaseEntry(ctx, e)
	case schema.FamilyJobPlace:
		_, _, p, _ := schema.SplitPlace(e.Key)
		return d.add(ctx, present(schema.Job(owner, p.Job), false), present(e.Key, false))
	case schema.FamilyPublished:
		m, err := schema.DecodePublished(owner, other, e.Row)
		if err != nil {
			return err
		}
		return d.retract(ctx, m)
	case schema.FamilyRepost, schema.FamilyPrivateRepost: // the post is deleted, so delete the repost too
		source := otherSide(e.Key)
		reposted, err := d.getFromAnyOwner(source)
		if err != nil {
			return err
		}
		return d.add(ctx, append(schema.RepostRemoval(source, reposted), present(e.Key, false))...)
	}
	if source, reverse, paired := schema.Pair(e.Key); paired {
		return d.add(ctx, present(source, false), present(reverse, false))
	}
	return d.add(ctx, present(e.Key, false))
}

// removeCaseEntry removes a part of the evidence for an appeal that can no longer be granted.
func (d *derivation) removeCaseEntry(ctx context.Context, e store.Entry) error {
	entry, _ := schema.DecodeDocument[schema.Case](e.Row) // the collector finds the copies of a malformed one
	ms := schema.RemoveCopies(entry.Copies)
	post := schema.Last(e.Key)
	rows, err := d.rows.GetMany(d.reads, []store.Key{schema.HiddenPost(post), schema.Post(post)})
	if err != nil {
		return err
	}
	author := schema.First(e.Key)
	hidden, _ := schema.DecodeDocument[schema.Hidden](rows[0])
	isHiddenByIt := e.Key == schema.CaseEntry(author, hidden.Action, post) // and not anew by a later action
	if isHiddenByIt {
		ms = append(ms, schema.RemoveAsRead(schema.HiddenPost(post), rows[0]))
	}
	isOfReport, isPurged := entry.Text != "" || len(entry.Copies) > 0, !slices.ContainsFunc(rows, crdt.Row.Exists)
	if !isOfReport && (isHiddenByIt || isPurged) {
		if err := d.endNotificationsAbout(ctx, author, post, ""); err != nil {
			return err
		}
	}
	return d.add(ctx, append(ms, present(e.Key, false))...)
}
