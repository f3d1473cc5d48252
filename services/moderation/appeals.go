package moderation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"grapevine/services/platform/lookup"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// Appeal appeals an action that the user was notified of. Each action can be appealed once.
func (s *Service) Appeal(ctx context.Context, who social.Identity, action, answer string) (social.Report, error) {
	if !text.Visible(answer) {
		return social.Report{}, social.InvalidField("text", "must not be blank").WithCode(social.CodeRequired)
	}
	u, _, err := s.Users.Inspect(ctx, who.User)
	if err != nil {
		return social.Report{}, err
	}
	a, err := s.action(ctx, action)
	if social.KindOf(err) == social.NotFound || err == nil && (a.User != u.ID || a.Action == social.ActDismiss || a.Action.OnReport()) {
		err = &social.Error{Kind: social.NotFound, Field: "action", Detail: "must be the id of one of your notices"}
	}
	if err != nil {
		return social.Report{}, err
	}
	if a.Action.Restricts() {
		a.Post, a.Item = "", social.Item{} // the action was on the account
	}
	c, err := s.wholeCase(ctx, a)
	if err != nil {
		return social.Report{}, err
	}
	r := social.Report{
		ID: schema.AppealID(a.ID), Kind: social.ReportAppeal, Against: a.ID, Post: a.Post, Item: a.Item,
		Reason: string(a.Action) + ": " + a.Reason, Comment: text.Lines(answer), Text: c.Text, Data: c.Data,
	}
	if err := s.dropPurged(ctx, c.Copies); err != nil {
		return social.Report{}, err
	}
	for _, id := range slices.Sorted(maps.Keys(c.Copies)) {
		r.Media = append(r.Media, social.MediaURL(id, false))
	}
	fields := s.evidenceFields(&r, c.Copies)
	r, err = s.file(ctx, u, r, fields)
	r.Text, r.Data, r.Media = "", "", nil // which message was reported would show by whom
	if errors.Is(err, store.ErrExists) {
		err = social.Errorf(social.Conflict, "you have already appealed this; moderators will review your appeal")
	}
	return r, err
}

// caseOf returns the evidence for an action, which is zero if there is none.
func (s *Service) caseOf(ctx context.Context, a social.Action) (none schema.Case, _ error) {
	row, err := s.first(ctx, schema.ActionEvidence(a.User, a.ID))
	if err != nil {
		return none, unlessMissing(err)
	}
	return schema.DecodeDocument[schema.Case](row)
}

// Limits on the evidence that is copied into an appeal, which must fit into one write.
const (
	maxAppealText  = store.MaxWrite / 4
	maxAppealFiles = 400
)

// wholeCase returns the distinct texts and files of an action and of all reports that it has resolved. If the texts
// are too long, each is shortened. The first data is the case's, and any other counts as a text.
func (s *Service) wholeCase(ctx context.Context, a social.Action) (schema.Case, error) {
	c, err := s.caseOf(ctx, a)
	if err != nil {
		return c, err
	}
	whole := schema.Case{Copies: map[string]string{}}
	var texts []string
	seen := map[string]bool{"": true}
	addText := func(t string) {
		if !seen[t] {
			texts, seen[t] = append(texts, t), true
		}
	}
	add := func(part schema.Case) {
		addText(part.Text)
		if whole.Data = cmp.Or(whole.Data, part.Data); part.Data != whole.Data {
			addText(string(part.Data))
		}
		for _, id := range slices.Sorted(maps.Keys(part.Copies)) {
			if whole.Copies[id] == "" && len(whole.Copies) < maxAppealFiles {
				whole.Copies[id] = part.Copies[id]
			}
		}
	}
	add(c)
	removed := content(c.Removed).asPost()
	add(schema.Case{Text: textOf(removed), Data: removed.Data})
	r := schema.Below(schema.ActionEvidence(a.User, a.ID), schema.FamilyCaseEntry, "", complaintsAtOnce)
	for more := true; more; {
		entries, err := s.Rows.Scan(ctx, r)
		if err != nil {
			return whole, fmt.Errorf("read the evidence for action %s: %w", a.ID, err)
		}
		for _, e := range entries {
			part, _ := schema.DecodeDocument[schema.Case](e.Row) // a malformed one must not prevent the appeal
			add(part)
			r.After = e.Key.Sort
		}
		more = len(entries) == r.Limit
	}
	whole.Text = strings.Join(texts, "\n\n")
	for each := maxAppealText; len(schema.Document(whole.Text)) > maxAppealText; each /= 2 {
		for i, t := range texts {
			if len(t) > each {
				texts[i] = strings.ToValidUTF8(t[:each], "") + "…"
			}
		}
		whole.Text = strings.Join(texts[:min(len(texts), maxAppealText/16)], "\n\n")
	}
	return whole, nil
}

