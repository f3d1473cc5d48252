package posts

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// clearWhere clears the posts for which unwanted is true.
func clearWhere(seen []resolved, unwanted func(resolved) bool) {
	for i, v := range seen {
		if v.view != nil && unwanted(v) {
			seen[i] = resolved{}
		}
	}
}

// unlessUnavailable drops ErrUnavailable: a post is shown if the reason to leave it out cannot be read.
func unlessUnavailable(err error) error {
	if errors.Is(err, store.ErrUnavailable) {
		return nil
	}
	return err
}

// applyConcise applies the rules of PostFilter.Concise that depend neither on a post's parent, which
// are in replies.go, nor on the rest of the timeline, which are in services/feeds/timeline.
func (s *Service) applyConcise(ctx context.Context, viewer social.Identity, seen []resolved, f social.PostFilter) error {
	switch {
	case f.Public:
		return s.hideSilenced(ctx, seen)
	case s.relations == nil || viewer.Anonymous():
	case f.Followed || f.List != "":
		return s.hideUnwantedMentions(ctx, viewer, seen)
	case f.Context == social.InAccount:
		return s.hideRepostsOfMuted(ctx, viewer, seen)
	}
	return nil
}

// hideSilenced clears the posts of silenced accounts, which only their followers have got this far.
func (s *Service) hideSilenced(ctx context.Context, seen []resolved) error {
	authors := make([]string, len(seen))
	for i, v := range seen {
		if v.view != nil {
			authors[i] = v.post.Author
		}
	}
	all, err := s.accounts(ctx, authors...)
	for i, a := range all {
		if a.standing == social.Silenced {
			seen[i] = resolved{}
		}
	}
	return err
}

// hideUnwantedMentions clears other accounts' posts and reposts that mention someone whom the viewer
// mutes or blocks.
func (s *Service) hideUnwantedMentions(ctx context.Context, viewer social.Identity, seen []resolved) error {
	var mentioned []string
	for _, v := range seen {
		if v.view != nil && v.post.Author != viewer.User {
			mentioned = append(mentioned, v.subject().post.Mentions...)
		}
	}
	if mentioned = slices.DeleteFunc(mentioned, func(id string) bool { return id == viewer.User }); len(mentioned) == 0 {
		return nil
	}
	muted, err := s.relations.Muted(ctx, viewer.User, mentioned)
	if err != nil {
		return err
	}
	either, err := s.relations.Blocked(ctx, viewer.User, mentioned)
	if err != nil {
		return err
	}
	// Those who block the viewer do not count.
	mentioned = slices.DeleteFunc(mentioned, func(id string) bool { return !either[id] })
	blocked, err := s.withRow(ctx, mentioned, func(id string) store.Key { return schema.Block(viewer.User, id) })
	clearWhere(seen, func(v resolved) bool {
		return v.post.Author != viewer.User && slices.ContainsFunc(v.subject().post.Mentions, func(id string) bool { return muted[id] || blocked[id] })
	})
	return err
}

// hideRepostsOfMuted clears other accounts' reposts of authors whom the viewer mutes.
func (s *Service) hideRepostsOfMuted(ctx context.Context, viewer social.Identity, seen []resolved) error {
	var originals []*view
	for _, v := range seen {
		if v.original != nil && v.post.Author != viewer.User {
			originals = append(originals, v.original)
		}
	}
	if len(originals) == 0 {
		return nil
	}
	muted, err := s.relations.Muted(ctx, viewer.User, authorsOf(viewer, originals))
	clearWhere(seen, func(v resolved) bool { return v.original != nil && muted[v.original.post.Author] })
	return err
}

// withRow returns the accounts for which a row exists.
func (s *Service) withRow(ctx context.Context, accounts []string, key func(account string) store.Key) (map[string]bool, error) {
	if len(accounts) == 0 {
		return nil, nil
	}
	keys := make([]store.Key, len(accounts))
	for i, account := range accounts {
		keys[i] = key(account)
	}
	rows, err := s.rows.GetMany(ctx, keys)
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", keys[0], err)
	}
	found := map[string]bool{}
	for i, row := range rows {
		found[accounts[i]] = row.Exists()
	}
	return found, nil
}

// Originals returns ids with each repost replaced by the post that it reposts, whoever may see them.
func (s *Service) Originals(ctx context.Context, ids []string) ([]string, error) {
	views, err := s.load(ctx, ids)
	originals := slices.Clone(ids)
	for i, v := range views {
		if v != nil && v.post.RepostOf != "" {
			originals[i] = v.post.RepostOf
		}
	}
	return originals, err
}
