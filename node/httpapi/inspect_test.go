package httpapi

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/services/social"
)

type fakeInspector struct{ *fakeBackend }

func (f fakeInspector) Links(context.Context) client.Links {
	return client.Links{Node: "node-a", Links: []client.Link{}}
}

func (f fakeInspector) Load(ctx context.Context) (client.Load, error) {
	return client.Load{
		Node: "node-a", Requests: client.Requests{Buckets: []client.Bucket{}}, Disk: client.Disk{Buckets: []client.Bucket{}},
		Hot: client.Hot{Partitions: []client.HotPartition{}, Keys: []client.HotKey{{Kind: "posts", Owner: "ada"}}},
	}, f.do(ctx, social.Identity{}, social.PageRequest{})
}

func (f fakeInspector) Status(ctx context.Context) (client.Overview, error) {
	return f.Overview(ctx, false, false)
}

func (f fakeInspector) Overview(ctx context.Context, _, _ bool) (client.Overview, error) {
	return client.Overview{
		Node: "node-a", Ring: client.Ring{Members: []client.RingMember{}},
		Owners: [][]int{}, Nodes: []client.NodeReport{}, Lacking: []client.Lack{},
		Verdict: client.ClusterHealth{Problems: []client.Finding{}, Notes: []string{}, UnderWay: []string{}, WhyNot: []string{}},
	}, f.do(ctx, social.Identity{}, social.PageRequest{})
}

func (f fakeInspector) History(_ context.Context, span string, _ time.Time) client.History {
	return client.History{Span: span, Nodes: []client.NodeHistory{{Node: "node-a", At: []int64{}, Figures: map[string][]float64{}}}}
}

func (f fakeInspector) Events(context.Context) []client.Event {
	return []client.Event{{Node: "node-a", Kind: client.EventStarted, What: "this node started"}}
}

func (f fakeInspector) Explain(ctx context.Context, id string) (client.Explanation, error) {
	return client.Explanation{
		ID: id, Kind: "post", Verdict: []string{}, Places: []client.ExplainedPlace{},
		Rows: []client.ExplainedRow{}, Replicas: map[string]string{},
	}, f.recordRefs(id).do(ctx, social.Identity{}, social.PageRequest{})
}

func (f fakeInspector) ExplainTo(ctx context.Context, who social.Identity, id string) (client.Explanation, error) {
	return client.Explanation{
		ID: id, Kind: "post", Verdict: []string{"for " + who.User}, Places: []client.ExplainedPlace{},
		Rows: []client.ExplainedRow{}, Replicas: map[string]string{},
	}, f.recordRefs(id).do(ctx, who, social.PageRequest{})
}

func TestExplainAcceptsColonSeparatedPair(t *testing.T) {
	t.Parallel()
	a, w := newAPI(t, nil)
	if rec := send(a, "GET", "/v1/cluster/explain/@ada:@bob", "", asAlice...); rec.Code != http.StatusOK {
		t.Fatalf("%d %s", rec.Code, rec.Body)
	}
	if !slices.Equal(w.refs, []string{"@ada:@bob"}) {
		t.Errorf("explained %q", w.refs)
	}
}

func TestHotKeysAndLinksAreOperatorOnly(t *testing.T) {
	t.Parallel()
	a, _ := newAPI(t, nil)
	operators := []string{"Authorization", "Bearer " + opToken}
	for _, c := range []struct {
		path   string
		header []string
		status int
		shows  bool
	}{
		{"/v1/cluster/links", nil, http.StatusUnauthorized, false},
		{"/v1/cluster/links", operators, http.StatusOK, false},
		{"/v1/cluster/links", asMonitor, http.StatusUnauthorized, false},
		{"/v1/cluster/load", asMonitor, http.StatusOK, false},
		{"/v1/cluster/load", operators, http.StatusOK, true},
	} {
		rec := send(a, "GET", c.path, "", c.header...)
		if rec.Code != c.status || strings.Contains(rec.Body.String(), `"ada"`) != c.shows {
			t.Errorf("%s with %q: %d %s", c.path, c.header, rec.Code, rec.Body)
		}
	}
}