// dropPurged removes the copies that no longer exist.
func (s *Service) dropPurged(ctx context.Context, copies map[string]string) error {
	for id, copied := range copies {
		if _, err := s.first(ctx, schema.File(copied)); unlessMissing(err) != nil {
			return err
		} else if err != nil {
			delete(copies, id)
		}
	}
	return nil
}

func unlessMissing(err error) error {
	if social.KindOf(err) == social.NotFound {
		return nil
	}
	return err
}

// appealed returns the action of an appeal that is to be granted. It fails with Conflict if that cannot undo it.
func (s *Service) appealed(ctx context.Context, id string) (social.Action, error) {
	a, err := s.action(ctx, id)
	switch a.Action {
	case social.ActPurge:
		err = social.Errorf(social.Conflict, "a purge cannot be undone; answer the appeal with dismiss and a reason")
	case social.ActRole:
		err = social.Errorf(social.Conflict, "restore does not change roles; set the role, and answer the appeal with dismiss and a reason")
	}
	return a, err
}

// removalTime is how long granting an appeal waits for fan-out to finish with a post that was just removed.
const removalTime = 6 * time.Second

func (s *Service) awaitRemoval(ctx context.Context, a social.Action) error {
	for began := time.Now(); a.Post != ""; time.Sleep(removalTime / 30) {
		if rows, err := txn.Get(ctx, s.Rows, schema.AuthorPost(a.User, a.Post)); err != nil || !schema.IsGone(rows[0]) {
			return err
		}
		if time.Since(began) > removalTime {
			return social.Errorf(social.Unavailable, "the post is still being removed; try again in a moment")
		}
	}
	return nil
}

// restoration returns the mutations that bring back what an appealed action has removed.
func (s *Service) restoration(ctx, tx context.Context, m target) ([]store.Mutation, error) {
	c, err := s.caseOf(tx, m.appealed)
	removed := content(c.Removed)
	hidden, unread := s.hiddenBy(tx, m.appealed)
	switch err = cmp.Or(err, unread, checkOpen(m.report.Report), s.checkNotRemovedAgain(tx, m.appealed)); {
	case err != nil:
		return nil, err
	case hidden.Action != "":
		return s.unhiding(ctx, m.appealed, hidden)
	case removed == content{}:
		return nil, social.Errorf(social.Conflict, "there is no copy to restore; answer the appeal with dismiss and a reason")
	case removed.Post != nil && removed.Post.ReplyTo != "":
		parent, err := s.Posts.Inspect(ctx, removed.Post.ReplyTo)
		if removed.Post.ReplyToAuthor = parent.Author; unlessMissing(err) != nil {
			return nil, err
		}
	}
	files := map[string]social.Media{}
	for _, file := range removed.asPost().Media {
		if files[file.ID], err = s.Media.Reinstate(ctx, c.Copies[file.ID]); social.KindOf(err) == social.NotFound {
			err = errFileIsGone
		}
		if err != nil {
			return nil, err
		}
	}
	return removed.restoration(m.user, m.appealed.ID, files), nil
}

// checkNotRemovedAgain fails with Conflict if undoing a removal would also undo a later one. An object's key may have
// had another file.
func (s *Service) checkNotRemovedAgain(ctx context.Context, a social.Action) error {
	history, err := lookup.History(ctx, s.Rows, a.User)
	if err == nil && a.Object == "" && history.HasRemoved(a.Post, a.Item, a.CreatedAt) {
		err = social.Errorf(social.Conflict,
			"it was removed or purged again later; grant that appeal first, or answer this one with dismiss and a reason")
	}
	return err
}

var errFileIsGone = social.Errorf(social.Conflict,
	"one of its files was purged or lost; answer the appeal with dismiss and a reason")

// explainRestoration words the error of a write with content.restoration.
func (m target) explainRestoration(err error) error {
	if m.appealed.Action == social.ActRemove && (errors.Is(err, store.ErrExists) || errors.Is(err, store.ErrNotFound)) {
		return social.Errorf(social.Conflict, "its owner has replaced it, or deleted its place; answer the appeal with dismiss and a reason")
	}
	return err
}
