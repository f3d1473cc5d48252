package posts

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// CreateWithDefaults is WithDefaults followed by Create, but reads the author's account only once.
func (s *Service) CreateWithDefaults(ctx context.Context, who social.Identity, n social.NewPost) (social.Post, error) {
	n, author, err := s.applyDefaults(ctx, who, n)
	if err != nil {
		return social.Post{}, err
	}
	return s.publish(ctx, who, n, func(ctx context.Context, p social.Post) error { return s.vetFor(ctx, author, p, true) })
}

// WithDefaults fills in what a post leaves to its author's defaults.
func (s *Service) WithDefaults(ctx context.Context, who social.Identity, n social.NewPost) (social.NewPost, error) {
	n, _, err := s.applyDefaults(ctx, who, n)
	return n, err
}

func (s *Service) applyDefaults(ctx context.Context, who social.Identity, n social.NewPost) (social.NewPost, account, error) {
	if who.Anonymous() {
		return n, account{}, errAnonymous
	}
	author, err := s.confirmedAccount(ctx, who.User)
	if err != nil {
		return n, account{}, err
	}
	if n.Visibility == "" {
		n.Default = author.defaults.Visibility
	}
	if n.Language == "" && !n.NoLanguage {
		n.Language = author.defaults.Language
	}
	n.QuotePolicy = cmp.Or(n.QuotePolicy, author.defaults.QuotePolicy)
	n.ReplyPolicy = cmp.Or(n.ReplyPolicy, author.defaults.ReplyPolicy)
	n.Sensitive = n.Sensitive || author.defaults.Sensitive && !n.NotSensitive
	n.DefaultLocalOnly = author.defaults.LocalOnly
	return n, author, nil
}

// takesLocalDefault reports whether its author's default decides if a post is local-only. Most apps cannot override
// the default, so it leaves out what may be written for somebody on another server. answered is the parent's author.
func takesLocalDefault(n social.NewPost, answered string) bool {
	return !n.LocalOnly && !n.NotLocalOnly && n.Visibility != social.Direct && !social.IsRemote(answered)
}

// confirmedAccount returns an account that must exist. It fails with store.ErrUnavailable if the
// account cannot be read.
func (s *Service) confirmedAccount(ctx context.Context, id string) (account, error) {
	all, err := s.accounts(ctx, id)
	if err != nil {
		return account{}, err
	}
	if all[0].defaults.Visibility != "" {
		return all[0], nil
	}
	row, err := s.rows.Get(consistency.Majority(ctx), schema.User(id)) // it may have just signed up
	if errors.Is(err, store.ErrNotFound) {
		err = store.ErrUnavailable
	}
	if err != nil {
		return account{}, fmt.Errorf("read user %s: %w", id, err)
	}
	return accountOf(row), nil
}
