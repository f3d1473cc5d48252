package policy

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/social"
	"grapevine/store"
)

const day = 24 * time.Hour

// filteredError does not name the filter, because that would help users to evade it.
func filteredError(field string) error {
	return social.InvalidField(field, "contains words or links that this community does not allow; remove them").
		WithCode(social.CodeContentNotAllowed)
}

// Screen rejects texts that match any filter, since they cannot be held for review.
func (s *Service) Screen(ctx context.Context, field string, texts ...string) error {
	r, err := s.forTexts(ctx)
	if err == nil && (r.block.In(texts...) || r.hold.In(texts...)) {
		return filteredError(field)
	}
	return err
}

// ScreenFor is Screen, and also refuses links from a new account.
func (s *Service) ScreenFor(ctx context.Context, author, field, said string) error {
	if err := s.Screen(ctx, field, said); err != nil {
		return err
	}
	r := s.cached(ctx)
	if r.NewcomerDays == 0 || !slices.ContainsFunc(text.Entities(said), isLink) {
		return nil
	}
	isNew, _, err := s.history(ctx, r.Settings, author)
	if isNew && !slices.Contains(s.Staff(ctx), author) {
		return social.InvalidField(field,
			"cannot have a link until your first post is %d days old; remove the link", r.NewcomerDays).
			WithCode(social.CodeNewAccountLimited)
	}
	return err
}

func isLink(e text.Entity) bool { return e.Type == text.Link }

// Vet rejects a post that is not allowed, and returns social.ErrReview for one that needs approval.
// fresh is true for a new post and false for an edit.
func (s *Service) Vet(ctx context.Context, p social.Post, fresh bool) error {
	r, err := s.forTexts(ctx)
	if err != nil {
		return err
	}
	isNew, today, err := s.history(ctx, r.Settings, p.Author)
	if err != nil {
		return fmt.Errorf("read the history of %s: %w", p.Author, err)
	}
	return r.vet(p, isNew, fresh && today >= r.NewcomerPosts)
}

// VetRemote is Vet for the post of another server. The caller decides whether its author is new, since that
// server can give its posts any date.
func (s *Service) VetRemote(ctx context.Context, p social.Post, isNew bool) error {
	r, err := s.forTexts(ctx)
	if err != nil {
		return err
	}
	if !isNew {
		return r.vet(p, false, false)
	}
	_, today, err := s.history(ctx, r.Settings, p.Author)
	if err != nil {
		return fmt.Errorf("read the history of %s: %w", p.Author, err)
	}
	p.Entities = text.Entities(p.Text)
	return r.vet(p, true, today >= r.NewcomerPosts)
}

func (r *rules) vet(p social.Post, isNew, overLimit bool) error {
	switch texts := p.Texts(); {
	case r.block.In(texts...):
		return filteredError("text")
	case isNew && p.ImportedAt != nil:
		return social.Errorf(social.Forbidden,
			"a new account cannot import posts until its first post here is %d days old", r.NewcomerDays).
			WithCode(social.CodeNewAccountLimited)
	case isNew && overLimit:
		return social.Errorf(social.Forbidden,
			"a new account can post %d times in 24 hours, until its first post is %d days old; try again later",
			r.NewcomerPosts, r.NewcomerDays).WithCode(social.CodeNewAccountLimited)
	case r.hold.In(texts...):
		phrase, _ := r.hold.Find(texts...)
		return heldError{fmt.Sprintf("It matches the filter “%s”", phrase)}
	case isNew && len(p.Mentions) > social.NewcomerMentions:
		return heldError{fmt.Sprintf("The account is new, and the post mentions more than %d people", social.NewcomerMentions)}
	case isNew && slices.ContainsFunc(p.Entities, isLink):
		return heldError{"The account is new, and the post has a link"}
	}
	return nil
}

// heldError is social.ErrReview with its cause. The message omits that, since the author may see it.
type heldError struct{ why string }

func (heldError) Error() string { return social.ErrReview.Error() }
func (heldError) Unwrap() error { return social.ErrReview }

// WhyHeld returns why Vet has asked for a review, or "" for any other error. It may name a filter, so it
// is only for moderators.
func WhyHeld(err error) string {
	held, _ := errors.AsType[heldError](err)
	return held.why
}

// history reports whether an account is new and, if so, how often it has posted within a day.
func (s *Service) history(ctx context.Context, r social.Settings, user string) (isNew bool, today int, err error) {
	if r.NewcomerDays == 0 {
		return false, 0, nil
	}
	now := s.Now()
	counts, err := s.Rows.CountMany(ctx, []store.Range{
		schema.Of(schema.FamilyAuthorPost, user, schema.Earliest(now.AddDate(0, 0, -r.NewcomerDays)), true, 1),
		schema.Of(schema.FamilyAuthorPost, user, schema.Earliest(now.Add(-day)), false, r.NewcomerPosts),
	})
	if err != nil {
		return false, 0, err
	}
	return counts[0] == 0, counts[1], nil
}
