package httpapi

import (
	"context"
	"encoding/json"
	"net/http"
	"testing"

	"grapevine/node/client"
	"grapevine/services/social"
	"grapevine/store"
)

type fakeTrends struct{ *fakeBackend }

func (f fakeTrends) Tags(ctx context.Context, limit int) ([]social.TrendingTag, store.Coverage, error) {
	return []social.TrendingTag{{Tag: "grape", Posts: 4, Authors: 3, Usual: 0.5, Score: 2.5}}, shards,
		f.do(ctx, social.Identity{}, social.PageRequest{Limit: limit})
}

func (f fakeTrends) Posts(ctx context.Context, viewer social.Identity, pageReq social.PageRequest) (social.Page[*social.Post], store.Coverage, error) {
	return social.Page[*social.Post]{Items: []*social.Post{{ID: postID, Visibility: social.Public}}, Next: "more"}, shards, f.do(ctx, viewer, pageReq)
}

func (f fakeTrends) Links(ctx context.Context, viewer social.Identity, pageReq social.PageRequest) (social.Page[social.TrendingLink], store.Coverage, error) {
	return social.Page[social.TrendingLink]{Items: []social.TrendingLink{{Posts: 2}}, Next: "more"}, shards, f.do(ctx, viewer, pageReq)
}

func (f fakeTrends) Linking(ctx context.Context, viewer social.Identity, url string, pageReq social.PageRequest) (social.Page[*social.Post], store.Coverage, error) {
	f.recordRefs(url)
	return f.Posts(ctx, viewer, pageReq)
}

func (f fakeModeration) RemovedTrends(ctx context.Context, who social.Identity) ([]social.RemovedTrend, error) {
	return nil, f.do(ctx, who, social.PageRequest{})
}

func (f fakeModeration) RemoveTrend(ctx context.Context, who social.Identity, t social.Trend) (social.RemovedTrend, error) {
	return social.RemovedTrend{ID: postID, Trend: t}, f.write(ctx, who)
}

func (f fakeModeration) RestoreTrend(ctx context.Context, who social.Identity, id string) error {
	return f.recordRefs(id).write(ctx, who)
}

func TestTheClientSpeaksTheRoutesOfTrends(t *testing.T) {
	t.Parallel()
	c, w := serve(t, nil)
	ctx, pageReq, trend := t.Context(), social.PageRequest{Limit: 3}, client.Trend{Kind: social.TrendTag, Subject: "grape"}
	if p, err := c.TrendingPosts(ctx, pageReq); err != nil || p.Items[0].ID != postID || p.Shards != shards || w.cut != pageReq {
		t.Errorf("posts: %+v, %v", p, err)
	}
	if p, err := c.TrendingLinks(ctx, pageReq); err != nil || p.Items[0].Posts != 2 {
		t.Errorf("links: %+v, %v", p, err)
	}
	if p, err := c.LinkTimeline(ctx, "https://example.org/?a&b", pageReq); err != nil || len(p.Items) != 1 || w.refs[0] != "https://example.org/?a&b" {
		t.Errorf("the posts of %q: %+v, %v", w.refs, p, err)
	}
	if removed, err := c.RemoveTrend(ctx, trend); err != nil || removed.Trend != trend {
		t.Errorf("removed %+v, %v", removed, err)
	}
	if _, err := c.RemovedTrends(ctx); err != nil {
		t.Error(err)
	}
	if err := c.RestoreTrend(ctx, postID); err != nil || w.refs[0] != postID {
		t.Errorf("restored %q, %v", w.refs, err)
	}
}

func TestTrendsAcceptLimitAndReportCoverage(t *testing.T) {
	t.Parallel()
	a, w := newAPI(t, nil)
	for query, want := range map[string]int{"": social.DefaultTrends, "?limit=7": 7} {
		rec := send(a, "GET", "/v1/trends/tags"+query, "")
		var out client.Trends
		if err := json.Unmarshal(rec.Body.Bytes(), &out); err != nil || rec.Code != http.StatusOK {
			t.Fatalf("status %d: %s: %v", rec.Code, rec.Body, err)
		}
		if w.cut.Limit != want || len(out.Items) != 1 || out.Items[0].Authors != 3 || out.Shards != shards {
			t.Errorf("limit %d, want %d: %+v", w.cut.Limit, want, out)
		}
	}
	for _, query := range []string{"0", "101", "x"} {
		rec := send(a, "GET", "/v1/trends/tags?limit="+query, "")
		if p := problemOf(t, rec); rec.Code < 400 || rec.Code >= 500 || p.Field != "limit" {
			t.Errorf("limit %s: status %d, problem %+v", query, rec.Code, p)
		}
	}
}
