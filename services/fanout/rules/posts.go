package rules

import (
	"context"
	"maps"
	"slices"

	"grapevine/crdt"
	"grapevine/crdt/hlc"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/social"
	"grapevine/store"
)

// Links returns the rows that list a post under its hashtags, mentions, parent and quoted post, given its author
// post row. It reads only the author's slot.
func Links(ctx context.Context, rows store.Rows, listed store.Entry) ([]store.Mutation, error) {
	links, err := schema.DecodeLinks(listed.Row)
	if err != nil {
		return nil, err
	}
	author, id, _ := schema.Split(listed.Key)
	ms, err := (&derivation{rows: rows, reads: ctx}).linkRows(author, id, listed.Row, links, true)
	return slices.DeleteFunc(ms, func(m store.Mutation) bool { return m.Op != store.Put }), err
}

// link lists a post under its hashtags, the users that it mentions and the posts that it
// replies to or quotes, or removes it from there if listed is false.
func (d *derivation) link(ctx context.Context, author, id string, row crdt.Row, listed bool) error {
	links, err := schema.DecodeLinks(row)
	if err == nil && !links.PollEnd.IsZero() {
		err = d.deadline(ctx, author, id, row, links, listed)
	}
	if err != nil {
		return err
	}
	ms, err := d.linkRows(author, id, row, links, listed)
	if err != nil {
		return err
	}
	return d.add(ctx, ms...)
}

func (d *derivation) linkRows(
	author, id string, row crdt.Row, links schema.Links, listed bool,
) ([]store.Mutation, error) {
	if len(links.Tags)+len(links.Mentions)+len(links.ReplyTo)+len(links.Quote) == 0 {
		return nil, nil
	}
	audience, err := schema.DecodeAudience(row)
	if err != nil {
		return nil, err
	}
	if listed && len(links.Tags)+len(links.Mentions) > 0 {
		// The post may already have been edited, for example if it comes from a restored backup.
		if links, err = d.current(id, links); err != nil {
			return nil, err
		}
	}
	at, err := d.notificationTime(id, row, links)
	if err != nil {
		return nil, err
	}
	cause := schema.EncodeCause(schema.Cause{At: at, By: author, Answers: links.ReplyAuthor})
	var ms, quoted []store.Mutation
	for _, tag := range links.Tags {
		ms = append(ms, store.Mutation{Key: schema.Tagged(tag, id)})
	}
	for _, user := range links.Mentions {
		if user != author {
			ms = append(ms, store.Mutation{Key: schema.Mentioned(user, id), Value: cause})
		}
	}
	if links.Quote != "" {
		quote, counted, err := d.quoteRows(author, id, row, listed)
		if err != nil {
			return nil, err
		}
		quoted = []store.Mutation{quote, counted}
	}
	if links.ReplyTo != "" {
		ms = append(ms, store.Mutation{Key: schema.Reply(links.ReplyTo, id), Value: cause})
		// An earlier release treats an unlisted reply as followers-only, and may have marked it as
		// uncounted.
		if !audience.Visibility.Open() || audience.Visibility == social.Unlisted && !listed {
			ms = append(ms, store.Mutation{Key: schema.Uncounted(links.ReplyTo, id), Value: cause})
		}
	}
	for i := range ms {
		if ms[i].Op = store.Put; !listed {
			ms[i] = present(ms[i].Key, false)
		}
	}
	return append(quoted, ms...), nil
}

// notificationTime returns the time to use in notifications of a post's mentions and reply. It
// returns 0 for an imported post, which notifies nobody.
func (d *derivation) notificationTime(id string, listed crdt.Row, links schema.Links) (hlc.Timestamp, error) {
	first, _ := listed.First()
	if len(links.Mentions) == 0 && links.ReplyTo == "" && links.Quote == "" && links.PollEnd.IsZero() {
		return first.Time, nil
	}
	post, err := d.get(schema.Post(id))
	if _, imported := post.Field(schema.FieldImported); imported {
		return 0, err
	}
	return schema.WrittenAt(listed, post), err
}

