package moderation

import (
	"cmp"
	"context"
	"net/url"
	"slices"
	"strings"

	"grapevine/services/platform/lookup"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// RemovedTrends lists the posts, links and hashtags that are kept out of the trends.
func (s *Service) RemovedTrends(ctx context.Context, who social.Identity) ([]social.RemovedTrend, error) {
	_, all, err := s.removedTrends(ctx, who)
	slices.SortFunc(all, func(a, b social.RemovedTrend) int {
		return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Subject, b.Subject))
	})
	return all, err
}

func (s *Service) removedTrends(ctx context.Context, who social.Identity) (staff, []social.RemovedTrend, error) {
	by, err := s.staff(ctx, who, social.RoleModerator)
	if err != nil {
		return by, nil, err
	}
	all, err := txn.Result(ctx, social.Operators, func(tx context.Context) ([]social.RemovedTrend, error) { return lookup.RemovedTrends(tx, s.Rows) })
	return by, all, err
}

// RemoveTrend keeps a post, link or hashtag out of the trends, whether or not it is trending now.
// Nothing else about it changes, and nobody is notified.
func (s *Service) RemoveTrend(ctx context.Context, who social.Identity, t social.Trend) (social.RemovedTrend, error) {
	return txn.Result(ctx, social.Operators, func(tx context.Context) (social.RemovedTrend, error) {
		t := t // for another run
		by, all, err := s.removedTrends(tx, who)
		if err == nil {
			t.Subject, err = s.subjectOf(ctx, t)
		}
		removed := social.RemovedTrend{ID: social.TrendID(t.Kind, t.Subject), Trend: t}
		if err != nil || slices.Contains(all, removed) {
			return removed, err
		}
		var ms []store.Mutation
		for _, old := range all { // make room: these posts can no longer trend
			if old.Kind == social.TrendPost && s.Now().Sub(social.TimeOf(old.Subject)) > 2*social.MaxTrendAge {
				ms = append(ms, store.Mutation{Key: schema.RemovedTrend(old.ID), Op: store.Remove})
			}
		}
		if len(all)-len(ms) >= social.MaxRemovedTrends {
			return removed, social.Errorf(social.Conflict,
				"the limit of %d removed trends has been reached; restore one first", social.MaxRemovedTrends).
				WithCode(social.CodeLimitReached)
		}
		ms = append(ms, store.Mutation{Key: schema.RemovedTrend(removed.ID), Op: store.Put, Value: schema.Document(removed)})
		return removed, s.commit(tx, s.trendEntry(by, social.ActRemoveTrend, t), ms...)
	})
}

// subjectOf checks the subject of a trend, and returns it in the form in which it is counted.
func (s *Service) subjectOf(ctx context.Context, t social.Trend) (string, error) {
	switch t.Kind {
	case social.TrendPost:
		p, err := s.Posts.View(ctx, social.Identity{}, t.Subject)
		if err != nil {
			return "", err
		}
		return cmp.Or(p.RepostOf, p.ID), nil
	case social.TrendLink:
		if u, err := url.Parse(t.Subject); err != nil || u.Scheme != "http" && u.Scheme != "https" || len(t.Subject) > social.MaxCardLink {
			return "", social.InvalidField("subject", "must be the URL of a card, such as https://example.org/news")
		}
		return t.Subject, nil
	case social.TrendTag:
		if tag := social.FoldTag(strings.TrimPrefix(t.Subject, "#")); tag != "" {
			return tag, nil
		}
		return "", social.InvalidField("subject", "must be a hashtag")
	}
	return "", social.InvalidField("kind", "must be post, link or tag")
}

// RestoreTrend undoes RemoveTrend, or fails with NotFound.
func (s *Service) RestoreTrend(ctx context.Context, who social.Identity, id string) error {
	return txn.Run(ctx, social.Operators, func(tx context.Context) error {
		by, all, err := s.removedTrends(tx, who)
		if err != nil {
			return err
		}
		i := slices.IndexFunc(all, func(t social.RemovedTrend) bool { return t.ID == id })
		if i < 0 {
			return social.Errorf(social.NotFound, "there is no removed trend %.40q", id)
		}
		return s.commit(tx, s.trendEntry(by, social.ActRestoreTrend, all[i].Trend), store.Mutation{Key: schema.RemovedTrend(id), Op: store.Remove, If: store.IfExists})
	})
}

func (s *Service) trendEntry(by staff, act social.Act, t social.Trend) social.Action {
	return s.entry(by, act, social.Operators, string(t.Kind)+": "+t.Subject)
}