// withdraw removes the rows derived from a post, and other users' like, repost and reply rows under
// it. The author post row and the edits identify these rows, so the caller removes them only after
// these removals are acknowledged.
func (d *derivation) withdraw(ctx context.Context, author, id string, row crdt.Row) error {
	audience, err := schema.DecodeAudience(row)
	if err != nil {
		return err
	}
	if err := d.deliver(ctx, author, id, row, audience, false); err != nil {
		return err
	}
	if err := d.link(ctx, author, id, row, false); err != nil {
		return err
	}
	if err := d.hookGone(ctx, author, id, audience, row); err != nil {
		return err
	}
	hidden, err := d.get(schema.HiddenPost(id))
	if err == nil && !hidden.Exists() { // otherwise they go with its case
		err = d.endNotificationsAbout(ctx, author, id, schema.TextOf(row, schema.FieldMergedInto))
	}
	if err != nil {
		return err
	}
	ever, err := d.revisions(id)
	if err != nil {
		return err
	}
	if err := d.add(ctx, ever.removals(author, id)...); err != nil {
		return err
	}
	return d.removePostChildren(ctx, id, row, false)
}

// endNotificationsAbout removes the notifications about a deleted post, or moves them to the one into which it was
// merged, if any.
func (d *derivation) endNotificationsAbout(ctx context.Context, author, post, to string) error {
	ms, err := d.notificationRemovals(author, func(t schema.StoredNotification) bool { return t.About() == post })
	if err != nil {
		return err
	}
	for i := 0; i < len(ms) && to != ""; i++ {
		ms[i] = schema.MoveNotification(ms[i].Key, to)
	}
	return d.add(ctx, ms...)
}

// removeTombstone removes the author post row and the edits of a deleted post, which record the
// deletion. This is the last step.
func (d *derivation) removeTombstone(ctx context.Context, listed store.Entry) error {
	if err := d.removePostChildren(ctx, schema.Other(listed.Key), listed.Row, true); err != nil {
		return err
	}
	return d.add(ctx, present(listed.Key, false))
}

// removeLeftovers treats any rows still under a post whose tombstone was removed as late writes. An
// earlier build, which knows fewer kinds of row, may have removed the tombstone.
func (d *derivation) removeLeftovers(ctx context.Context, id string) error {
	d.removedPost = schema.Post(id)
	for _, family := range schema.Under(schema.FamilyPost) {
		err := d.each(family, schema.Post(id), func(e store.Entry) error {
			_, _, err := d.removeIfLate(ctx, e.Key)
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// repeatDeletion removes a post whose tombstone was removed. That write can outlast all disks that had the deletion.
func (d *derivation) repeatDeletion(ctx context.Context, author, id string) error {
	post, err := d.get(schema.Post(id))
	if err != nil || !post.Exists() {
		return err
	}
	if isListed, err := d.existsAnywhere(schema.AuthorPost(author, id)); err != nil || isListed { // it was put back
		return err
	}
	if err := d.awaitRestore(schema.Post(id), post); err != nil {
		return err
	}
	return d.add(ctx, schema.RemoveAsRead(schema.Post(id), post))
}

// removePostChildren removes rows under a post, given its tombstone: either its source rows, such as edits, or all the
// others. Those of a hidden post stay.
func (d *derivation) removePostChildren(ctx context.Context, id string, listed crdt.Row, sources bool) error {
	to := schema.TextOf(listed, schema.FieldMergedInto) // other rows of the merge can arrive later
	if hidden, err := d.get(schema.HiddenPost(id)); err != nil || hidden.Exists() {
		return err
	}
	for _, family := range schema.Under(schema.FamilyPost) {
		if schema.KindOf(family).IsSource() != sources {
			continue
		}
		err := d.pages(family, schema.Post(id), func(page []store.Entry) error { return d.removeUnder(ctx, to, page) })
		if err != nil {
			return err
		}
	}
	return nil
}

// removeUnder removes rows under a deleted post, or moves them to the one into which it was merged, if any.
func (d *derivation) removeUnder(ctx context.Context, to string, rows []store.Entry) error {
	if to != "" && len(rows) > 0 {
		return d.move(ctx, to, rows...)
	}
	for _, e := range rows {
		if err := d.removeCascading(ctx, e); err != nil {
			return err
		}
	}
	return nil
}

// revisions holds everything that the edits of a post ever linked to: hashtags, deadlines of polls, and
// mentioned users with the time of the first edit that mentioned them.
type revisions struct {
	tags     map[string]bool
	mentions map[string]hlc.Timestamp
	polls    []store.Key
}

func (d *derivation) revisions(id string) (revisions, error) {
	ever := revisions{tags: map[string]bool{}, mentions: map[string]hlc.Timestamp{}}
	err := d.each(schema.FamilyEdit, schema.Post(id), func(e store.Entry) error {
		edit, err := schema.DecodeEdit(e.Row)
		for _, tag := range slices.Concat(edit.Tags, text.Tags(edit.Text), text.FormerTags(edit.Text)) {
			ever.tags[tag] = true
		}
		if !edit.PollEnd.IsZero() {
			ever.polls = append(ever.polls, schema.PollDeadline(id, edit.PollEnd))
		}
		first, _ := e.Row.First()
		for _, user := range edit.Mentions {
			if at, named := ever.mentions[user]; !named || first.Time < at {
				ever.mentions[user] = first.Time
			}
		}
		return err
	})
	return ever, err
}

// removals returns the mutations that remove all links made by edits.
func (r revisions) removals(author, id string) []store.Mutation {
	var ms []store.Mutation
	for _, deadline := range r.polls {
		ms = append(ms, present(deadline, false), present(schema.PollEnded(author, id), false))
	}
	for tag := range r.tags {
		ms = append(ms, present(schema.Tagged(tag, id), false))
	}
	for user := range r.mentions {
		ms = append(ms, present(schema.Mentioned(user, id), false))
	}
	return ms
}

// edit derives the consequences of an edit of a post.
func (d *derivation) edit(ctx context.Context, id, edit string, row crdt.Row) error {
	if !row.Exists() {
		return nil
	}
	post, err := d.getFromAnyOwner(schema.Post(id))
	if err != nil || !post.Exists() {
		return err
	}
	ms, err := d.revise(id, post)
	if err == nil {
		ms, err = d.needed(ms) // most edits change few of these rows
	}
	if err != nil {
		return err
	}
	if err := d.add(ctx, ms...); err != nil {
		return err
	}
	p, err := schema.DecodePost(id, post)
	if err != nil {
		return err
	}
	if err := d.card(ctx, p); err != nil {
		return err
	}
	if err := d.fetchIfOutdated(ctx, p); err != nil {
		return err
	}
	if err := d.pages(schema.FamilyRepost, schema.Post(id), func(page []store.Entry) error { return d.edited(ctx, id, post, page...) }); err != nil {
		return err
	}
	listed, err := d.get(schema.AuthorPost(p.Author, id))
	if err != nil || schema.IsQuiet(row) {
		return err
	}
	links, err := schema.DecodeLinks(listed)
	if err != nil {
		return err
	}
	return d.hookPost(ctx, social.PostEdited, edit, p, append(links.Mentions, append(p.Mentions, p.Author, links.ReplyAuthor)...)...)
}

// revise returns the mutations that make the hashtags and mentions of an edited post match its
// current text. A mention keeps the time of the post, or of the first edit that made it, so
// nobody is notified twice about one post.
func (d *derivation) revise(id string, row crdt.Row) ([]store.Mutation, error) {
	p, err := schema.DecodePost(id, row)
	if err != nil || p.Visibility == social.Direct {
		return nil, err
	}
	listed, err := d.get(schema.AuthorPost(p.Author, id))
	if err != nil || !listed.Exists() {
		return nil, err
	}
	links, err := schema.DecodeLinks(listed)
	if err != nil {
		return nil, err
	}
	ever, err := d.revisions(id)
	if err != nil {
		return nil, err
	}
	first, err := d.notificationTime(id, listed, links)
	if err != nil {
		return nil, err
	}
	for _, user := range links.Mentions {
		ever.mentions[user] = first
	}
	delete(ever.mentions, p.Author)
	var ms []store.Mutation
	for user, at := range ever.mentions {
		m := present(schema.Mentioned(user, id), slices.Contains(p.Mentions, user))
		if m.Op == store.Put {
			m.Value = schema.EncodeCause(schema.Cause{At: at, By: p.Author, Answers: links.ReplyAuthor})
		}
		ms = append(ms, m)
	}
	if p.Visibility == social.Public {
		for _, tag := range append(links.Tags, p.Tags...) {
			ever.tags[tag] = true
		}
		for _, tag := range slices.Sorted(maps.Keys(ever.tags)) {
			ms = append(ms, present(schema.Tagged(tag, id), slices.Contains(p.Tags, tag)))
		}
	}
	return ms, nil
}

// current returns the links of a post's original text that its current text still has.
func (d *derivation) current(id string, links schema.Links) (schema.Links, error) {
	row, err := d.get(schema.Post(id))
	if err != nil || !row.Exists() {
		return links, err
	}
	p, err := schema.DecodePost(id, row)
	// The first release stored some hashtags in another form.
	links.Tags = slices.DeleteFunc(links.Tags, func(tag string) bool { return !slices.Contains(p.Tags, text.FoldTag(tag)) })
	links.Mentions = slices.DeleteFunc(links.Mentions, func(user string) bool { return !slices.Contains(p.Mentions, user) })
	return links, err
}
